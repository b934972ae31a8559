// The offsets of many partitions, from their leaders, with one call for each broker.
#pragma once
#include <optional>
#include <vector>

#include "api/route.h"

namespace mq::api {

struct PartitionOffsets {
  int64_t start = 0, lastStable = 0, highWatermark = 0;
  int64_t bytes = 0;  // of the leader's local log; showing it needs Describe on the cluster
};

struct GatheredOffsets {
  // In the order of the request. Nullopt: the partition does not exist, has no leader, or its leader does not know the
  // offsets yet or did not answer.
  std::vector<std::optional<PartitionOffsets>> partitions;
  std::vector<NodeId> unavailableBrokers;  // the leaders that did not answer within the limit, ascending
};

// Checks no access: the caller names only topics that its principal may describe. Runs on shard 0; never rejected.
Co<GatheredOffsets> gatherOffsets(Service& service, std::vector<TopicPartition> partitions,
                                  Duration limit = kBrokerTimeout);

}  // namespace mq::api
