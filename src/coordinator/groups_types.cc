// Groups: the steps of share groups and streams groups.
#include "coordinator/groups.h"
#include "coordinator/share_group.h"
#include "coordinator/streams_group.h"

namespace mq::coordinator {
namespace {

// An upper bound. A topic gets the states of all its partitions at once.
size_t statesAddedBy(const ShareStarts& starts, const ShareGroup* group, const metadata::Image& image) {
  std::set<TopicId> topics;
  size_t states = 0;
  for (const auto& [partition, start] : starts) {
    const metadata::TopicRef topic = image.topic(partition.topic);
    const bool hasStart = group != nullptr && group->checkedStartOf(partition).first >= Offset(0);
    if (topic != nullptr && !hasStart && topics.insert(partition.topic).second)
      states += static_cast<size_t>(topic->partitionCount());
  }
  return states;
}

Result<void> mayChangeStates(const std::string& id, const ShareGroup& group, const Effects& effects) {
  if (!group.isEmpty()) return failure(Error::nonEmptyGroup, "Group {} has members. Stop them first.", id);
  if (!effects.canWrite) return Error::coordinatorNotAvailable;
  return {};
}

}  // namespace

ShareGroup* Groups::Group::share() const {
  return is(GroupType::share) ? static_cast<ShareGroup*>(consumer.get()) : nullptr;
}

std::unique_ptr<ConsumerGroup> Groups::make(const std::string& id, GroupType type) {
  if (type == GroupType::share) return std::make_unique<ShareGroup>(id, settings_, matcher_);
  if (type == GroupType::streams) return std::make_unique<StreamsGroup>(id, settings_, matcher_);
  return std::make_unique<ConsumerGroup>(id, settings_, matcher_);
}

Failure Groups::notOfType(const std::string& id, const Group* group, GroupType type) {
  if (group == nullptr) return failure(Error::groupIdNotFound, "Group {} not found.", id);
  return failure(Error::groupIdNotFound, "Group {} is not a {} group.", id, kafkaName(type));
}

template <class Typed, class Response, class Step>
void Groups::withGroup(const std::string& id, IfMissing missing, Answer<Response> answer, Effects& effects, Step step) {
  Group* group = find(id);
  const bool isNew = group == nullptr || !group->is(Typed::kType);
  if (isNew) {
    // An empty classic group can become a streams group, and keeps its offsets.
    const bool isFree =
        group == nullptr || (Typed::kType == GroupType::streams && !group->consumer && group->isEmpty());
    if (missing == IfMissing::refuse || !isFree) {
      effects.answer(std::move(answer), notOfType(id, group, Typed::kType));
      return settle(id, effects);
    }
    if (!effects.canWrite) return effects.answer(std::move(answer), Error::coordinatorNotAvailable);
    if (group != nullptr && group->classic->isRecorded()) writer(effects)(groupTombstone(id));
    group = &findOrMake(id);
    group->classic.emplace(id, settings_);
    group->consumer = make(id, Typed::kType);
  }
  auto& typed = static_cast<Typed&>(*group->consumer);
  const int32_t epoch = typed.epoch();
  Result<Response> response = step(typed);
  if (typed.epoch() != epoch) ++counters_.rebalances;
  if (isNew && !response) group->consumer = nullptr;  // a refused step has written nothing
  effects.answer(std::move(answer), std::move(response));
  settle(id, effects);
}

void Groups::shareHeartbeat(const Caller& caller, const wire::ShareGroupHeartbeatRequest& request, const Now& now,
                            Answer<wire::ShareGroupHeartbeatResponse> answer, Effects& effects) {
  if (auto valid = ShareGroup::check(request); !valid) return effects.answer(std::move(answer), valid.failure());
  if (auto may = request.memberEpoch == 0 ? admitMember(request.groupId, effects) : Result<void>(); !may)
    return effects.answer(std::move(answer), may.failure());
  withGroup<ShareGroup>(
      request.groupId, request.memberEpoch == 0 ? IfMissing::create : IfMissing::refuse, std::move(answer), effects,
      [&](ShareGroup& group) { return group.shareHeartbeat(caller, request, now, writer(effects), effects); });
}

void Groups::streamsHeartbeat(const Caller& caller, const wire::StreamsGroupHeartbeatRequest& request, const Now& now,
                              Answer<StreamsHeartbeat> answer, Effects& effects) {
  const Result<std::optional<Topology>> topology = StreamsGroup::check(request);
  if (!topology) return effects.answer(std::move(answer), topology.failure());
  // The group was deleted, or restored with only its offsets. GROUP_ID_NOT_FOUND would end the application.
  if (const Group* group = find(request.groupId);
      request.memberEpoch > 0 && (group == nullptr || (!group->consumer && group->isEmpty()))) {
    return effects.answer(std::move(answer), failure(Error::unknownMemberId, "Member {} is not a member of group {}.",
                                                     request.memberId, request.groupId));
  }
  if (auto may = request.memberEpoch == 0 ? admitMember(request.groupId, effects) : Result<void>(); !may)
    return effects.answer(std::move(answer), may.failure());
  withGroup<StreamsGroup>(request.groupId, request.memberEpoch == 0 ? IfMissing::create : IfMissing::refuse,
                          std::move(answer), effects, [&](StreamsGroup& group) {
                            return group.streamsHeartbeat(caller, request, *topology, now, writer(effects), effects);
                          });
}

void Groups::describeShare(const std::string& id, bool history, const Now& now,
                           Answer<wire::ShareGroupDescribeResponse> answer, Effects& effects) {
  withGroup<ShareGroup>(id, IfMissing::refuse, std::move(answer), effects, [&](ShareGroup& group) {
    wire::ShareGroupDescribeResponse response{.groups = {group.describeShare(now.image)}};
    if (history) tellHistory(group.history(), loadedAt_, response.groups.front());
    return response;
  });
}

void Groups::describeStreams(const std::string& id, bool history, const Now& now,
                             Answer<wire::StreamsGroupDescribeResponse> answer, Effects& effects) {
  withGroup<StreamsGroup>(id, IfMissing::refuse, std::move(answer), effects, [&](StreamsGroup& group) {
    wire::StreamsGroupDescribeResponse response{.groups = {group.describeStreams(now.image)}};
    if (history) tellHistory(group.history(), loadedAt_, response.groups.front());
    return response;
  });
}

void Groups::shareStates(const ShareStateCalls& calls, const Now& now, Answer<ShareStateResults> answer,
                         Effects& effects) {
  const ConsumerGroup::Write write = writer(effects);
  ShareStateResults results;
  results.reserve(calls.size());
  for (const ShareStateCall& call : calls) {
    const Group* group = find(call.group);
    if (group == nullptr || group->share() == nullptr) {
      results.push_back({Error::unknownTopicOrPartition});
      continue;
    }
    results.push_back(group->share()->perform(call, now, write, effects));
    effects.after = std::max(effects.after, group->written);  // a repeated call waits for the commit of the first
  }
  effects.answer(std::move(answer), std::move(results));
}

void Groups::shareProgress(const std::string& id, Answer<ShareProgress> answer, Effects& effects) {
  const Group* group = find(id);
  effects.answer(std::move(answer),
                 group != nullptr && group->share() != nullptr ? group->share()->progress() : ShareProgress());
  settle(id, effects);
}

void Groups::fetchPositions(const FetchGroup& query, const Now& now, Answer<FetchedGroup> answer, Effects& effects) {
  const Group* group = find(query.groupId);
  if (group == nullptr || group->share() == nullptr) return fetch(query, false, now, std::move(answer), effects);
  FetchedGroup fetched{.groupId = query.groupId};
  if (query.topics) {
    for (const auto& named : *query.topics) {
      const metadata::TopicRef topic = now.image.topic(named.name);
      fetched.topics.push_back({.name = named.name, .topicId = topic ? topic->id : TopicId()});
      auto& into = fetched.topics.back();
      for (const int32_t index : named.partitionIndexes) {
        const auto [start, epoch] = group->share()->checkedStartOf({into.topicId, index});
        into.partitions.push_back(
            {.partitionIndex = index, .committedOffset = start.value(), .committedLeaderEpoch = epoch.value()});
      }
    }
  } else {
    for (const auto& [name, positions] : group->share()->positions(now.image)) {
      fetched.topics.push_back({.name = name, .topicId = now.image.topic(name)->id});
      for (const GroupPosition& position : positions)
        fetched.topics.back().partitions.push_back({position.partition, position.offset.value()});
    }
  }
  effects.answer(std::move(answer), std::move(fetched));
  settle(query.groupId, effects);
}

void Groups::resetShareStarts(const std::string& id, const ShareStarts& starts, const Now& now, Answer<Left> answer,
                              Effects& effects) {
  const Group* known = find(id);
  const size_t added = statesAddedBy(starts, known != nullptr ? known->share() : nullptr, now.image);
  if (known == nullptr || added > 0) {
    if (auto may = admitGrowth(id, Growth::stored, ShareGroup::memoryOfStates(added), effects); !may)
      return effects.answer(std::move(answer), may.failure());
  }
  withGroup<ShareGroup>(id, IfMissing::create, std::move(answer), effects, [&](ShareGroup& group) -> Result<Left> {
    if (auto allowed = mayChangeStates(id, group, effects); !allowed) return allowed.failure();
    return group.reset(starts, now, writer(effects));
  });
}

void Groups::deleteShareStates(const std::string& id, const std::set<TopicId>& topics, Answer<std::set<TopicId>> answer,
                               Effects& effects) {
  auto step = [&](ShareGroup& group) -> Result<std::set<TopicId>> {
    if (auto allowed = mayChangeStates(id, group, effects); !allowed) return allowed.failure();
    return group.forgetTopics([&](const TopicId& topic) { return topics.contains(topic); }, effects.records);
  };
  withGroup<ShareGroup>(id, IfMissing::refuse, std::move(answer), effects, step);
}

}  // namespace mq::coordinator
