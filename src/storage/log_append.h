// LogAppender: the append path of one log, and the state that follows from its batches: the log end, producers and
// leader epochs. log.h describes the path of a batch.
#pragma once
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <variant>
#include <vector>

#include "storage/log.h"
#include "storage/producer_memory.h"
#include "storage/recovery.h"
#include "storage/segment_list.h"
#include "storage/sequence_gaps.h"

namespace mq::storage {

class LogAppender {
 public:
  LogAppender(LogParts& log, RecoveredLog& recovered);  // takes its producers and epochs

  Offset end() const { return end_; }  // written
  bool isIdle() const { return pending_.empty() && writes_.empty(); }
  bool hasDirectory() const { return hasDirectory_; }
  bool isCold() const { return isCold_; }  // as the last append was
  ProducerState& producers() { return producers_; }
  LeaderEpochs& epochs() { return epochs_; }

  // As in Log.
  void submit(std::shared_ptr<AppendEntry> entry);
  void withdrawPending(const Failure& why);
  void withdrawCopies();  // before a truncation: a leader's batches that wait would not continue the log after it
  uint64_t guardTransaction(ProducerId producer, int16_t epoch);
  void dropGuard(ProducerId producer, uint64_t guard);
  bool isInTransaction(ProducerId producer, int16_t epoch) const;
  bool admitsTransaction(ProducerId producer, int16_t epoch, uint64_t guard) const;
  Result<void> mayEnd(const ProducerMarker& marker, bool strict) const;
  Result<void> roll();
  Result<void> rollIfOlderThan(int64_t ms);

  void expireProducers(int64_t expirationMs);  // as ProducerState::expire()
  void countProducers();                       // after a change through producers()
  bool hasSilentProducers() const { return producerMemory_.hasSilent(); }

  void pump();      // queues the checked appends, as far as the locks and the disk admit them
  void flush();     // writes what is queued
  bool announce();  // tells the observer of a new log end; false: there is none
  void endTurn();
  void makeDirectory();
  void openSegment(Offset base);

  // For a truncation. Nothing is queued.
  void truncateTo(Offset end);
  void restartAt(Offset offset, ProducerState producers, LeaderEpochs epochs);

 private:
  // Holds an entry until it has its result. One that is dropped, as by an exception, fails.
  class Pending {
   public:
    Pending() = default;
    explicit Pending(std::shared_ptr<AppendEntry> entry) : entry_(std::move(entry)) {}
    Pending(Pending&&) = default;
    Pending& operator=(Pending&&) = default;
    ~Pending() {
      if (entry_) end(Failure(Error::kafkaStorageError, "the log has dropped the append"));
    }

    explicit operator bool() const { return entry_ != nullptr; }
    AppendEntry* operator->() const { return entry_.get(); }
    AppendEntry& operator*() const { return *entry_; }
    void end(Result<Appended> result);

   private:
    std::shared_ptr<AppendEntry> entry_;
  };
  struct Queued {
    Bytes bytes;  // none: a duplicate of something queued
    BatchMark mark;
    int64_t records = 0;
    WallMs appended = kNoTimestamp;
    std::optional<ProducerState::Undo> undo;
    std::optional<AbortedTransaction> aborted;
    Pending pending;  // the append this was the last batch of
    Appended answer;
  };
  struct Guard {
    uint64_t number;
    uint32_t holders;
  };

  struct AwaitsSync {};                                               // the caller tries again after the sync
  using Obstacle = std::optional<std::variant<Failure, AwaitsSync>>;  // nullopt: it is done

  Obstacle rollIfSynced();
  bool mayQueue(const AppendEntry& pending);
  bool isEndLoaded();
  bool hasRoomFor(uint64_t bytes);
  void check(AppendEntry& pending);
  void checkCopied(AppendEntry& pending);
  void sequence(Pending pending);
  void putBack(Pending pending, MutableBytes rest);
  Obstacle requireSynced(Offset segmentEnd);
  Obstacle requireSyncedForRoll();
  Obstacle queueBatch(Pending& pending, MutableBytes batch, bool last);
  Obstacle makeRoomForCopy(const AppendEntry& copy, const record::BatchView& batch, Offset base, WallMs appended);
  Result<std::optional<Duplicate>> checkProducer(const ProducerBatch& batch, const AppendRequest& request);
  void queueDuplicate(Pending pending, const Duplicate& first);
  bool mayHaveOvertaken(const ProducerBatch& batch, Error verdict, const AppendRequest& request);
  Obstacle makeRoom(uint64_t bytes, OffsetRange batch, WallMs now, const AppendRequest& request);
  std::optional<Failure> noteGaps(Offset below);
  bool mustRoll(const HeldSegment& active, uint64_t bytes, Offset last, WallMs now, const AppendRequest& request);
  FileRef claimDirectory();
  void sealActive();
  void refuse(Pending pending, Failure failure);
  void takeBack(std::vector<Queued>& writes, Offset end, uint64_t size, const kj::Exception& reason);

  LogParts& log_;
  Offset end_;
  Offset next_;            // end_ plus what is queued
  Offset awaitedSync_{0};  // the next append waits until the log is synced so far
  Offset announced_;       // the end that the observer knows
  Offset rolledFor_{-1};   // the last rollsAt that a batch has reached; behind a gap it is above the segment's base
  ProducerState producers_;
  ProducerMemory producerMemory_;
  size_t expiredProducers_ = 0;  // since the last roll
  LeaderEpochs epochs_;
  SequenceGaps sequenceGaps_;
  std::map<ProducerId, Guard> guards_;
  uint64_t lastGuard_ = 0;
  std::deque<Pending> pending_;
  std::vector<Queued> writes_;
  uint64_t queuedBytes_ = 0;
  bool endsTurn_ = false;  // endTurn() will be called
  bool isCold_ = false;
  bool isLoadingEnd_ = false;
  bool isAwaitingRoom_ = false;
  Instant endLoadedAt_;
  bool mayDefer_ = true;  // all that is queued
  bool hasDirectory_;
  bool hasClaimedDirectory_ = false;  // but may have found no space to write its partition.metadata
};

}  // namespace mq::storage
