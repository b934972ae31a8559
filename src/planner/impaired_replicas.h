// Replicas whose disk is slow or full. Heartbeats name them (Vitals), and they give way to replicas that are better
// off. So nothing moves when the disks of all replicas are equally slow or full. Pure.
#pragma once
#include "elections/elections.h"
#include "planner/planner.h"

namespace mq::planner {

// As far as the broker's heartbeats tell, the replica can append at the normal pace.
bool isUnimpaired(const Now& now, NodeId broker, const TopicIdPartition& id);
bool isOnSlowDisk(const Now& now, NodeId broker, const TopicIdPartition& id);

// The replica gives up its leadership and, if enough remain, its place in the ISR.
Result<metadata::Partition> withoutFullReplica(const Now& now, const TopicIdPartition& id, NodeId full,
                                               const elections::PartitionRules& rules);
// The same for each replica on a slow disk of the heartbeat's sender.
std::vector<metadata::Record> withoutSlowReplicas(const Now& now, const elections::Elections& elections,
                                                  const elections::BrokerHeartbeat& beat);

}  // namespace mq::planner
