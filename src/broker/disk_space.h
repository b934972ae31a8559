// What a node does so that none of its disks fills. On shard 0.
#pragma once
#include "broker/node_parts.h"

namespace mq::broker {

// For storage::AskLeaders.
Co<storage::LeaderSizes> askLeadersForSizes(NodeParts& node, std::vector<TopicIdPartition> ids);
Co<Result<balance::SpaceReport>> measureSpace(NodeParts& node);  // serves peer::kMeasure
// Serves peer::kLogSizes.
Co<Result<std::vector<int64_t>>> localLogSizes(NodeParts& node, std::vector<replica::CopyRequest> logs);
// Moves replicas off a disk that nears its floor, as `mq disk balance` would. It runs until it is cancelled.
Co<void> relieveFullDisks(NodeParts& node);

}  // namespace mq::broker
