// Replicas whose disk is slow or full. Heartbeats name them (Vitals), and they give way to replicas that are better
// off. So nothing moves when the disks of all replicas are equally slow or full. Pure.
#pragma once
#include "controller/elections.h"
#include "controller/planner.h"

namespace mq::controller {

// As far as the broker's heartbeats tell, the replica can append at the normal pace.
bool isUnimpaired(const Now& now, NodeId broker, const TopicIdPartition& id);
bool isOnSlowDisk(const Now& now, NodeId broker, const TopicIdPartition& id);

// The replica gives up its leadership and, if enough remain, its place in the ISR.
Result<metadata::Partition> withoutFullReplica(const Now& now, const TopicIdPartition& id, NodeId full,
                                               const PartitionRules& rules);
// The same for each replica on a slow disk of the heartbeat's sender.
std::vector<metadata::Record> withoutSlowReplicas(const Now& now, const Elections& elections,
                                                  const BrokerHeartbeat& beat);

}  // namespace mq::controller
