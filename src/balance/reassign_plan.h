// The plans that an operator asks for: which brokers should hold the replicas of which partitions. Pure.
//
// The first replica is the preferred leader. A plan names only partitions that change, and moves as little as it can:
//   1. Replicas that must go are replaced where they stand in the list, by the broker that suits best. It stays below
//      the high mark.
//   2. With `balance`, the largest replicas leave brokers above the high mark. Replicas then move into racks that the
//      partition lacks, and from brokers that hold most to those that hold least, until none holds two more than
//      another where a move could change that. That goes first for each topic, and then for all topics together. No
//      such move puts more replicas of a partition into one rack, or fills a broker beyond the low mark.
//   3. Who leads is evened out in the same way by the order of the list, which copies nothing: of the partitions that
//      change anyway, and with `balance` of all that were chosen.
#pragma once
#include "balance/replica_layout.h"
#include "base/error.h"

namespace mq::balance {

struct PlanWish {
  std::set<int32_t> away;                          // hold nothing afterwards
  std::optional<std::set<int32_t>> to;             // only these hold anything afterwards; none: all that are alive
  std::optional<size_t> replicas;                  // how many each partition has then; none: as now
  std::optional<std::set<TopicPartition>> chosen;  // only these change; none: all
  bool balance = false;
};

// The partitions of `present` (all of the cluster, which says what brokers carry) that change, as they should be. Only
// the brokers of `alive` get replicas. A replica on another broker counts for the rack that `others` has for it, and
// stays unless it must go or shares that rack. The message of a refusal names the partition that cannot have its
// replicas.
Result<Assignment> planReassignment(const Racks& alive, const Assignment& present, const PlanWish& wish,
                                    const Racks& others = {}, const Sizes& sizes = {});

}  // namespace mq::balance
