// StreamsGroup: heartbeats and the assignment. Records and descriptions are in streams_state.cc.
#include "coordinator/streams_group.h"

#include <algorithm>

#include "base/crc32c.h"
#include "base/escape.h"
#include "config/text.h"
#include "coordinator/record_encoding.h"

namespace mq::coordinator {
namespace {

constexpr size_t kStreamsRecordBytesMax = 4 << 20;  // of a topology, and of a member with its tags
constexpr int64_t kNoTasksHash = -1;

bool hasTask(const Assignment& tasks, const TopicId& id, int32_t partition) {
  const auto found = tasks.find(id);
  return found != tasks.end() && found->second.contains(partition);
}

// The fields that a consumer's heartbeat has too.
wire::ConsumerGroupHeartbeatRequest commonFieldsOf(const StreamsGroup::Request& request) {
  wire::ConsumerGroupHeartbeatRequest common{.groupId = request.groupId,
                                             .memberId = request.memberId,
                                             .memberEpoch = request.memberEpoch,
                                             .instanceId = request.instanceId,
                                             .rackId = request.rackId,
                                             .rebalanceTimeoutMs = request.rebalanceTimeoutMs};
  // These are its subscription: a heartbeat that has one of them may need a write.
  if (request.topology || request.processId || request.userEndpoint || request.clientTags)
    common.subscribedTopicNames.emplace();
  if (request.activeTasks) common.topicPartitions.emplace();
  return common;
}

}  // namespace

Result<std::optional<Topology>> StreamsGroup::check(const Request& request) {
  const bool joins = request.memberEpoch == 0;
  if (joins != request.topology.has_value())
    return Failure(Error::invalidRequest, "Topology must be set when (re-)joining, and only then.");
  for (const auto* tasks : {&request.activeTasks, &request.standbyTasks, &request.warmupTasks}) {
    if (joins && (!*tasks || !(*tasks)->empty()))
      return Failure(Error::invalidRequest, "The lists of tasks must be empty when (re-)joining.");
    if (tasks->has_value() != request.activeTasks.has_value())
      return Failure(Error::invalidRequest, "The lists of tasks must be all null or all set.");
  }
  if (auto valid = ConsumerGroup::check(commonFieldsOf(request), 1); !valid) return valid.failure();
  if (!joins) return std::optional<Topology>();
  Result<Topology> topology = checkedTopology(*request.topology);
  if (!topology) return topology.failure();
  return std::optional(std::move(*topology));
}

Result<StreamsHeartbeat> StreamsGroup::streamsHeartbeat(const Caller& caller, const Request& request,
                                                        const std::optional<Topology>& topology, const Now& now,
                                                        const Write& write, Effects& effects) {
  if (topology && topology_ && topology->epoch >= topology_->epoch && *topology != *topology_) {
    return Failure(Error::invalidRequest,
                   "The group has another topology, and a streams group cannot change it. Stop all members and start "
                   "the application once with group.protocol=classic, which keeps its offsets.");
  }
  resolve(now.image);
  // A static member stays in the group after it has left, with a negative epoch.
  if (std::ranges::all_of(members_, [](const auto& member) { return member.second.epoch < 0; })) shutdownBy_.reset();
  wire::ConsumerGroupHeartbeatRequest common = commonFieldsOf(request);
  if (request.activeTasks) toTopicList(ownedTasks(request), *common.topicPartitions);
  const auto result = heartbeat(caller, common, now, write, effects,
                                [&] { return updateClient(caller, request, topology, now, write, effects); });
  if (!result) return result.failure();
  if (request.shutdownApplication && !shutdownBy_) shutdownBy_ = request.memberId;

  wire::StreamsGroupHeartbeatResponse response{.memberId = request.memberId, .memberEpoch = result->memberEpoch};
  response.status.emplace();
  if (request.memberEpoch < 0) return StreamsHeartbeat{std::move(response)};
  response.heartbeatIntervalMs = result->heartbeatIntervalMs;
  response.taskOffsetIntervalMs = own_.taskOffsetIntervalMs;
  response.acceptableRecoveryLag = own_.acceptableLag;
  if (caller.version == 0)
    response.acceptableRecoveryLagLegacy = static_cast<int32_t>(std::min<int64_t>(own_.acceptableLag, INT32_MAX));
  addStatuses(clients_[request.memberId].profile, caller.version, now, response);
  // A member with another epoch or other tasks may have missed a response.
  const Assignment& assigned = members_.at(request.memberId).assigned;
  if (result->assignment || request.memberEpoch != result->memberEpoch ||
      (common.topicPartitions && fromTopicList(*common.topicPartitions) != assigned)) {
    listTasks(assigned, response.activeTasks.emplace(), response.standbyTasks.emplace());
    response.warmupTasks.emplace();
  }
  response.endpointInformationEpoch = endpointEpoch_;
  if ((request.memberEpoch == 0 && endpointEpoch_ != 0) || request.endpointInformationEpoch != endpointEpoch_)
    addEndpoints(response);
  std::vector<std::string> named;
  if (topology_ && (resolved_.problem || response.partitionsByUserEndpoint)) {
    for (const Topology::Subtopology& part : topology_->subtopologies)
      std::ranges::move(allTopicsOf(part), std::back_inserter(named));
  }
  return StreamsHeartbeat{std::move(response), resolved_.missingTopics, own_.heartbeatMs, std::move(named)};
}

// A member that has missed a promotion still reports the standby task, and must not be fenced for it.
Assignment StreamsGroup::ownedTasks(const Request& request) const {
  const auto member = members_.find(request.memberId);
  if (member == members_.end()) return {};
  Assignment owned;
  for (const Role role : {Role::active, Role::standby}) {
    for (const auto& tasks : role == Role::active ? *request.activeTasks : *request.standbyTasks) {
      if (const auto number = numbers_.find(tasks.subtopologyId); number != numbers_.end())
        owned[idOf(number->second, role)].insert(tasks.partitions.begin(), tasks.partitions.end());
    }
  }
  return withoutPromoted(std::move(owned), member->second.assigned);
}

// A member may still hold a task that the topics no longer give.
Result<void> StreamsGroup::checkOwnedTasks(const Request& request) const {
  if (!request.activeTasks) return {};
  for (const auto* list : {&*request.activeTasks, &*request.standbyTasks, &*request.warmupTasks}) {
    for (const auto& tasks : *list) {
      const auto number = numbers_.find(tasks.subtopologyId);
      if (number == numbers_.end())
        return failure(Error::invalidRequest, "The topology has no subtopology {}.", quoteShort(tasks.subtopologyId));
      for (const int32_t partition : tasks.partitions) {
        if (partition >= 0 && (resolved_.problem || partition < subtopologies_[number->second].taskCount ||
                               holds(request.memberId, number->second, partition)))
          continue;
        return failure(Error::invalidRequest, "Subtopology {} has no task {}.", quoteShort(tasks.subtopologyId),
                       partition);
      }
    }
  }
  return {};
}

// Returns whether the target may have to change.
Result<bool> StreamsGroup::updateClient(const Caller& caller, const Request& request,
                                        const std::optional<Topology>& topology, const Now& now, const Write& write,
                                        Effects& effects) {
  if (auto valid = checkOwnedTasks(request); !valid) return valid.failure();
  const auto known = clients_.find(request.memberId);
  const bool isNew = known == clients_.end();
  Profile profile = isNew ? Profile{.instanceId = std::nullopt, .rackId = std::nullopt} : known->second.profile;
  profile.clientId = caller.clientId;
  profile.clientHost = caller.host;
  if (request.instanceId) profile.instanceId = request.instanceId;
  if (request.rackId) profile.rackId = request.rackId;
  if (request.rebalanceTimeoutMs != -1) profile.rebalanceTimeoutMs = request.rebalanceTimeoutMs;
  if (request.processId) profile.processId = *request.processId;
  if (topology) {
    profile.topologyEpoch = topology->epoch;
    profile.userEndpoint.reset();
  }
  if (request.userEndpoint) profile.userEndpoint = {request.userEndpoint->host, request.userEndpoint->port};
  if (request.clientTags) {
    profile.clientTags.clear();
    for (const auto& tag : *request.clientTags) profile.clientTags.push_back({tag.key, tag.value});
  }
  const bool changesTarget = isNew || profile.processId != known->second.profile.processId;

  std::vector<LogRecord> records;
  if (topology && !topology_) records.push_back(recordOf(Kind::topology, {}, writeValue(*topology)));
  if (isNew || profile != known->second.profile)
    records.push_back(recordOf(Kind::member, request.memberId, writeValue(profile)));
  const size_t bytesMax = std::min(effects.batchBytesMax, kStreamsRecordBytesMax);
  for (const LogRecord& one : records) {
    if (one.sizeBytes() <= bytesMax) continue;
    return failure(Error::invalidRequest, "The topology or the client tags need {} bytes; the limit is {}.",
                   one.sizeBytes(), bytesMax);
  }
  if (isEmpty()) delayedUntil_ = now.instant + std::chrono::milliseconds(own_.initialDelayMs);
  for (LogRecord& one : records) write(std::move(one));
  if (const int64_t hash = metadataHash(now); hash != hash_ && !changesTarget) {
    bump(hash == kNoTasksHash    ? "the topics no longer fit the topology"
         : hash_ == kNoTasksHash ? "the group became ready to assign tasks"
                                 : "the source topics or the number of standbys changed",
         hash, now, write, effects);
  }

  auto takeOffsets = [&](const auto& reported, TaskOffsets& into) {
    if (!reported) return;
    into.clear();
    for (const auto& task : *reported) {
      const auto number = numbers_.find(task.subtopologyId);
      if (number != numbers_.end() && task.partition >= 0 && task.partition < subtopologies_[number->second].taskCount)
        into[{number->second, task.partition}] = task.offset;
    }
  };
  takeOffsets(request.taskOffsets, clients_[request.memberId].offsets);
  takeOffsets(request.taskEndOffsets, clients_[request.memberId].endOffsets);
  return changesTarget;
}

void StreamsGroup::addStatuses(const Profile& profile, int16_t version, const Now& now,
                               wire::StreamsGroupHeartbeatResponse& response) const {
  auto add = [&](StreamsStatus status, std::string detail) {
    response.status->push_back({static_cast<int8_t>(status), std::move(detail)});
  };
  if (topology_ && profile.topologyEpoch < topology_->epoch) {
    add(StreamsStatus::staleTopology, fmt::format("The member has topology epoch {}, but the group has {}.",
                                                  profile.topologyEpoch, topology_->epoch));
  }
  if (resolved_.problem) add(resolved_.problem->status, resolved_.problem->detail);
  if (shutdownBy_)
    add(StreamsStatus::shutdown,
        fmt::format("Member {} asked the application to shut down.", quoteShort(*shutdownBy_)));
  if (isDelayed(now))
    add(StreamsStatus::delayed, "The group waits for more members (streams.initial.rebalance.delay.ms).");
  if (version == 0) return;  // its clients do not know the last status
  for (const std::string& tag : config::listItems(own_.clientTags)) {
    if (std::ranges::count(profile.clientTags, tag, &Profile::KeyValue::key) > 0) continue;
    return add(
        StreamsStatus::missingClientTags,
        fmt::format("The member lacks the client tag {} (streams.rack.aware.assignment.tags).", quoteShort(tag)));
  }
}

// The threads of a process are members with one endpoint, which is listed once.
void StreamsGroup::addEndpoints(wire::StreamsGroupHeartbeatResponse& response) const {
  std::map<std::pair<std::string, uint16_t>, Assignments> endpoints;
  for (const auto& [id, client] : clients_) {
    if (const auto& endpoint = client.profile.userEndpoint)
      endpoints[{endpoint->host, endpoint->port}].push_back(&members_.at(id).assigned);
  }
  auto& list = response.partitionsByUserEndpoint.emplace();
  for (const auto& [endpoint, tasks] : endpoints) {
    list.push_back({.userEndpoint = {endpoint.first, endpoint.second}});
    const auto active = partitionsOf(tasks, Role::active), standby = partitionsOf(tasks, Role::standby);
    for (const auto& [topic, partitions] : active) list.back().activePartitions.push_back({topic, partitions});
    for (const auto& [topic, partitions] : standby) list.back().standbyPartitions.push_back({topic, partitions});
  }
}

// --- the assignment

config::ConsumerGroupSettings StreamsGroup::resolveSettings(const config::Overrides& overrides) {
  own_ = config::resolveStreamsGroup(settings_.consumer, overrides);
  return {own_.sessionMs, own_.heartbeatMs};
}

void StreamsGroup::resolve(const metadata::Image& image) {
  times(image);
  if (!topology_ || resolvedAt_ == image.offset()) return;
  resolvedAt_ = image.offset();
  resolved_ = resolveTopology(*topology_, image);
  readers_.clear();
  Buffer hashed;
  ByteWriter writer(hashed);
  writer.int32(own_.standbys);
  for (size_t i = 0; i < topology_->subtopologies.size(); ++i) {
    const Topology::Subtopology& part = topology_->subtopologies[i];
    const size_t number = numberOf(part.subtopologyId);
    Subtopology& subtopology = subtopologies_[number];
    subtopology = {part.subtopologyId, resolved_.problem ? 0 : resolved_.taskCounts[i],
                   !part.stateChangelogTopics.empty()};
    for (const std::string& name : sourcesOf(part)) {
      const metadata::TopicRef topic = image.topic(name);
      if (topic == nullptr) continue;
      subtopology.sources[name] = topic->partitionCount();
      readers_[topic->id] = number;
      writer.uuid(topic->id);
      writer.int32(topic->partitionCount());
    }
  }
  resolvedHash_ = crc32c(hashed);
}

int64_t StreamsGroup::metadataHash(const Now& now) {
  resolve(now.image);
  return resolved_.problem || isDelayed(now) ? kNoTasksHash : int64_t{resolvedHash_};
}

GroupState StreamsGroup::reportedState() const {
  if (isEmpty()) return State::empty;
  if (resolved_.problem) return State::notReady;
  return hash_ == kNoTasksHash ? State::assigning : state();
}

Duration StreamsGroup::assignmentInterval(const metadata::Image&) {
  return std::chrono::milliseconds(own_.assignmentIntervalMs);
}

ConsumerGroup::Targets StreamsGroup::computeTarget(const Now& now, const Write&) {
  TaskAssignorInput input{.standbys = static_cast<size_t>(own_.standbys)};
  for (const auto& [id, number] : numbers_) {
    if (subtopologies_[number].isStateful) input.stateful.insert(number);
    const int32_t count = isDelayed(now) ? 0 : subtopologies_[number].taskCount;
    for (int32_t partition = 0; partition < count; ++partition) input.tasks.push_back({number, partition});
  }
  for (const auto& [id, client] : clients_) {
    TaskAssignorInput::Member& member = input.members.emplace_back();
    member.process = client.profile.processId;
    member.onDisk = client.offsets;
    for (const auto& [tasks, partitions] : target_[id]) {
      auto& before = roleOf(tasks) == Role::active ? member.before.active : member.before.standby;
      for (const int32_t partition : partitions) before.insert({subtopologyOf(tasks), partition});
    }
  }
  Targets targets;
  auto client = clients_.begin();
  for (const MemberTasks& tasks : assignTasks(input)) {
    Assignment& target = targets[(client++)->first];
    for (const StreamsTask& task : tasks.active) target[idOf(task.subtopology, Role::active)].insert(task.partition);
    for (const StreamsTask& task : tasks.standby) target[idOf(task.subtopology, Role::standby)].insert(task.partition);
  }
  return targets;
}

bool StreamsGroup::holds(const std::string& member, size_t subtopology, int32_t partition) const {
  const AssignmentEpochs& held = members_.at(member).assignedAt;
  return held.contains({idOf(subtopology, Role::active), partition}) ||
         held.contains({idOf(subtopology, Role::standby), partition});
}

// The members of a process share its state directory, so only one of them may hold a task in any role.
bool StreamsGroup::isFree(const TopicId& id, int32_t partition, const std::string& forWhom) const {
  if (roleOf(id) == Role::active && !ConsumerGroup::isFree(id, partition, forWhom)) return false;
  return std::ranges::none_of(processes_.at(clients_.at(forWhom).profile.processId), [&](const std::string& member) {
    return member != forWhom && holds(member, subtopologyOf(id), partition);
  });
}

Assignment StreamsGroup::withoutPromoted(Assignment tasks, const Assignment& later) {
  for (auto& [id, partitions] : tasks) {
    if (roleOf(id) == Role::standby)
      std::erase_if(partitions, [&](int32_t partition) { return hasTask(later, inOtherRole(id), partition); });
  }
  std::erase_if(tasks, [](const auto& entry) { return entry.second.empty(); });
  return tasks;
}

Assignment StreamsGroup::toRevoke(const std::string& id) const {
  return withoutPromoted(ConsumerGroup::toRevoke(id), target_.at(id));
}

// A task changes its role within one response. Otherwise the member closes it, and loses the stores in its memory.
void StreamsGroup::changeRoles(const std::string& id, Assignment& next) const {
  for (const auto& [tasks, partitions] : members_.at(id).assigned) {
    if (roleOf(tasks) != Role::active) continue;
    for (const int32_t partition : partitions)
      if (hasTask(target_.at(id), inOtherRole(tasks), partition)) next[inOtherRole(tasks)].insert(partition);
  }
  next = withoutPromoted(next, next);
}

TopicId StreamsGroup::assignedAs(const TopicId& topic) const {
  const auto reader = readers_.find(topic);
  return reader == readers_.end() ? TopicId() : idOf(reader->second, Role::active);
}

}  // namespace mq::coordinator
