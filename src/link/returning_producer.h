// The producer id with which a return writes to the source.
#pragma once
#include "base/bytes.h"
#include "base/types.h"

namespace mq::link {

// Above the ids that clusters issue, and exact in JSON.
inline ProducerId returningProducer(const TopicId& topic) {
  constexpr int64_t kFirst = int64_t{3} << 51, kMask = (int64_t{1} << 51) - 1;
  return ProducerId(kFirst | (loadBigEndian<int64_t>(topic.bytes.data() + 8) & kMask));
}

}  // namespace mq::link
