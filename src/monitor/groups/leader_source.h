// LeaderSource: how the monitor reads from the leaders of partitions, which may be other brokers.
#pragma once
#include <functional>
#include <optional>
#include <vector>

#include <kj/async.h>

#include "admin/lag.h"

namespace mq::monitor {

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

struct RecordPlace {
  TopicIdPartition partition;
  int64_t offset = 0;
};

// No promise is ever rejected.
struct LeaderSource {
  std::function<kj::Promise<GatheredOffsets>(std::vector<TopicPartition>)> offsets;
  std::function<kj::Promise<std::vector<admin::FirstTime>>(std::vector<RecordPlace>, Duration budget)> times;
};

}  // namespace mq::monitor
