// A broker's part in keeping deleted topics: it reports their logs for a restore, and deletes them after an erasure.
// On shard 0.
#pragma once
#include <vector>

#include "broker/node_parts.h"

namespace mq::broker {

// Serves peer::kInspectKept.
Co<Result<planner::KeptReport>> inspectOwnKeptLogs(NodeParts& node, peer::KeptInspection inspection);
// The reports of the topic's brokers, without those that are down or do not answer.
Co<std::vector<planner::KeptReport>> inspectKeptLogs(NodeParts& node, peer::KeptInspection inspection);

// Deletes the kept logs that the metadata no longer needs, and records an event for those that were evicted.
Co<void> sweepKeptLogs(NodeParts& node);

}  // namespace mq::broker
