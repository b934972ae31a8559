// The id of a restored topic records its source, also after its last restored record is gone: the first half is
// random, and the XOR of both halves is the first half of the source's id.
#pragma once
#include "base/bytes.h"
#include "base/types.h"

namespace mq::tier {

inline uint64_t halfOfId(const TopicId& id, size_t index) {
  return loadBigEndian<uint64_t>(&id.bytes.at(index * sizeof(uint64_t)));
}
inline uint64_t sourceHalfOf(const TopicId& id) { return halfOfId(id, 0) ^ halfOfId(id, 1); }

inline TopicId restoredTopicId(const TopicId& source, const TopicId& random) {
  return Uuid::fromHalves(halfOfId(random, 0), halfOfId(random, 0) ^ halfOfId(source, 0));
}
inline bool isRestoredFrom(const TopicId& id, const TopicId& source) { return sourceHalfOf(id) == halfOfId(source, 0); }

}  // namespace mq::tier
