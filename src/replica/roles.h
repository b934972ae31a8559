// The two roles of a Partition. Each owns the state that only it needs, and shares the partition's log, assignment and
// high watermark. Both live as long as the partition, because a wait or a write may outlast a leader epoch.
#pragma once
#include <functional>

#include "metadata/image.h"
#include "replica/followers.h"
#include "replica/replication.h"
#include "replica/successors.h"
#include "runtime/shard.h"
#include "storage/log.h"

namespace mq::replica {

class Partition;

class LeaderRole {
 public:
  LeaderRole(Partition& replica, Shard& shard, NodeId self) : replica_(replica), shard_(shard), followers_(self) {}

  // What the follower hears of the partition, from the place that it named: an error, a divergence, bytes up to the log
  // end, or none of these. unknownLeaderEpoch: not yet, ask again when something has changed. `isNew`: the place was
  // not looked at before; if it lies in our log it counts from now on.
  Followed follow(const FollowerId& who, const FollowPlace& place, bool isNew, uint32_t bytesMax, bool firstBatchWhole,
                  storage::Disk disk);
  void report(const FollowerId& who, const DurableReport& report);
  void followerGone(const FollowerId& who);
  // Consumers read from a follower, so a new high watermark is worth an answer of its own.
  bool isReadElsewhere() const { return isReadElsewhere_; }

  // --- the in-sync replicas (InSync)
  // As they should be, if that is worth a proposal now.
  std::optional<std::vector<NodeId>> wantedInSync(
      Duration lagMax, const std::function<bool(NodeId node, const Uuid& incarnation)>& mayEnter) const;
  void proposeInSync(const std::vector<NodeId>& isr) { followers_.propose(isr, shard_.now()); }
  void inSyncAnswered(LeaderEpoch leaderEpoch, int32_t partitionEpoch, Followers::Outcome outcome, Duration backoff);
  // Whether time may have something to say; false ends the watch that Watcher::lags() began.
  bool isInSyncWatched();
  const Followers& followers() const { return followers_; }

  // --- a planned change of the leader
  // Resolves when the successor has every record that was acknowledged so far. Later ones wait for it.
  kj::Promise<void> prepareHandOver(NodeId successor);
  bool isHandingOver() const { return !successors_.isEmpty(); }
  kj::Promise<void> whenCopied(Offset end, NodeId by = kNoNode);  // as in Successors

  // --- for the partition
  bool setEligible(const metadata::Partition& assignment);  // true: a replica is no longer in sync or eligible
  void lead(const metadata::Partition& assignment, bool isNewEpoch);
  void beginEpoch(std::vector<NodeId> isr, int32_t partitionEpoch);
  void resign() { ++reign_; }
  uint64_t reign() const { return reign_; }
  Offset epochStart() const { return epochStart_; }
  void written(Offset end);
  NodeId redirect(const std::string& rack, Offset from);  // to a follower in the consumer's rack (KIP-392), or kNoNode
  void advanceHighWatermark(NodeId reporter = kNoNode);   // the follower whose news is the occasion
  void advanceCompacted();
  bool mayHaveMissedRecall(NodeId node) const;
  bool mayHaveBeenReplaced() const;  // another replica could be elected, and none of those follows this leader
  kj::Promise<void> whenAllBeginAt(Offset start);  // and hide what this replica hides now
  void releaseDeletions();
  void endWaits();

 private:
  struct Deletion {
    Offset end;
    int64_t hiddenVersion;
    kj::Own<kj::PromiseFulfiller<void>> passed;  // or the wait is over for another reason
  };

  bool isActive() const;  // the partition leads and has not stopped
  bool hasEligibleToDrop() const;
  void heardFrom(NodeId node, Offset compacted, int64_t hiddenVersion);
  void lookAtFollowers(bool mayEnter);
  OffsetRange wantedOfFollowers() const;
  storage::Log& log() const;  // not after the partition has stopped

  Partition& replica_;
  Shard& shard_;
  uint64_t reign_ = 0;    // grows when leadership is lost: what waited in an earlier one will not come to be
  Offset epochStart_{0};  // our log's end when the leader epoch began
  Followers followers_;
  Successors successors_{followers_};
  std::vector<NodeId> verifiedEligible_;  // the eligible leader replicas that are not unverified
  std::vector<NodeId> diverged_;
  bool isWatched_ = false;
  bool isReadElsewhere_ = false;
  Instant proposeAfter_;
  std::vector<Deletion> deletions_;
};

class FollowerRole {
 public:
  FollowerRole(Partition& replica, Shard& shard) : replica_(replica), shard_(shard) {}

  // Set: there is a leader to follow, and from where.
  std::optional<FollowPlace> followPlace() const;
  enum class Next : uint8_t {
    ask,    // named anew: the place has moved
    stay,   // as it is
    later,  // named anew after a back-off
  };
  // Takes what the leader said to the place of that epoch. A log that has to be cut first says followAnew() when that
  // is done. No result: the log has `entry` for the bytes, and the caller brings its result to copied().
  std::optional<Next> replicate(const Followed& news, std::shared_ptr<storage::AppendEntry> entry);
  Next copied(LeaderEpoch epoch, const Result<storage::Appended>& appended);
  void forgetLeader() { leaderHighWatermark_ = leaderStart_ = Offset(-1); }
  bool isCaughtUp() const;  // with the high watermark of the leader's last response
  void followStart();
  void noteConsumer();  // one has fetched from this follower
  bool isMovingStart() const { return isMovingStart_; }

 private:
  bool mayCopy() const;
  Next compareLastBatch(const storage::LastBatch& own, const Followed& news);
  void followHighWatermark();
  storage::Removed fateOf(Offset from);
  DiskShortage toleratedShortage(Bytes batches);
  void cutTo(Offset end, bool isSuperseded);
  void beginAt(Offset start, storage::Removed removed = storage::Removed::discard);  // or after the tiered records
  void restartAt(Offset start, storage::Removed removed);
  storage::Log& log() const;  // not after the partition has stopped

  Partition& replica_;
  Shard& shard_;
  Offset leaderHighWatermark_{-1};
  Offset leaderStart_{-1};
  // The leader epoch of the last copied records, and how far the leaders had compacted what this process has copied.
  LeaderEpoch copiedEpoch_ = kNoLeaderEpoch;
  Offset copiedCompactedEnd_{0};
  bool isMovingStart_ = false;
  bool hasConsumers_ = false;
};

}  // namespace mq::replica
