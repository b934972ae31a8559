// Partition: this node's replica of one partition, and the only way handlers and coordinators reach a log.
//
// It belongs to one shard (see ShardMap) and is touched only there; other shards go through Shard::call. It knows
// leadership, epochs and the high watermark; what bytes are and where they lie is storage's business.
//
//   log start ≤ last stable offset ≤ high watermark ≤ durable end (of every in-sync replica) ≤ log end
//
// The leader's high watermark is the least durable end over the in-sync replicas and those that are proposed
// (followers.h); it stands still while fewer are in sync than min.insync.replicas asks for (KIP-966), and never moves
// back. A follower's is its leader's, as far as its own log goes. A new leader begins with the one that it knew as a
// follower; after a restart that is the stored one (storage::Log::highWatermark).
//
// Consumers see records below the high watermark; read_committed ones below the last stable offset, which is the first
// offset of the oldest transaction that is still open (or decided but not yet below the high watermark).
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <kj/async.h>

#include "base/bytes.h"
#include "base/error.h"
#include "base/types.h"
#include "config/topic_settings.h"
#include "metadata/image.h"
#include "metrics/registry.h"
#include "record/validate.h"
#include "replica/cold_reads.h"
#include "replica/hidden_records.h"
#include "replica/leader_appends.h"
#include "replica/link_role.h"
#include "replica/readable_bytes.h"
#include "replica/repair_state.h"
#include "replica/roles.h"
#include "replica/tier.h"
#include "replica/tiered_range.h"
#include "replica/traffic_meter.h"
#include "runtime/coro.h"
#include "runtime/file.h"
#include "runtime/shard.h"
#include "storage/log.h"
#include "storage/waiters.h"

namespace mq::replica {

class RemoteReader;

enum class Isolation : int8_t { readUncommitted = 0, readCommitted = 1 };

struct Fetch {
  Offset from;
  uint32_t bytesMax = 0;         // of this partition
  bool firstBatchWhole = false;  // answer one batch even if it alone is over bytesMax (KIP-74)
  Isolation isolation = Isolation::readUncommitted;
  LeaderEpoch currentLeaderEpoch = kNoLeaderEpoch;  // the client's idea; checked unless -1 (KIP-320)
  LeaderEpoch lastFetchedEpoch = kNoLeaderEpoch;    // for divergence checks; -1: none
  std::string rack;                                 // the consumer's; empty: not told
  bool followerMayServe = false;                    // a consumer that may read from a replica near it (KIP-392)
  storage::Disk disk = storage::Disk::await;  // avoid: what the page cache lacks is loaded, and is pending meanwhile
  bool isCounted = true;        // false: the caller sends only a part of the bytes, and calls countBytesOut()
  bool isOfAnyReplica = false;  // a tool that compares replicas also reads those outside the ISR
  float weight = 1;             // for Subscribers: what a stored byte counts against the consumer's limits
  bool mayLoad = true;          // false: the consumer has enough loads under way, so cold records stay pending
  uint64_t readAheadBytes = 0;  // as in loadAndReadAhead()
};

struct AbortedTransaction {
  ProducerId producer;
  Offset first;
};

// Why records that exist cannot be read yet. The partition is getting them ready, and tells its Watcher when to ask
// again.
enum class Pending : uint8_t {
  no,
  disk,      // a load, a check, a compaction's swap of segments, or a move to another disk
  download,  // from tiered storage
};

// A reader that has nothing else to return waits at least so long for pending records, and then reports an error.
inline constexpr Duration kReadyWithin = 5s;  // well below what clients wait for a response

// What a fetch of one partition found. The slice pins its file; it may cross shards. Offsets are -1 when not known.
struct Fetched {
  Error error = Error::none;
  Offset highWatermark{-1};
  Offset lastStableOffset{-1};
  Offset logStart{-1};
  FileRef file;           // null: no bytes
  uint64_t position = 0;  // whole batches [position, position + length) of the file
  uint32_t length = 0;
  config::CompressionType compression = config::CompressionType::producer;  // of the topic
  std::vector<AbortedTransaction> aborted;  // read_committed: every aborted transaction that overlaps the bytes
  struct {
    LeaderEpoch epoch = kNoLeaderEpoch;
    Offset end{-1};
  } diverging;                               // set: the reader must truncate
  LeaderEpoch leaderEpoch = kNoLeaderEpoch;  // ours; sent with NOT_LEADER_OR_FOLLOWER and FENCED_LEADER_EPOCH
  NodeId leader = kNoNode;
  NodeId readFrom = kNoNode;      // instead of bytes: a replica in the consumer's rack
  Pending pending = Pending::no;  // instead of bytes
  uint64_t loadingBytes = 0;      // that are being loaded for this offset
  bool hasMore = false;           // readable records follow that a size limit or the end of the segment left out

  uint64_t growth = 0;  // what Fetch::weight adds to the length

  void weigh(float weight) { growth = static_cast<uint64_t>(static_cast<float>(length) * (weight - 1)); }
  uint64_t cost() const { return length + growth; }  // against a request's limit
  bool isPending() const { return pending != Pending::no; }

  // The consumer has to act: it hears of this at once, and each time.
  bool isUrgent() const { return error != Error::none || diverging.end.value() >= 0 || readFrom != kNoNode; }
};

// Special timestamps of ListOffsets.
enum class Position : int64_t {
  latest = -1,
  earliest = -2,
  maxTimestamp = -3,
  earliestLocal = -4,
  latestTiered = -5,
  earliestPendingUpload = -6,
};

struct FoundOffset {
  Offset offset{-1};  // -1: no record is that young
  WallMs timestamp = kNoTimestamp;
  LeaderEpoch epoch = kNoLeaderEpoch;
};

struct ReadableOffsets {
  Offset start, lastStable, highWatermark;
};

struct ActiveProducer {  // as DescribeProducers lists it
  ProducerId id;
  int16_t epoch = -1;
  int32_t lastSequence = -1;
  WallMs lastTimestamp = kNoTimestamp;
  int32_t coordinatorEpoch = -1;
  Offset transactionStart{-1};
};

class Partition final : private storage::LogObserver, public std::enable_shared_from_this<Partition> {
 public:
  // Told when more can be read, and when something changed that a waiting fetch must hear of.
  class Watcher {
   public:
    virtual ~Watcher() = default;
    virtual void readable(Partition& partition, uint64_t bytes) = 0;  // about so many more
    virtual void changed(Partition& partition) = 0;                   // deleted, offline, another leader or epoch
    virtual void loaded(Partition& partition) = 0;                    // only for readers whose records are pending
    virtual void startMoved(Partition& partition) = 0;                // followers are to follow
    virtual void ails(Partition& partition) = 0;                      // see ails()
    virtual void active(Partition& partition) = 0;                    // see isStillActive()
    virtual bool isInRack(NodeId node, const std::string& rack) const = 0;
    virtual bool mayHold(NodeId node) const = 0;  // the broker may be in an ISR
    // A leader with followers:
    virtual void written(Partition& partition) = 0;       // its log end moved
    virtual void lags(Partition& partition) = 0;          // somebody is behind or may enter, or something is proposed
    virtual void hasCandidate(Partition& partition) = 0;  // a follower may come into the ISR
    // A follower:
    virtual void followAnew(Partition& partition) = 0;   // from its place as it is now; see followPlace()
    virtual void durableHere(Partition& partition) = 0;  // its durable end or start moved
    // Hidden records:
    virtual void hides(Partition& partition) = 0;                    // a leader's HiddenRecords may have work
    virtual Duration keptFor(const Partition& partition) const = 0;  // zero: its deletions are not kept
    virtual bool isNearlyFull(DiskIndex disk) const = 0;
  };

  Partition(Shard& shard, TopicIdPartition id, TopicPartition name, NodeId self, storage::Log& log, Watcher& watcher);
  ~Partition() noexcept override;
  KJ_DISALLOW_COPY(Partition);

  const TopicPartition& name() const { return name_; }
  const TopicIdPartition& id() const { return id_; }
  bool isLeader() const { return leader_ == self_; }
  bool hasFailedToTruncate() const { return hasFailedToTruncate_; }  // in its last attempt
  LeaderEpoch leaderEpoch() const { return leaderEpoch_; }
  int32_t partitionEpoch() const { return followers().partitionEpoch(); }
  NodeId self() const { return self_; }
  NodeId leader() const { return leader_; }
  const std::vector<NodeId>& replicas() const { return replicas_; }
  size_t replicationFactor() const { return replicas_.size() - adding_.size(); }
  size_t inSyncNeeded() const { return config::inSyncNeeded(settings_, replicationFactor()); }
  const config::TopicSettings& settings() const { return settings_; }
  // What clients see, tier included. A restore can lower it.
  Offset logStart() const { return log_ ? std::max<Offset>(storedStart(), hidden_.end()) : Offset{-1}; }
  // With the hidden records, for replication and tiered storage. It only rises.
  metadata::StoredStart storedStart() const {
    return metadata::StoredStart(log_ ? tiered_.logStart(*log_) : Offset{-1});
  }
  Offset localStart() const { return log_ ? log_->start() : Offset{-1}; }  // of the log on this node
  Offset logEnd() const { return log_ ? log_->end() : Offset{-1}; }
  LeaderEpoch lastEpoch() const { return log_ ? log_->lastEpoch() : kNoLeaderEpoch; }  // of the last batch
  Offset lastEpochStart() const { return log_ ? log_->lastEpochStart() : Offset(-1); }
  std::vector<storage::EpochStart> localEpochs() const {
    return log_ ? log_->epochs() : std::vector<storage::EpochStart>();
  }
  Offset highWatermark() const { return highWatermark_; }
  Offset lastStableOffset() const { return log_ ? std::max(storedLastStable(), hidden_.end()) : Offset{-1}; }
  Offset storedLastStable() const { return log_ ? log_->lastStableOffset(highWatermark_) : Offset{-1}; }
  uint64_t sizeBytes() const { return log_ ? log_->sizeBytes() : 0; }
  uint64_t bytesFrom(Offset from) { return log_ ? log_->bytesFrom(from) : 0; }
  const Rate& bytesIn() const { return traffic_.bytesIn(); }    // from producers, as sent
  const Rate& bytesOut() const { return traffic_.bytesOut(); }  // to consumers, as stored
  // Whether it has had traffic or waiting producers lately. After false, the next activity calls Watcher::active().
  bool isStillActive();
  Activity takeActivity() { return traffic_.takeActivity(); }  // since the last call
  // For how long the high watermark has stood still under waiting producers; zero if none waits.
  Duration stalledFor() const { return appends_.stalledFor(); }
  // Set: every call fails, for this reason.
  const std::optional<std::string>& offlineReason() const;

  // Appends one batch from a client. Calls take effect in call order. The caller keeps `batch` alive and untouched
  // until the promise has resolved (offsets and, for LogAppendTime, times are written into it); dropping the promise
  // does not cancel the append, so a caller that stops waiting must keep both. Resolves when the acknowledgement is
  // due:
  //   none    once written;   leader  once durable here;   all  once the high watermark has passed it,
  // and for `leader` also at the successors, if there are any (successors.h),
  // where durable means synced under durability=fsync and written under page-cache. Errors are Kafka's for Produce.
  kj::Promise<Result<Produced>> append(MutableBytes batch, Acks acks, AppendOptions options = {});
  void submit(AppendRef append) { appends_.submit(std::move(append)); }  // the same without a promise
  Result<void> admitsAppend(Acks acks) const;  // the checks that append() makes before it looks at the batch
  // For a coordinator, which refuses a write before it appends. Without space, this leader hands the partition over.
  bool checkSpaceForCoordinator();

  // Before a producer's first batch of a transaction here; as those of storage::Log.
  uint64_t guardTransaction(ProducerId id, int16_t epoch) { return log_ ? log_->guardTransaction(id, epoch) : 0; }
  void dropGuard(ProducerId producer, uint64_t guard);
  bool isInTransaction(ProducerId id, int16_t epoch) const { return log_ && log_->isInTransaction(id, epoch); }
  bool admitsTransaction(ProducerId producer, int16_t epoch, uint64_t guard) const;
  Result<void> mayEnd(const storage::ProducerMarker& marker, bool strict) const;
  // Resolves once the high watermark has reached `end`.
  kj::Promise<Result<void>> whenCommitted(Offset end);

  // Never waits. Below the readable end, a result without bytes is urgent, is pending, has more, or is in a gap that
  // reaches that end.
  Fetched fetch(const Fetch& request);
  Co<Fetched> fetchWhenReady(Fetch request, Instant deadline);  // still pending only at the deadline
  void countBytesOut(uint64_t bytes);

  kj::Promise<Result<FoundOffset>> findOffset(int64_t timestamp, Isolation isolation, LeaderEpoch currentLeaderEpoch);
  // In the whole log of this replica, which may be a follower.
  kj::Promise<Result<FoundOffset>> findReplicaOffset(int64_t timestamp, LeaderEpoch currentLeaderEpoch);
  Result<ReadableOffsets> readableOffsets() const;  // fails as findOffset() does for Position::latest
  struct EpochEnd {
    LeaderEpoch epoch = kNoLeaderEpoch;
    Offset end{-1};
  };

  // Moves the log start to `before` (-1: the high watermark). Resolves with the new log start once that is durable at
  // every in-sync replica: whoever leads next does not show the records again.
  // With `patience`, the records are only hidden, if the controller agrees within that time.
  kj::Promise<Result<Offset>> deleteRecords(Offset before, std::optional<Duration> patience = std::nullopt);
  // The stored start of an undamaged leader, if only retention has removed records at or after `from`.
  std::optional<Offset> startIfWholeFrom(Offset from) const;
  HiddenRecords& hidden() { return hidden_; }
  const HiddenRecords& hidden() const { return hidden_; }
  metadata::Retention removingRetention() const;  // the present limits, or the former ones where they are larger

  Result<std::vector<ActiveProducer>> producers();

  // --- retention.policy

  std::vector<storage::SegmentInfo> segments() const;  // on this node's disk
  // Retention may delete nothing from this offset on. It is INT64_MAX without a policy, and 0 until the policy has
  // decided in this leader epoch.
  Offset retentionKeepFrom() const { return settings_.retentionPolicy.empty() ? Offset(INT64_MAX) : policyKeepFrom_; }
  void setPolicyKeepFrom(Offset offset);

  // Resolves at the next change of a setting that can delete. A removal that has begun must end then.
  kj::Promise<void> whenRemovalEnds() { return removals_.wait(); }

  // --- replication

  LeaderRole& asLeader() { return asLeader_; }
  FollowerRole& asFollower() { return asFollower_; }
  const FollowerRole& asFollower() const { return asFollower_; }
  LinkRole& asLink() { return asLink_; }
  const Followers& followers() const { return asLeader_.followers(); }
  // Whether acknowledgements wait for that replica, or may begin to before its next fetch: it is in sync or proposed,
  // or its last response has brought it to the high watermark. Both nodes know that, and neither holds it back.
  bool mayBeAwaited(NodeId replica) const;
  // Whether the bytes for that replica, this one or one that it leads, count against this node's Throttle.
  bool isThrottled(NodeId replica) const;
  bool isBalancingTo(NodeId replica) const;  // the controller has begun a move to it, and it is not in sync yet

  bool waitsForDisk() { return log_ != nullptr && !log_->admitsAppends(); }
  DiskIndex disk() const { return log_ != nullptr ? log_->disk() : kHomeDisk; }

  // --- damage and lack of space (Healer)

  bool ails() const;  // in a way that other replicas can help with
  // As those of storage::Log.
  void suspect(Offset offset);
  std::vector<OffsetRange> damage() const { return log_ ? log_->damage() : std::vector<OffsetRange>(); }
  storage::Absence absence() const { return log_ ? log_->absence() : storage::Absence::none; }
  bool isUnreadable() const { return log_ && log_->isUnreadable(); }
  std::optional<Offset> unreadableSegment() const { return log_ ? log_->unreadableSegment() : std::nullopt; }
  bool isDamaged() const { return !offlineReason() && (isUnreadable() || !damage().empty()); }
  kj::Promise<storage::Mended> mend(Offset first, Buffer copy);
  kj::Promise<Result<Buffer>> copy(const CopyRequest& request);
  // Until then readers that meet damage are told to try again (KAFKA_STORAGE_ERROR), from then on CORRUPT_MESSAGE.
  void setBeyondRepair(bool is) { repair_.setBeyondRepair(is); }
  // While it is held back it names no place: nobody may come to count on a log that is about to be given up.
  void holdBack(bool held);
  bool isWithdrawing() const;  // its disk is full or has failed, and other replicas are about to take over
  bool takeLackOfSpace() { return repair_.takeLackOfSpace(); }
  void withdrawalForSpaceAnswered(bool isGranted) { repair_.withdrawalAnswered(isGranted, shard_.now()); }

  // --- a replica that is cut off

  // While the node hears nothing of the quorum, a leader that also hears no replica that could replace it serves no
  // client. Nor does a follower that cannot reach its leader. Returns whether this is such a leader.
  bool judgeContact(bool isQuorumSilent, bool reachesLeader);
  bool isCutOff() const { return isCutOff_; }

  // --- tiered storage (tier/)

  const metadata::TierHeadRef& tierHead() const { return tiered_.head(); }  // never null
  bool isStopped() const { return stopped_.has_value(); }
  // The log, for this turn. Null while it is offline, is being truncated or needs a seed.
  storage::Log* tieredLog();
  // The local records below this offset are in the store or deleted, so the local log does not need them.
  Offset tieredEnd() const { return log_ == nullptr || isCutting_ ? Offset(0) : tiered_.coveredEnd(*log_); }
  // This broker has seen the objects that hold its local records below this offset. A full disk deletes no others.
  Offset seenInStore() const { return tiered_.seenInStore(); }
  void setSeenInStore(Offset end);
  void limitLocalRetention();  // to tieredEnd(), which grows while a follower catches up
  // The log cannot continue the head. Until seedFromTier(), a leader serves nothing and a follower fetches nothing.
  bool needsTierSeed() const { return needsTierSeed_; }
  // Restarts the log at the seed's end if necessary. A leader also writes the markers that the log has lost.
  kj::Promise<Result<void>> seedFromTier(TierSeed seed);
  void followWithoutTierSeed();  // the store fails, but the leader's local log may be enough
  bool isRecalled() const;       // remote.log.recall is set, and the local log holds all tiered records
  void localStartLowered();      // by a recall
  void downloaded() {
    noteReady();
    if (!stopped_) watcher_.changed(*this);
  }
  kj::Promise<Result<EpochEnd>> findEpochEnd(LeaderEpoch epoch, LeaderEpoch currentLeaderEpoch);

  // --- the owner's side (Partitions)
  void setTier(Tier* tier);
  void setRemoteReader(RemoteReader* remote) { remote_ = remote; }
  void setTierHead(metadata::TierHeadRef head);  // before the assignment of the same image
  // A cut that is under way comes to its end first: until then the partition stays what it was, a follower.
  void setAssignment(const metadata::Partition& assignment);
  void setSettings(const config::TopicSettings& settings);
  void show(metrics::Registry& registry);  // its metrics, until stop()
  // Ends every wait; afterwards the log is not touched any more.
  void stop(const Failure& why);

 private:
  friend class Append;
  friend class LeaderAppends;
  friend class LeaderRole;
  friend class FollowerRole;
  friend class LinkRole;
  friend class HiddenRecords;

  void written(Offset end) override { asLeader_.written(end); }
  void readable() override;
  void checked() override { noteLoaded(); }
  void durable(Offset end) override;
  void notDurable(Offset from, const kj::Exception& reason) override { appends_.notDurable(from, reason); }
  void startMoved(Offset) override { watcher_.startMoved(*this); }
  void wentOffline(const std::string& reason) override;
  void foundDamage(OffsetRange) override { callHealer(); }
  void compacted() override;
  void noteActive();
  void noteReady();
  void noteLoaded();
  kj::Promise<Result<Buffer>> readCopy(const CopyRequest& request);
  bool takePending(const Fetch& request, storage::LogSlice& slice, Fetched& fetched);

  // none, or why a client cannot be served with its idea of the leader epoch (-1: it has none).
  Error unserved(LeaderEpoch currentLeaderEpoch) const;
  Error unservedAsReplica(LeaderEpoch currentLeaderEpoch) const;  // whether it leads or not
  Error unservedToFollowers(LeaderEpoch currentLeaderEpoch) const;
  Error storageError() const;  // for a client, when the log has failed it
  Error epochProblem(LeaderEpoch currentLeaderEpoch) const;
  std::optional<Failure> lost(uint64_t reign) const;
  // Where the records of an epoch end here, of our leader epoch or an earlier one; -1: nothing is known of it.
  EpochEnd boundaryOf(LeaderEpoch epoch) const;
  bool isFollower() const { return !stopped_ && leader_ != self_ && leader_ != kNoNode; }
  void endTransactionsOfDeletion();
  void endRemovals();
  void limitRemovals();
  void endWaits();
  void callHealer();
  void appendFailed(const Failure& why);
  void noteLackOfSpace();
  void setHighWatermark(Offset next, NodeId reporter = kNoNode);
  void startStored(Offset start);
  template <class T>
  static kj::Promise<Result<T>> orStorageError(kj::Promise<Result<T>> work) {
    return work.catch_([](kj::Exception&& e) -> Result<T> { return Failure(Error::kafkaStorageError, describe(e)); });
  }
  template <class T>
  kj::Promise<Result<T>> orFailure(kj::Promise<Result<T>> work);  // likewise, or why the partition has stopped
  void cutDone(const Result<void>& outcome);
  Failure notYet() const;
  Offset readableEnd(Isolation isolation) const;
  Result<std::vector<AbortedTransaction>> abortedIn(storage::LogSlice& slice, Offset upTo, storage::Disk disk);

  void tierChanged();
  void compareWithTier();
  void alignStartsAfterDiscard();
  bool awaitsTierSeed(Offset start);
  storage::Removed fateBefore(const TierSeed& seed) const;
  Co<Result<void>> applyTierSeed(TierSeed seed);
  Co<Result<Offset>> deleteTieredRecords(Offset before);
  Co<Result<Offset>> removeRecords(Offset before);  // moves the stored start
  kj::Promise<Result<Offset>> hideOrRemove(Offset before, std::optional<Duration> patience);
  bool fetchRemote(const Fetch& request, Offset upTo, Fetched& fetched);
  Result<std::optional<EpochEnd>> tieredBoundaryOf(LeaderEpoch epoch);
  kj::Promise<Result<storage::TimestampedOffset>> offsetForTime(int64_t timestamp);

  const TopicIdPartition id_;
  const TopicPartition name_;
  Shard& shard_;
  const NodeId self_;
  storage::Log* log_;  // null once stopped
  Watcher& watcher_;
  std::optional<Failure> stopped_;

  NodeId leader_ = kNoNode;
  LeaderEpoch leaderEpoch_ = kNoLeaderEpoch;
  LeaderEpoch restoredEpoch_{0};  // see metadata::Partition, also for the next
  std::vector<metadata::Partition::Commit> commits_;
  std::vector<NodeId> replicas_;
  std::vector<NodeId> adding_;
  bool isBalancing_ = false;
  bool isInSync_ = false;
  bool hasFailedToTruncate_ = false;
  size_t inSyncCount_ = 0;
  bool isCutOff_ = false;
  bool isDiverged_ = false;               // see metadata::Partition::diverged
  LeaderEpoch emptyIn_ = kNoLeaderEpoch;  // the last epoch in which the log had no records
  config::TopicSettings settings_;

  // Tiered storage.
  Tier* tier_ = nullptr;
  RemoteReader* remote_ = nullptr;
  TieredRange tiered_{settings_};
  bool needsTierSeed_ = false;

  LeaderRole asLeader_{*this, shard_, self_};
  FollowerRole asFollower_{*this, shard_};
  LinkRole asLink_{*this, shard_};
  HiddenRecords hidden_{*this, shard_};

  Offset policyKeepFrom_{0};
  storage::CompactionLimit leaderCompacted_ = storage::kNothingCompacted;  // as this follower has last heard
  storage::Waiters removals_;
  Offset durableStart_{0};  // of our log, at least
  bool isCutting_ = false;
  std::optional<metadata::Partition> nextAssignment_;  // that came meanwhile

  Offset highWatermark_{0};
  const uint64_t openedBytes_ = log_->sizeBytes();
  ReadableBytes readableBytes_, stableBytes_;
  LeaderAppends appends_{*this, shard_};
  std::vector<kj::Own<kj::PromiseFulfiller<void>>> readyWaits_;
  ColdReads coldReads_{shard_, [this] { noteLoaded(); }};
  RepairState repair_;
  TrafficMeter traffic_;
  bool isActive_ = false;
  metrics::Registration shown_;
};

}  // namespace mq::replica
