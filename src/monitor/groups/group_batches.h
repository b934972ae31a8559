// Bounds the memory for measuring groups. The lag of a partition takes ten times the memory of its committed offset.
#pragma once
#include <span>
#include <vector>

#include "coordinator/group_status.h"
#include "runtime/coro.h"
#include "security/principal.h"

namespace mq::admin {
class Context;
}

namespace mq::monitor {

using GroupBatch = std::span<const coordinator::GroupSize>;

bool isActiveGroup(const coordinator::GroupSize& group, WallMs now);  // it has members, or has just committed
// Removes and returns the groups that exceed the budget for sampling in the background. Active groups stay first.
std::vector<coordinator::GroupSize> takeUnwatched(std::vector<coordinator::GroupSize>& groups, WallMs now);
// Parts that may be measured at once.
std::vector<GroupBatch> batchesOf(GroupBatch groups);
// With a principal, only what it may describe. Clears `isComplete` if a group's coordinator has changed meanwhile.
Co<std::vector<coordinator::GroupStatus>> statusesOf(admin::Context& context, GroupBatch groups,
                                                     const security::Principal* principal, bool& isComplete);

}  // namespace mq::monitor
