// ConsumerGroup: what records make of it, and what is told of it.
#include <algorithm>

#include "coordinator/consumer_group.h"
#include "coordinator/record_encoding.h"
#include "wire/text.h"

namespace mq::coordinator {
namespace {

// A record without assignment epochs counts as assigned at the member's epoch.
template <class Topics>
void readEpochs(const Topics& topics, int32_t memberEpoch, AssignmentEpochs& into) {
  for (const auto& topic : topics) {
    const auto& epochs = topic.assignmentEpochs;
    const bool hasEpochs = epochs && epochs->size() == topic.partitions.size();
    for (size_t i = 0; i < topic.partitions.size(); ++i)
      into[{topic.topicId, topic.partitions[i]}] = std::max(hasEpochs ? (*epochs)[i] : memberEpoch, 0);
  }
}

// No request can carry a longer string, but a stored member record can. Neither clients nor the record of a classic
// group can take such a member.
bool hasOverlongString(const wire::ConsumerGroupMemberMetadataValue& member) {
  auto isOverlong = [](const std::string& text) { return text.size() > wire::kStringBytesMax; };
  if (isOverlong(member.instanceId.value_or("")) || isOverlong(member.rackId.value_or(""))) return true;
  if (isOverlong(member.clientId) || std::ranges::any_of(member.subscribedTopicNames, isOverlong)) return true;
  return member.classicMemberMetadata &&
         std::ranges::any_of(member.classicMemberMetadata->supportedProtocols,
                             [&](const auto& protocol) { return isOverlong(protocol.name); });
}

constexpr int8_t kClassicMember = 0, kConsumerMember = 1;  // of ConsumerGroupDescribe

}  // namespace

ConsumerGroup::State ConsumerGroup::state() const {
  if (members_.empty()) return State::empty;
  if (epoch_ > targetEpoch_) return State::assigning;
  bool isStable = std::all_of(members_.begin(), members_.end(), [&](const auto& entry) {
    return entry.second.state == MemberState::stable && entry.second.epoch == targetEpoch_;
  });
  return isStable ? State::stable : State::reconciling;
}

const config::ConsumerGroupSettings& ConsumerGroup::times(const metadata::Image& image) {
  if (timesAt_ != image.offset()) {
    timesAt_ = image.offset();
    times_ = resolveSettings(*image.configs({metadata::ResourceType::group, id_}));
  }
  return times_;
}

config::ConsumerGroupSettings ConsumerGroup::resolveSettings(const config::Overrides& overrides) {
  return config::resolveGroup(settings_.consumer, overrides);
}

void ConsumerGroup::restart(const Now& now) {
  for (auto& [id, member] : members_) {
    member.isInvalid = hasOverlongString(member.wants);
    member.sessionEnd = now.instant + session(member, now.image);
    if (member.state == MemberState::unrevoked)
      member.revocationEnd = now.instant + std::chrono::milliseconds(member.wants.rebalanceTimeoutMs);
  }
  if (emptySince_ < WallMs(0) || emptySince_ > now.wall) emptySince_ = now.wall;
}

std::optional<Instant> ConsumerGroup::deadline() const {
  std::optional<Instant> first;
  auto consider = [&](Instant at) { first = first ? std::min(*first, at) : at; };
  for (const auto& [id, member] : members_) {
    consider(member.isInvalid ? Instant() : member.sessionEnd);
    if (member.revocationEnd) consider(*member.revocationEnd);
    if (member.classicEnd) consider(*member.classicEnd);
  }
  return first;
}

// --- records

LogRecord ConsumerGroup::recordOf(Kind kind, const std::string& member, std::optional<Buffer> value) const {
  return {writeKey({.kind = kind, .group = id_, .member = member, .type = type()}), std::move(value)};
}

Buffer ConsumerGroup::groupValue(int32_t epoch, int64_t hash) const {
  return writeValue(wire::ConsumerGroupMetadataValue{.epoch = epoch, .metadataHash = hash});
}

Buffer ConsumerGroup::memberValue(const std::string&, const wire::ConsumerGroupMemberMetadataValue& wants) const {
  return writeValue(wants);
}

Buffer ConsumerGroup::targetValue(const Assignment& target) const {
  wire::ConsumerGroupTargetAssignmentMemberValue value;
  toTopicList(target, value.topicPartitions);
  return writeValue(value);
}

Buffer ConsumerGroup::currentValue(const wire::ConsumerGroupCurrentMemberAssignmentValue& current) const {
  return writeValue(current);
}

bool ConsumerGroup::apply(const ConsumerKey& key, std::optional<Bytes> value) {
  if (!value) {
    if (key.kind == Kind::member) applyMember(key.member, nullptr);
    if (key.kind == Kind::target) target_.erase(key.member);
    if (key.kind == Kind::current) applyCurrent(key.member, nullptr);
    return true;  // the other kinds go with the group
  }
  switch (key.kind) {
    case Kind::group: return withValue<wire::ConsumerGroupMetadataValue>(*value, [&](auto& read) { applyGroup(read); });
    case Kind::targetEpoch:
      return withValue<wire::ConsumerGroupTargetAssignmentMetadataValue>(
          *value, [&](auto& read) { targetEpoch_ = read.assignmentEpoch; });
    case Kind::member:
      return withValue<wire::ConsumerGroupMemberMetadataValue>(*value,
                                                               [&](auto& read) { applyMember(key.member, &read); });
    case Kind::target:
      return withValue<wire::ConsumerGroupTargetAssignmentMemberValue>(
          *value, [&](auto& read) { target_[key.member] = fromTopicList(read.topicPartitions); });
    case Kind::current:
      return withValue<wire::ConsumerGroupCurrentMemberAssignmentValue>(
          *value, [&](auto& read) { applyCurrent(key.member, &read); });
    default: return false;
  }
}

void ConsumerGroup::applyGroup(const wire::ConsumerGroupMetadataValue& value) {
  epoch_ = value.epoch;
  hash_ = value.metadataHash;
}

void ConsumerGroup::applyMember(const std::string& id, const wire::ConsumerGroupMemberMetadataValue* value) {
  auto found = members_.find(id);
  if (found != members_.end() && found->second.wants.instanceId) {
    auto holder = instances_.find(*found->second.wants.instanceId);
    if (holder != instances_.end() && holder->second == id) instances_.erase(holder);
  }
  if (value == nullptr) {
    if (found == members_.end()) return;
    own(id, found->second.assigned, false);
    own(id, found->second.pendingRevocation, false);
    if (found->second.subscription) subscriptions_.remove(*found->second.subscription);
    members_.erase(found);
    return;
  }
  Member& member = members_[id];
  auto& wants = member.wants = *value;
  member.wantsMemory = memoryOf(wants);
  security::Principal principal{.host = wants.clientHost.substr(wants.clientHost.starts_with('/') ? 1 : 0)};
  if (!wants.regexPrincipal.empty()) principal.name = wants.regexPrincipal;
  principal.alias = wants.regexPrincipalAlias;
  const auto before =
      std::exchange(member.subscription,
                    subscriptions_.add(wants.subscribedTopicNames, wants.subscribedTopicRegex.value_or(""), principal));
  if (before) subscriptions_.remove(*before);
  if (wants.classicMemberMetadata && wants.classicMemberMetadata->supportedProtocols.empty())
    wants.classicMemberMetadata.reset();
  if (wants.classicMemberMetadata) {  // its bytes are the record's
    for (auto& protocol : wants.classicMemberMetadata->supportedProtocols)
      protocol.metadata = wire::Blob::copyOf(protocol.metadata.view());
  }
  if (value->instanceId) instances_[*value->instanceId] = id;
}

void ConsumerGroup::applyCurrent(const std::string& id, const wire::ConsumerGroupCurrentMemberAssignmentValue* value) {
  auto found = members_.find(id);
  if (found == members_.end()) {
    if (value == nullptr) return;
    found = members_.try_emplace(id).first;  // its other record lies behind, in a compacted log
    found->second.wants = noWishes();
  }
  Member& member = found->second;
  own(id, member.assigned, false);
  own(id, member.pendingRevocation, false);
  member.assignedAt.clear();
  if (value == nullptr) {
    member.epoch = member.previousEpoch = 0;
    member.state = MemberState::stable;
    member.assigned.clear();
    member.pendingRevocation.clear();
    return;
  }
  member.epoch = value->memberEpoch;
  member.previousEpoch = value->previousMemberEpoch;
  member.state = value->state == 1   ? MemberState::unrevoked
                 : value->state == 2 ? MemberState::unreleased
                                     : MemberState::stable;
  member.assigned = fromTopicList(value->assignedPartitions);
  member.pendingRevocation = fromTopicList(value->partitionsPendingRevocation);
  readEpochs(value->assignedPartitions, member.epoch, member.assignedAt);
  readEpochs(value->partitionsPendingRevocation, member.epoch, member.assignedAt);
  own(id, member.assigned, true);
  own(id, member.pendingRevocation, true);
}

void ConsumerGroup::own(const std::string& id, const Assignment& assignment, bool owns) {
  for (const auto& [topic, partitions] : assignment) {
    for (int32_t partition : partitions) {
      if (owns) {
        owners_[{topic, partition}] = id;
      } else if (auto at = owners_.find({topic, partition}); at != owners_.end() && at->second == id) {
        owners_.erase(at);
      }
    }
  }
}

void ConsumerGroup::forget(std::vector<LogRecord>& records) const {
  records.push_back(recordOf(Kind::targetEpoch));
  records.push_back(recordOf(Kind::group));
}

// --- offsets

Error ConsumerGroup::admitCommit(const std::string& member, int32_t epoch,
                                 const std::vector<TopicIdPartition>& partitions) const {
  if (epoch < 0 && isEmpty()) return Error::none;
  auto found = members_.find(member);
  if (found == members_.end()) return Error::unknownMemberId;
  if (epoch == found->second.epoch) return Error::none;
  auto ownedSince = [this, &assignedAt = found->second.assignedAt, epoch](const TopicIdPartition& partition) {
    auto at = assignedAt.find({assignedAs(partition.topic), partition.partition});
    return at != assignedAt.end() && at->second <= epoch;
  };
  if (epoch < found->second.epoch && std::ranges::all_of(partitions, ownedSince)) return Error::none;
  return isClassic(found->second) ? Error::illegalGeneration : Error::staleMemberEpoch;
}

void ConsumerGroup::noteCommit(const std::string& member, const Now& now) {
  if (auto found = members_.find(member); found != members_.end()) found->second.activity.committed = now.wall;
}

Error ConsumerGroup::admitFetch(const std::optional<std::string>& member, int32_t epoch) const {
  if (!member && epoch < 0) return Error::none;
  auto found = members_.find(member.value_or(""));
  if (found == members_.end()) return Error::unknownMemberId;
  return epoch == found->second.epoch ? Error::none : Error::staleMemberEpoch;
}

wire::ConsumerGroupDescribeResponse::DescribedGroup ConsumerGroup::describe(const metadata::Image& image) const {
  wire::ConsumerGroupDescribeResponse::DescribedGroup group;
  group.groupId = id_;
  group.groupState = kafkaName(reportedState());
  group.groupEpoch = epoch_;
  group.assignmentEpoch = targetEpoch_;
  group.assignorName = preferredAssignor();
  auto tell = [&](const Assignment& assignment, auto& into) {
    for (const auto& [id, partitions] : assignment) {
      auto topic = image.topic(id);
      if (topic == nullptr) continue;
      into.topicPartitions.push_back(
          {.topicId = id, .topicName = topic->name, .partitions = {partitions.begin(), partitions.end()}});
    }
  };
  for (const auto& [id, member] : members_) {
    auto& told = group.members.emplace_back();
    told.memberId = id;
    told.instanceId = member.wants.instanceId;
    told.rackId = member.wants.rackId;
    told.memberEpoch = member.epoch;
    told.clientId = member.wants.clientId;
    told.clientHost = member.wants.clientHost;
    told.subscribedTopicNames = member.wants.subscribedTopicNames;
    told.subscribedTopicRegex = member.wants.subscribedTopicRegex.value_or("");
    told.memberType = isClassic(member) ? kClassicMember : kConsumerMember;
    Assignment owned = member.assigned;
    for (const auto& [topic, partitions] : member.pendingRevocation)
      owned[topic].insert(partitions.begin(), partitions.end());
    tell(owned, told.assignment);
    if (auto target = target_.find(id); target != target_.end()) tell(target->second, told.targetAssignment);
  }
  return group;
}

}  // namespace mq::coordinator
