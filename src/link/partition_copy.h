// PartitionCopy: what the leader of a linked partition asks of the source in one leader epoch, and what it does with
// the responses. LinkCopier finds the source's leader for it, and Fetcher carries its requests.
#pragma once
#include <memory>
#include <optional>

#include "link/batch_scan.h"
#include "link/copy_progress.h"
#include "link/proposer.h"
#include "link/readers.h"
#include "link/source.h"
#include "replica/partitions.h"
#include "wire/fetch_response.h"

namespace mq::link {

struct CopyContext {  // one per shard
  Shard& shard;
  const replica::Partitions& partitions;
  Proposer proposer;
  std::function<Duration()> syncInterval;
  uint64_t copiedBytes = 0;
};

struct FetchPosition {
  Offset offset;
  LeaderEpoch lastEpoch;    // of the batch before the log end; -1: the source is not to check it
  LeaderEpoch sourceEpoch;  // the source's current leader epoch
  friend bool operator==(const FetchPosition&, const FetchPosition&) = default;
};

class PartitionCopy {
 public:
  using Fetched = wire::FetchResponse::PartitionData;
  using Listed = wire::MetadataResponse::MetadataResponseTopic;  // with its partitions in order

  // `previous` is that of an earlier epoch of the same leader, or null.
  PartitionCopy(CopyContext& context, std::shared_ptr<replica::Partition> replica, const PartitionCopy* previous);

  const TopicPartition& name() const { return replica_->name(); }
  const TopicId& sourceId() const { return topic_->sourceId; }
  bool isCurrent() const;  // false: its epoch has ended, and it does nothing more
  void tick();
  PartitionStatus status();

  // --- the source's metadata
  int32_t sourceLeader() const { return isCurrent() ? sourceLeader_ : -1; }
  bool needsLeader() const;
  // It lacks the partition, or has another topic id or a lower epoch, as a broker with old metadata might.
  bool contradicts(const Listed& topic) const;
  bool isExpected(const Listed& topic) const;  // it names a leader, in a known epoch or a later one
  void takeMetadata(const Listed& topic);

  // --- Fetch
  std::optional<FetchPosition> position();  // nullopt: not now
  bool resumesSoon() const;                 // it has no position only because it waits for its followers
  // position() is the next one as soon as this call returns. The promise must resolve before the next call.
  // A response may be delayed, so it tells only what the source had at `askedAt`.
  Co<void> takeFetched(FetchPosition asked, WallMs askedAt, const Fetched& fetched, const ResponseFrame& frame);
  // Its session has had a response, which leaves unchanged partitions out. `hadRoom`: it was far below its limit.
  void takeContact(WallMs askedAt, bool hadRoom);

  // --- OffsetForLeaderEpoch, for a source whose Fetch does not check the last epoch
  bool needsEpochCheck() const { return phase_ == Phase::connecting; }
  void takeDivergence(LeaderEpoch epoch, Offset end);

  // --- ListOffsets
  std::optional<replica::Position> wantedOffset() const;
  LeaderEpoch sourceEpoch() const { return sourceEpoch_; }
  void takeOffset(replica::Position which, WallMs askedAt, Offset offset);

  // --- the groups of this cluster
  bool isOvertaken() const { return phase_ == Phase::overtaken; }
  void takeReaders(const Result<GroupReaders>& readers);

  void fail(const Failure& why);  // any of these requests

 private:
  // Of the contact with the source's leader. Every interruption leads back to the first one.
  enum class Phase : uint8_t {
    locating,    // the leader is not known
    connecting,  // it has not responded to a Fetch yet
    waiting,     // its high watermark is below the end of the copy
    comparing,   // the last batch is fetched again
    checked,     // the logs agree, so records may be appended
    outOfRange,  // its log start must be asked for
    overtaken,   // its log starts beyond the end of the copy; the groups of this cluster must be asked for
  };
  // Of a topic that is no longer a copy.
  enum class Watch : uint8_t { aborting, watching, lateWrite };
  using Reason = metadata::StopReason;

  bool isFollowing() const { return topic_->state == metadata::LinkedState::following; }
  bool awaitsStart() const { return phase_ == Phase::outOfRange || phase_ == Phase::overtaken; }
  void enter(Phase next);
  bool fetches() const;
  bool isWatched() const;
  const metadata::LinkedPartition& linked() const;
  FetchPosition nextPosition() const;
  const wire::MetadataResponse::MetadataResponsePartition* entryIn(const Listed& topic) const;  // or null
  bool hasOtherId(const Listed& topic) const;

  void findLateWrite(Bytes records);
  Co<void> beginOverlapCheck();
  bool checkOverlap(Bytes& records);
  bool mayAppend(const BatchScan& scan, WallMs askedAt);
  bool mayTakeCompacted();
  bool isEmpty() const { return replica_->lastEpoch() == kNoLeaderEpoch; }
  bool mustCopyAnew();
  bool hasLostCompaction() const;
  void copyAnew(const std::string& why);
  Co<void> append(BatchScan scan, ResponseFrame frame);
  bool hasFirstCopyEnded() const;
  bool isInterruption(int64_t ms) const;
  void storeCompleteness();
  void startAt(Offset start);
  void run(kj::Promise<Result<void>> step);

  void stopAtGap(std::string_view consequence);
  void succeed();
  void retryLater(Problem problem, std::string detail);
  void stop(Reason reason, OffsetRange offsets, const std::string& detail);
  void stopIfLasting(Reason reason, OffsetRange offsets, const std::string& detail);
  OffsetRange atEnd() const { return {replica_->logEnd(), replica_->logEnd()}; }

  CopyContext& context_;
  Shard& shard_;
  const std::shared_ptr<replica::Partition> replica_;
  const LeaderEpoch epoch_;
  const metadata::LinkedTopicRef topic_;  // as the epoch began; its state holds for the whole epoch
  CopyProgress progress_;

  Phase phase_ = Phase::locating;
  int32_t sourceLeader_ = -1;
  LeaderEpoch sourceEpoch_ = kNoLeaderEpoch;
  Offset sourceStart_{0};
  bool knowsSourceStart_ = false;
  Offset gapEnd_{-1};  // while it is overtaken

  Buffer lastHeader_;
  bool sourceLacksLastEpoch_ = false;
  bool checksCrc_ = false;
  std::optional<FetchPosition> afterAppend_;  // while an append is under way
  bool hasMissedTombstones_ = false;          // by settings that arrived after the records
  WallMs wasEmptyAt_ = kNoTimestamp;          // until the first copy has caught up

  // After the promotion.
  Offset watchedEnd_;  // from the promoted end up to here, the source has no late write
  Watch watch_ = Watch::aborting;

  Problem problem_ = Problem::none;
  std::string detail_;
  int failures_ = 0;
  Instant retryAt_;
  std::optional<std::pair<Reason, Instant>> suspected_;
  std::optional<Instant> starvedSince_;  // the source names a later end, but sends no records
  bool isRunning_ = false;
  kj::Promise<void> step_ = nullptr;
};

}  // namespace mq::link
