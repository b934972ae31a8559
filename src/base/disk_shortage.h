// Storage measures this level, and the controller decides by it.
#pragma once
#include <cstdint>

namespace mq {

// How far the free disk space has fallen. A write names the worst level at which it is still made.
enum class DiskShortage : uint8_t {
  none,
  belowFloor,  // producers are refused; what the cluster has accepted may still be copied here
  severe,      // half of the space that was left at the floor is gone; only writes that let space be freed are made
  exhausted,   // nothing is appended
};

}  // namespace mq
