#include "record/lz4_speeds.h"

#include <algorithm>
#include <cmath>

#include <lz4.h>

#include "base/types.h"

namespace mq::record {
namespace {

constexpr size_t kLz4SampleBytesMax = 64_KiB;  // one block of a frame
constexpr uint64_t kLz4FirstSampleAfter = 256_KiB;
constexpr uint64_t kLz4SampleEvery = 8_MiB;
constexpr uint64_t kLz4MissedBytesMax = 512_KiB;
constexpr int kLz4Accelerations[] = {16, 6, 3};
// Together these keep a batch within 10 % of its size at acceleration 1.
constexpr double kLz4GrowthMax = 1.04;
constexpr double kLz4RatioTolerance = 0.05;

}  // namespace

int Lz4Speeds::choose(uint64_t source, Bytes plain) {
  Choice& choice = slotOf(source);
  if (choice.source != source) choice = {.source = source};
  if (choice.bytes >= (choice.isSampled ? kLz4SampleEvery : kLz4FirstSampleAfter)) sample(choice, plain);
  choice.bytes += plain.size();
  return choice.acceleration;
}

bool Lz4Speeds::confirm(uint64_t source, size_t plainBytes, size_t compressedBytes) {
  Choice& choice = slotOf(source);
  const double ratio = static_cast<double>(compressedBytes) / static_cast<double>(plainBytes);
  if (std::abs(ratio / choice.ratio - 1) <= kLz4RatioTolerance) return true;
  choice.missedBytes += plainBytes;
  if (choice.missedBytes > kLz4MissedBytesMax) choice.acceleration = 1;
  return false;
}

void Lz4Speeds::sample(Choice& choice, Bytes plain) {
  const int size = static_cast<int>(std::min(plain.size(), kLz4SampleBytesMax));
  scratch_.resize(static_cast<size_t>(LZ4_compressBound(size)));
  auto ratioAt = [&](int acceleration) {
    const int compressed =
        LZ4_compress_fast(reinterpret_cast<const char*>(plain.data()), reinterpret_cast<char*>(scratch_.data()), size,
                          static_cast<int>(scratch_.size()), acceleration);
    return static_cast<double>(compressed) / size;
  };
  choice = {.source = choice.source, .isSampled = true};
  const double best = ratioAt(1);
  for (int acceleration : kLz4Accelerations) {
    choice.ratio = ratioAt(acceleration);
    if (choice.ratio > best * kLz4GrowthMax) continue;
    choice.acceleration = acceleration;
    return;
  }
}

}  // namespace mq::record
