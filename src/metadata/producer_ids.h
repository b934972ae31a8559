// A link copies batches with their producer ids, so two linked clusters must never issue the same id. Kafka counts from
// 0. An mq cluster with a link counts from a random point far above that.
#pragma once
#include <cstdint>

#include "base/random.h"

namespace mq::metadata {

inline constexpr int64_t kDistinctProducerIdMin = int64_t{1} << 40;

// A multiple of 2^32 below 2^52, so that JSON holds every id exactly.
inline int64_t randomFirstProducerId(Prng& random) {
  constexpr int64_t kStep = int64_t{1} << 32, kEnd = int64_t{1} << 52;
  return kDistinctProducerIdMin + kStep * static_cast<int64_t>(random.below((kEnd - kDistinctProducerIdMin) / kStep));
}

// Whether the cluster issued `id` before it moved to its random range.
constexpr bool isOutdatedProducerId(int64_t id, int64_t nextOfCluster) {
  return id < kDistinctProducerIdMin && nextOfCluster >= kDistinctProducerIdMin;
}

}  // namespace mq::metadata
