// StoreGuard: proves to one broker that its URL names the cluster's store, and that no other cluster needs the objects.
// It reads the cluster's marks (keys.h) every few seconds, and sets the broker's StoreGate.
//
// Identity: the store has a random id, which the metadata records. Without it the broker neither writes nor deletes.
//
// Claims: each broker commits a new claim to the metadata when it starts, and then puts it into the store. So a claim
// that the metadata does not know was made by a copy of the cluster, or before a rollback. A broker that finds one
// leaves the mark `copied`, which stops deletions in both clusters. The cluster that was there first keeps uploading.
#pragma once
#include "metadata/store_claim.h"
#include "tier/work_context.h"

namespace mq::tier {

// Fails unless the store returns the identity that the image records.
Co<Result<void>> checkIdentity(StoreClient& store, metadata::ImageRef image);

// Whether no other cluster has a mark on this one's objects. The gate may be seconds old, so every deletion of records
// asks here too.
Co<Result<bool>> isUndisputed(WorkContext& context);
// Leaves the mark `copied` if another writer is ahead in the folder: it may need the other folders too.
Co<Result<void>> reportOtherWriter(WorkContext& context, Folder folder);
// Makes a new claim, unless there has been one since `generation`. A backup from before it then counts as a copy.
Co<Result<void>> renewClaim(WorkContext& context, int64_t generation);

class StoreGuard {
 public:
  // `store` has no gate.
  StoreGuard(WorkContext& context, StoreClient& store, NodeId self) : context_(context), store_(store), self_(self) {}

  Co<void> run(StoreGate& gate);  // never ends; on one shard of the broker
  // `mq tier claim`: makes this store the cluster's, and removes the marks of other clusters. Returns what it changes.
  Co<Result<std::vector<std::string>>> takeOver(bool validateOnly);

 private:
  metadata::StoreClaim recorded() const { return metadata::storeClaimOf(*context_.image); }
  Mark mark(MarkKind kind, Uuid id = {}, int64_t number = 0) const;
  std::optional<Mark> foreignClaim(const std::vector<Mark>& marks) const;

  Co<Result<StoreAccess>> check();
  Co<Result<bool>> yieldsToCopy(std::vector<Mark>& marks);
  Co<Result<bool>> mayGiveIdentity();
  Co<Result<void>> giveIdentity(int64_t generation);
  Co<Result<void>> claim(Uuid store, int64_t generation);
  Co<Result<void>> publishClaim(std::vector<Mark> marks);
  Co<std::string> answerAdopters(const std::vector<Mark>& marks);

  WorkContext& context_;
  StoreClient& store_;
  const NodeId self_;
  std::optional<Instant> claimedAt_;  // when this process last made a claim
  bool isEstablished_ = false;        // no other cluster has answered its first claim with a newer one
  std::optional<Mark> knownForeign_;  // the controller has confirmed that it does not know this claim
  Uuid offered_;                      // the identity that this process has last put into the store
  bool wasAccepted_ = false;          // the metadata has recorded `offered_`
  bool hasReplaced_ = false;          // this process has given a store an identity in place of another
};

}  // namespace mq::tier
