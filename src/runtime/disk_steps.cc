#include "runtime/disk_steps.h"

#include <algorithm>
#include <utility>

namespace mq {
namespace {

constexpr Duration kQueueGoal = 3ms;  // of a step, besides the disk's own latency
constexpr uint64_t kFastWindowMin = 4_MiB, kWindowMax = 32_MiB;
constexpr uint64_t kStepBytesMin = 128_KiB, kFastStepBytes = 2_MiB, kStepBytesMax = 4_MiB;
constexpr uint64_t kLatenciesPerStep = 3;
constexpr Duration kStuckAfter = 1s;  // such a step no longer holds up the others
constexpr size_t kStuckStepsMax = 8;

constexpr double kBurstSeconds = 0.015, kBacklogSeconds = 2;
constexpr uint64_t kBurstBytesMin = 256_KiB, kBacklogBytesMin = 32_MiB, kBacklogBytesMax = 512_MiB;

struct StepRule {
  double weight;
  size_t stepsMax;  // at a time
};
// In the order of DiskWork.
constexpr StepRule kStepRules[kDiskWorkCount] = {{}, {}, {4, 8}, {4, 4}, {2, 4}, {2, 8}, {2, 2}, {1, 2}};

}  // namespace

void DiskSteps::adjustWindow(uint64_t bytes, Duration took, Instant now) {
  const Duration latency = meter_.latency().value_or(Duration(0));
  if (took <= latency + std::max(latency, kQueueGoal)) {
    if (std::exchange(isWindowFull_, false)) window_ = std::min(window_ + bytes / 8, kWindowMax);
  } else if (now >= nextShrink_) {  // the steps that were in flight with it tell nothing new
    window_ = window_ / 4 * 3;
    nextShrink_ = now + took;
  }
}

double DiskSteps::pressure() const {
  const double backlog = static_cast<double>(writeBack_.backlogBytes) / static_cast<double>(backlogBytesMax());
  return std::clamp(std::max(writeBack_.journalPressure, 2 * backlog - 1), 0.0, 1.0);
}

// A step is worth its seek: it lasts for a few times the disk's latency.
uint64_t DiskSteps::leastStepOf(DiskWork work) const {
  const uint64_t least = kStepBytesMin * (work == DiskWork::writeBack && writeBack_.savesOperations ? 2 : 1);
  return std::clamp(kLatenciesPerStep * meter_.bytesPerLatency() / kStepBytesMin * kStepBytesMin, least, kStepBytesMax);
}

double DiskSteps::weightOf(DiskWork work) const {
  return kStepRules[indexOf(work)].weight * (work == DiskWork::writeBack ? 1 + 7 * pressure() : 1);
}

// Each kind has its own part of the window, and always gets one step. So no kind waits for another.
std::optional<DiskSteps::Step> DiskSteps::admit(DiskWork work, uint64_t wanted, Instant now) {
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
  window_ = std::max(window_, meter_.isFast() ? kFastWindowMin : kStepBytesMin);
  // A disk serves its queue in order, so a share of its time is a share of the bytes in flight.
  const auto leastShare = static_cast<uint64_t>(meter_.awaitedBytes() * weightOf(work) / 32);
  const uint64_t allowed = std::max({scaledBytes(window_, weightOf(work) / weights), leastShare, leastStepOf(work)});
  wanted = std::clamp<uint64_t>(wanted, 1, std::max(kFastStepBytes, leastStepOf(work)));
  const uint64_t bytes = std::min(wanted, allowed - std::min(allowed, runningBytes));
  isWindowFull_ |= bytes < wanted;
  if (bytes < std::min(wanted, leastStepOf(work))) return std::nullopt;
  steps_.push_back({++nextStep_, work, bytes, now});
  return Step{nextStep_, bytes};
}

void DiskSteps::release(uint64_t id) {
  std::erase_if(steps_, [id](const Running& step) { return step.id == id; });
}

// It does not follow the window of a slow disk, or all logs would become due whenever that shrinks.
uint64_t DiskSteps::stepBytes() const { return meter_.isFast() ? kFastStepBytes : leastStepOf(DiskWork::writeBack); }

uint64_t DiskSteps::burstBytes() const {
  if (meter_.isFast()) return UINT64_MAX;
  return std::max(
      {scaledBytes(meter_.figures().bytesPerSecondMax, kBurstSeconds), window_, kBurstBytesMin, stepBytes()});
}

// A volume on the network answers sooner, and serves many calls during that time.
uint64_t DiskSteps::seekBytes() const { return meter_.latency() > kQueueGoal ? stepBytes() : 0; }

uint64_t DiskSteps::backlogBytesMax() const {
  if (meter_.isFast() || meter_.figures().bytesPerSecondMax == 0) return kBacklogBytesMax;
  return std::clamp(scaledBytes(meter_.figures().bytesPerSecondMax, kBacklogSeconds), kBacklogBytesMin,
                    kBacklogBytesMax);
}

}  // namespace mq
