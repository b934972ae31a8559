// The features of Kafka that have one level in mq. Tools look for them. Those that can change are metadata::kFeatures.
#pragma once
#include <cstdint>

namespace mq::admin {

struct FixedFeature {
  const char* name;
  int16_t levelMin, level;
};

inline constexpr FixedFeature kFixedFeatures[] = {
    {"metadata.version", 7, 33},                 // 3.3-IV3 and 4.4-IV2; nothing depends on it
    {"eligible.leader.replicas.version", 1, 1},  // KIP-966 is always on
};

}  // namespace mq::admin
