#include "runtime/disk_pace.h"

#include <algorithm>
#include <cmath>
#include <numeric>

namespace mq {
namespace {

constexpr Duration kPacePeriod = 250ms;
constexpr Duration kPaceAveragedOver = 5s;
constexpr uint64_t kOperationBytesMax = 256_KiB;  // cloud volumes count a larger transfer as several

constexpr Duration kQueueGoal = 3ms;  // of a step, besides the disk's own latency
constexpr Duration kQuickWithin = 1ms;
constexpr uint64_t kWindowMin = 128_KiB, kFastWindowMin = 4_MiB, kWindowMax = 32_MiB, kStepBytesMax = 2_MiB;
constexpr Duration kStuckAfter = 1s;  // such a step no longer holds up the others
constexpr size_t kStuckStepsMax = 8;

constexpr Duration kFastLatency = 500us;  // a volume on the network takes longer
constexpr double kFastBytesPerSecond = 400e6;
constexpr Duration kSlowRemembered = 600s;
constexpr uint32_t kSlowAfterPeriods = 4;

constexpr double kBusyFrom = 0.85, kQuickShareMax = 0.2;
constexpr double kAtLimit = 0.9, kHasRoom = 0.75;              // of the highest rate
constexpr double kCapOperationsMin = 100, kCapBytesMin = 2e6;  // per second; a disk below both is slow, not capped

constexpr double kBurstSeconds = 0.015, kBacklogSeconds = 2;
constexpr uint64_t kBurstBytesMin = 256_KiB, kBacklogBytesMin = 32_MiB, kBacklogBytesMax = 512_MiB;

struct StepRule {
  double weight;
  uint64_t bytesMin;
  size_t stepsMax;  // at a time
};
// In the order of DiskWork.
constexpr StepRule kStepRules[kDiskWorkCount] = {
    {}, {}, {4, 128_KiB, 8}, {4, 128_KiB, 4}, {2, 128_KiB, 4}, {2, 64_KiB, 2}, {2, 64_KiB, 2}, {1, 64_KiB, 2}};

size_t indexOf(DiskWork work) { return static_cast<size_t>(work); }
double secondsOf(Duration time) { return std::chrono::duration<double>(time).count(); }
uint64_t scaled(uint64_t bytes, double factor) { return static_cast<uint64_t>(static_cast<double>(bytes) * factor); }

}  // namespace

// --- measuring

void DiskPace::begin(Instant now) {
  advance(now);
  ++inFlight_;
}

void DiskPace::end(DiskWork work, DiskCost cost, Instant began, Instant now) {
  const Duration took = now - began, roundTrip = took / cost.roundTrips;
  const Duration latency = latency_.value_or(Duration(0));
  Period& period = *period_;
  // The other kinds also compute, and may find their bytes in the page cache.
  const bool onlyWaits = work <= DiskWork::coldRead;
  if (onlyWaits || took >= latency) {
    period.bytes[indexOf(work)] += cost.bytes;
    period.operations[indexOf(work)] += cost.operations + cost.bytes / (kOperationBytesMax + 1);
  }
  if (onlyWaits) {
    ++period.samples;
    period.quickSamples += roundTrip <= latency + std::max(kQuickWithin, latency / 4);
    period.roundTrips += roundTrip;
  }
  if (work <= DiskWork::sync) {
    period.awaitedByteSeconds += static_cast<double>(cost.bytes) * secondsOf(took);
    period.shortestSync = std::min(period.shortestSync.value_or(took), took);
    latency_ = std::min(latency_.value_or(took), took);
  } else {
    adjustWindow(cost, roundTrip, now);
  }
  --inFlight_;
  lastEnd_ = std::max(lastEnd_, now);
}

void DiskPace::advance(Instant now) {
  if (!period_) period_ = Period{.start = lastEnd_ = now};
  if (inFlight_ == 0 && now > lastEnd_) period_->idle += now - std::exchange(lastEnd_, now);
  if (now - period_->start >= kPacePeriod) endPeriod(now);
}

void DiskPace::noteCommits(uint64_t largestInJournal, bool hasAnyLeft) {
  if (!period_) return;
  period_->largestInJournal = std::max(period_->largestInJournal, largestInJournal);
  period_->hasAnyLeft |= hasAnyLeft;
}

void DiskPace::endPeriod(Instant now) {
  const Period& period = *period_;
  const Duration span = now - period.start;
  const double seconds = secondsOf(span), weight = 1 - std::exp(-seconds / secondsOf(kPaceAveragedOver));
  auto average = [weight](double& mean, double value) { mean += weight * (value - mean); };
  const uint64_t bytes = std::reduce(period.bytes.begin(), period.bytes.end());
  const uint64_t operations = std::reduce(period.operations.begin(), period.operations.end());
  const double rate = static_cast<double>(bytes) / seconds;

  // A disk at its limit has a standing queue. A lack of CPU time delays many completions too, but not nearly all.
  const bool isLimited = secondsOf(span - period.idle) >= kBusyFrom * seconds && period.samples > 0 &&
                         period.quickSamples <= scaled(period.samples, kQuickShareMax);
  limitedPeriods_ = isLimited ? limitedPeriods_ + 1 : 0;
  const DiskLimit limit =
      isLimited ? judgeLimit(rate, bytes >= operations * sizes_.largeOperationBytes) : DiskLimit::none;
  if (limitedPeriods_ >= kSlowAfterPeriods && limitedRate_ < kFastBytesPerSecond) lastSlow_ = now;
  if (lastSlow_ && (now - *lastSlow_ > kSlowRemembered || rate >= kFastBytesPerSecond)) lastSlow_.reset();
  if (!isLimited && period.shortestSync) latency_ = std::min(*period.shortestSync, *latency_ * 17 / 16 + 1us);
  moveThreshold(limit, rate, seconds / secondsOf(kPacePeriod));
  awaitedBytes_ = period.awaitedByteSeconds / seconds;

  for (size_t work = 0; work < kDiskWorkCount; ++work) {
    DiskFigures::Use& use = figures_.uses[work];
    use.bytes += period.bytes[work];
    use.operations += period.operations[work];
    average(use.bytesPerSecond, static_cast<double>(period.bytes[work]) / seconds);
    average(use.operationsPerSecond, static_cast<double>(period.operations[work]) / seconds);
  }
  const bool isCapped =
      isLimited && (static_cast<double>(operations) >= kCapOperationsMin * seconds || rate >= kCapBytesMin);
  average(limitedShare_, isCapped);
  average(operationsShare_, isCapped && limit == DiskLimit::operations);
  figures_.bypassFromBytes = bypassFrom_ == UINT64_MAX ? 0 : bypassFrom_;
  figures_.limit = limitedShare_ < 0.7                    ? DiskLimit::none
                   : 2 * operationsShare_ > limitedShare_ ? DiskLimit::operations
                                                          : DiskLimit::bytes;
  if (period.samples > 0)
    figures_.roundTrip += Duration(std::llround(
        weight *
        static_cast<double>((period.roundTrips / static_cast<int64_t>(period.samples) - figures_.roundTrip).count())));
  figures_.busy += span - std::min(span, period.idle);
  period_ = Period{.start = now};
}

// The operations are short if the disk is busy below the rate that it is known to reach. That rate is measured again
// whenever all logs use the journal, so a cap that drops is found after the logs have returned to it.
DiskLimit DiskPace::judgeLimit(double bytesPerSecond, bool areOperationsLarge) {
  limitedRate_ = limitedPeriods_ <= 2 ? bytesPerSecond : 0.6 * limitedRate_ + 0.4 * bytesPerSecond;
  uint64_t& highest = figures_.bytesPerSecondMax;
  if (limitedPeriods_ == 1) return DiskLimit::none;  // it may have spent an allowance for bursts
  const auto rate = static_cast<uint64_t>(limitedRate_);
  if (areOperationsLarge && !period_->hasAnyLeft) highest = rate;
  if (highest > 0) highest = std::max(highest, rate);
  return highest > 0 && rate >= scaled(highest, kAtLimit) ? DiskLimit::bytes : DiskLimit::operations;
}

void DiskPace::moveThreshold(DiskLimit limit, double bytesPerSecond, double periods) {
  const Period& period = *period_;
  if (limit == DiskLimit::bytes) {
    if (period.largestInJournal >= sizes_.ownSyncBytesMin)
      bypassFrom_ = std::max(scaled(std::min(bypassFrom_, period.largestInJournal), 0.85), sizes_.ownSyncBytesMin);
    return;
  }
  const bool hasRoom =
      limitedPeriods_ == 0 && bytesPerSecond < kHasRoom * static_cast<double>(figures_.bytesPerSecondMax);
  if (bypassFrom_ == UINT64_MAX || (limit == DiskLimit::none && !hasRoom)) return;
  const double factor = std::pow(hasRoom ? 1.04 : 1.12, std::min(periods, 100.0));
  bypassFrom_ = period.hasAnyLeft ? scaled(bypassFrom_, factor) + 1 : UINT64_MAX;
}

// --- steps

Duration DiskPace::latencyGoal() const {
  const Duration latency = latency_.value_or(Duration(0));
  return latency + std::max(latency, kQueueGoal);
}

void DiskPace::adjustWindow(DiskCost cost, Duration took, Instant now) {
  if (took <= latencyGoal()) {
    if (std::exchange(isWindowFull_, false)) window_ = std::min(window_ + cost.bytes / 8, kWindowMax);
  } else if (now >= nextShrink_) {  // the steps that were in flight with it tell nothing new
    window_ = window_ / 4 * 3;
    nextShrink_ = now + took;
  }
}

double DiskPace::pressure() const {
  const double backlog = static_cast<double>(figures_.backlogBytes) / static_cast<double>(backlogBytesMax());
  return std::clamp(std::max(journalPressure_, 2 * backlog - 1), 0.0, 1.0);
}

double DiskPace::weightOf(DiskWork work) const {
  return kStepRules[indexOf(work)].weight * (work == DiskWork::writeBack ? 1 + 7 * pressure() : 1);
}

// Each kind has its own part of the window, and always gets one step. So no kind waits for another.
std::optional<DiskPace::Step> DiskPace::admit(DiskWork work, uint64_t wanted, Instant now) {
  const StepRule& rule = kStepRules[indexOf(work)];
  std::array<bool, kDiskWorkCount> isActive{};
  isActive[indexOf(work)] = true;
  size_t running = 0, stuck = 0;
  uint64_t runningBytes = 0;
  for (const Running& step : steps_) {
    const bool isStuck = now - step.since > kStuckAfter;
    isActive[indexOf(step.work)] |= !isStuck;
    if (step.work != work) continue;
    ++(isStuck ? stuck : running);
    runningBytes += isStuck ? 0 : step.bytes;
  }
  if (running >= rule.stepsMax || stuck >= kStuckStepsMax) return std::nullopt;

  double weights = 0;
  for (size_t other = 0; other < kDiskWorkCount; ++other)
    weights += isActive[other] ? weightOf(static_cast<DiskWork>(other)) : 0;
  window_ = std::max(window_, isFast() ? kFastWindowMin : kWindowMin);
  // A disk serves its queue in order, so a share of its time is a share of the bytes in flight.
  const auto leastShare = static_cast<uint64_t>(awaitedBytes_ * weightOf(work) / 32);
  const uint64_t allowed = std::max({scaled(window_, weightOf(work) / weights), leastShare, rule.bytesMin});
  wanted = std::clamp<uint64_t>(wanted, 1, kStepBytesMax);
  const uint64_t bytes = std::min(wanted, allowed - std::min(allowed, runningBytes));
  isWindowFull_ |= bytes < wanted;
  if (bytes < std::min(wanted, rule.bytesMin)) return std::nullopt;
  steps_.push_back({++nextStep_, work, bytes, now});
  return Step{nextStep_, bytes};
}

void DiskPace::release(uint64_t id) {
  std::erase_if(steps_, [id](const Running& step) { return step.id == id; });
}

// --- conclusions

bool DiskPace::isFast() const { return latency_ && *latency_ < kFastLatency && !lastSlow_; }

uint64_t DiskPace::burstBytes() const {
  if (isFast()) return UINT64_MAX;
  return std::max({scaled(figures_.bytesPerSecondMax, kBurstSeconds), window_, kBurstBytesMin});
}

uint64_t DiskPace::backlogBytesMax() const {
  if (isFast() || figures_.bytesPerSecondMax == 0) return kBacklogBytesMax;
  return std::clamp(scaled(figures_.bytesPerSecondMax, kBacklogSeconds), kBacklogBytesMin, kBacklogBytesMax);
}

}  // namespace mq
