#include "record/lz4_speeds.h"

#include <algorithm>
#include <utility>

#include "record/recompress.h"

namespace mq::record {
namespace {

constexpr std::array kLz4Accelerations{1, 2, 3, 6, 16, 40};
constexpr uint32_t kLz4FirstTrialAfter = 16, kLz4TrialEvery = 512;  // batches
constexpr uint32_t kLz4MissesMax = 16;
// Of a batch, to its size at acceleration 1.
constexpr double kLz4GrowthMax = 1.09;
constexpr double kLz4ScarceGrowthMax = 1.235;
constexpr double kLz4RatioTolerance = 0.05;

double ratioOf(size_t bytes, size_t to) { return static_cast<double>(bytes) / static_cast<double>(to); }
bool isWorthStoring(size_t plainBytes, size_t bytes) { return bytes <= plainBytes - plainBytes / kAutoGain; }

}  // namespace

bool Lz4Speeds::isWorthTrying(uint64_t source) {
  constexpr uint32_t kUnshrunkTried = 16, kTriedOneIn = 17;  // a prime, so that no short pattern of batches hides
  Choice& choice = slotOf(source);
  if (choice.source != source || choice.unshrunk < kUnshrunkTried || choice.unshrunk % kTriedOneIn == 0) return true;
  ++choice.unshrunk;
  return false;
}

void Lz4Speeds::noteResult(uint64_t source, bool hasShrunk) {
  Choice& choice = slotOf(source);
  choice.unshrunk = hasShrunk ? 0 : choice.unshrunk + 1;
}

int Lz4Speeds::choose(uint64_t source, bool isCpuScarce) {
  Choice& choice = slotOf(source);
  if (choice.source != source) choice = {.source = source};
  if (std::exchange(choice.isCpuScarce, isCpuScarce) != isCpuScarce)
    choice.batches = std::min(choice.batches, kLz4FirstTrialAfter);
  if (choice.batches++ % kLz4TrialEvery == kLz4FirstTrialAfter) choice.step = {.index = kLz4Accelerations.size() - 1};
  return kLz4Accelerations[choice.step.index];
}

bool Lz4Speeds::isTypical(uint64_t source, size_t plainBytes, size_t quickBytes) {
  const Step& step = slotOf(source).step;
  const double ratio = ratioOf(quickBytes, plainBytes);
  return isWorthStoring(plainBytes, quickBytes) && ratio >= step.lowest * (1 - kLz4RatioTolerance) &&
         ratio <= step.highest * (1 + kLz4RatioTolerance);
}

void Lz4Speeds::compare(uint64_t source, size_t plainBytes, size_t quickBytes, size_t standardBytes) {
  Choice& choice = slotOf(source);
  Step& step = choice.step;
  const bool isFirst = step.highest == 0;
  const double growthMax = isFirst && choice.isCpuScarce ? kLz4ScarceGrowthMax : kLz4GrowthMax;
  if (isWorthStoring(plainBytes, quickBytes) && ratioOf(quickBytes, standardBytes) <= growthMax) {
    const double ratio = ratioOf(quickBytes, plainBytes);
    step.lowest = isFirst ? ratio : std::min(step.lowest, ratio);
    step.highest = std::max(step.highest, ratio);
  } else if (isFirst || ++step.misses > kLz4MissesMax) {
    step = {.index = step.index - 1};
  }
}

}  // namespace mq::record
