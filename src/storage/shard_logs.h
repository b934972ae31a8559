// ShardLogs: the Logs of one shard on one disk, what they share, and how they reach the log directory on shard 0. What
// LogShard shows of it is for the modules above; this is for Log. Inside storage/ only. Belongs to its shard and
// outlives its Logs.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "record/compression.h"
#include "runtime/later.h"
#include "runtime/shard.h"
#include "runtime/tasks.h"
#include "storage/age_clock.h"
#include "storage/cpu_pressure.h"
#include "storage/file_cache.h"
#include "storage/journal/shard_journal.h"
#include "storage/log.h"
#include "storage/log_directory.h"
#include "storage/log_directory_state.h"
#include "storage/log_parts.h"
#include "storage/log_watch.h"
#include "storage/options.h"
#include "storage/sync_rounds.h"

namespace mq::storage {

class Compactor;
class Scrubber;

// A promise for work that goes on whoever waits for it.
template <class T>
kj::Promise<T> detached(Tasks& tasks, kj::Promise<T> work) {
  auto paf = kj::newPromiseAndFulfiller<T>();
  auto& fulfiller = *paf.fulfiller;
  auto reject = [&fulfiller](kj::Exception&& reason) { fulfiller.reject(kj::mv(reason)); };
  if constexpr (std::is_void_v<T>) {
    tasks.add(work.then([&fulfiller] { fulfiller.fulfill(); }, kj::mv(reject)).attach(kj::mv(paf.fulfiller)));
  } else {
    tasks.add(work.then([&fulfiller](T&& value) { fulfiller.fulfill(kj::mv(value)); }, kj::mv(reject))
                  .attach(kj::mv(paf.fulfiller)));
  }
  return kj::mv(paf.promise);
}

class ShardLogs {
 public:
  ShardLogs(Shard& shard, LogDirectory::State& directory, DiskIndex index, AgeClock clock);
  ~ShardLogs();
  void dropLogs();  // only the destructor may follow
  KJ_DISALLOW_COPY(ShardLogs);

  // --- for LogShard
  kj::Promise<Result<Log*>> open(TopicPartition name, TopicId topic, config::TopicSettings settings,
                                 RemovalOf removalOf);
  void cancelOpen(TopicPartition name, TopicId topic);
  kj::Promise<void> remove(TopicPartition name, TopicId topic, Removal how);
  kj::Promise<void> close();

  void handOver(LogParts& log, ShardLogs& target);  // it has no files, or the same ones there
  bool isAway() const { return offline && disk != kHomeDisk; }
  int checkLogs() { return watch_.check(touched_); }
  size_t uncleanable() const;
  bool refusesWrites() const;
  kj::Promise<Result<Offset>> trimDamaged(TopicPartition name, TopicId topic, Offset start);
  kj::Promise<void> forget(TopicPartition name, TopicId topic);
  std::vector<std::string> setAside() const;

  // --- for the directory
  void tune(const Tuning& tuning);
  void setShortage(DiskShortage now);
  // Deletes the oldest sealed segments, `wanted` bytes of them or a little more; resolves when they are off the disk.
  kj::Promise<void> trim(uint64_t wanted);

  // --- for Log: what the directory on shard 0 keeps. Each resolves when it is durable.
  kj::Promise<void> list(TopicPartition name, TopicId topic);
  kj::Promise<void> storeStart(TopicPartition name, Offset start);
  kj::Promise<void> storeOffsets(LogParts& log);  // if it has any to store
  kj::Promise<void> storeCleaned(TopicPartition name, Offset cleanedTo);
  void markMoved();            // a durable mark has moved by a whole segment: it is stored soon
  void wrote(uint64_t bytes);  // marks are stored every so many, which bounds what a start after a crash has to read
  // An I/O error that is not lack of space: the directory goes offline, for all shards.
  void diskFailed(const std::string& what, const kj::Exception& reason);
  void goOffline(const std::string& reason);
  // Takes the directory offline if its disk has failed or is not mounted. Call it before a log counts as damaged: the
  // logs of such a disk may be whole, so their replicas must not be given up.
  Co<void> checkDisk();

  void touch(LogParts& log);  // its stored offsets may have moved, or it may need a sync
  void refusedForSpace(uint64_t appends);
  // Appends can fill a disk between two measurements, so they must not outrun the eviction of kept bytes. After false,
  // await checkSpace() and ask again.
  bool takeRoom(uint64_t bytes);
  kj::Promise<void> checkSpace(uint64_t wanted);
  void endUnlinking(size_t jobs);
  bool mayDeleteSegment();  // false: this turn of the loop has renamed enough files
  bool isOpeningLogs() const { return openings_ > 0; }

  // Reports a shortage of descriptors and frees those that the logs can spare.
  void noteShortage(const kj::Exception& reason);
  // True for a shortage, unless the directory is offline or a stop has waited too long. Calls noteShortage().
  bool mayRetry(const kj::Exception& reason);
  // Shard::run for a job that is safe to repeat and must not fail for lack of descriptors.
  template <class Job>
  auto runRetrying(Pool pool, Job job) {
    return runWithRetries(shard, pool, std::move(job),
                          [this](const kj::Exception& reason) { return mayRetry(reason); });
  }

  std::atomic<Instant>& scrubPaidAt() { return directory_.scrubPaidAt; }
  CopyRoom& copyRoom() { return directory_.copyRoom; }
  void tellCleaned();
  void tellDirty(uint32_t percent);  // the dirty part of the dirtiest log

  void suspect(const TopicPartition& name, Offset offset);
  void suspectSegment(const TopicPartition& name, Offset base);  // a reader has failed somewhere in it
  void flushAtEndOfTurn(LogParts& log);
  std::vector<Bytes> sparePieces;  // each flush borrows the memory of these two
  std::vector<BatchMark> spareMarks;
  void forget(LogParts& log);

  // A workspace for a job on a pool; give it back for the next.
  std::unique_ptr<record::Workspace> takeWorkspace();
  void giveBack(std::unique_ptr<record::Workspace> workspace);

  Shard& shard;
  DiskScheduler& scheduler;
  const DiskIndex disk;
  const Options options;
  Tuning tuning;
  FileCache files;
  const std::shared_ptr<TailMemory> tails;  // null: no append is deferred
  SyncRounds syncs;
  ShardJournal journal;
  record::Workspace workspace;  // for work on the loop
  CpuPressure cpu;
  AgeClock wall;
  LogShard::Figures figures;
  DiskShortage shortage = DiskShortage::none;
  size_t unlinking = 0;  // jobs of trim()
  std::optional<std::string> offline;
  FailureSignal failureSignal;
  bool isForgotten = false;
  bool isKeeping = false;                // LogShard::setKeeping()
  std::function<void(LogParts&)> place;  // begins to find a disk for the log
  // The log has begun to catch up with its leader, or an append of that many bytes has found no room.
  std::function<void(LogParts&, uint64_t refusedBytes)> noteCopy;
  Waiters endedJobs;  // of `unlinking`, or a removal
  std::map<TopicPartition, std::unique_ptr<Log>> logs;
  // Subsets of `logs`, so that periodic work does not visit every idle log.
  std::set<TopicPartition> compactedLogs;  // with cleanup.policy=compact
  std::set<TopicPartition> rolledLogs;     // that have or had a sealed segment

 private:
  Log* addLog(const TopicPartition& name, const TopicId& topic, config::TopicSettings settings, RecoveredLog recovered);
  Log* hold(std::unique_ptr<Log> log);
  std::unique_ptr<Log> take(const TopicPartition& name);
  Co<void> forgetNow(TopicPartition name, TopicId topic);
  Co<void> openNow(TopicPartition name, TopicId topic, config::TopicSettings settings, RemovalOf removalOf,
                   kj::PromiseFulfiller<Result<Log*>>& answer);
  Co<void> removeNow(TopicPartition name, TopicId topic, Removal how);
  Co<void> closeNow();
  Co<void> storeMarksRegularly();
  Co<void> syncPageCacheRegularly();
  Co<void> enforceRetentionRegularly();
  Co<void> expireProducersRegularly();
  Co<void> expireProducers(bool ofAllLogs);
  Co<void> trimNow(uint64_t wanted);
  Co<void> checkSpaceNow(uint64_t wanted);
  std::vector<MovedOffsets> takeMovedOffsets();
  void syncTouched(bool isUrgent);
  void endTurn();

  LogDirectory::State& directory_;
  std::map<TopicPartition, LogParts*> touched_;
  const Instant openedAt_ = shard.now();
  std::optional<Instant> closingSince_;
  std::optional<Instant> lastRefusal_;  // of a write, for lack of space
  uint64_t judgement_ = 0;              // of the directory's space
  uint64_t takenBytes_ = 0;             // since then
  uint64_t checkedBytes_ = 0;           // one append of this size may exceed the shard's share
  bool isCheckingSpace_ = false;
  Waiters spaceChecked_;
  Instant nextShortageWarning_;
  Instant nextShortageRelief_;
  std::vector<std::unique_ptr<Log>> displaced_;
  std::vector<LogParts*> toFlush_, flushing_;
  std::vector<std::unique_ptr<record::Workspace>> idle_;
  size_t removals_ = 0, openings_ = 0;  // under way
  size_t deletions_ = 0;                // of segments, in this turn
  Instant deletingSince_;
  AtEndOfTurn turnEnd_{shard, [this] { endTurn(); }};
  uint64_t bytesSinceMarks_ = 0;
  bool marksSoon_ = false;
  uint32_t dirtyPercent_ = 0;
  std::unique_ptr<Scrubber> scrubber_;
  std::unique_ptr<Compactor> compactor_;
  LogWatch watch_{*this};
  Tasks tasks_;
};

}  // namespace mq::storage
