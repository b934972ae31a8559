#include "record/lz4_speeds.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "record/recompress.h"

namespace mq::record {
namespace {

constexpr std::array kLz4Accelerations{1, 2, 3, 6, 16, 40};
constexpr uint32_t kLz4FirstTrialAfter = 16, kLz4TrialEvery = 512, kLz4ComparedOneIn = 61;  // batches
constexpr uint32_t kLz4MissesMax = 16;
// Of a batch, to its size at acceleration 1.
constexpr double kLz4GrowthMax = 1.09;
constexpr double kLz4ScarceGrowthMax = 1.235;

double ratioOf(size_t bytes, size_t to) { return static_cast<double>(bytes) / static_cast<double>(to); }
// From 1 to 254. Neighbours differ by 3 %.
size_t classOfRatio(size_t plainBytes, size_t bytes) {
  return static_cast<size_t>(std::clamp(24 * std::log2(ratioOf(plainBytes, bytes)), 1.0, 254.0));
}

}  // namespace

bool isWorthStoring(size_t plainBytes, size_t bytes) { return bytes <= plainBytes - plainBytes / kAutoGain; }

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
  const Choice& choice = slotOf(source);
  return choice.batches % kLz4ComparedOneIn != 0 && isWorthStoring(plainBytes, quickBytes) &&
         choice.step.passed[classOfRatio(plainBytes, quickBytes)];
}

void Lz4Speeds::compare(uint64_t source, size_t plainBytes, size_t quickBytes, size_t standardBytes) {
  Choice& choice = slotOf(source);
  Step& step = choice.step;
  const size_t ratio = classOfRatio(plainBytes, quickBytes);
  const bool isFirst = step.passed.none();
  if (isFirst) step.first = ratio;
  const bool mayGrowMore = choice.isCpuScarce && ratio + 1 >= step.first && ratio <= step.first + 1;
  if (isWorthStoring(plainBytes, quickBytes) &&
      ratioOf(quickBytes, standardBytes) <= (mayGrowMore ? kLz4ScarceGrowthMax : kLz4GrowthMax)) {
    if (!step.passed[ratio]) step.passed.set(ratio - 1).set(ratio).set(ratio + 1);
  } else if (isFirst || step.passed[ratio] || ++step.misses > kLz4MissesMax) {
    step = {.index = step.index - 1};
  }
}

}  // namespace mq::record
