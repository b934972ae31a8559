// Applies the rules about a group to all groups that this broker coordinates, with one reading of the leaders' offsets.
#pragma once
#include "monitor/client_activity.h"
#include "monitor/finding.h"
#include "monitor/groups/group_watch.h"

namespace mq::monitor {

struct GroupSweep {
  std::vector<Finding> concerns;
  bool isComplete = true;  // false: some groups are loading or have moved
  size_t omitted = 0;
};

// Leaves out what `principal` may not describe; null stands for a scrape, which sees all that GroupWatch samples
// in the background. It reads only this broker's events.
Co<GroupSweep> sweepGroups(admin::Context& context, GroupWatch& watch, const EventStore& events,
                           const ClientActivity& activity, const security::Principal* principal);

}  // namespace mq::monitor
