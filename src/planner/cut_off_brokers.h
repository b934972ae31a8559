// Brokers that reach the controller but not the other brokers, as behind a wrong firewall rule. Their heartbeats are
// regular, so only the ISRs show it. Pure.
#pragma once
#include <set>

#include "elections/elections.h"
#include "planner/planner.h"

namespace mq::planner {

// Those that run, are out of sync with a running leader, and share no ISR with the largest group of brokers. One that
// has just started is among them too.
std::set<NodeId> cutOffBrokers(const metadata::Image& image);

// Where such a leader has too few in-sync replicas, an eligible one of a larger group takes over. As in any failover,
// it lacks the records that were not committed, so the leader stays if too few replicas are outside its group.
std::vector<metadata::Record> withoutCutOffLeaders(const Now& now, const elections::Elections& elections,
                                                   const std::set<NodeId>& brokers);

}  // namespace mq::planner
