// Outages that random faults would rarely put together.
//
//   leads-again   after a crash of all nodes every partition gets a leader without an operator
#pragma once
#include "fleet.h"

namespace mq::sim {

// The followers of the partitions that `kept` leads cannot append until it has had time to shrink their ISRs. Returns
// when they can append again, before they have caught up.
Co<void> strandLeaders(Fleet& fleet, Broker& kept);
// Strands the leaders of one broker and takes it down. Only replicas that hold all committed records may follow it.
// In most runs one follower has just been down, and lacks some of those records.
Co<void> loseStrandedLeaders(Fleet& fleet);
// All nodes crash at once and start in any order. Where appends are not synced, each partition keeps the page cache
// of at least one in-sync replica, so no acknowledged record may be lost.
Co<void> crashAll(Fleet& fleet);
// One broker stays down for many times delete.retention.ms.
Co<void> stayAway(Fleet& fleet);
// A disk or a shard hangs, often for longer than node.stall.timeout.ms.
Co<void> hangOnePart(Fleet& fleet);

}  // namespace mq::sim
