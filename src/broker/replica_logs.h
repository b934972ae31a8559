// What a broker reports to the controller so that it can compare logs (elections/log_comparison.h).
#pragma once
#include <vector>

#include "elections/broker_reports.h"
#include "metadata/image.h"
#include "replica/partitions.h"

namespace mq::broker {

// The partitions without a leader of which `self` is a replica.
std::vector<TopicIdPartition> awaitingComparison(const metadata::Image& image, NodeId self);
// On the shard of `partitions`. Leaves out a partition that is still opening, or that has a leader here.
std::vector<elections::ReplicaLog> describeLogs(replica::Partitions& partitions, const metadata::Image& image,
                                                const std::vector<TopicIdPartition>& ids);

}  // namespace mq::broker
