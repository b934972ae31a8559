#include "coordinator/share_group.h"

#include "base/wording.h"
#include "coordinator/record_encoding.h"
#include "wire/share_group_current_member_assignment_value.h"
#include "wire/share_group_member_metadata_value.h"
#include "wire/share_group_metadata_value.h"
#include "wire/share_state_value.h"

namespace mq::coordinator {

// --- members

Result<void> ShareGroup::check(const wire::ShareGroupHeartbeatRequest& request) {
  constexpr size_t kMemberIdBytesMax = 36;
  if (request.groupId.empty()) return Failure(Error::invalidRequest, "GroupId can't be empty.");
  if (request.memberId.empty() || request.memberId.size() > kMemberIdBytesMax)
    return failure(Error::invalidRequest, "MemberId must have 1 to {} characters.", kMemberIdBytesMax);
  if (request.rackId && request.rackId->empty()) return Failure(Error::invalidRequest, "RackId can't be empty.");
  if (request.memberEpoch < -1) return Failure(Error::invalidRequest, "MemberEpoch is invalid.");
  if (request.memberEpoch == 0 && (!request.subscribedTopicNames || request.subscribedTopicNames->empty()))
    return Failure(Error::invalidRequest, "SubscribedTopicNames must be set when (re-)joining.");
  return {};
}

Result<wire::ShareGroupHeartbeatResponse> ShareGroup::shareHeartbeat(const Caller& caller,
                                                                     const wire::ShareGroupHeartbeatRequest& request,
                                                                     const Now& now, const Write& write,
                                                                     Effects& effects) {
  if (request.subscribedTopicNames) {
    PartitionCounts topics;
    for (const std::string& name : *request.subscribedTopicNames)
      if (const metadata::TopicRef topic = now.image.topic(name)) topics[topic->id] = topic->partitionCount();
    if (auto fits = checkStateBytes(topics); !fits) return fits.failure();
  }
  const auto result = heartbeat(caller,
                                {.memberId = request.memberId,
                                 .memberEpoch = request.memberEpoch,
                                 .rackId = request.rackId,
                                 .subscribedTopicNames = request.subscribedTopicNames},
                                now, write, effects);
  if (!result) return result.failure();
  wire::ShareGroupHeartbeatResponse response{.memberId = request.memberId,
                                             .memberEpoch = result->memberEpoch,
                                             .heartbeatIntervalMs = result->heartbeatIntervalMs};
  // A member with another epoch, or one that repeats its topics, may have missed a response.
  if (request.memberEpoch >= 0 &&
      (result->assignment || request.subscribedTopicNames || request.memberEpoch != result->memberEpoch))
    toTopicList(members_.at(request.memberId).assigned, response.assignment.emplace().topicPartitions);
  return response;
}

config::ConsumerGroupSettings ShareGroup::resolveSettings(const config::Overrides& overrides) {
  const config::ShareGroupSettings settings = config::resolveShareGroup(settings_.consumer, overrides);
  assignmentInterval_ = std::chrono::milliseconds(settings.assignmentIntervalMs);
  return {settings.sessionMs, settings.heartbeatMs};
}

Duration ShareGroup::assignmentInterval(const metadata::Image& image) {
  times(image);
  return assignmentInterval_;
}

ConsumerGroup::Targets ShareGroup::computeTarget(const Now& now, const Write& write) {
  const AssignorInput input = assignorInput(now.image);
  addMissingStates(input.partitions, now, write);
  return assignShared(input);
}

wire::ShareGroupDescribeResponse::DescribedGroup ShareGroup::describeShare(const metadata::Image& image) const {
  const auto common = describe(image);
  wire::ShareGroupDescribeResponse::DescribedGroup group{.groupId = id_,
                                                         .groupState = common.groupState,
                                                         .groupEpoch = epoch_,
                                                         .assignmentEpoch = targetEpoch_,
                                                         .assignorName = common.assignorName};
  for (const auto& member : common.members) {
    group.members.push_back({.memberId = member.memberId,
                             .rackId = member.rackId,
                             .memberEpoch = member.memberEpoch,
                             .clientId = member.clientId,
                             .clientHost = member.clientHost,
                             .subscribedTopicNames = member.subscribedTopicNames});
    for (const auto& topic : member.assignment.topicPartitions)
      group.members.back().assignment.topicPartitions.push_back({topic.topicId, topic.topicName, topic.partitions});
  }
  return group;
}

// --- states

// The key of each state repeats the group id.
Result<void> ShareGroup::checkStateBytes(const PartitionCounts& topics) const {
  size_t partitions = 0;
  for (const auto& [topic, count] : topics) partitions += static_cast<size_t>(count);
  if (partitions * id_.size() <= kBatchBytesMax) return {};
  return failure(Error::invalidRequest, "A group id of {} bytes is too long for {}. Use a shorter id.", id_.size(),
                 counted(partitions, "partition"));
}

// A topic gets the states of all its partitions at once. So a partition that lacks one later was added to the topic,
// and all its records are new to the group.
void ShareGroup::addMissingStates(const PartitionCounts& topics, const Now& now, const Write& write) {
  for (const auto& [topic, count] : topics) {
    const Offset start(states_.contains({topic, 0}) ? 0 : -1);
    for (int32_t index = 0; index < count; ++index)
      if (!states_.contains({topic, index})) write(newStateRecord({topic, index}, start, now));
  }
}

Result<Left> ShareGroup::reset(const ShareStarts& starts, const Now& now, const Write& write) {
  PartitionCounts topics;
  for (const auto& [partition, start] : starts) {
    // The metadata of this shard differs from that of the caller. Clients repeat the request after this error.
    if (now.image.partition(partition) == nullptr) return Error::coordinatorLoadInProgress;
    topics[partition.topic] = now.image.topic(partition.topic)->partitionCount();
  }
  if (auto fits = checkStateBytes(topics); !fits) return fits.failure();
  if (epoch_ == 0) write(recordOf(Kind::group, {}, groupValue(1, 0)));
  addMissingStates(topics, now, write);
  for (const auto& [partition, start] : starts) write(newStateRecord(partition, start, now));
  return Left();
}

ShareStateResult ShareGroup::perform(const ShareStateCall& call, const Now& now, const Write& write,
                                     const Effects& effects) {
  const auto found = states_.find(call.partition);
  if (found == states_.end()) return {Error::unknownTopicOrPartition};
  const Stored& present = found->second;
  if (call.state.leaderEpoch < present.state.leaderEpoch) return {Error::fencedLeaderEpoch};
  const bool isLoad = call.kind == ShareStateCall::Kind::load;
  const bool hasLoaded = call.state.leaderEpoch == present.state.leaderEpoch;
  Stored next;
  if (isLoad) {
    if (hasLoaded) return {.state = present.state};
    next = present;
    next.state.leaderEpoch = call.state.leaderEpoch;
  } else {
    if (!hasLoaded || call.state.generation != present.state.generation) return {Error::fencedStateEpoch};
    if (call.state.sequence <= present.state.sequence) return {};
    next = {call.state, now.wall, call.state.start == present.state.start ? present.moved : now.wall};
  }
  LogRecord changed = stateRecord(call.partition, next);
  if (const Error error = effects.admit(changed.sizeBytes(), Error::messageTooLarge); error != Error::none)
    return {error};
  write(std::move(changed));
  return {.state = isLoad ? std::move(next.state) : ShareState()};
}

ShareProgress ShareGroup::progress() const {
  ShareProgress all;
  for (const auto& [partition, stored] : states_) {
    const ShareState& state = stored.state;
    all[partition] = {.leaderEpoch = state.leaderEpoch, .start = state.start, .finishedCount = state.finishedCount};
  }
  return all;
}

std::pair<Offset, LeaderEpoch> ShareGroup::checkedStartOf(const TopicIdPartition& partition) const {
  if (const auto found = states_.find(partition); found != states_.end())
    return {found->second.state.start, found->second.state.batchEpoch};
  return {Offset(states_.contains({partition.topic, 0}) ? 0 : -1), kNoLeaderEpoch};  // see addMissingStates()
}

std::map<std::string, std::vector<GroupPosition>> ShareGroup::positions(const metadata::Image& image) const {
  std::map<std::string, std::vector<GroupPosition>> all;
  for (const auto& [id, one] : states_) {
    const metadata::TopicRef topic = image.topic(id.topic);
    if (topic == nullptr) continue;
    if (one.state.start.value() >= 0)
      all[topic->name].push_back({id.partition, one.state.start, one.stored, one.moved, one.state.finishedCount});
    // Added partitions get their states at the next assignment. The lag and a restore need their starts before that.
    for (int32_t added = id.partition + 1; added < topic->partitionCount() && !states_.contains({id.topic, added});
         ++added)
      all[topic->name].push_back({added, Offset(0), one.stored, one.moved, 0});
  }
  return all;
}

// --- records

Buffer ShareGroup::stateKey(const TopicIdPartition& partition) const {
  return writeKey({.kind = Kind::shareState, .group = id_, .type = kType, .partition = partition});
}

LogRecord ShareGroup::stateRecord(const TopicIdPartition& partition, const Stored& stored) const {
  const ShareState& state = stored.state;
  return {stateKey(partition), writeValue(wire::ShareStateValue{.generation = state.generation,
                                                                .leaderEpoch = state.leaderEpoch.value(),
                                                                .sequence = state.sequence,
                                                                .start = state.start.value(),
                                                                .batchEpoch = state.batchEpoch.value(),
                                                                .finishedCount = state.finishedCount,
                                                                .storedMs = stored.stored.value(),
                                                                .movedMs = stored.moved.value(),
                                                                .runs = wire::Blob::copyOf(state.runs),
                                                                .lineage = wire::Blob::copyOf(state.lineage)})};
}

LogRecord ShareGroup::newStateRecord(const TopicIdPartition& partition, Offset start, const Now& now) const {
  const auto generation = static_cast<int64_t>(now.random.between(1, INT64_MAX));
  return stateRecord(partition, {{.generation = generation, .start = start}, now.wall, now.wall});
}

std::set<TopicId> ShareGroup::forgetTopics(const std::function<bool(const TopicId&)>& isChosen,
                                           std::vector<LogRecord>& records) const {
  std::set<TopicId> topics;
  for (auto at = states_.begin(); at != states_.end();) {
    const TopicId topic = at->first.topic;
    const auto end = states_.upper_bound({topic, INT32_MAX});
    if (isChosen(topic)) {
      topics.insert(topic);
      for (; at != end; ++at) records.push_back({stateKey(at->first), std::nullopt});
    }
    at = end;
  }
  return topics;
}

void ShareGroup::forget(std::vector<LogRecord>& records) const {
  forgetTopics([](const TopicId&) { return true; }, records);
  ConsumerGroup::forget(records);
}

Buffer ShareGroup::groupValue(int32_t epoch, int64_t hash) const {
  return writeValue(wire::ShareGroupMetadataValue{epoch, hash});
}

Buffer ShareGroup::memberValue(const std::string&, const wire::ConsumerGroupMemberMetadataValue& wants) const {
  return writeValue(
      wire::ShareGroupMemberMetadataValue{wants.rackId, wants.clientId, wants.clientHost, wants.subscribedTopicNames});
}

Buffer ShareGroup::currentValue(const wire::ConsumerGroupCurrentMemberAssignmentValue& current) const {
  wire::ShareGroupCurrentMemberAssignmentValue value{current.memberEpoch, current.previousMemberEpoch};
  toTopicList(fromTopicList(current.assignedPartitions), value.assignedPartitions);
  return writeValue(value);
}

bool ShareGroup::apply(const ConsumerKey& key, std::optional<Bytes> value) {
  if (!value) {
    if (key.kind == Kind::shareState) states_.erase(key.partition);
    return ConsumerGroup::apply(key, value);
  }
  switch (key.kind) {
    case Kind::shareState:
      return withValue<wire::ShareStateValue>(*value, [&](const auto& read) {
        states_[key.partition] = {{.generation = read.generation,
                                   .leaderEpoch = LeaderEpoch(read.leaderEpoch),
                                   .sequence = read.sequence,
                                   .start = Offset(read.start),
                                   .batchEpoch = LeaderEpoch(read.batchEpoch),
                                   .finishedCount = read.finishedCount,
                                   .runs = std::string(asText(read.runs.view())),
                                   .lineage = std::string(asText(read.lineage.view()))},
                                  WallMs(read.storedMs),
                                  WallMs(read.movedMs)};
        storedAt_ = std::max(storedAt_, WallMs(read.storedMs));
      });
    case Kind::group:
      return withValue<wire::ShareGroupMetadataValue>(
          *value, [&](const auto& read) { applyGroup({read.epoch, read.metadataHash}); });
    case Kind::member:
      return withValue<wire::ShareGroupMemberMetadataValue>(*value, [&](const auto& read) {
        wire::ConsumerGroupMemberMetadataValue wants = noWishes();
        wants.rackId = read.rackId;
        wants.clientId = read.clientId;
        wants.clientHost = read.clientHost;
        wants.subscribedTopicNames = read.subscribedTopicNames;
        applyMember(key.member, &wants);
      });
    case Kind::current:
      return withValue<wire::ShareGroupCurrentMemberAssignmentValue>(*value, [&](const auto& read) {
        wire::ConsumerGroupCurrentMemberAssignmentValue current{read.memberEpoch, read.previousMemberEpoch};
        toTopicList(fromTopicList(read.assignedPartitions), current.assignedPartitions);
        applyCurrent(key.member, &current);
      });
    default: return ConsumerGroup::apply(key, value);  // the targets have the fields of a consumer group's
  }
}

}  // namespace mq::coordinator
