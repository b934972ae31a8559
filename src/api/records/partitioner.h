// The partition of a key, as Java's producer chooses it.
#pragma once
#include <librdkafka/rdkafka.h>

#include "base/bytes.h"

namespace mq::api {

inline int32_t partitionOfKey(Bytes key, int32_t partitionCount) {
  // It only hashes, so it needs no topic handle.
  return rd_kafka_msg_partitioner_murmur2(nullptr, key.empty() ? "" : asText(key).data(), key.size(), partitionCount,
                                          nullptr, nullptr);
}

}  // namespace mq::api
