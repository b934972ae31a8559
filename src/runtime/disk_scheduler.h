// DiskScheduler: shares one disk among the shards of a node. Work that an acknowledgement waits for goes at once, and
// is only measured. All other work waits for a turn, which says how many bytes its next step may move.
//
//   DiskTurnRef turn = co_await shard.scheduler(disk).turn(shard, DiskWork::scrub, bytesLeft);
//   const uint64_t bytes = turn->bytes();
//   co_await runStep(shard, Pool::background, std::move(turn), [bytes] { ... }, disk);
//
// Any thread may call it, but a turn belongs to its shard. DiskMeter, DiskSteps and JournalThreshold decide.
#pragma once
#include <atomic>
#include <functional>
#include <memory>
#include <optional>

#include "runtime/disk_work.h"
#include "runtime/shard.h"

namespace mq {

// Measures one use of the disk, from its construction to its destruction.
class DiskTimer {
 public:
  DiskTimer(DiskScheduler& scheduler, DiskWork work, DiskCost cost);
  ~DiskTimer();
  KJ_DISALLOW_COPY(DiskTimer);

 private:
  DiskScheduler& scheduler_;
  const DiskWork work_;
  const DiskCost cost_;
  Instant began_;
  bool isSampled_ = false;
};

// The right to one step. The next waiter gets its turn when this one is destroyed.
class DiskTurn {
 public:
  DiskTurn(DiskScheduler& scheduler, Shard& shard, DiskWork work, uint64_t id, uint64_t bytes)
      : scheduler_(scheduler), shard_(shard), work_(work), id_(id), bytes_(bytes) {}
  ~DiskTurn();
  KJ_DISALLOW_COPY(DiskTurn);

  uint64_t bytes() const { return bytes_; }
  DiskTimer time() const { return DiskTimer(scheduler_, work_, {.bytes = bytes_}); }  // on any thread

 private:
  DiskScheduler& scheduler_;
  Shard& shard_;
  const DiskWork work_;
  const uint64_t id_, bytes_;
};
using DiskTurnRef = std::shared_ptr<DiskTurn>;

class DiskScheduler {
 public:
  explicit DiskScheduler(std::function<Instant()> clock, DiskSizes sizes = {});
  ~DiskScheduler();
  KJ_DISALLOW_COPY(DiskScheduler);

  // The waiters of one kind get their turns by rank, and then in the order of their calls.
  Co<DiskTurnRef> turn(Shard& shard, DiskWork work, uint64_t wantedBytes, uint64_t rank = 0);
  uint64_t nextRank() { return ++lastRank_; }
  size_t waiting(DiskWork work);
  static Shard& lasting(Shard& shard) { return shard.at(shard.index()); }  // a DiskShard may end before a turn does

  // --- These take no lock.
  bool isFast() const { return isFast_.load(std::memory_order_relaxed); }
  bool isScarce() const { return isScarce_.load(std::memory_order_relaxed); }  // at its limit, or near it
  uint64_t stepBytes() const { return stepBytes_.load(std::memory_order_relaxed); }
  uint64_t burstBytes() const { return burstBytes_.load(std::memory_order_relaxed); }
  uint64_t bypassFrom() const { return bypassFrom_.load(std::memory_order_relaxed); }  // see JournalThreshold
  uint64_t seekBytes() const { return seekBytes_.load(std::memory_order_relaxed); }    // see DiskSteps
  const DiskSizes& sizes() const { return sizes_; }
  void noteCommit(uint64_t bytes);  // that was compared with bypassFrom()
  void setJournalPressure(double pressure) { journalPressure_.store(pressure, std::memory_order_relaxed); }
  void addBacklog(int64_t bytes) { backlog_.fetch_add(bytes, std::memory_order_relaxed); }
  bool isBacklogFull() const { return backlog_.load(std::memory_order_relaxed) >= backlogMax_; }

  DiskFigures figures();
  // One small write or sync that an acknowledgement waits for is sampled at a time. This is its number, while it runs.
  std::optional<int64_t> sampledCall();

 private:
  friend class DiskTimer;
  friend class DiskTurn;
  struct State;
  struct Slot;

  std::shared_ptr<Slot> enqueue(Shard& here, DiskWork work, uint64_t wantedBytes, uint64_t rank);
  void dispatch(Shard& here, DiskWork work);
  uint64_t backlogBytes() const { return static_cast<uint64_t>(std::max<int64_t>(backlog_, 0)); }
  void exchangeNews();  // with the lock held

  const std::function<Instant()> clock_;
  const DiskSizes sizes_;
  const std::unique_ptr<State> state_;
  std::atomic<uint64_t> lastRank_ = 0;
  // From State, and for it.
  std::atomic<bool> isFast_ = false, isScarce_ = false, hasAnyLeft_ = false;
  std::atomic<uint64_t> stepBytes_ = 0, burstBytes_ = 0, seekBytes_ = 0, bypassFrom_ = 0, largestInJournal_ = 0;
  std::atomic<int64_t> backlog_ = 0, backlogMax_ = 0;
  std::atomic<double> journalPressure_ = 0;
};

// Shard::run for one step. Without a turn, the job only runs.
template <class Job>
auto runStep(Shard& shard, Pool pool, DiskTurnRef turn, Job job, DiskIndex disk = kHomeDisk) {
  auto timed = [turn = std::move(turn), job = std::move(job)]() mutable {
    if (turn == nullptr) return job();
    const DiskTimer timer = turn->time();
    return job();
  };
  return shard.run(pool, std::move(timed), disk);
}

// File::writeBack() in steps, so that a later sync has little to write.
Co<void> writeBackInSteps(Shard& shard, DiskWork work, FileRef file, uint64_t first, uint64_t end);

}  // namespace mq
