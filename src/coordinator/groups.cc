#include "coordinator/groups.h"

#include <algorithm>

#include "base/check.h"
#include "base/escape.h"
#include "base/saturating.h"
#include "base/wording.h"
#include "coordinator/offset_records.h"
#include "coordinator/records.h"
#include "coordinator/share_group.h"

namespace mq::coordinator {
namespace {

constexpr int64_t kNoOffset = -1;
constexpr int16_t kMemberEpochFrom = 9;             // of OffsetCommit
constexpr std::string_view kConsumer = "consumer";  // the protocol type

bool sameState(std::string_view a, std::string_view b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(), [](char x, char y) {
    auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; };
    return lower(x) == lower(y);
  });
}

bool contains(const std::vector<std::string>& list, std::string_view word) {
  return std::any_of(list.begin(), list.end(), [&](const std::string& item) { return sameState(item, word); });
}

// Whether a rebuilt quorum has lost the partition. If it is added again, other records get its offsets.
bool isPartitionLost(const metadata::Image& image, const TopicIdPartition& id) {
  return image.partition(id) == nullptr && image.topic(id.topic) != nullptr;
}

}  // namespace

Groups::Group* Groups::find(const std::string& id) {
  auto found = groups_.find(id);
  return found == groups_.end() ? nullptr : &found->second;
}

Groups::Group& Groups::findOrMake(const std::string& id) {
  return groups_.try_emplace(id, id, settings_).first->second;
}

void Groups::settle(const std::string& id, Effects& effects) {
  auto found = groups_.find(id);
  if (found == groups_.end()) return;
  Group& group = found->second;
  effects.after = std::max(effects.after, group.written);
  if (isNothing(id, group) && effects.records.size() == effects.applied) return drop(found);
  if (!group.consumer || !effects.records.empty()) weighMembers(id, group);
  std::optional<Instant> next = group.consumer ? group.consumer->deadline() : group.classic->deadline();
  if (!next || (group.wake && *group.wake <= *next)) return;  // being woken too early costs little
  if (group.wake) wakes_.erase({*group.wake, id});
  group.wake = next;
  wakes_.emplace(*next, id);
}

bool Groups::isNothing(const std::string& id, const Group& group) const {
  return group.isUnused() && !pending_.has(id);
}

void Groups::drop(std::map<std::string, Group>::iterator at) {
  if (at->second.wake) wakes_.erase({*at->second.wake, at->first});
  groups_.erase(at);
}

// --- members

void Groups::join(const Caller& caller, wire::JoinGroupRequest asked, const Now& now,
                  Answer<wire::JoinGroupResponse> answer, Effects& effects) {
  Duration session = std::chrono::milliseconds(asked.sessionTimeoutMs);
  if (session < settings_.sessionMin || session > settings_.sessionMax)
    return effects.answer(std::move(answer), Error::invalidSessionTimeout);
  if (!asked.memberId.empty() && find(asked.groupId) == nullptr)
    return effects.answer(std::move(answer), Error::unknownMemberId);
  std::string id = asked.groupId;
  Result<void> may;
  if (asked.memberId.empty()) {
    may = admitMember(id, effects);
  } else {
    uint64_t bytes = 0;
    for (const auto& protocol : asked.protocols) bytes += protocol.metadata.view().size();
    may = admitMemberBytes(id, bytes, effects);
  }
  if (!may) return effects.answer(std::move(answer), may.failure());
  if (!becomeClassic(id, effects)) {
    ConsumerGroup& consumer = *find(id)->consumer;
    if (consumer.type() != GroupType::consumer) {
      const bool mayChange = consumer.type() == GroupType::streams && consumer.isEmpty();
      return effects.answer(std::move(answer),
                            mayChange ? Error::coordinatorNotAvailable : Error::inconsistentGroupProtocol);
    }
    int32_t epoch = consumer.epoch();
    auto joined = consumer.joinClassic(caller, asked, now, writer(effects), effects);
    if (consumer.epoch() != epoch) ++counters_.rebalances;
    effects.answer(std::move(answer), std::move(joined));
    becomeClassicWithMembers(id, now, effects);
    return settle(id, effects);
  }
  ClassicGroup& group = *findOrMake(id).classic;
  int32_t generation = group.generation();
  bool wasRebalancing = group.state() == ClassicGroup::State::preparingRebalance;
  group.join(caller, std::move(asked), now, std::move(answer), effects);
  if (!wasRebalancing && (group.state() == ClassicGroup::State::preparingRebalance || group.generation() != generation))
    ++counters_.rebalances;
  settle(id, effects);
}

void Groups::sync(wire::SyncGroupRequest asked, const Now& now, Answer<wire::SyncGroupResponse> answer,
                  Effects& effects) {
  Group* group = find(asked.groupId);
  if (group == nullptr) return effects.answer(std::move(answer), Error::unknownMemberId);
  std::string id = asked.groupId;
  if (group->consumer) {
    effects.answer(std::move(answer), group->consumer->syncClassic(asked, now));
  } else {
    uint64_t bytes = 0;
    for (const auto& each : asked.assignments) bytes += each.assignment.view().size();
    // After this error, clients pause before they join again.
    if (!admitMemberBytes(id, bytes, effects)) return effects.answer(std::move(answer), Error::coordinatorNotAvailable);
    group->classic->sync(std::move(asked), now, std::move(answer), effects);
  }
  settle(id, effects);
}

void Groups::heartbeat(const std::string& id, const std::string& member, const std::optional<std::string>& instance,
                       int32_t generation, const Now& now, Answer<Left> answer, Effects& effects) {
  Group* group = find(id);
  Error error = Error::unknownMemberId;
  if (group != nullptr && group->consumer) {
    int32_t epoch = group->consumer->epoch();
    error = group->consumer->heartbeatClassic(member, instance, generation, now, writer(effects), effects);
    if (group->consumer->epoch() != epoch) ++counters_.rebalances;
  } else if (group != nullptr) {
    error = group->classic->heartbeat(member, instance, generation, now);
  }
  effects.answer(std::move(answer), error == Error::none ? Result<Left>() : Result<Left>(error));
  // A classic heartbeat only postpones a deadline, and settle() looks at every member.
  if (group == nullptr || group->consumer || !group->wake) return settle(id, effects);
  effects.after = std::max(effects.after, group->written);
}

void Groups::leave(const std::string& id, const MemberIdentities& members, const Now& now,
                   Answer<wire::LeaveGroupResponse> answer, Effects& effects) {
  Group* group = find(id);
  if (group != nullptr && group->consumer && !effects.canWrite)
    return effects.answer(std::move(answer), Error::coordinatorNotAvailable);
  wire::LeaveGroupResponse response;
  for (const auto& member : members) {
    if (group != nullptr && group->consumer) {
      response.members.push_back({.memberId = member.memberId,
                                  .groupInstanceId = member.groupInstanceId,
                                  .errorCode = group->consumer->removeMember(member, now, writer(effects), effects)});
    } else if (group != nullptr) {
      response.members.push_back(group->classic->leave(member, now, effects));
    } else {
      response.members.push_back({.memberId = member.memberId,
                                  .groupInstanceId = member.groupInstanceId,
                                  .errorCode = Error::unknownMemberId});
    }
  }
  effects.answer(std::move(answer), std::move(response));
  becomeClassicWithMembers(id, now, effects);
  settle(id, effects);
}

// --- the consumer protocol

ConsumerGroup::Write Groups::writer(Effects& effects) {
  return [this, &effects](LogRecord record) {
    MQ_CHECK(effects.applied == effects.records.size(), effects.applied, effects.records.size());
    std::optional<Bytes> value;
    if (record.value) value = Bytes(*record.value);
    apply(record.key, value, effects.revision);
    effects.records.push_back(std::move(record));
    ++effects.applied;
  };
}

bool Groups::becomeClassic(const std::string& id, Effects& effects) {
  Group* group = find(id);
  if (group == nullptr || !group->consumer) return true;
  if (!group->consumer->isEmpty() || group->is(GroupType::share) || !effects.canWrite) return false;
  std::vector<LogRecord> records;
  group->consumer->forget(records);
  auto write = writer(effects);
  for (LogRecord& record : records) write(std::move(record));
  return true;
}

Result<void> Groups::becomeConsumer(const std::string& id, const std::optional<std::string>& instance, const Now& now,
                                    Effects& effects) {
  Group* group = find(id);
  if (group != nullptr && group->consumer) return {};
  if (!effects.canWrite) return Error::coordinatorNotAvailable;
  ClassicGroup::Migrated members;
  if (group != nullptr && !group->classic->isEmpty()) {
    const ClassicGroup& classic = *group->classic;
    const size_t sizeAfter = classic.memberCount() + (instance && classic.hasInstance(*instance) ? 0 : 1);
    auto refusal = [&](std::string_view reason) {
      return failure(Error::groupIdNotFound, "Cannot upgrade classic group {} while it has members: {}.", id, reason);
    };
    if (!settings_.upgrades) return refusal("group.consumer.migration.policy does not allow it");
    if (!classic.isOfConsumers()) return refusal("they are not consumers with valid subscriptions");
    if (classic.needsUserData()) return refusal("their assignor sends user data, which would be lost");
    if (sizeAfter > static_cast<size_t>(settings_.consumerSizeMax))
      return refusal("it would exceed group.consumer.max.size");
    members = group->classic->release(effects);
    effects.notes.push_back(
        {"group-upgraded",
         fmt::format("{}: upgraded to the consumer protocol (classic members: {})", id, members.members.size())});
  }
  if (group != nullptr && group->classic->isRecorded()) writer(effects)(groupTombstone(id));
  Group& made = findOrMake(id);
  made.classic.emplace(id, settings_);
  made.consumer = std::make_unique<ConsumerGroup>(id, settings_, matcher_);
  if (!members.members.empty()) made.consumer->adopt(std::move(members), now, writer(effects));
  return {};
}

void Groups::becomeClassicWithMembers(const std::string& id, const Now& now, Effects& effects) {
  Group* group = find(id);
  if (group == nullptr || !group->consumer || !effects.canWrite || !group->consumer->isForClassic()) return;
  std::vector<LogRecord> records;
  ClassicGroup::Migrated members = group->consumer->release(now, records);
  effects.notes.push_back({"group-downgraded", fmt::format("{}: downgraded to the classic protocol (members: {})", id,
                                                           members.members.size())});
  auto write = writer(effects);
  for (LogRecord& record : records) write(std::move(record));
  findOrMake(id).classic.emplace(id, settings_, std::move(members), now, effects);
  ++counters_.rebalances;
}

void Groups::consumerHeartbeat(const Caller& caller, wire::ConsumerGroupHeartbeatRequest asked, const Now& now,
                               Answer<wire::ConsumerGroupHeartbeatResponse> answer, Effects& effects) {
  constexpr int32_t kJoin = 0;
  if (auto ok = ConsumerGroup::check(asked, caller.version); !ok)
    return effects.answer(std::move(answer), ok.failure());
  const std::string id = asked.groupId;
  if (asked.memberId.empty()) asked.memberId = now.random.uuid().toString();
  Group* group = find(id);
  if (group != nullptr && group->consumer && !group->is(GroupType::consumer))
    return effects.answer(std::move(answer), notOfType(id, group, GroupType::consumer));
  if (asked.memberEpoch != kJoin && (group == nullptr || !group->consumer)) {
    if (group != nullptr && !group->classic->isEmpty() && !group->classic->isOfConsumers())
      return effects.answer(std::move(answer),
                            failure(Error::groupIdNotFound, "Group {} is not a consumer group.", id));
    // It was fenced, and the group went to classic members or, being empty, is gone. It may join again, which Kafka's
    // answer, that there is no such group, would keep it from.
    return effects.answer(std::move(answer), failure(Error::unknownMemberId, "Member {} is not a member of group {}.",
                                                     asked.memberId, id));
  }
  if (asked.memberEpoch == kJoin) {
    if (auto may = admitMember(id, effects); !may) return effects.answer(std::move(answer), may.failure());
    if (auto changed = becomeConsumer(id, asked.instanceId, now, effects); !changed) {
      effects.answer(std::move(answer), changed.failure());
      return settle(id, effects);
    }
  }
  group = find(id);
  int32_t epoch = group->consumer->epoch();
  auto response = group->consumer->heartbeat(caller, asked, now, writer(effects), effects);
  if (group->consumer->epoch() != epoch) ++counters_.rebalances;
  if (!response && group->consumer->isEmpty() && group->consumer->epoch() == 0) group->consumer = nullptr;
  effects.answer(std::move(answer), std::move(response));
  becomeClassicWithMembers(id, now, effects);
  settle(id, effects);
}

void Groups::describeConsumer(const std::string& id, bool history, const Now& now,
                              Answer<wire::ConsumerGroupDescribeResponse::DescribedGroup> answer, Effects& effects) {
  Group* group = find(id);
  // A group with the empty id can only hold offsets. GROUP_ID_NOT_FOUND makes clients ask DescribeGroups for it.
  if (group == nullptr && id.empty()) return effects.answer(std::move(answer), Error::invalidGroupId);
  if (group == nullptr || !group->is(GroupType::consumer))
    return effects.answer(std::move(answer), notOfType(id, group, GroupType::consumer));
  auto described = group->consumer->describe(now.image);
  if (history) tellHistory(group->consumer->history(), loadedAt_, described);
  effects.answer(std::move(answer), std::move(described));
  settle(id, effects);
}

// --- offsets

void Groups::commit(wire::OffsetCommitRequest asked, int16_t version, const Now& now,
                    Answer<wire::OffsetCommitResponse> answer, Effects& effects) {
  const std::string id = asked.groupId;
  const int32_t generation = asked.generationIdOrMemberEpoch;
  Group* group = find(id);
  if (group == nullptr && generation >= 0) {
    return effects.answer(std::move(answer),
                          version >= kMemberEpochFrom ? Error::groupIdNotFound : Error::illegalGeneration);
  }
  if (group == nullptr) group = &findOrMake(id);
  if (group->is(GroupType::share)) return effects.answer(std::move(answer), Error::groupIdNotFound);
  Error error = group->consumer ? group->consumer->admitCommit(asked.memberId, generation, committedPartitions(asked))
                                : group->classic->admitCommit(asked.memberId, asked.groupInstanceId, generation, now);
  // Java's consumer joins again in the background, and repeats a commit from before the restore in its new epoch.
  if (error == Error::none && group->unfetched.erase(asked.memberId) > 0) error = Error::staleMemberEpoch;
  if (error != Error::none) {
    effects.answer(std::move(answer), error);
    return settle(id, effects);
  }
  if (group->consumer) group->consumer->noteCommit(asked.memberId, now);
  const int64_t expires =
      asked.retentionTimeMs >= 0 ? saturatingAdd(now.wall.value(), asked.retentionTimeMs) : kNoTimestamp.value();
  auto response = recordOffsets<wire::OffsetCommitRequest, wire::OffsetCommitResponse>(asked, expires, now, effects);
  group->noteRewind(asked, response, now.wall);
  effects.answer(std::move(answer), std::move(response));
  settle(id, effects);
}

void Groups::fetch(const FetchGroup& asked, bool stable, const Now& now, Answer<FetchedGroup> answer,
                   Effects& effects) {
  FetchedGroup fetched;
  fetched.groupId = asked.groupId;
  Group* group = find(asked.groupId);
  if (group != nullptr && group->consumer) {
    fetched.errorCode = group->consumer->admitFetch(asked.memberId, asked.memberEpoch);
    if (fetched.errorCode != Error::none) return effects.answer(std::move(answer), std::move(fetched));
  }
  if (awaitsRestoredOffsets(asked.groupId, now.image))
    return effects.answer(std::move(answer), Error::coordinatorLoadInProgress);
  if (group != nullptr && asked.memberId) group->unfetched.erase(*asked.memberId);
  // An offset of another topic that had the name before is none.
  auto isCurrent = [&](std::string_view name, const CommittedOffsets::Topic& topic) {
    auto known = now.image.topic(name);
    return topic.id.isZero() || (known == nullptr ? !mustMove(now.image, name, topic.id) : known->id == topic.id);
  };
  auto tell = [&](wire::OffsetFetchResponse::OffsetFetchResponseTopics& into, int32_t partition,
                  const CommittedOffsets::Entry* entry) {
    auto& told = into.partitions.emplace_back();
    told.partitionIndex = partition;
    if (stable && pending_.has({asked.groupId, into.name, partition})) {
      told.errorCode = Error::unstableOffsetCommit;
      entry = nullptr;
    }
    told.committedOffset = entry == nullptr ? kNoOffset : entry->offset.value();
    if (entry != nullptr) told.committedLeaderEpoch = entry->leaderEpoch.value();
    told.metadata = entry == nullptr ? std::string() : std::string(entry->metadataText());
  };
  if (asked.topics) {
    for (const auto& topic : *asked.topics) {
      auto& told = fetched.topics.emplace_back();
      told.name = topic.name;
      told.topicId = topic.topicId;
      const CommittedOffsets::Topic* committed = nullptr;
      if (group != nullptr) {
        auto found = group->offsets.topics().find(topic.name);
        if (found != group->offsets.topics().end() && isCurrent(topic.name, found->second)) committed = &found->second;
      }
      for (int32_t partition : topic.partitionIndexes)
        tell(told, partition, committed ? group->offsets.find(topic.name, partition) : nullptr);
    }
  } else if (group != nullptr) {
    for (const auto& [name, topic] : group->offsets.topics()) {
      if (!isCurrent(name, topic)) continue;
      auto& told = fetched.topics.emplace_back();
      told.name = name;
      told.topicId = topic.id;
      for (const auto& entry : topic.entries) tell(told, entry.partition, &entry);
    }
  }
  effects.answer(std::move(answer), std::move(fetched));
  settle(asked.groupId, effects);
}

void Groups::deleteOffsets(const wire::OffsetDeleteRequest& asked, const Now& now,
                           Answer<wire::OffsetDeleteResponse> answer, Effects& effects) {
  Group* group = find(asked.groupId);
  if (group == nullptr && asked.groupId.empty()) return effects.answer(std::move(answer), Error::invalidGroupId);
  if (group == nullptr || group->is(GroupType::share)) return effects.answer(std::move(answer), Error::groupIdNotFound);
  if (!group->isEmpty() && !group->consumer && group->classic->protocolType() != kConsumer)
    return effects.answer(std::move(answer), Error::nonEmptyGroup);
  if (!effects.canWrite) return effects.answer(std::move(answer), Error::coordinatorNotAvailable);
  wire::OffsetDeleteResponse response;
  std::set<std::pair<std::string_view, int32_t>> deleted;  // a request may name a partition twice
  for (const auto& topic : asked.topics) {
    auto& told = response.topics.emplace_back();
    told.name = topic.name;
    bool isSubscribed =
        group->consumer ? group->consumer->subscribes(topic.name, now.image) : group->classic->subscribes(topic.name);
    for (const auto& partition : topic.partitions) {
      auto& outcome = told.partitions.emplace_back();
      outcome.partitionIndex = partition.partitionIndex;
      if (isSubscribed) {
        outcome.errorCode = Error::groupSubscribedToTopic;
      } else if (group->offsets.find(topic.name, partition.partitionIndex) != nullptr ||
                 pending_.has({asked.groupId, topic.name, partition.partitionIndex})) {
        if (!deleted.emplace(topic.name, partition.partitionIndex).second) continue;
        effects.records.push_back(offsetTombstone({asked.groupId, topic.name, partition.partitionIndex}));
      }
    }
  }
  effects.answer(std::move(answer), std::move(response));
  settle(asked.groupId, effects);
}

// --- administration

void Groups::list(const wire::ListGroupsRequest& filter,
                  Answer<std::vector<wire::ListGroupsResponse::ListedGroup>> answer, Effects& effects) {
  std::vector<wire::ListGroupsResponse::ListedGroup> listed;
  for (const auto& [id, group] : groups_) {
    std::string_view state =
        kafkaName(group.consumer ? group.consumer->reportedState() : group.classic->reportedState());
    std::string_view type = kafkaName(group.consumer ? group.consumer->type() : GroupType::classic);
    if (!filter.statesFilter.empty() && !contains(filter.statesFilter, state)) continue;
    if (!filter.typesFilter.empty() && !contains(filter.typesFilter, type)) continue;
    listed.push_back({.groupId = id,
                      .protocolType = group.consumer ? std::string(type) : group.classic->protocolType(),
                      .groupState = std::string(state),
                      .groupType = std::string(type)});
    effects.after = std::max(effects.after, group.written);
  }
  effects.answer(std::move(answer), std::move(listed));
}

void Groups::describe(const std::string& id, bool history, Answer<wire::DescribeGroupsResponse::DescribedGroup> answer,
                      Effects& effects) {
  Group* group = find(id);
  if (group == nullptr) {
    effects.answer(std::move(answer), failure(Error::groupIdNotFound, "Group {} not found.", id));
  } else if (group->consumer) {
    effects.answer(std::move(answer), failure(Error::groupIdNotFound, "Group {} is not a classic group.", id));
  } else {
    auto described = group->classic->describe();
    if (history) tellHistory(group->classic->history(), loadedAt_, described);
    effects.answer(std::move(answer), std::move(described));
  }
  settle(id, effects);
}

void Groups::deleteGroup(const std::string& id, Answer<Left> answer, Effects& effects) {
  Group* group = find(id);
  if (group == nullptr) return effects.answer(std::move(answer), Error::groupIdNotFound);
  if (!group->isEmpty()) return effects.answer(std::move(answer), Error::nonEmptyGroup);
  if (!effects.canWrite) return effects.answer(std::move(answer), Error::coordinatorNotAvailable);
  for (const auto& [name, topic] : group->offsets.topics()) {
    for (const auto& entry : topic.entries) effects.records.push_back(offsetTombstone({id, name, entry.partition}));
  }
  for (const auto& [of, name, partition] : pending_.placesOf(id))
    if (group->offsets.find(name, partition) == nullptr)
      effects.records.push_back(offsetTombstone({id, name, partition}));
  if (group->consumer) {
    group->consumer->forget(effects.records);
  } else if (group->classic->isRecorded()) {
    effects.records.push_back(groupTombstone(id));
  }
  effects.answer(std::move(answer), Result<Left>());
  effects.after = group->written;
}

const std::deque<Rebalance>* Groups::history(const std::string& id) {
  Group* group = find(id);
  if (group == nullptr) return nullptr;
  return group->consumer ? &group->consumer->history() : &group->classic->history();
}

// --- log

void Groups::apply(Bytes key, std::optional<Bytes> value, Revision revision) {
  auto read = readGroupKey(key);
  if (!read) {
    ++counters_.unknown;
  } else if (auto* offset = std::get_if<OffsetKey>(&*read)) {
    applyOffset(*offset, value, revision);
  } else if (auto* group = std::get_if<GroupKey>(&*read)) {
    applyGroup(group->group, value, revision);
  } else if (auto* consumer = std::get_if<ConsumerKey>(&*read)) {
    applyConsumer(*consumer, value, revision);
  } else {
    ++counters_.unknown;
  }
}

void Groups::applyOffset(const OffsetKey& key, std::optional<Bytes> value, Revision revision) {
  if (applyKeptOffset(key, value)) return;
  if (!value) {
    auto found = groups_.find(key.group);
    if (found == groups_.end()) return;
    pending_.remove({key.group, key.topic, key.partition});
    Group& group = found->second;
    if (group.offsets.find(key.topic, key.partition) != nullptr) --offsets_;
    group.offsets.remove(key.topic, key.partition);
    group.written = revision;
    weigh(key.group, group);
    if (isNothing(key.group, group)) drop(found);
    return;
  }
  auto read = readOffset(*value);
  if (!read) {
    ++counters_.unknown;
    return;
  }
  PendingOffsets::Place place{key.group, key.topic, key.partition};
  setOffset(place, read->topicId, committedOffset(*read), revision, UINT64_MAX);
}

void Groups::setOffset(const PendingOffsets::Place& place, const TopicId& topic, const CommittedOffset& offset,
                       Revision revision, uint64_t order) {
  Group& group = findOrMake(place.group);
  pending_.overtake(place, order);
  const auto known = group.offsets.topics().find(place.topic);
  if (!topic.isZero() && (known == group.offsets.topics().end() || known->second.id != topic))
    pending_.overtakeTopic(place, topic, order);
  offsets_ += group.offsets.set(place.topic, topic, place.partition, offset);
  group.written = revision;
  weigh(place.group, group);
}

void Groups::applyGroup(const std::string& id, std::optional<Bytes> value, Revision revision) {
  if (!value) {
    auto found = groups_.find(id);
    if (found == groups_.end()) return;
    found->second.classic.emplace(id, settings_);
    found->second.written = revision;
    if (isNothing(id, found->second)) drop(found);
    return;
  }
  if (isLoaded_) {  // the group has been like this since it wrote the record
    if (Group* group = find(id)) group->written = revision;
    return;
  }
  auto read = readGroup(*value);
  if (!read) {
    ++counters_.unknown;
    return;
  }
  findOrMake(id).classic.emplace(id, settings_, *read);
}

void Groups::applyConsumer(const ConsumerKey& key, std::optional<Bytes> value, Revision revision) {
  using Kind = ConsumerKey::Kind;
  if (key.kind == Kind::expression) return;  // what expressions match is found out anew
  auto found = groups_.find(key.group);
  if (!value && (found == groups_.end() || !found->second.is(key.type))) return;
  Group& group = found == groups_.end() ? findOrMake(key.group) : found->second;
  if (!group.is(key.type)) group.consumer = make(key.group, key.type);
  group.written = revision;
  if (key.kind == Kind::group && !value) {
    group.consumer = nullptr;
    if (isNothing(key.group, group)) drop(groups_.find(key.group));
    return;
  }
  if (!group.consumer->apply(key, value)) ++counters_.unknown;
  if (!isLoaded_ && key.kind == Kind::group) group.consumer->setEpochTime(recordTime_);
}

void Groups::loaded(const Now& now) {
  isLoaded_ = true;
  loadedAt_ = now.wall;
  nextSweep_ = nextCheck_ = saturatingAdd(now.instant, settings_.offsetsCheckEvery);
  for (auto& [id, group] : groups_) {
    weighMembers(id, group);
    group.classic->restart(now);
    if (group.consumer) group.consumer->restart(now);
    group.wake = group.consumer ? group.consumer->deadline() : group.classic->deadline();
    if (group.wake) wakes_.emplace(*group.wake, id);
  }
  // What was deleted while nobody was here is found by the first sweep.
  for (auto& [id, group] : groups_) {
    for (const auto& [name, topic] : group.offsets.topics()) {
      if (!topic.id.isZero() && now.image.wasDeleted(topic.id)) nextSweep_ = now.instant;
      if (isPartitionLost(now.image, {topic.id, topic.entries.back().partition})) nextSweep_ = now.instant;
      if (mustMove(now.image, name, topic.id)) sweepSoon(now);
    }
  }
  if (!kept_.empty()) sweepSoon(now);
}

void Groups::sweepSoon(const Now& now) {
  nextSweep_ = now.instant;
  sweepsAgain_ = sweepAfter_.has_value();
  hasOffsetsToMove_ = true;
}

// --- time

std::optional<Instant> Groups::deadline() const {
  std::optional<Instant> next = groups_.empty() && kept_.empty() && restored_.empty() ? std::nullopt : nextSweep_;
  if (!kept_.empty()) next = std::min(next.value_or(nextMemoryCheck_), nextMemoryCheck_);
  if (wakes_.empty()) return next;
  return std::min(next.value_or(wakes_.begin()->first), wakes_.begin()->first);
}

void Groups::expire(const Now& now, Effects& effects) {
  // One group at a time, so that a step's batch and its time stay small.
  if (!wakes_.empty() && wakes_.begin()->first <= now.instant) {
    std::string id = wakes_.begin()->second;
    wakes_.erase(wakes_.begin());
    Group& group = groups_.at(id);
    group.wake.reset();
    if (group.consumer && !effects.canWrite) {
      group.wake = now.instant + kWriteRetryInterval;
      wakes_.emplace(*group.wake, id);
      return;
    }
    if (group.consumer) {
      int32_t epoch = group.consumer->epoch();
      group.consumer->expire(now, writer(effects), effects);
      if (group.consumer->epoch() != epoch) ++counters_.rebalances;
      becomeClassicWithMembers(id, now, effects);
      return settle(id, effects);
    }
    bool wasRebalancing = group.classic->state() == ClassicGroup::State::preparingRebalance;
    group.classic->expire(now, effects);
    if (!wasRebalancing && group.classic->state() == ClassicGroup::State::preparingRebalance) ++counters_.rebalances;
    return settle(id, effects);
  }
  if (now.instant >= nextMemoryCheck_) {
    nextMemoryCheck_ = now.instant + 1s;
    if (!kept_.empty() && settings_.memory->isFilling()) sweepSoon(now);
  }
  if (!nextSweep_ || *nextSweep_ > now.instant) return;
  if (!effects.canWrite) {
    nextSweep_ = now.instant + kWriteRetryInterval;
    return;
  }
  auto next = sweepAfter_ ? groups_.upper_bound(*sweepAfter_) : groups_.begin();
  auto nextKept = sweepAfter_ ? kept_.upper_bound(*sweepAfter_) : kept_.begin();
  constexpr size_t kSweptRecordsPerStep = 200;
  while (next != groups_.end() || nextKept != kept_.end()) {
    if (effects.records.size() >= kSweptRecordsPerStep) return;
    const bool isGroup = next != groups_.end() && (nextKept == kept_.end() || next->first <= nextKept->first);
    // Members leave in the step in which the offsets return. Their records apply at once, so they must come first.
    const auto restored = isGroup ? restoredTopicOfMembers(next->first, now.image) : std::nullopt;
    if (restored && !effects.records.empty()) return;
    sweepAfter_ = isGroup ? next->first : nextKept->first;
    if (restored) removeMembers(*sweepAfter_, *restored, now, effects);
    if (isGroup) sweep(*sweepAfter_, (next++)->second, now, effects);
    if (nextKept != kept_.end() && nextKept->first == *sweepAfter_) sweepKept((nextKept++)->first, now, effects);
    if (restored) return settle(*sweepAfter_, effects);
  }
  sweepAfter_.reset();
  if (std::exchange(sweepsAgain_, false)) return;
  restored_.clear();
  hasOffsetsToMove_ = false;
  if (now.instant >= nextCheck_) nextCheck_ = saturatingAdd(now.instant, settings_.offsetsCheckEvery);
  nextSweep_ = nextCheck_;
}

// An offset goes when its topic is gone, or offsets.retention.minutes after its commit if the group has no use for it:
// the group has been empty for that long too (KIP-211), or none of its members subscribes to the topic.
void Groups::sweep(const std::string& id, Group& group, const Now& now, Effects& effects) {
  if (const ShareGroup* share = group.share()) {  // it does not expire
    share->forgetTopics([&](const TopicId& topic) { return now.image.wasDeleted(topic); }, effects.records);
    return;
  }
  const ClassicGroup& classic = *group.classic;
  auto hasExpired = [&](WallMs since) {
    return settings_.offsetsRetention < kForever && since <= now.wall - settings_.offsetsRetention / 1ms;
  };
  // During a rebalance, the members that read a topic may be about to join.
  auto isAbandoned = [&](const std::string& topic) {
    if (group.consumer)
      return group.consumer->state() == ConsumerGroup::State::stable && !group.consumer->subscribes(topic, now.image);
    return classic.state() == ClassicGroup::State::stable && classic.isOfConsumers() && !classic.subscribes(topic);
  };
  const bool isSimple = !group.consumer && classic.protocolType().empty();
  const WallMs emptySince = group.consumer ? group.consumer->emptySince() : classic.stateSince();
  size_t kept = 0, deleted = 0;
  planner::Changes expired;
  for (const auto& [name, topic] : group.offsets.topics()) {
    std::vector<planner::Change::Value> forgotten;
    const bool moves = keepOffsets(id, name, topic, now, effects);
    const bool isGone = moves || (!topic.id.isZero() && now.image.wasDeleted(topic.id));
    std::optional<bool> isUnused;
    for (const auto& entry : topic.entries) {
      const WallMs from = isSimple || !group.isEmpty() ? entry.committed : std::max(entry.committed, emptySince);
      const bool isOld = entry.expires().value() >= 0 ? now.wall >= entry.expires() : hasExpired(from);
      if (isOld && !isUnused) isUnused = group.isEmpty() || isAbandoned(name);
      // A commit after the load may have been checked by a shard with newer metadata.
      const bool isLost = entry.committed < loadedAt_ && isPartitionLost(now.image, {topic.id, entry.partition});
      if ((isGone || isLost || (isOld && *isUnused)) && !pending_.has({id, name, entry.partition})) {
        effects.records.push_back(offsetTombstone({id, name, entry.partition}));
        ++counters_.expired;
        ++deleted;
        sweepsAgain_ |= moves && now.image.topic(topic.id) != nullptr;  // brings them to the topic's new name
        if (!isGone && !isLost && group.isEmpty())
          forgotten.push_back({fmt::format("{}:{}", name, entry.partition), fmt::to_string(entry.offset.value()), {}});
      } else {
        ++kept;
      }
    }
    if (forgotten.empty()) continue;
    const std::string lead = fmt::format("offsets of group {} expired after offsets.retention.minutes", quoteShort(id));
    expired.push_back({.subject = "group:" + id, .summary = planner::summaryOfValues(lead, forgotten), .topic = name});
  }
  if (!expired.empty() && settings_.onExpiry)
    effects.deeds.emplace_back(std::bind_front(settings_.onExpiry, kOffsetsExpired, std::move(expired)));
  const size_t ofOffsets = effects.records.size();
  bool isOver =
      now.instant >= nextCheck_ && group.isEmpty() && classic.pendingCount() == 0 && kept == 0 && !pending_.has(id);
  if (isOver && group.consumer) group.consumer->forget(effects.records);
  if (isOver && !group.consumer && classic.isRecorded()) effects.records.push_back(groupTombstone(id));
  if (deleted == 0) return;
  deleted += effects.records.size() - ofOffsets;
  effects.notes.push_back(
      {"offsets-expired", fmt::format("{}: deleted {} of {}, which expired or belong to deleted topics", id, deleted,
                                      counted(deleted + kept, "record"))});
}

}  // namespace mq::coordinator
