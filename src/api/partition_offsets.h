// The offsets of many partitions, from their leaders, with one call for each broker.
#pragma once
#include <optional>
#include <vector>

#include "api/route.h"
#include "monitor/groups/leader_source.h"

namespace mq::api {

using monitor::GatheredOffsets, monitor::PartitionOffsets;

// Checks no access: the caller names only topics that its principal may describe. Runs on shard 0; never rejected.
Co<GatheredOffsets> gatherOffsets(Service& service, std::vector<TopicPartition> partitions,
                                  Duration limit = kBrokerTimeout);

}  // namespace mq::api
