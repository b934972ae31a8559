// Restoring one partition: choosing its manifest, and giving it a head under a new topic id. No record is copied; the
// new manifest refers to the old objects.
#pragma once
#include <map>

#include "metadata/tier_head.h"
#include "tier/metadata_copy.h"
#include "tier/objects.h"

namespace mq::tier {

// The listings of topics in the store, each requested once.
class TopicListings {
 public:
  using Sizes = std::map<std::string, uint64_t>;  // by key

  explicit TopicListings(StoreClient& store) : store_(store) {}
  Co<Result<const Sizes*>> of(Uuid cluster, TopicId topic);

 private:
  StoreClient& store_;
  std::map<std::string, Sizes> byPrefix_;
};

// Says which of these offsets the head lists but the store lacks, or why that is unknown. Empty: none.
Co<std::string> describeLostObjects(StoreClient& store, TopicListings& listings, metadata::TierHead head,
                                    OffsetRange needed);

// The keys of a folder's manifests, newest first.
std::vector<std::string> manifestsByAge(const TopicListings::Sizes& listing, const Folder& folder);

struct PartitionSource {
  Folder folder;
  MetadataCopy::CopiedPartition copied;  // zero if the copy of the metadata does not have the partition
  bool skipMissing = false;
};

// What replaces a lost object: no record, but the batches that readers need to get past its offsets.
struct Placeholder {
  ObjectMeta meta;
  Buffer batches;
};

struct PartitionPlan {
  ManifestRef manifest;                       // null: no record comes back
  std::map<Offset, Placeholder> lostObjects;  // by first offset; `manifest` has the sizes of the placeholders
  std::optional<Snapshot> snapshot;
  OffsetRange offsets;
  LeaderEpoch highestEpoch{0};
  ProducerId nextProducerId{0};
  std::string leftOut;  // the tiered records that `manifest` does not list; empty: none
  std::vector<std::string> notes;
};

// Takes the newest manifest whose objects all exist. Unless `skipMissing` is set, it is an error if the plan lacks
// records that were uploaded. The notes name all that is left out.
Co<Result<PartitionPlan>> planPartition(StoreClient& store, TopicListings& listings, PartitionSource source);

// The head that the plan leads to, without its manifest's key.
metadata::TierHead headOf(const PartitionPlan& plan);

struct PartitionTarget {
  Folder folder;
  std::string topicName;
  int32_t partitionCount = 0;
  LeaderEpoch leaderEpoch;
  ProducerId nextProducerId;
  bool adopts = false;
};

// Writes the manifest and the snapshot of the new partition.
Co<Result<metadata::TierHead>> writePartition(StoreClient& store, const PartitionPlan& plan, PartitionTarget target);

}  // namespace mq::tier
