// Ranks partitions by their traffic.
#pragma once
#include <algorithm>
#include <vector>

#include "base/types.h"

namespace mq::admin {

struct PartitionTraffic {
  TopicPartition name;
  int32_t broker;
  int64_t in, out;  // bytes per second
};

// Keeps the `count` busiest partitions that have any traffic, the busiest first. Returns the traffic of all.
inline int64_t keepBusiest(std::vector<PartitionTraffic>& all, size_t count) {
  std::erase_if(all, [](const PartitionTraffic& one) { return one.in + one.out == 0; });
  int64_t total = 0;
  for (const PartitionTraffic& one : all) total += one.in + one.out;
  std::ranges::sort(all, {},
                    [](const PartitionTraffic& one) { return std::pair(-one.in - one.out, std::tie(one.name)); });
  all.resize(std::min(all.size(), count));
  return total;
}

}  // namespace mq::admin
