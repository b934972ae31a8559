#include "admin/group_status.h"

#include <algorithm>

#include "admin/changes.h"
#include "admin/coordinators.h"
#include "admin/group_members.h"
#include "admin/group_partitions.h"
#include "base/escape.h"

namespace mq::admin {

using coordinator::GroupStatus;
using coordinator::GroupSummary;

namespace {

PartitionsByTopic partitionsOfStatus(const GroupStatus& group, const metadata::Image& image) {
  PartitionsByTopic named;
  for (const auto& [topic, positions] : group.offsets) {
    std::vector<int32_t>& partitions = named[topic];
    for (const coordinator::GroupPosition& position : positions) partitions.push_back(position.partition);
  }
  for (const coordinator::MemberStatus& member : group.members) {
    if (group.type == GroupType::share) break;  // a partition that it has not begun has no lag
    for (const std::string& topic : member.subscribed) named.try_emplace(topic);
    for (const auto& [topic, assigned] : member.assigned) std::ranges::copy(assigned, std::back_inserter(named[topic]));
  }
  return partitionsOfGroup(std::move(named), group.protocolType, [&image](const std::string& name) {
    const metadata::TopicRef topic = image.topic(name);
    return topic == nullptr ? 0 : topic->partitionCount();
  });
}

}  // namespace

Co<GroupSizes> groupSizes(Context& context) {
  GroupSizes all;
  const metadata::TopicRef topic = context.image().topic(coordinator::kOffsetsTopic);
  if (topic == nullptr) co_return std::move(all);
  for (int32_t index = 0; index < topic->partitionCount(); ++index) {
    if (topic->partition(index)->leader != context.node()) continue;
    const uint32_t owner = context.shardOf({topic->id, index});
    // One partition at a time, so that no shard spends a long turn on all of its groups.
    auto groups = co_await context.shard().call(
        owner, [&there = context.coordinatorOf(owner), index] { return there.sizes(index); });
    if (groups)
      std::ranges::move(*groups, std::back_inserter(all.groups));
    else
      all.isComplete = false;
  }
  std::ranges::sort(all.groups, {}, &coordinator::GroupSize::id);
  co_return std::move(all);
}

bool hideDeniedTopics(Context& context, const Principal& principal, GroupSummary& group) {
  const auto isDenied = [&](const auto& topic) {
    return !context.allows(principal, security::onTopic(Operation::describe, topic.first));
  };
  return std::erase_if(group.offsets, isDenied) + std::erase_if(group.partitions, isDenied) > 0;
}

Co<Result<GroupStatus>> uncheckedGroupStatus(Context& context, std::string id) {
  const metadata::TopicRef topic = context.image().topic(coordinator::kOffsetsTopic);
  if (topic == nullptr) co_return Error::notCoordinator;
  const int32_t index = coordinator::partitionOf(id, topic->partitionCount());
  const uint32_t owner = context.shardOf({topic->id, index});
  auto status = co_await context.shard().call(
      owner, [&there = context.coordinatorOf(owner), index, id] { return there.status(index, id); });
  if (status.errorCode() == Error::groupIdNotFound)
    co_return failure(Error::groupIdNotFound, "The group {} does not exist.", quoteShort(id));
  if (status) status->partitions = partitionsOfStatus(*status, context.image());
  co_return std::move(status);
}

Co<Result<GroupStatus>> groupStatus(Context& context, const Principal& principal, std::string id) {
  if (auto allowed = context.authorize(principal, security::onGroup(Operation::describe, id)); !allowed)
    co_return allowed.failure();
  auto status = co_await uncheckedGroupStatus(context, std::move(id));
  if (!status) co_return std::move(status);
  hideDeniedTopics(context, principal, *status);
  const auto isDenied = [&](const std::string& topic) {
    return !context.allows(principal, security::onTopic(Operation::describe, topic));
  };
  if (std::ranges::any_of(status->notReady.topics, isDenied))
    status->notReady = {.reason = "The group uses a topic on which the permission Describe is missing."};
  for (coordinator::MemberStatus& member : status->members) {
    std::erase_if(member.subscribed, isDenied);
    const size_t hidden = std::erase_if(member.assigned, [&](const auto& topic) { return isDenied(topic.first); });
    if (hidden > 0 && status->type != GroupType::classic)
      co_return failure(Error::topicAuthorizationFailed,
                        "The group reads a topic on which the permission Describe is missing.");
  }
  co_return std::move(status);
}

Co<Result<void>> removeMember(Context& context, const Principal& principal, std::string group,
                              coordinator::MemberProfile member) {
  if (auto allowed = context.authorize(principal, security::onGroup(Operation::read, group)); !allowed)
    co_return allowed;
  const coordinator::Groups::MemberIdentities members = {
      {.memberId = member.id, .groupInstanceId = member.instance, .reason = std::string(kKickReason)}};
  const auto left = co_await atCoordinator<wire::LeaveGroupResponse>(
      context, group, [group, members](auto& groups, const auto& now, auto answer, auto& effects) {
        groups.leave(group, members, now, std::move(answer), effects);
      });
  const Error error = left ? left->members.front().errorCode : left.errorCode();
  context.audit().changed(principal, "LeaveGroup", security::Resource::group(group).toString(), error,
                          fmt::format("member {}", quoteShort(member.id)));
  if (error != Error::none) co_return error;
  recordMemberRemoval(context, principal, group, member.id);
  co_return Result<void>();
}

}  // namespace mq::admin
