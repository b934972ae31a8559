// StreamsGroup: its records and its descriptions.
#include <algorithm>

#include "coordinator/record_encoding.h"
#include "coordinator/streams_group.h"
#include "wire/streams_group_current_member_assignment_value.h"
#include "wire/streams_group_metadata_value.h"
#include "wire/streams_group_target_assignment_member_value.h"

namespace mq::coordinator {

// --- records

size_t StreamsGroup::numberOf(const std::string& subtopology) {
  const auto [at, isNew] = numbers_.try_emplace(subtopology, subtopologies_.size());
  if (isNew) subtopologies_.push_back({subtopology});
  return at->second;
}

void StreamsGroup::restart(const Now& now) {
  ConsumerGroup::restart(now);
  resolve(now.image);
  // The epoch is not stored, and must differ from the one that the members got from the last coordinator.
  endpointEpoch_ = static_cast<int32_t>(now.random.between(1, INT32_MAX));
}

void StreamsGroup::forget(std::vector<LogRecord>& records) const {
  records.push_back(recordOf(Kind::topology));
  ConsumerGroup::forget(records);
}

Buffer StreamsGroup::groupValue(int32_t epoch, int64_t hash) const {
  return writeValue(wire::StreamsGroupMetadataValue{epoch, hash});
}

Buffer StreamsGroup::memberValue(const std::string& id, const wire::ConsumerGroupMemberMetadataValue&) const {
  return writeValue(clients_.at(id).profile);
}

Buffer StreamsGroup::targetValue(const Assignment& target) const {
  wire::StreamsGroupTargetAssignmentMemberValue value;
  listTasks(target, value.activeTasks, value.standbyTasks);
  return writeValue(value);
}

// Kafka numbers the states of streams members from 1, and those of consumers from 0.
Buffer StreamsGroup::currentValue(const wire::ConsumerGroupCurrentMemberAssignmentValue& current) const {
  wire::StreamsGroupCurrentMemberAssignmentValue value{current.memberEpoch, current.previousMemberEpoch,
                                                       static_cast<int8_t>(current.state + 1)};
  auto split = [&](const auto& topics, auto& active, auto& standby) {
    for (const auto& topic : topics)
      (roleOf(topic.topicId) == Role::active ? active : standby)
          .push_back({subtopologies_[subtopologyOf(topic.topicId)].id, topic.partitions, topic.assignmentEpochs});
  };
  split(current.assignedPartitions, value.activeTasks, value.standbyTasks);
  split(current.partitionsPendingRevocation, value.activeTasksPendingRevocation, value.standbyTasksPendingRevocation);
  return writeValue(value);
}

void StreamsGroup::changeEndpoint(const Profile& profile) {
  if (profile.userEndpoint) endpointEpoch_ = endpointEpoch_ % INT32_MAX + 1;
}

void StreamsGroup::applyProfile(const std::string& id, const Profile* profile) {
  changeEndpoint(clients_[id].profile);
  const std::string& before = clients_[id].profile.processId;
  processes_[before].erase(id);
  if (processes_[before].empty()) processes_.erase(before);
  if (profile == nullptr) {
    clients_.erase(id);
    return;
  }
  clients_[id].profile = *profile;
  changeEndpoint(*profile);
  processes_[profile->processId].insert(id);
  wire::ConsumerGroupMemberMetadataValue wants = noWishes();
  wants.instanceId = profile->instanceId;
  wants.clientId = profile->clientId;
  wants.clientHost = profile->clientHost;
  wants.rebalanceTimeoutMs = profile->rebalanceTimeoutMs;
  applyMember(id, &wants);
}

bool StreamsGroup::apply(const ConsumerKey& key, std::optional<Bytes> value) {
  if (const auto client = clients_.find(key.member); key.kind == Kind::current && client != clients_.end())
    changeEndpoint(client->second.profile);
  if (!value) {
    if (key.kind == Kind::member) applyProfile(key.member, nullptr);
    return ConsumerGroup::apply(key, value);
  }
  auto join = [&](const auto& active, const auto& standby) {
    std::vector<wire::ConsumerGroupCurrentMemberAssignmentValue::TopicPartitions> topics;
    for (const Role role : {Role::active, Role::standby}) {
      for (const auto& tasks : role == Role::active ? active : standby) {
        topics.push_back({idOf(numberOf(tasks.subtopologyId), role), tasks.partitions});
        if constexpr (requires { tasks.assignmentEpochs; }) topics.back().assignmentEpochs = tasks.assignmentEpochs;
      }
    }
    return topics;
  };
  switch (key.kind) {
    case Kind::topology:
      resolvedAt_.reset();
      return withValue<Topology>(*value, [&](Topology& read) { topology_ = std::move(read); });
    case Kind::group:
      return withValue<wire::StreamsGroupMetadataValue>(
          *value, [&](const auto& read) { applyGroup({read.epoch, read.metadataHash}); });
    case Kind::member: return withValue<Profile>(*value, [&](const Profile& read) { applyProfile(key.member, &read); });
    case Kind::target:
      return withValue<wire::StreamsGroupTargetAssignmentMemberValue>(*value, [&](const auto& read) {
        target_[key.member] = fromTopicList(join(read.activeTasks, read.standbyTasks));
      });
    case Kind::current:
      return withValue<wire::StreamsGroupCurrentMemberAssignmentValue>(*value, [&](const auto& read) {
        const wire::ConsumerGroupCurrentMemberAssignmentValue current{
            read.memberEpoch, read.previousMemberEpoch, static_cast<int8_t>(read.state - 1),
            join(read.activeTasks, read.standbyTasks),
            join(read.activeTasksPendingRevocation, read.standbyTasksPendingRevocation)};
        applyCurrent(key.member, &current);
      });
    default: return ConsumerGroup::apply(key, value);  // the target's epoch has the fields of a consumer group's
  }
}

// --- descriptions

bool StreamsGroup::subscribes(const std::string& topic, const metadata::Image&) const {
  return !isEmpty() &&
         std::ranges::any_of(subtopologies_, [&](const Subtopology& part) { return part.sources.contains(topic); });
}

std::map<std::string, std::vector<int32_t>> StreamsGroup::partitionsOf(const Assignments& assignments,
                                                                       Role role) const {
  std::map<std::string, std::vector<int32_t>> lists;
  for (const Assignment* assignment : assignments) {
    for (const auto& [id, partitions] : *assignment) {
      if (roleOf(id) != role) continue;
      for (const auto& [topic, count] : subtopologies_[subtopologyOf(id)].sources)
        if (*partitions.begin() < count)
          std::copy(partitions.begin(), partitions.lower_bound(count), std::back_inserter(lists[topic]));
    }
  }
  for (auto& [topic, list] : lists) {
    std::ranges::sort(list);
    list.erase(std::ranges::unique(list).begin(), list.end());  // several subtopologies may read a topic
  }
  return lists;
}

void StreamsGroup::fillStatus(const Now& now, GroupStatus& status) {
  ConsumerGroup::fillStatus(now, status);
  if (!topology_ || isEmpty()) return;
  if (resolved_.problem) status.notReady.reason = resolved_.problem->detail;
  std::set<std::string> sources;
  for (const auto& part : topology_->subtopologies) {
    for (std::string& name : sourcesOf(part)) sources.insert(std::move(name));
    if (resolved_.problem) std::ranges::move(allTopicsOf(part), std::back_inserter(status.notReady.topics));
  }
  for (MemberStatus& shown : status.members) {
    const Member& member = members_.at(shown.id);
    shown.subscribed = sources;
    shown.assigned = partitionsOf({&member.assigned, &member.pendingRevocation}, Role::active);
  }
}

wire::StreamsGroupDescribeResponse::DescribedGroup StreamsGroup::describeStreams(const metadata::Image& image) {
  resolve(image);
  wire::StreamsGroupDescribeResponse::DescribedGroup group{.groupId = id_,
                                                           .groupState = std::string(kafkaName(reportedState())),
                                                           .groupEpoch = epoch_,
                                                           .assignmentEpoch = targetEpoch_,
                                                           .assignorName = preferredAssignor()};
  auto& parts = group.topology.emplace().subtopologies.emplace();
  if (topology_) {
    group.topology->epoch = topology_->epoch;
    for (const auto& part : topology_->subtopologies) copySubtopology(part, parts.emplace_back());
  }
  for (auto& part : parts) {
    for (auto* topics : {&part.stateChangelogTopics, &part.repartitionSourceTopics})
      for (auto& topic : *topics) topic.partitions = std::max(topic.partitions, resolved_.partitionCounts[topic.name]);
  }
  for (const auto& [id, client] : clients_) {
    const Profile& profile = client.profile;
    group.members.push_back({.memberId = id,
                             .memberEpoch = members_.at(id).epoch,
                             .instanceId = profile.instanceId,
                             .rackId = profile.rackId,
                             .clientId = profile.clientId,
                             .clientHost = profile.clientHost,
                             .topologyEpoch = profile.topologyEpoch,
                             .processId = profile.processId});
    auto& member = group.members.back();
    if (profile.userEndpoint) member.userEndpoint = {profile.userEndpoint->host, profile.userEndpoint->port};
    for (const auto& tag : profile.clientTags) member.clientTags.push_back({tag.key, tag.value});
    for (const auto& [task, offset] : client.offsets)
      member.taskOffsets.push_back({subtopologies_[task.subtopology].id, task.partition, offset});
    for (const auto& [task, offset] : client.endOffsets)
      member.taskEndOffsets.push_back({subtopologies_[task.subtopology].id, task.partition, offset});
    listTasks(members_.at(id).assigned, member.assignment.activeTasks, member.assignment.standbyTasks);
    listTasks(target_[id], member.targetAssignment.activeTasks, member.targetAssignment.standbyTasks);
  }
  return group;
}

}  // namespace mq::coordinator
