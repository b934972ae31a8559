#include "runtime/disk_pace.h"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <utility>

namespace mq {
namespace {

constexpr Duration kPacePeriod = 250ms;
constexpr Duration kPaceAveragedOver = 5s;
constexpr uint64_t kOperationBytesMax = 256_KiB;  // cloud volumes count a larger transfer as several

constexpr Duration kQueueGoal = 3ms;  // of a step, besides the disk's own latency
constexpr Duration kQuickWithin = 1500us;
constexpr uint64_t kWindowMin = 128_KiB, kFastWindowMin = 4_MiB, kWindowMax = 32_MiB, kStepBytesMax = 2_MiB;
constexpr Duration kStuckAfter = 1s;  // such a step no longer holds up the others
constexpr size_t kStuckStepsMax = 8;

constexpr Duration kFastLatency = 500us;  // a volume on the network takes longer
constexpr double kFastBytesPerSecond = 400e6;
constexpr Duration kSlowRemembered = 600s;

constexpr uint32_t kLastingPeriods = 3;  // a checkpoint or a burst keeps a disk at its limit for less
constexpr double kBusyFrom = 0.85, kQuickShareMax = 0.3;
constexpr double kLeaveFrom = 0.97, kAtLimit = 0.93, kHasRoom = 0.75;  // of the highest rate
constexpr double kCapOperationsMin = 100, kCapBytesMin = 2e6;  // per second; a disk below both is slow, not capped
constexpr uint64_t kBypassFromMax = 128_KiB;                   // the journal saves such commits no operations
// Leaving the journal gains nothing unless the disk has so many times the operations that the journal takes.
constexpr double kOperationsToLeave = 1.7;
constexpr double kSmallOperationBytes = 64_KiB;  // larger ones are few because of their size
constexpr Duration kLeaveAgainAfter = 300s;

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
  const bool isFromMemory = work >= DiskWork::writeBack && took < latency / 2;
  if (!isFromMemory) {
    period.bytes[indexOf(work)] += cost.bytes;
    period.operations[indexOf(work)] += cost.operations + cost.bytes / (kOperationBytesMax + 1);
    if (work >= DiskWork::writeBack) adjustWindow(cost, roundTrip, now);
  }
  if (!isFromMemory && work <= DiskWork::coldRead) {  // the other kinds also compute
    ++period.samples;
    period.quickSamples += roundTrip <= latency + std::max(kQuickWithin, latency / 2);
    period.roundTrips += roundTrip;
  }
  if (work <= DiskWork::sync) period.awaitedByteSeconds += static_cast<double>(cost.bytes) * secondsOf(took);
  if (work == DiskWork::journal) {
    period.shortestFrame = std::min(period.shortestFrame.value_or(took), took);
    latency_ = std::min(latency_.value_or(took), took);
    hasFrames_ = true;
  } else if (cost.syncs) {
    ++period.syncs;
    period.syncTrips += roundTrip;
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

  const bool isLimited = secondsOf(span - period.idle) >= kBusyFrom * seconds && hasStandingQueue();
  limitedPeriods_ = isLimited ? limitedPeriods_ + 1 : 0;
  const uint64_t framed = period.bytes[indexOf(DiskWork::journal)];
  const uint64_t owed = framed - std::min(framed, period.bytes[indexOf(DiskWork::writeBack)]);
  auto perSecond = [seconds](uint64_t count) { return static_cast<double>(count) / seconds; };
  const Load load{rate, perSecond(operations), perSecond(bytes + owed),
                  perSecond(2 * framed + period.bytes[indexOf(DiskWork::sync)])};
  const DiskLimit limit =
      isLimited ? judgeLimit(load, bytes >= operations * sizes_.largeOperationBytes) : DiskLimit::none;
  if (limitedPeriods_ >= kLastingPeriods && limitedLoad_.bytes < kFastBytesPerSecond) lastSlow_ = now;
  if (lastSlow_ && (now - *lastSlow_ > kSlowRemembered || rate >= kFastBytesPerSecond)) lastSlow_.reset();
  learnLatency(isLimited);
  moveThreshold(limit, load.logBytes, now);
  awaitedBytes_ = period.awaitedByteSeconds / seconds;

  for (size_t work = 0; work < kDiskWorkCount; ++work) {
    DiskFigures::Use& use = figures_.uses[work];
    use.bytes += period.bytes[work];
    use.operations += period.operations[work];
    average(use.bytesPerSecond, static_cast<double>(period.bytes[work]) / seconds);
    average(use.operationsPerSecond, static_cast<double>(period.operations[work]) / seconds);
  }
  const bool isCapped = isLimited && (load.operations >= kCapOperationsMin || rate >= kCapBytesMin);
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

// A lack of CPU time delays many completions too, but not nearly all. Once logs have left the journal the cause is
// known, and their short rounds may find the queue empty.
bool DiskPace::hasStandingQueue() const {
  const Period& period = *period_;
  if (period.samples == 0) return false;
  const Duration mean = period.roundTrips / static_cast<int64_t>(period.samples);
  return period.quickSamples <= scaled(period.samples, kQuickShareMax) ||
         (period.hasAnyLeft && !isFast() && mean > latency_.value_or(mean) + kQuickWithin);
}

// Each frame reaches the disk. A sync of a segment may find nothing to do, so only the mean of those counts, and only
// without a journal.
void DiskPace::learnLatency(bool isLimited) {
  const Period& period = *period_;
  std::optional<Duration> seen = period.shortestFrame;
  if (!hasFrames_ && period.syncs > 0) seen = period.syncTrips / static_cast<int64_t>(period.syncs);
  if (seen) latency_ = std::min(*seen, !latency_ ? *seen : isLimited ? *latency_ : *latency_ * 17 / 16 + 1us);
}

// The operations are short if the disk is busy below the rate that it is known to reach. That rate is measured again
// whenever all logs use the journal, so a cap that drops is found after the logs have returned to it.
DiskLimit DiskPace::judgeLimit(Load load, bool areOperationsLarge) {
  const double weight = limitedPeriods_ <= 2 ? 1 : std::max(1.0 / (limitedPeriods_ - 1), 0.3);
  for (double Load::* part : {&Load::bytes, &Load::operations, &Load::neededBytes, &Load::logBytes})
    limitedLoad_.*part += weight * (load.*part - limitedLoad_.*part);
  if (limitedPeriods_ < kLastingPeriods) return DiskLimit::none;
  auto highest = static_cast<double>(figures_.bytesPerSecondMax);
  if (!period_->hasAnyLeft && (areOperationsLarge || period_->largestInJournal > 0)) highest = limitedLoad_.bytes;
  if (highest > 0) highest += (limitedLoad_.bytes - highest) * (limitedLoad_.bytes > highest ? 0.1 : 0.005);
  figures_.bytesPerSecondMax = static_cast<uint64_t>(highest);
  if (period_->start < staysInJournalUntil_ && limitedLoad_.operations >= kAtLimit * operationsMax_)
    return DiskLimit::operations;
  return highest > 0 && limitedLoad_.neededBytes >= kAtLimit * highest ? DiskLimit::bytes : DiskLimit::operations;
}

// Near both limits it moves in small steps, to stay there. Only the logs' own bytes count: a backfill or a
// checkpoint takes whatever they leave, so it fills every disk.
void DiskPace::moveThreshold(DiskLimit limit, double logBytesPerSecond, Instant now) {
  const Period& period = *period_;
  const auto highest = static_cast<double>(figures_.bytesPerSecondMax);
  if (limit != DiskLimit::none && !period.hasAnyLeft) operationsInJournal_ = limitedLoad_.operations;
  if (now < staysInJournalUntil_) return;
  if (limit == DiskLimit::bytes && limitedLoad_.logBytes >= kHasRoom * highest) {
    if (period.largestInJournal == 0 || limitedLoad_.logBytes < kLeaveFrom * highest) return;
    const double spare = operationsMax_ > 0 ? 1 - limitedLoad_.operations / operationsMax_ : 1;
    const uint64_t lower =
        scaled(std::min(bypassFrom_, period.largestInJournal), 1 - std::clamp(spare / 4, 0.015, 0.25));
    bypassFrom_ = std::clamp(lower, sizes_.ownSyncBytesMin, kBypassFromMax);
    return;
  }
  const bool hasRoom = limit == DiskLimit::bytes || (limitedPeriods_ == 0 && logBytesPerSecond < kHasRoom * highest);
  if (hasRoom) operationsMax_ = 0;
  if (bypassFrom_ == UINT64_MAX || (limit == DiskLimit::none && !hasRoom)) return;
  const bool hasCapDropped = limitedLoad_.neededBytes < highest / 2;
  if (!hasRoom) operationsMax_ = std::max(limitedLoad_.operations, hasCapDropped ? 0 : 0.98 * operationsMax_);
  const bool areOperationsSmall = limitedLoad_.bytes < limitedLoad_.operations * kSmallOperationBytes;
  if (!hasRoom && areOperationsSmall && operationsMax_ < kOperationsToLeave * operationsInJournal_) {
    bypassFrom_ = UINT64_MAX;
    staysInJournalUntil_ = now + kLeaveAgainAfter;
    return;
  }
  const double periods = secondsOf(now - period.start) / secondsOf(kPacePeriod);
  const double step = hasRoom ? 0.04 : std::min((1 - limitedLoad_.neededBytes / highest) / 4, 0.12);
  const uint64_t higher = scaled(bypassFrom_, std::pow(1 + step, std::min(periods, 100.0))) + 1;
  bypassFrom_ = !period.hasAnyLeft ? UINT64_MAX : hasRoom ? higher : std::min(higher, kBypassFromMax);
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

// Where operations may be short, write-back takes fewer.
uint64_t DiskPace::leastStepOf(DiskWork work) const {
  return kStepRules[indexOf(work)].bytesMin * (work == DiskWork::writeBack && bypassFrom_ != UINT64_MAX ? 2 : 1);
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
  const uint64_t allowed = std::max({scaled(window_, weightOf(work) / weights), leastShare, leastStepOf(work)});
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

// It does not follow the window of a slow disk, or all logs would become due whenever that shrinks.
uint64_t DiskPace::stepBytes() const {
  if (!latency_) return std::clamp(window_, kWindowMin, kStepBytesMax);
  return isFast() ? kStepBytesMax : leastStepOf(DiskWork::writeBack);
}

uint64_t DiskPace::burstBytes() const {
  if (isFast()) return UINT64_MAX;
  return std::max({scaled(figures_.bytesPerSecondMax, kBurstSeconds), window_, kBurstBytesMin});
}

uint64_t DiskPace::backlogBytesMax() const {
  if (isFast() || figures_.bytesPerSecondMax == 0) return kBacklogBytesMax;
  return std::clamp(scaled(figures_.bytesPerSecondMax, kBacklogSeconds), kBacklogBytesMin, kBacklogBytesMax);
}

}  // namespace mq
