#include "runtime/disk_meter.h"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <utility>

namespace mq {
namespace {

constexpr Duration kPacePeriod = 250ms;
constexpr Duration kPaceAveragedOver = 5s;
constexpr uint64_t kOperationBytesMax = 256_KiB;  // cloud volumes count a larger transfer as several
constexpr Duration kQuickWithin = 1500us;

constexpr Duration kFastLatency = 500us;  // a volume on the network takes longer
constexpr double kFastBytesPerSecond = 400e6;
constexpr Duration kSlowRemembered = 600s;

constexpr uint32_t kLastingPeriods = 3;  // a checkpoint or a burst keeps a disk at its limit for less
constexpr double kBusyFrom = 0.85, kQuickShareMax = 0.3;
constexpr double kAtLimit = 0.93;                              // of the highest rate
constexpr double kCapOperationsMin = 100, kCapBytesMin = 2e6;  // per second; a disk below both is slow, not capped

double secondsOf(Duration time) { return std::chrono::duration<double>(time).count(); }

}  // namespace

bool DiskMeter::end(DiskWork work, DiskCost cost, Instant began, Instant now) {
  const Duration took = now - began, roundTrip = took / cost.roundTrips;
  const Duration latency = latency_.value_or(Duration(0));
  Period& period = *period_;
  const bool isFromMemory = work >= DiskWork::writeBack && took < latency / 2;
  if (!isFromMemory) {
    ++period.calls;
    period.bytes[indexOf(work)] += cost.bytes;
    period.operations[indexOf(work)] += cost.operations + cost.bytes / (kOperationBytesMax + 1);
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
  return !isFromMemory;
}

std::optional<DiskReading> DiskMeter::advance(Instant now, std::optional<double> operationsMax) {
  if (!period_) period_ = Period{.start = lastEnd_ = now};
  if (inFlight_ == 0 && now > lastEnd_) period_->idle += now - std::exchange(lastEnd_, now);
  if (now - period_->start < kPacePeriod) return std::nullopt;
  return endPeriod(now, operationsMax);
}

void DiskMeter::note(JournalUse use) {
  if (!period_) return;
  period_->journal.largestCommit = std::max(period_->journal.largestCommit, use.largestCommit);
  period_->journal.hasAnyLeft |= use.hasAnyLeft;
}

DiskReading DiskMeter::endPeriod(Instant now, std::optional<double> operationsMax) {
  const Period& period = *period_;
  const Duration span = now - period.start;
  const double seconds = secondsOf(span);
  const uint64_t bytes = std::reduce(period.bytes.begin(), period.bytes.end());
  const uint64_t operations = std::reduce(period.operations.begin(), period.operations.end());
  const double rate = static_cast<double>(bytes) / seconds;

  const bool isLimited = secondsOf(span - period.idle) >= kBusyFrom * seconds && hasStandingQueue();
  limitedPeriods_ = isLimited ? limitedPeriods_ + 1 : 0;
  const uint64_t framed = period.bytes[indexOf(DiskWork::journal)];
  const uint64_t owed = framed - std::min(framed, period.bytes[indexOf(DiskWork::writeBack)]);
  auto perSecond = [seconds](uint64_t count) { return static_cast<double>(count) / seconds; };
  const DiskLoad load{rate, perSecond(operations), perSecond(bytes + owed),
                      perSecond(2 * framed + period.bytes[indexOf(DiskWork::sync)])};
  const DiskLimit limit =
      isLimited ? judgeLimit(load, bytes >= operations * sizes_.largeOperationBytes, operationsMax) : DiskLimit::none;
  if (limitedPeriods_ >= kLastingPeriods && limitedLoad_.bytes < kFastBytesPerSecond) lastSlow_ = now;
  if (lastSlow_ && (now - *lastSlow_ > kSlowRemembered || rate >= kFastBytesPerSecond)) lastSlow_.reset();
  learnLatency(isLimited);
  // An idle volume allows bursts above its rate.
  if (const double busy = secondsOf(span - period.idle); period.calls > 0 && busy >= seconds * 2 / 3)
    learnRate(static_cast<double>(bytes) / busy, bytes / period.calls);
  awaitedBytes_ = period.awaitedByteSeconds / seconds;
  addToFigures(span, isLimited && (load.operations >= kCapOperationsMin || rate >= kCapBytesMin), limit);
  return {.periods = seconds / secondsOf(kPacePeriod),
          .isLimited = isLimited,
          .limit = limit,
          .limitedLoad = limitedLoad_,
          .logBytesPerSecond = load.logBytes,
          .bytesPerSecondMax = static_cast<double>(figures_.bytesPerSecondMax),
          .journal = std::exchange(*period_, {.start = now}).journal};
}

void DiskMeter::addToFigures(Duration span, bool isCapped, DiskLimit limit) {
  const Period& period = *period_;
  const double seconds = secondsOf(span), weight = 1 - std::exp(-seconds / secondsOf(kPaceAveragedOver));
  auto average = [weight](double& mean, double value) { mean += weight * (value - mean); };
  for (size_t work = 0; work < kDiskWorkCount; ++work) {
    DiskFigures::Use& use = figures_.uses[work];
    use.bytes += period.bytes[work];
    use.operations += period.operations[work];
    average(use.bytesPerSecond, static_cast<double>(period.bytes[work]) / seconds);
    average(use.operationsPerSecond, static_cast<double>(period.operations[work]) / seconds);
  }
  average(limitedShare_, isCapped);
  average(operationsShare_, isCapped && limit == DiskLimit::operations);
  figures_.limit = limitedShare_ < 0.7                    ? DiskLimit::none
                   : 2 * operationsShare_ > limitedShare_ ? DiskLimit::operations
                                                          : DiskLimit::bytes;
  if (period.samples > 0)
    figures_.roundTrip += Duration(std::llround(
        weight *
        static_cast<double>((period.roundTrips / static_cast<int64_t>(period.samples) - figures_.roundTrip).count())));
  figures_.busy += span - std::min(span, period.idle);
}

// A lack of CPU time delays many completions too, but not nearly all. Once logs have left the journal the cause is
// known, and their short rounds may find the queue empty.
bool DiskMeter::hasStandingQueue() const {
  const Period& period = *period_;
  if (period.samples == 0) return false;
  const Duration mean = period.roundTrips / static_cast<int64_t>(period.samples);
  return period.quickSamples <= scaledBytes(period.samples, kQuickShareMax) ||
         (period.journal.hasAnyLeft && !isFast() && mean > latency_.value_or(mean) + kQuickWithin);
}

// Small calls keep a disk busy at a low rate, and do not show that it is slow.
void DiskMeter::learnRate(double bytesPerBusySecond, uint64_t bytesPerCall) {
  if (bytesPerBusySecond > rate_ || 2 * bytesPerCall >= bytesPerLatency()) rate_ += (bytesPerBusySecond - rate_) / 3;
}

// Before the first synced write no acknowledgement waits, so the disk may as well be a spinning one.
uint64_t DiskMeter::bytesPerLatency() const { return static_cast<uint64_t>(rate_ * secondsOf(latency_.value_or(6ms))); }

// Each frame reaches the disk. A sync of a segment may find nothing to do, so only the mean of those counts, and only
// without a journal.
void DiskMeter::learnLatency(bool isLimited) {
  const Period& period = *period_;
  std::optional<Duration> seen = period.shortestFrame;
  if (!hasFrames_ && period.syncs > 0) seen = period.syncTrips / static_cast<int64_t>(period.syncs);
  if (seen) latency_ = std::min(*seen, !latency_ ? *seen : isLimited ? *latency_ : *latency_ * 17 / 16 + 1us);
}

// The operations are short if the disk is busy below the rate that it is known to reach. That rate is measured again
// whenever all logs use the journal, so a cap that drops is found after the logs have returned to it.
DiskLimit DiskMeter::judgeLimit(DiskLoad load, bool areOperationsLarge, std::optional<double> operationsMax) {
  const double weight = limitedPeriods_ <= 2 ? 1 : std::max(1.0 / (limitedPeriods_ - 1), 0.3);
  for (double DiskLoad::* part : {&DiskLoad::bytes, &DiskLoad::operations, &DiskLoad::neededBytes, &DiskLoad::logBytes})
    limitedLoad_.*part += weight * (load.*part - limitedLoad_.*part);
  if (limitedPeriods_ < kLastingPeriods) return DiskLimit::none;
  auto highest = static_cast<double>(figures_.bytesPerSecondMax);
  if (!period_->journal.hasAnyLeft && (areOperationsLarge || period_->journal.largestCommit > 0))
    highest = limitedLoad_.bytes;
  if (highest > 0) highest += (limitedLoad_.bytes - highest) * (limitedLoad_.bytes > highest ? 0.1 : 0.005);
  figures_.bytesPerSecondMax = static_cast<uint64_t>(highest);
  if (operationsMax && limitedLoad_.operations >= kAtLimit * *operationsMax) return DiskLimit::operations;
  return highest > 0 && limitedLoad_.neededBytes >= kAtLimit * highest ? DiskLimit::bytes : DiskLimit::operations;
}

bool DiskMeter::isFast() const { return latency_ && *latency_ < kFastLatency && !lastSlow_; }

}  // namespace mq
