// Log: one partition's records on this node.
//
//   start ≤ durable end ≤ end (written) ≤ next offset to be given (end plus what is queued for this turn's write)
//
// Three moments of an append:
//   accepted  append() was called: calls take effect in this order;
//   written   append() has its result: the batch can be read here. It is in the page cache, or
//             in the tail of its segment (log_tail.h);
//   durable   durableEnd() has passed it, whenDurable() resolves: under durability=fsync it survives power loss, under
//             page-cache this is the same as written (flush.messages and flush.ms can only strengthen it).
//
// Path of a batch: validate (more than 64 KiB of de- or compression on Pool::compute, the order kept by a queue) →
// check its sequence against producer state, which already includes what is queued → offsets, leader epoch and, where
// asked, time and codec put in place → queue. At the end of the turn what is queued goes to the active segment in one
// write. A roll writes what is queued first, so one write never spans segments.
//
// When a write fails everything of it is taken back before anything else is appended: producer state, epochs, next
// offset; the file is cut. No space: those appends answer KAFKA_STORAGE_ERROR and the log goes on. Anything else takes
// the log directory offline. A failed sync does so too and is never retried.
//
// Files appear at the first append; a Log without any has no directory either. Every Log belongs to one shard and is
// touched only there; LogShard owns it. This class is the interface, and log_parts.h lists the parts behind it.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <kj/async.h>

#include "base/bytes.h"
#include "base/disk_shortage.h"
#include "base/error.h"
#include "base/types.h"
#include "config/topic_settings.h"
#include "metrics/sets.h"
#include "record/validate.h"
#include "runtime/file.h"
#include "runtime/tasks.h"
#include "storage/cold_range.h"
#include "storage/compaction_limit.h"
#include "storage/leader_epochs.h"
#include "storage/options.h"
#include "storage/producer_state.h"
#include "storage/retention.h"

namespace mq::storage {

class LogParts;

enum class Origin : uint8_t {
  client,       // a producer: fully validated; offsets, epoch, times are ours to give
  coordinator,  // our own group or transaction coordinator: also control batches; validated as structure only
  replica,      // copied from the leader: one or more whole batches that carry their offsets and epochs
};

// Of committed records that a follower lacks. The broker limits those to the room of their disk (copy_room.h).
enum class Copy : uint8_t {
  none,
  catchUp,     // with retention.disk.trim, the broker makes room for it
  newReplica,  // of a reassignment
};

struct AppendRequest {
  MutableBytes bytes;  // one batch (replica: one or more); see append() for how long they must live
  Origin origin = Origin::client;
  LeaderEpoch leaderEpoch;  // stamped into the batch; replica: unused
  // If given, gets the records that alone made the batch be refused. Lives as long as `bytes`.
  std::vector<record::RecordError>* recordErrors = nullptr;
  uint64_t guard = 0;                 // of guardTransaction(): for a client's batch that begins a transaction here
  bool hasPredecessor = false;        // its producer has just sent the batch before it, which is not acknowledged
  bool hadOtherLeader = false;        // so a batch before it may be on its way there (sequence_gaps.h)
  bool startsAtSequenceZero = false;  // a transaction of an unknown producer must begin with sequence 0 (KIP-890)
  bool isCold = false;                // old records that nobody is about to read: once synced they leave the page cache
  bool isBacklog = false;             // replica: the records were committed earlier, so their timestamps tell their age
  bool isLinked = false;              // replica: from another cluster, so its producers expire by these timestamps
  bool awaitsDurability = true;       // false: acks=0, so a kill of the process must not lose it once it is written
  DiskShortage tolerates = DiskShortage::none;
  Copy copy = Copy::none;
  uint32_t client = 0;           // a hash of its application, which a new producer id counts for
  LeaderEpoch restoredEpoch{0};  // the first one after the topic's last restore; 0: it was never deleted
  Offset rollsAt{-1};  // replica: a segment that began below this offset takes nothing from it on; -1: it rolls by age
};

struct Appended {
  OffsetRange offsets;                  // of a duplicate: those of the first append
  WallMs logAppendTime = kNoTimestamp;  // set for LogAppendTime
  bool duplicate = false;
};

// An append on its way from accepted to written. Its caller makes it, often as a part of a larger object, and the log
// shares it until appended(). So the log allocates nothing for a batch.
class AppendEntry {
 public:
  virtual ~AppendEntry() = default;

  AppendRequest request;

 private:
  friend class LogAppender;

  // Called once, possibly inside any call of the log or its destructor. It must neither throw nor change the log.
  virtual void appended(std::shared_ptr<AppendEntry> self, Result<Appended> result) = 0;

  bool checked = false;
  std::optional<Failure> refused;
  MutableBytes stored;  // what is written: the request's bytes, or `rewritten`
  Buffer rewritten;
  Offset copiedEnd{0};        // behind the last batch of a replica's request
  WallMs now = kNoTimestamp;  // by this broker's clock
};

// Whole batches in one file. The handle pins the file, so the bytes stay readable whatever happens to the log.
struct LogSlice {
  FileRef file;  // null: no bytes
  uint64_t position = 0;
  uint32_t length = 0;
  Offset base;             // of the first batch: may be below the offset asked for
  Offset end;              // behind the last record of the slice
  ColdRange cold;          // with Disk::avoid, instead of bytes
  bool isPending = false;  // instead of bytes: the segment is not ready, and the LogObserver hears when it is

  bool isReady() const { return !isPending && cold.file == nullptr; }
};

struct TimestampedOffset {
  Offset offset{-1};
  WallMs timestamp = kNoTimestamp;
  LeaderEpoch epoch = kNoLeaderEpoch;
};

// Special timestamps of ListOffsets.
inline constexpr int64_t kLatestTimestamp = -1;
inline constexpr int64_t kEarliestTimestamp = -2;
inline constexpr int64_t kMaxTimestamp = -3;
inline constexpr int64_t kEarliestLocalTimestamp = -4;
inline constexpr int64_t kLatestTieredTimestamp = -5;
inline constexpr int64_t kEarliestPendingUploadTimestamp = -6;

struct ProducerView {  // as DescribeProducers lists it
  ProducerId id;
  int16_t epoch = -1;
  int32_t lastSequence = -1;
  WallMs lastTimestamp = kNoTimestamp;
  int32_t coordinatorEpoch = -1;
  Offset transactionStart{-1};
};

enum class Mended : uint8_t {
  done,
  unfit,  // the copy is too short, or other bytes than were here
  later,  // the log is busy
};

// What the replica above wants to know. Called in a turn of the log's shard, never from inside a call into the log.
class LogObserver {
 public:
  virtual ~LogObserver() = default;
  virtual void written(Offset end) = 0;                     // more can be read
  virtual void readable() = 0;                              // what a read() had to wait for is there now
  virtual void durable(Offset end) = 0;                     // the durable end moved
  virtual void startMoved(Offset start) = 0;                // by retention or deleteRecordsTo
  virtual void wentOffline(const std::string& reason) = 0;  // every call answers KAFKA_STORAGE_ERROR from now on
  virtual void foundDamage(OffsetRange batch) = 0;          // by scrubbing: the batch is not served any more
  virtual void checked() {}                                 // a check that a read() had to wait for has ended
  virtual void compacted() {}                               // compactionDone() has changed
  virtual void sealed(Offset /*end*/) {}                    // the log has rolled at this offset
  // The waits of whenDurable() for an end above `from` have failed. This one may come inside a call into the log.
  virtual void notDurable(Offset /*from*/, const kj::Exception& /*reason*/) {}
};

// What a truncation does with the records that it removes.
enum class Removed : uint8_t {
  discard,
  setAside,  // some of them were committed: see set_aside.h
};

// What an emptied log knows of the records before its start.
struct RestartState {
  Buffer producerSnapshot;         // as of the start; empty: no producers
  std::vector<EpochStart> epochs;  // those that begin at or above the start are ignored
};

// Committed records that precede a log's first segment. The file olderSegmentPath() holds their batches.
struct OlderSegment {
  OffsetRange offsets;  // they end at the base of the first segment; empty: no file, only the start moves
  Offset start;         // the new log start
  WallMs lastAppend = kNoTimestamp;
  std::vector<AbortedTransaction> aborted;  // those whose marker is in the segment, in the order of the markers
  std::vector<EpochStart> epochs;
};
std::string olderSegmentPath(const std::string& directory, Offset base);  // recovery removes such a file

// Whether a topic with these settings takes a client's batch. It may change the batch, as an append does. Any thread.
Result<void> checkClientBatch(MutableBytes batch, const config::TopicSettings& settings, WallMs now);

// Modules that may limit retention.
enum class RetentionOwner : uint8_t { tier, policy };

struct RetentionLimits {
  Offset keepFrom{INT64_MAX};    // neither retention nor a full disk deletes a segment that reaches above this offset
  std::optional<int64_t> ms;     // instead of retention.ms; -1: unlimited
  std::optional<int64_t> bytes;  // instead of retention.bytes
};

// Whether a log is offline because of its disk, on a node that goes on without that disk.
enum class Absence : uint8_t {
  none,
  away,       // the disk may return at a later start. Nothing that the log reports of its offsets is to be believed
  forgotten,  // the same, but an operator has given the disk up
};

class Log final {
 public:
  explicit Log(std::unique_ptr<LogParts> parts);
  ~Log() noexcept(false);
  KJ_DISALLOW_COPY(Log);

  const TopicPartition& name() const;
  const TopicId& topic() const;
  void observe(LogObserver* observer);  // null: nobody. The observer outlives the log or calls observe(nullptr).

  Offset start() const;
  Offset end() const;  // written
  Offset durableEnd() const;
  uint64_t sizeBytes() const;
  uint64_t bytesFrom(Offset from);  // at least; it reads no disk, and leaves out a segment for which it would have to
  size_t segmentCount() const;
  std::vector<SegmentInfo> segments() const;  // oldest first
  Offset sealedEnd() const;                   // the base of the active segment; without one, end()
  Offset segmentBaseOf(Offset offset) const;  // of the segment that holds it, which may be the active one
  const std::vector<EpochStart>& epochs() const;
  LeaderEpoch lastEpoch() const;                            // of the last batch; -1: none
  const std::optional<std::string>& offlineReason() const;  // set: unusable, and why

  Absence absence() const;
  DiskIndex disk() const;  // the home, until the log gets its first file
  bool isMoving() const;   // to another disk; meanwhile it is not compacted or repaired, and refuses prepend()

  // The first offset of lastEpoch(); the log start if there is no epoch.
  Offset lastEpochStart() const;
  DiskShortage shortage() const;
  // After an append: the disk is below the floor, a write has found no space within the last seconds, or the log could
  // not get a disk.
  bool lacksSpace() const;
  bool admitsAppends();  // false: an append would wait until the disk has written earlier ones

  void setSettings(const config::TopicSettings& settings);  // takes effect with the next append
  // Where the replica's high watermark is: segments at or above it are never deleted, transactions whose marker is not
  // below it still hold the last stable offset.
  void setHighWatermark(Offset highWatermark);
  // As last set. It is stored every few seconds and at a clean stop; after a restart it is at most end().
  Offset highWatermark() const;
  void storeOffsetsSoon();  // without waiting for those seconds
  // The high watermark has stood below the log end from one check of retention to another. It may be waiting for space
  // on a follower, so retention, compaction and uploads do not wait for it to leave its segment.
  bool isStalled() const;

  // Below this offset the log has been compacted: it holds no aborted record, and no record that a later one there
  // supersedes.
  Offset compactedEnd() const;
  // Below this offset every replica has been compacted. Only there may tombstones and transaction markers expire,
  // because no replica still needs them. The limit applies from the first call of the setter on. It is stored.
  Offset compactedEverywhere() const;
  void setCompactedEverywhere(Offset offset);
  void keepMarkers(bool keeps);  // also below that offset
  // Whether this log, or one that it was copied from, may have been compacted beyond this offset and the log start.
  bool mayBeCompactedAbove(Offset offset) const;
  CompactionLimit compactionDone() const;
  void limitCompaction(CompactionLimit limit);  // it is not stored, and applies from the next compaction on
  void cancelCompaction();                      // the segments that it has replaced stay

  // Resolves when written. The caller keeps the bytes alive and untouched until then, also if it stops waiting:
  // dropping the promise does not take the append back. Errors are Kafka's for Produce: CORRUPT_MESSAGE,
  // INVALID_RECORD, MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE, INVALID_TIMESTAMP, UNSUPPORTED_COMPRESSION_TYPE,
  // OUT_OF_ORDER_SEQUENCE_NUMBER, INVALID_PRODUCER_EPOCH, INVALID_TXN_STATE, TRANSACTION_COORDINATOR_FENCED,
  // KAFKA_STORAGE_ERROR; NOT_ENOUGH_REPLICAS, as any retriable one, for a batch that may have overtaken another.
  kj::Promise<Result<Appended>> append(AppendRequest request);
  void submit(std::shared_ptr<AppendEntry> entry);  // the same without a promise; it never throws
  // The replica has got another role: what was accepted and has no offsets yet is refused with this; what has them is
  // written now.
  void withdrawPending(const Failure& why);
  // Resolves once durableEnd() >= end. Rejects when the log goes offline, is truncated below `end`, or is removed.
  kj::Promise<void> whenDurable(Offset end);
  // Syncs the records below `end`, whatever the durability is. It also ends if the log stops or goes offline.
  kj::Promise<void> syncTo(Offset end);

  // The records of [from, upTo), as whole batches of one segment, at most bytesMax of them; with atLeastOne the first
  // batch even if it is larger. No bytes when from == min(upTo, end()), and, with Disk::avoid, when the segment's
  // indexes or the batches must be checked first, of which the observer hears. OFFSET_OUT_OF_RANGE below
  // start() and above end(); KAFKA_STORAGE_ERROR when a check fails, and CORRUPT_MESSAGE once the scrubber has found
  // the batch that holds `from` damaged.
  Result<LogSlice> read(Offset from, uint32_t bytesMax, Offset upTo, bool atLeastOne, Disk disk = Disk::await);
  // As read() without a limit of bytes, for a caller that passes the slice through a BatchReader itself.
  Result<LogSlice> findUnchecked(Offset from, Offset upTo);
  // Every aborted transaction that overlaps [first, end). With `missing` it avoids the disk: if that becomes cold or
  // pending, the list is not complete.
  Result<std::vector<AbortedTransaction>> abortedTransactions(Offset first, Offset end, LogSlice* missing = nullptr);
  // Does on a pool what those two would wait for. It never fails, because they meet the same errors. The log may be
  // gone afterwards.
  kj::Promise<void> prepareRead(OffsetRange offsets, uint32_t bytesMax);
  // min(highWatermark, first offset of the oldest transaction that is open or whose marker is not below highWatermark).
  Offset lastStableOffset(Offset highWatermark) const;
  // The first record with a timestamp >= the one given; offset -1: none. The special timestamps above; latest is end(),
  // so callers that mean the high watermark ask themselves. The log counts as starting at `from` or later.
  kj::Promise<Result<TimestampedOffset>> offsetForTime(int64_t timestamp, Offset from = Offset(0));
  // The largest epoch at or below `epoch` and where it ends here; {-1, -1}: nothing is known of it.
  EpochBoundary epochEnd(LeaderEpoch epoch) const;
  std::vector<ProducerView> producers() const;
  // The content of a .snapshot file for `end`, which is a batch boundary. KAFKA_STORAGE_ERROR may be retried.
  kj::Promise<Result<Buffer>> producerSnapshotAt(Offset end);

  // A transaction begins in a log only when its coordinator has been asked, or nobody would ever end it (KIP-890). Who
  // is about to ask takes a guard first and drops it after the append. It is good until the producer's next marker or
  // batch, so that a batch which was overtaken by the end of its transaction is refused. 0: the transaction is open
  // here, there is nothing to ask.
  uint64_t guardTransaction(ProducerId producer, int16_t epoch);
  void dropGuard(ProducerId producer, uint64_t guard);
  bool isInTransaction(ProducerId producer, int16_t epoch) const;
  // Whether a batch of the producer's transaction would be taken now.
  bool admitsTransaction(ProducerId producer, int16_t epoch, uint64_t guard) const;
  // Whether the marker would be taken. With `strict` (KIP-890, where each transaction has an epoch of its own) one of
  // the producer's present epoch ends no open transaction: that is a later one.
  Result<void> mayEnd(const ProducerMarker& marker, bool strict) const;

  // Moves the start up to `offset`; it need not be at a batch's beginning. Resolves with the start once that is
  // durable. OFFSET_OUT_OF_RANGE above end().
  kj::Promise<Result<Offset>> deleteRecordsTo(Offset offset);
  // Clients have seen the records below this offset deleted already, so their removal frees the space at once.
  void setHiddenEnd(Offset end);
  // Cuts everything at or above `offset` (a follower whose log diverged). Appends called later wait for it.
  kj::Promise<Result<void>> truncateTo(Offset offset, Removed removed = Removed::discard);
  // Throws everything away and begins anew at `offset` (a follower that is wholly behind its leader's start).
  // Resolves once the new start is durable, which on a full disk is when there is space again.
  kj::Promise<Result<void>> restartAt(Offset offset, Removed removed = Removed::discard);
  // The same, for a log that continues records kept elsewhere. The state is durable before the new start is.
  kj::Promise<Result<void>> restartAt(Offset offset, RestartState state, Removed removed = Removed::discard);
  // Puts the segment in front of the log and lowers the start. Resolves when both are durable. Appends wait for it.
  kj::Promise<Result<void>> prepend(OlderSegment segment);
  const std::string& directory() const;
  // Seals the active segment if it holds anything.
  Result<void> roll();
  Result<void> rollIfOlderThan(int64_t ms);  // counted from the segment's first append
  // Replaces the owner's limits, which are not stored. The lowest keepFrom applies. For time and size, the tier's
  // limits take precedence over the policy's.
  void limitRetention(RetentionOwner owner, RetentionLimits limits);
  // Deletes what retention.ms and retention.bytes allow now. The directory calls it regularly.
  void enforceRetention();
  RetentionRules retentionRules() const;  // those that enforceRetention() would apply now

  // A reader could not use what lies at this offset, so it is checked again. Cheap, and may be wrong.
  void suspect(Offset offset);
  // After a crash, only another replica can tell whether the leader epoch of the last batch is damaged.
  std::optional<LastBatch> unconfirmedBatch() const;
  void confirmLastBatch();
  void limitLastEpoch(LeaderEpoch current);         // an unconfirmed batch with a later epoch is damaged
  std::vector<EpochStart> epochsToCheck() const;    // for ScanOptions
  std::vector<OffsetRange> damage() const;          // found and not mended, ascending
  std::optional<Offset> unreadableSegment() const;  // its base
  bool isUnreadable() const;                        // the disk keeps refusing bytes of a segment; the rest is served
  // Writes another replica's batches, from `first` on, over the damage that begins there.
  kj::Promise<Mended> mend(Offset first, Buffer copy);

  // What happened to it since it was opened; the gauges are as of the last refreshMetrics().
  metrics::PartitionMetrics& metrics();
  void refreshMetrics();

  LogParts& parts() { return *parts_; }  // for storage/ only

 private:
  std::unique_ptr<LogParts> parts_;
};

}  // namespace mq::storage
