// Plans of reassignments (balance/reassign_plan.h): what they cost, and their form as JSON,
// which is that of kafka-reassign-partitions:
//
//   {"version":1,"partitions":[
//   {"topic":"orders","partition":0,"replicas":[1,2,4]}
//   ]}
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "balance/reassign_plan.h"
#include "base/error.h"
#include "base/types.h"

namespace mq::admin {

using balance::Assignment;
using balance::PlannedLoad;
using balance::planReassignment;
using balance::PlanWish;
using balance::Racks;
using balance::Replicas;
using DirectoryPlan = std::map<int32_t, std::map<std::string, std::set<TopicPartition>>>;  // by broker and path

// What becomes of the plan, for people.
struct PlanCost {
  size_t copied = 0;     // replicas that are made anew
  size_t removed = 0;    // replicas that go
  size_t reordered = 0;  // partitions of which only the order changes
};
PlanCost costOf(const Assignment& present, const Assignment& plan);

// By broker: the loads once the plan is carried out. An empty plan gives the present ones.
std::map<int32_t, PlannedLoad> loadsAfter(const Assignment& present, const Assignment& plan);

void appendPlan(std::string& into, const Assignment& plan);
// What is no plan is refused with the place: another version, a partition named twice, replicas that are none, repeated
// or no broker ids, a log directory that is neither "any" nor an absolute path. Unknown fields are ignored.
Result<Assignment> parsePlan(std::string_view json, DirectoryPlan* directories = nullptr);

}  // namespace mq::admin
