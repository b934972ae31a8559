// Plans of reassignments: which brokers should hold the replicas of which partitions. Pure; and their form as JSON,
// which is that of kafka-reassign-partitions:
//
//   {"version":1,"partitions":[
//   {"topic":"orders","partition":0,"replicas":[1,2,4]}
//   ]}
//
// The first replica is the preferred leader. A plan names only partitions that change, and moves as little as it can:
//   1. Replicas that must go are replaced where they stand in the list, by the broker that suits best: in a rack that
//      the partition is not in yet, holding least of the topic, then least of all.
//   2. With `balance`, replicas move into racks that the partition lacks, and from brokers that hold most to those that
//      hold least, until none holds two more than another where a move could change that. That goes first for each
//      topic, and then for all topics together. No such move puts more replicas of a partition into one rack.
//   3. Who leads is evened out in the same way by the order of the list, which copies nothing: of the partitions that
//      change anyway, and with `balance` of all that were chosen.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/types.h"

namespace mq::admin {

using Replicas = std::vector<int32_t>;  // broker ids, the preferred leader first
using Assignment = std::map<TopicPartition, Replicas>;
using DirectoryPlan = std::map<int32_t, std::map<std::string, std::set<TopicPartition>>>;  // by broker and path

struct PlanWish {
  std::set<int32_t> away;                          // hold nothing afterwards
  std::optional<std::set<int32_t>> to;             // only these hold anything afterwards; none: all that are alive
  std::optional<size_t> replicas;                  // how many each partition has then; none: as now
  std::optional<std::set<TopicPartition>> chosen;  // only these change; none: all
  bool balance = false;
};

// Brokers with their racks; those without one are together one more rack, as when topics are made.
using Racks = std::map<int32_t, std::optional<std::string>>;

// The partitions of `present` (all of the cluster, which says what brokers carry) that change, as they should be. Only
// the brokers of `alive` get replicas. A replica on another broker counts for the rack that `others` has for it, and
// stays unless it must go or shares that rack. The message of a refusal names the partition that cannot have its
// replicas.
Result<Assignment> planReassignment(const Racks& alive, const Assignment& present, const PlanWish& wish,
                                    const Racks& others = {});

// What becomes of the plan, for people.
struct PlanCost {
  size_t copied = 0;     // replicas that are made anew
  size_t removed = 0;    // replicas that go
  size_t reordered = 0;  // partitions of which only the order changes
};
PlanCost costOf(const Assignment& present, const Assignment& plan);

struct PlannedLoad {
  int64_t leads = 0, holds = 0;  // as the preferred leader; as any replica
};
// By broker: the loads once the plan is carried out. An empty plan gives the present ones.
std::map<int32_t, PlannedLoad> loadsAfter(const Assignment& present, const Assignment& plan);

void appendPlan(std::string& into, const Assignment& plan);
// What is no plan is refused with the place: another version, a partition named twice, replicas that are none, repeated
// or no broker ids, a log directory that is neither "any" nor an absolute path. Unknown fields are ignored.
Result<Assignment> parsePlan(std::string_view json, DirectoryPlan* directories = nullptr);

}  // namespace mq::admin
