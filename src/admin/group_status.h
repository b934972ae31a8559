// The groups that this node coordinates, in one form for both protocols. Any other group gets NOT_COORDINATOR.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "admin/context.h"
#include "coordinator/group_status.h"

namespace mq::admin {

struct GroupSizes {
  std::vector<coordinator::GroupSize> groups;  // sorted by id
  bool isComplete = true;                      // false: a partition of __consumer_offsets is still loading
};
// Checks no access.
Co<GroupSizes> groupSizes(Context& context);

// Removes the offsets of the topics that the principal may not describe. Returns whether there were any.
bool hideDeniedTopics(Context& context, const Principal& principal, coordinator::GroupSummary& group);

// Checks no access, so the caller must.
Co<Result<coordinator::GroupStatus>> uncheckedGroupStatus(Context& context, std::string id);
// Needs Describe on the group, and leaves out the topics that the principal may not describe. As in Kafka, a group of
// the consumer protocol is refused if such a topic is assigned to a member.
Co<Result<coordinator::GroupStatus>> groupStatus(Context& context, const Principal& principal, std::string id);

// Needs Read on the group.
Co<Result<void>> removeMember(Context& context, const Principal& principal, std::string group,
                              coordinator::MemberProfile member);

}  // namespace mq::admin
