// Fills GroupSummary and GroupStatus from a group of either protocol.
#include "coordinator/group_status.h"

#include <algorithm>

#include "coordinator/consumer_protocol.h"
#include "coordinator/groups.h"
#include "coordinator/share_group.h"

namespace mq::coordinator {
namespace {

constexpr int32_t kAwayEpoch = -2;  // of a static member that has left and means to come back

void addAssigned(const Assignment& assignment, const metadata::Image& image, MemberStatus& member) {
  for (const auto& [id, partitions] : assignment) {
    const metadata::TopicRef topic = image.topic(id);
    if (topic == nullptr) continue;
    std::vector<int32_t>& assigned = member.assigned[topic->name];
    assigned.insert(assigned.end(), partitions.begin(), partitions.end());
    std::ranges::sort(assigned);
  }
}

void setAwaited(MemberStatus& member, MemberStatus::Awaited what, Instant since, Instant until, const Now& now) {
  member.awaited = what;
  member.awaitedFor = std::max(now.instant - since, Duration::zero());
  member.removedIn = std::max(until - now.instant, Duration::zero());
}

}  // namespace

MemberProfile ClassicGroup::profileOf(const Member& member) {
  return {.id = member.id,
          .instance = member.instance,
          .clientId = member.clientId,
          .host = member.clientHost,
          .sessionTimeout = member.sessionTimeout,
          .rebalanceTimeout = member.rebalanceTimeout,
          .activity = member.activity};
}

void ClassicGroup::fillStatus(const Now& now, GroupStatus& status) const {
  using Awaited = MemberStatus::Awaited;
  status.protocol = protocol_.value_or("");
  status.generation = generation_;
  status.history.assign(history_.begin(), history_.end());
  const Instant stateBegan = now.instant - std::chrono::milliseconds(now.wall.value() - stateSince_.value());
  for (const auto& [id, member] : members_) {
    MemberStatus& shown = status.members.emplace_back();
    static_cast<MemberProfile&>(shown) = profileOf(member);
    if (!member.isWaiting()) shown.silentFor = now.instant - (member.sessionEnd - member.sessionTimeout);
    // The timeout of a rebalance does not remove a static member.
    if (state_ == State::preparingRebalance && !member.join)
      setAwaited(shown, Awaited::join, stateBegan, member.instance ? member.sessionEnd : joinEnd_, now);
    else if (unsynced_.contains(id))
      setAwaited(shown, Awaited::sync, stateBegan, syncEnd_, now);
    if (protocolType_ != kConsumerProtocol || member.protocols.empty()) continue;
    if (const auto subscription = readSubscription(member.protocols.front().metadata.view()))
      shown.subscribed.insert(subscription->topics.begin(), subscription->topics.end());
    if (const auto assignment = readAssignment(member.assignment.view(), now.image))
      addAssigned(*assignment, now.image, shown);
  }
  if (state_ != State::preparingRebalance) return;
  for (const auto& [id, until] : pending_) {
    status.pending.emplace_back().id = id;
    setAwaited(status.pending.back(), Awaited::join, stateBegan, std::min(until, joinEnd_), now);
  }
}

MemberProfile ConsumerGroup::profileOf(const std::string& id, const metadata::Image& image) {
  const Member& member = members_.at(id);
  return {.id = id,
          .instance = member.wants.instanceId,
          .clientId = member.wants.clientId,
          .host = member.wants.clientHost,
          .sessionTimeout = session(member, image),
          .rebalanceTimeout = std::chrono::milliseconds(member.wants.rebalanceTimeoutMs),
          .activity = member.activity};
}

void ConsumerGroup::fillStatus(const Now& now, GroupStatus& status) {
  using Awaited = MemberStatus::Awaited;
  status.protocol = preferredAssignor();
  status.generation = epoch_;
  status.history.assign(history_.begin(), history_.end());
  for (const auto& [id, member] : members_) {
    MemberStatus& shown = status.members.emplace_back();
    static_cast<MemberProfile&>(shown) = profileOf(id, now.image);
    const Instant heard = member.sessionEnd - shown.sessionTimeout;
    shown.silentFor = std::max(now.instant - heard, Duration::zero());
    if (member.epoch == kAwayEpoch)
      setAwaited(shown, Awaited::restart, heard, member.sessionEnd, now);
    else if (member.revocationEnd)
      setAwaited(shown, Awaited::revocation, *member.revocationEnd - shown.rebalanceTimeout, *member.revocationEnd,
                 now);
    else if (member.classicEnd)
      setAwaited(shown, Awaited::join, *member.classicEnd - shown.rebalanceTimeout, *member.classicEnd, now);
    else if (member.epoch < epoch_)
      setAwaited(shown, Awaited::heartbeat, std::max(heard, bumped_.value_or(heard)), member.sessionEnd, now);
    shown.subscribed.insert(member.wants.subscribedTopicNames.begin(), member.wants.subscribedTopicNames.end());
    if (member.subscription && !member.wants.subscribedTopicRegex.value_or("").empty())
      for (const TopicId& topic : subscriptions_.topicsOf(*member.subscription, now.image))
        shown.subscribed.insert(now.image.topic(topic)->name);
    addAssigned(member.assigned, now.image, shown);
    addAssigned(member.pendingRevocation, now.image, shown);
  }
}

// Called before the commit is applied. The response lists the partitions in the order of the request.
void Groups::Group::noteRewind(const wire::OffsetCommitRequest& asked, const wire::OffsetCommitResponse& response,
                               WallMs now) {
  for (size_t t = 0; t < asked.topics.size(); ++t) {
    const auto& topic = asked.topics[t];
    for (size_t p = 0; p < topic.partitions.size(); ++p) {
      const auto& wanted = topic.partitions[p];
      const CommittedOffsets::Entry* before = offsets.find(topic.name, wanted.partitionIndex);
      if (before == nullptr || wanted.committedOffset >= before->offset.value() ||
          response.topics[t].partitions[p].errorCode != Error::none)
        continue;
      Rewind rewind{
          now, {topic.name, wanted.partitionIndex}, before->offset.value(), wanted.committedOffset, asked.memberId};
      if (lastRewind && !lastRewind->member.empty() && !rewind.member.empty() &&
          now - lastRewind->at < Rewind::kRecentMs)
        rewind.count += lastRewind->count;
      lastRewind = std::make_unique<Rewind>(std::move(rewind));
      return;
    }
  }
}

// The topics of committed offsets come without their positions.
GroupSummary Groups::summaryOf(const std::string& id, const Group& group, const metadata::Image& image) {
  GroupSummary summary;
  summary.id = id;
  if (group.consumer) {
    summary.state = group.consumer->reportedState();
    summary.type = group.consumer->type();
    summary.protocolType = kafkaName(summary.type);
    if (const ShareGroup* share = group.share()) summary.offsets = share->positions(image);
    summary.memberCount = group.consumer->memberCount();
  } else if (group.classic) {
    summary.state = group.classic->reportedState();
    summary.protocolType = group.classic->protocolType();
    summary.memberCount = group.classic->memberCount();
  }
  for (const auto& [name, committed] : group.offsets.topics()) {
    const metadata::TopicRef topic = image.topic(name);
    if (topic != nullptr && (committed.id.isZero() || committed.id == topic->id)) summary.offsets.try_emplace(name);
  }
  return summary;
}

std::vector<GroupSize> Groups::sizes(const metadata::Image& image) const {
  std::vector<GroupSize> sizes;
  for (const auto& [id, group] : groups_) {
    const GroupSummary summary = summaryOf(id, group, image);
    GroupSize& size =
        sizes.emplace_back(id, 0, !group.isEmpty(), group.offsets.lastCommit(), summary.state, summary.type);
    for (const auto& [name, topic] : group.offsets.topics()) size.offsets += topic.entries.size();
    size.members = summary.memberCount;
    if (group.share() != nullptr) size.lastCommit = group.share()->storedAt();
    size_t partitions = 0;
    for (const auto& [name, shareStarts] : summary.offsets) {
      size.topics.push_back(name);
      size.offsets += shareStarts.size();
      if (readsWholeTopics(summary.protocolType)) partitions += image.topic(name)->partitions.size();
    }
    size.uncommitted = partitions - std::min(partitions, size.offsets);
  }
  return sizes;
}

bool Groups::hasHadMembers(const std::string& id) const {
  const auto found = groups_.find(id);
  return found != groups_.end() && (found->second.consumer || !found->second.classic->protocolType().empty());
}

Result<GroupStatus> Groups::status(const std::string& id, const Now& now) {
  Group* group = find(id);
  if (group == nullptr) return Error::groupIdNotFound;
  GroupStatus status;
  static_cast<GroupSummary&>(status) = summaryOf(id, *group, now.image);
  for (const auto& [name, committed] : group->offsets.topics()) {
    const auto topic = status.offsets.find(name);
    if (topic == status.offsets.end()) continue;
    for (const CommittedOffsets::Entry& entry : committed.entries)
      if (entry.offset.value() >= 0)
        topic->second.push_back({entry.partition, entry.offset, entry.committed, entry.moved});
  }
  if (group->consumer)
    group->consumer->fillStatus(now, status);
  else if (group->classic)
    group->classic->fillStatus(now, status);
  if (group->lastRewind) status.lastRewind = *group->lastRewind;
  status.loadedAt = loadedAt_;
  status.now = now.wall;
  return status;
}

}  // namespace mq::coordinator
