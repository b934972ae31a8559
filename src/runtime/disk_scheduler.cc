#include "runtime/disk_scheduler.h"

#include <algorithm>
#include <deque>
#include <mutex>

#include "runtime/disk_steps.h"
#include "runtime/journal_threshold.h"

namespace mq {
namespace {
constexpr Duration kAskAgainAfter = 1s;       // the steps ahead may be stuck
constexpr uint64_t kSampledBytesMax = 1_MiB;  // a larger call may take long on a sound disk
}  // namespace

// What a waiter has on its own shard.
struct DiskScheduler::Slot {
  DiskTurnRef turn;
  kj::Own<kj::PromiseFulfiller<void>> wake;
};

struct DiskScheduler::State {
  struct Waiter {
    uint32_t shard;
    uint64_t wantedBytes, rank;
    std::weak_ptr<Slot> slot;
  };

  void advance(Instant now) {
    if (const auto reading = meter.advance(now, threshold.operationsMax(now))) threshold.move(*reading, now);
  }

  std::mutex mutex;
  DiskMeter meter;
  JournalThreshold threshold;
  DiskSteps steps{meter};
  std::array<std::deque<Waiter>, kDiskWorkCount> waiting;
  int64_t samples = 0;
  bool isSampling = false;
};

DiskScheduler::DiskScheduler(std::function<Instant()> clock, DiskSizes sizes)
    : clock_(std::move(clock)),
      sizes_(sizes),
      state_(new State{.meter = DiskMeter(sizes), .threshold = JournalThreshold(sizes)}) {
  exchangeNews();
}

DiskScheduler::~DiskScheduler() = default;

void DiskScheduler::exchangeNews() {
  constexpr auto kRelaxed = std::memory_order_relaxed;
  State& state = *state_;
  state.steps.setWriteBack({journalPressure_.load(kRelaxed), backlogBytes(), state.threshold.isLowered()});
  state.meter.note({largestInJournal_.exchange(0, kRelaxed), hasAnyLeft_.exchange(false, kRelaxed)});
  isFast_.store(state.meter.isFast(), kRelaxed);
  isScarce_.store(state.meter.isAtLimit() || state.threshold.isLowered(), kRelaxed);
  stepBytes_.store(state.steps.stepBytes(), kRelaxed);
  burstBytes_.store(state.steps.burstBytes(), kRelaxed);
  seekBytes_.store(state.steps.seekBytes(), kRelaxed);
  bypassFrom_.store(state.threshold.bytes(), kRelaxed);
  backlogMax_.store(static_cast<int64_t>(state.steps.backlogBytesMax()), kRelaxed);
}

DiskFigures DiskScheduler::figures() {
  const std::scoped_lock lock(state_->mutex);
  state_->advance(clock_());
  exchangeNews();
  DiskFigures figures = state_->meter.figures();
  figures.backlogBytes = backlogBytes();
  if (state_->threshold.isLowered()) figures.bypassFromBytes = state_->threshold.bytes();
  return figures;
}

std::optional<int64_t> DiskScheduler::sampledCall() {
  const std::scoped_lock lock(state_->mutex);
  return state_->isSampling ? std::optional(state_->samples) : std::nullopt;
}

void DiskScheduler::noteCommit(uint64_t bytes) {
  if (bytes >= bypassFrom()) {
    hasAnyLeft_.store(true, std::memory_order_relaxed);
  } else if (bytes > largestInJournal_.load(std::memory_order_relaxed)) {
    largestInJournal_.store(bytes, std::memory_order_relaxed);  // a lost update only slows the threshold down
  }
}

// --- turns

std::shared_ptr<DiskScheduler::Slot> DiskScheduler::enqueue(Shard& here, DiskWork work, uint64_t wantedBytes,
                                                            uint64_t rank) {
  auto slot = std::make_shared<Slot>();
  const std::scoped_lock lock(state_->mutex);
  auto& waiting = state_->waiting[static_cast<size_t>(work)];
  while (!waiting.empty() && waiting.front().slot.expired()) waiting.pop_front();
  const auto place = std::ranges::upper_bound(waiting, rank, {}, &State::Waiter::rank);
  const auto step = place == waiting.begin() ? state_->steps.admit(work, wantedBytes, clock_()) : std::nullopt;
  if (step) {
    slot->turn = std::make_shared<DiskTurn>(*this, here, work, step->id, step->bytes);
  } else {
    waiting.insert(place, {here.index(), wantedBytes, rank, slot});
  }
  return slot;
}

size_t DiskScheduler::waiting(DiskWork work) {
  const std::scoped_lock lock(state_->mutex);
  return state_->waiting[indexOf(work)].size();
}

Co<DiskTurnRef> DiskScheduler::turn(Shard& shard, DiskWork work, uint64_t wantedBytes, uint64_t rank) {
  Shard& here = lasting(shard);
  const std::shared_ptr<Slot> slot = enqueue(here, work, wantedBytes, rank);
  while (slot->turn == nullptr) {
    auto wake = kj::newPromiseAndFulfiller<void>();
    slot->wake = kj::mv(wake.fulfiller);
    co_await wake.promise.exclusiveJoin(here.after(kAskAgainAfter));
    if (slot->turn == nullptr) dispatch(here, work);
  }
  co_return std::move(slot->turn);
}

void DiskScheduler::dispatch(Shard& here, DiskWork work) {
  const std::scoped_lock lock(state_->mutex);
  for (auto& waiting = state_->waiting[static_cast<size_t>(work)]; !waiting.empty(); waiting.pop_front()) {
    State::Waiter& waiter = waiting.front();
    if (waiter.slot.expired()) continue;
    const auto step = state_->steps.admit(work, waiter.wantedBytes, clock_());
    if (!step) return;
    // A task that is never run must not reach the other shard, which may have ended.
    here.post(waiter.shard, [this, &there = here.at(waiter.shard), work, step = *step, weak = std::move(waiter.slot)] {
      auto granted = std::make_shared<DiskTurn>(*this, there, work, step.id, step.bytes);
      if (const std::shared_ptr<Slot> slot = weak.lock()) {
        slot->turn = std::move(granted);
        slot->wake->fulfill();
      }
    });
  }
}

DiskTurn::~DiskTurn() {
  {
    const std::scoped_lock lock(scheduler_.state_->mutex);
    scheduler_.state_->steps.release(id_);
  }
  scheduler_.dispatch(shard_, work_);
}

DiskTimer::DiskTimer(DiskScheduler& scheduler, DiskWork work, DiskCost cost)
    : scheduler_(scheduler), work_(work), cost_(cost), began_(scheduler.clock_()) {
  const std::scoped_lock lock(scheduler_.state_->mutex);
  DiskScheduler::State& state = *scheduler_.state_;
  state.advance(began_);
  state.meter.begin();
  isSampled_ = work <= DiskWork::sync && cost.bytes <= kSampledBytesMax && !std::exchange(state.isSampling, true);
  state.samples += isSampled_ ? 1 : 0;
}

DiskTimer::~DiskTimer() {
  const Instant now = scheduler_.clock_();
  const std::scoped_lock lock(scheduler_.state_->mutex);
  if (scheduler_.state_->meter.end(work_, cost_, began_, now) && work_ >= DiskWork::writeBack)
    scheduler_.state_->steps.adjustWindow(cost_.bytes, (now - began_) / cost_.roundTrips, now);
  if (isSampled_) scheduler_.state_->isSampling = false;
  scheduler_.exchangeNews();
}

Co<void> writeBackInSteps(Shard& shard, DiskWork work, FileRef file, uint64_t first, uint64_t end) {
  while (first < end) {
    DiskTurnRef turn = co_await shard.scheduler(file->disk()).turn(shard, work, end - first);
    const uint64_t from = std::exchange(first, first + turn->bytes());
    co_await runStep(
        shard, Pool::writeBack, std::move(turn), [file, from, first] { file->writeBack(from, first); }, file->disk());
  }
}

}  // namespace mq
