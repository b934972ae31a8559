// HiddenRecords: the part of a Partition that hides deleted records from clients, and removes them later
// (metadata/hidden.h). A leader proposes what to hide and carries out the removals. Its Hider drives it.
#pragma once
#include <optional>
#include <set>
#include <vector>

#include "metadata/hidden.h"
#include "planner/requests.h"
#include "runtime/coro.h"
#include "runtime/shard.h"
#include "storage/last_runs.h"
#include "storage/waiters.h"

namespace mq::replica {

class Partition;
struct Followed;

struct HiddenStatus {
  metadata::StoredStart storedStart;
  Offset visibleStart;
  Offset retainedFrom;  // of a leader: the present retention would delete the records below it again after a restore
  uint64_t localBytes = 0, tieredBytes = 0;  // of the hidden records; estimated where a segment also has others
  bool hasUnreported = false;  // of a leader: visible records were removed, and the metadata does not show that yet
  bool isStartByRetention = false;  // it is certain that retention leaves nothing below the stored start
  bool isRetentionLowered = false;  // the present one is shorter than the one that removes, or is a plugin's
};

// A local segment that has only hidden records.
struct HiddenSegment {
  TopicIdPartition id;
  DiskIndex disk = 0;
  Offset end;
  uint64_t bytes = 0;
  WallMs hiddenAt;
};

class HiddenRecords {
 public:
  using Proposal = planner::AlterHiddenRequest::Partition;

  HiddenRecords(Partition& replica, Shard& shard) : replica_(replica), shard_(shard) {}

  // Clients see nothing below this offset. It is 0 if nothing is hidden, and never above the high watermark.
  Offset end() const { return record_ || leadersEnd_ > Offset(0) || !cuts_.empty() ? knownEnd() : Offset(0); }
  Offset committedEnd() const;  // by this node's metadata, as far as that applies to this log
  // Of a diverged log: its records below this offset were deleted, whatever the leader has at their offsets.
  Offset deletedEnd() const;
  const std::optional<metadata::Retention>& formerRetention() const { return former_; }
  bool mayHideByRetention() const { return former_ || record_ != nullptr; }
  HiddenStatus status() const;
  uint64_t localBytes() const;
  std::vector<HiddenSegment> segments() const;
  bool eraseBelow(Offset below);  // as in storage/erasure.h

  // --- a leader's deletions
  // Hides the records below `before`. It removes them if they are not to be kept, or if the controller has not agreed
  // within `patience`. Returns the offset below which they are removed, or 0.
  Co<Result<Offset>> trim(Offset before, Duration patience);
  void expire(const storage::DeletionRun& run);  // the present retention no longer covers these records
  // These records are removed without being kept. The metadata is to say so, for a restore that misses them. Only this
  // leader knows of it until then.
  void noteRemoval(OffsetRange offsets, metadata::HidingStep::Cause cause);

  // --- a follower's metadata may lag, so the leader tells it what is hidden, and awaits its echo
  int64_t version() const { return version_; }  // the metadata offset at which committedEnd() last changed
  int64_t awaitedVersion() const { return record_ != nullptr ? version_ : 0; }
  int64_t leadersVersion() const { return leadersVersion_; }
  void followLeader(const Followed& news);
  // A nearly full follower asks its leader for the eviction that the controller has not recorded.
  Offset takeWantedEviction() { return std::exchange(wantedEviction_, Offset(0)); }
  void evictWithoutController(Offset below);

  // --- for the Hider
  // Does what is due. Returns false if nothing can become due without a call of Watcher::hides().
  bool check(bool checksRetention);
  std::optional<Proposal> proposal() const;
  void answered(const Proposal& proposal, Error error);
  void evictionAnswered(Offset below);

  // --- for the partition
  void setRecord(metadata::HiddenRef record, int64_t metadataOffset);
  void setCuts(const std::vector<metadata::CutHidden>& cuts) { cuts_ = cuts; }
  void setFormerRetention(const metadata::FormerRetention* former);
  void beginEpoch();
  void forgetExpiry() { expiry_.reset(); }  // the settings have changed
  void endWaits() { answers_.notify(); }

 private:
  struct Expiry {
    storage::DeletionRun run;
    int32_t partitionEpoch;
  };
  struct Removed {
    OffsetRange offsets;
    metadata::HidingStep::Cause cause;
  };

  Offset knownEnd() const;
  Offset sharedEnd() const;  // of the hidden records of which this log has the epoch
  Offset epochEnd() const;   // the offsets of `record_` count up to here
  Offset cutEnd() const;     // 0 unless this log has records of `cuts_`
  bool leads() const;        // and its log can be used
  bool isNearlyFull() const;
  bool isRecalling() const;
  Offset removalGoal() const;
  bool keepsTrim(Offset before) const;
  Co<void> hideBelow(Offset before, uint64_t reign, Instant deadline);
  Offset reportableEnd() const;  // of what is removed and unreported; 0: nothing
  void forgetReportedRemoval();
  void applyRetention();
  Offset unkeptEnd() const;
  void removeExpired(const storage::DeletionRun& run);
  Co<void> remove(Offset before, std::optional<metadata::HidingStep::Cause> unkept);

  Partition& replica_;
  Shard& shard_;
  metadata::HiddenRef record_;
  int64_t version_ = 0;
  std::vector<metadata::CutHidden> cuts_;
  std::optional<metadata::Retention> former_;

  Offset leadersEnd_{0};  // as a follower has heard in this leader epoch
  int64_t leadersVersion_ = 0;
  Offset wantedEviction_{0};

  std::multiset<Offset> trims_;  // that wait for the controller
  uint64_t refusals_ = 0;        // of trims that the controller will not keep
  storage::Waiters answers_;
  std::optional<Expiry> expiry_;
  bool isRetentionDue_ = false;
  std::optional<Removed> unreported_;
  bool isRemoving_ = false;
  Offset removedBelow_{0};  // durably, by remove() in this leader epoch
};

}  // namespace mq::replica
