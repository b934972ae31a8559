#include "admin/groups.h"

#include <algorithm>
#include <set>

#include "admin/coordinators.h"
#include "admin/former_offsets.h"
#include "admin/lookup.h"
#include "admin/offset_split.h"

namespace mq::admin {
namespace {

constexpr int16_t kCommitTopicIdsFrom = 10;
constexpr int64_t kNoCommittedOffset = -1;

using ListedGroups = std::vector<wire::ListGroupsResponse::ListedGroup>;
using QueriedTopic = wire::OffsetFetchRequest::OffsetFetchRequestTopics;

// The refusal does not name the topic, which the principal may not see.
Result<void> authorizeAssignedTopics(Context& context, const Principal& principal,
                                     const ConsumerGroupDescription& group) {
  for (const auto& member : group.members) {
    for (const auto* assignment : {&member.assignment, &member.targetAssignment}) {
      for (const auto& topic : assignment->topicPartitions) {
        if (context.authorizer().authorizeUnnamed(principal, security::onTopic(Operation::describe, topic.topicName)))
          continue;
        return failure(Error::topicAuthorizationFailed,
                       "The group reads a topic on which the permission Describe is missing.");
      }
    }
  }
  return {};
}

// Removes the topics that cannot be fetched from `topics`, and returns their part of the response.
GroupOffsets refuseQueriedTopics(Context& context, const Principal& principal, std::vector<QueriedTopic>& topics,
                                 TopicsBy by) {
  GroupOffsets refused;
  std::vector<QueriedTopic> accepted;
  for (QueriedTopic& topic : topics) {
    const auto found = by == TopicsBy::id ? findTopic(context, principal, Operation::describe, topic.topicId)
                                          : findTopic(context, principal, Operation::describe, topic.name);
    if (found) topic.name = (*found)->name;
    // An unknown name is no error: it has no committed offsets.
    if (found || found.errorCode() == Error::unknownTopicOrPartition) {
      accepted.push_back(std::move(topic));
      continue;
    }
    auto& into = refused.topics.emplace_back();
    into.name = topic.name;
    into.topicId = topic.topicId;
    for (const int32_t partition : topic.partitionIndexes) {
      into.partitions.push_back({.partitionIndex = partition,
                                 .committedOffset = kNoCommittedOffset,
                                 .metadata = "",
                                 .errorCode = found.errorCode()});
    }
  }
  topics = std::move(accepted);
  // Each partition is answered once, since its metadata may be large.
  std::set<std::pair<std::string_view, int32_t>> seen;
  for (QueriedTopic& topic : topics)
    std::erase_if(topic.partitionIndexes, [&](int32_t index) { return !seen.emplace(topic.name, index).second; });
  return refused;
}

// The names in the query that may be those of restored topics, if this node's metadata is behind.
std::vector<std::string> unknownTopicsIn(const OffsetsQuery& query, const metadata::Image& image) {
  std::vector<std::string> names;
  if (!query.topics || image.keptTopics().empty()) return names;
  for (const QueriedTopic& topic : *query.topics)
    if (!image.topic(topic.name)) names.push_back(topic.name);
  return names;
}

// A consumer that is told of no offset in a restored topic would reset its position.
Co<bool> areStillUnknown(Context& context, std::vector<std::string> names) {
  constexpr int32_t kConfirmedWithinMs = 2000;
  controller::ControllerClient client = context.controller().within(kConfirmedWithinMs);
  if (!co_await client.ask(quorum::DescribeQuorumRequest())) co_return false;
  co_return std::ranges::none_of(names,
                                 [&](const std::string& name) { return context.image().topic(name) != nullptr; });
}

template <class Request>
std::string topicNamesOf(const Request& request) {
  std::string text = "topics:";
  for (const auto& topic : request.topics) text += ' ' + topic.name;
  return text;
}

NewOffsets offsetsIn(const wire::OffsetCommitRequest& request) {
  NewOffsets offsets;
  for (const auto& topic : request.topics)
    for (const auto& partition : topic.partitions)
      offsets[{topic.name, partition.partitionIndex}] =
          partition.committedOffset < 0 ? std::nullopt : std::optional(partition.committedOffset);
  return offsets;
}

// A tool with its own client id sends the same request as a consumer that assigns its partitions itself. But such a
// consumer moves forward, and its group has no members.
bool looksLikeReset(const coordinator::Groups& groups, const wire::OffsetCommitRequest& request,
                    CommitOptions options) {
  if (options.isReset || (options.isFirstOfConnection && groups.hasHadMembers(request.groupId))) return true;
  const coordinator::CommittedOffsets* offsets = groups.committedOffsets(request.groupId);
  if (offsets == nullptr) return false;
  for (const auto& topic : request.topics)
    for (const auto& partition : topic.partitions)
      if (const auto* entry = offsets->find(topic.name, partition.partitionIndex);
          entry != nullptr && partition.committedOffset < entry->offset.value())
        return true;
  return false;
}

struct OffsetReset {
  GroupPositions before;
  NewOffsets after;
};

OffsetReset resetOf(const coordinator::Groups& groups, const wire::OffsetCommitRequest& request,
                    const metadata::Image& image) {
  OffsetReset reset{.after = offsetsIn(request)};
  if (const coordinator::CommittedOffsets* offsets = groups.committedOffsets(request.groupId))
    for (const auto& entry : reset.after) readFormerOffset(*offsets, image, entry.first, reset.before);
  return reset;
}

}  // namespace

Co<wire::ListGroupsResponse> listGroups(Context& context, const Principal& principal, wire::ListGroupsRequest filter) {
  const auto list = [filter](auto& groups, const auto&, auto answer, auto& effects) {
    groups.list(filter, std::move(answer), effects);
  };
  auto shards =
      onEachShard(context, &Context::coordinatorOf, [list](auto& there) { return listLed<ListedGroups>(there, list); });
  wire::ListGroupsResponse response;
  for (auto& shard : shards) {
    auto listed = co_await shard;
    if (listed) {
      std::ranges::move(*listed, std::back_inserter(response.groups));
    } else {
      response.errorCode = listed.failure().error;
    }
  }
  if (!context.allows(principal, security::onCluster(Operation::describe))) {
    std::erase_if(response.groups, [&](const auto& group) {
      return !context.allows(principal, security::onGroup(Operation::describe, group.groupId));
    });
  }
  co_return response;
}

Co<Result<ClassicGroupDescription>> describeClassicGroup(Context& context, const Principal& principal, std::string id,
                                                         bool withHistory) {
  if (auto allowed = context.authorize(principal, security::onGroup(Operation::describe, id)); !allowed)
    co_return allowed.failure();
  co_return co_await atCoordinator<ClassicGroupDescription>(
      context, id, [id, withHistory](auto& groups, const auto&, auto answer, auto& effects) {
        groups.describe(id, withHistory, std::move(answer), effects);
      });
}

Co<Result<ConsumerGroupDescription>> describeConsumerGroup(Context& context, const Principal& principal, std::string id,
                                                           bool withHistory) {
  if (auto allowed = context.authorize(principal, security::onGroup(Operation::describe, id)); !allowed)
    co_return allowed.failure();
  auto found = co_await atCoordinator<ConsumerGroupDescription>(
      context, id, [id, withHistory](auto& groups, const auto& now, auto answer, auto& effects) {
        groups.describeConsumer(id, withHistory, now, std::move(answer), effects);
      });
  if (!found) co_return found;
  if (auto allowed = authorizeAssignedTopics(context, principal, *found); !allowed) co_return allowed.failure();
  co_return found;
}

Co<Result<void>> deleteGroup(Context& context, const Principal& principal, std::string id) {
  if (auto allowed = context.authorize(principal, security::onGroup(Operation::delete_, id)); !allowed)
    co_return allowed;
  const FormerPositions former = std::make_shared<GroupPositions>();
  const auto deleted = co_await atCoordinator<coordinator::Left>(
      context, id, [id, former](auto& groups, const auto& now, auto answer, auto& effects) {
        readFormerOffsets(groups, id, now, *former);
        groups.deleteGroup(id, std::move(answer), effects);
      });
  context.audit().changed(principal, "DeleteGroups", security::Resource::group(id).toString(), deleted.errorCode());
  if (!deleted) co_return deleted.failure();
  recordGroupDeletion(context, principal, id, *former);
  co_return Result<void>();
}

Co<GroupOffsets> fetchOffsets(Context& context, const Principal& principal, OffsetsQuery query, TopicsBy by,
                              bool requireStable) {
  GroupOffsets response;
  response.groupId = query.groupId;
  response.errorCode = context.authorize(principal, security::onGroup(Operation::describe, query.groupId)).errorCode();
  if (response.errorCode != Error::none) co_return response;
  const bool isOfAllTopics = !query.topics;
  GroupOffsets refused;
  if (query.topics) refused = refuseQueriedTopics(context, principal, *query.topics, by);

  std::vector<std::string> unknown = unknownTopicsIn(query, context.image());
  const auto hasKept = unknown.empty() ? nullptr : std::make_shared<bool>(false);
  auto fetched = co_await atCoordinator<GroupOffsets>(
      context, response.groupId,
      [query = std::move(query), requireStable, hasKept](auto& groups, const auto& now, auto answer, auto& effects) {
        if (hasKept) *hasKept = groups.hasKeptOffsets(query.groupId, now.image);
        groups.fetch(query, requireStable, now, std::move(answer), effects);
      });
  if (fetched && hasKept && *hasKept && !co_await areStillUnknown(context, std::move(unknown)))
    fetched = Error::coordinatorLoadInProgress;
  response.errorCode = fetched ? fetched->errorCode : fetched.errorCode();
  if (!fetched) co_return response;
  response.topics = std::move(fetched->topics);
  std::erase_if(response.topics, [&](const auto& topic) {
    return (by == TopicsBy::id && topic.topicId.isZero()) ||
           (isOfAllTopics && !context.allows(principal, security::onTopic(Operation::describe, topic.name)));
  });
  std::ranges::move(refused.topics, std::back_inserter(response.topics));
  co_return response;
}

Co<wire::OffsetCommitResponse> commitOffsets(Context& context, const Principal& principal,
                                             wire::OffsetCommitRequest request, CommitOptions options) {
  using Committed = wire::OffsetCommitResponse;
  const std::string group = request.groupId;
  const Error denial = context.authorize(principal, security::onGroup(Operation::read, group)).errorCode();
  OffsetSplit<wire::OffsetCommitRequest, Committed> parts(context, principal, std::move(request),
                                                          options.version >= kCommitTopicIdsFrom, denial);
  if (denial != Error::none || (parts.places.empty() && !parts.response.topics.empty()))
    co_return std::move(parts.response);

  if (parts.asked.generationIdOrMemberEpoch < 0 && !parts.places.empty() && context.mayBeLinked(group)) {
    const Result<void> moved = co_await context.admitGroup(group, GroupUse::commit);
    if (!moved) {
      parts.refuse(moved.errorCode());
      co_return std::move(parts.response);
    }
  }
  const std::string detail = options.isReset ? topicNamesOf(parts.asked) : "";
  const auto reset = parts.asked.memberId.empty() ? std::make_shared<OffsetReset>() : nullptr;
  auto commit = [accepted = std::move(parts.asked), options, reset](auto& groups, const auto& now, auto answer,
                                                                    auto& effects) mutable {
    if (reset && looksLikeReset(groups, accepted, options)) *reset = resetOf(groups, accepted, now.image);
    groups.commit(std::move(accepted), options.version, now, std::move(answer), effects);
  };
  auto committed = co_await atCoordinator<Committed>(context, group, std::move(commit));
  bool isRecorded = false;
  if (committed && reset && !reset->after.empty()) {
    for (const auto& topic : committed->topics)
      for (const auto& partition : topic.partitions)
        if (partition.errorCode != Error::none) reset->after.erase({topic.name, partition.partitionIndex});
    isRecorded = recordOffsets(context, principal, group, reset->before, reset->after);
  }
  const auto audit = [&](Error outcome, const std::string& topics) {
    context.audit().changed(principal, "OffsetCommit", security::Resource::group(group).toString(), outcome, topics);
  };
  if (isRecorded) audit(Error::none, topicNamesOf(*committed));
  if (options.isReset) {
    const Error outcome = committed ? firstPartitionError(*committed) : committed.errorCode();
    if (!isRecorded || outcome != Error::none) audit(outcome, detail);
  }
  if (committed)
    parts.take(*committed);
  else
    parts.refuse(committed.failure().error);
  co_return std::move(parts.response);
}

Co<wire::OffsetDeleteResponse> deleteOffsets(Context& context, const Principal& principal,
                                             wire::OffsetDeleteRequest request) {
  using Deleted = wire::OffsetDeleteResponse;
  Deleted response;
  response.errorCode = context.authorize(principal, security::onGroup(Operation::delete_, request.groupId)).errorCode();
  if (response.errorCode != Error::none) co_return response;

  wire::OffsetDeleteRequest accepted{.groupId = request.groupId};
  for (const auto& topic : request.topics) {
    const auto found = findTopic(context, principal, Operation::read, topic.name);
    auto& outcomes = response.topics.emplace_back();
    auto& sent = accepted.topics.emplace_back();
    outcomes.name = sent.name = topic.name;
    for (const auto& partition : topic.partitions) {
      const Error error = locate(found, partition.partitionIndex).error;
      outcomes.partitions.push_back({.partitionIndex = partition.partitionIndex, .errorCode = error});
      if (error == Error::none) sent.partitions.push_back(partition);
    }
  }
  const FormerPositions former = std::make_shared<GroupPositions>();
  auto deleted = co_await atCoordinator<Deleted>(
      context, request.groupId,
      [accepted = std::move(accepted), former](auto& groups, const auto& now, auto answer, auto& effects) {
        readFormerOffsets(groups, accepted.groupId, now, *former);
        groups.deleteOffsets(accepted, now, std::move(answer), effects);
      });
  if (!deleted) {
    response.topics.clear();
    response.errorCode = deleted.failure().error;
  }
  NewOffsets gone;
  for (size_t i = 0; i < response.topics.size(); ++i) {
    auto outcome = deleted->topics[i].partitions.begin();
    for (auto& partition : response.topics[i].partitions) {
      if (partition.errorCode == Error::none) partition.errorCode = (outcome++)->errorCode;
      if (partition.errorCode == Error::none) gone.try_emplace({response.topics[i].name, partition.partitionIndex});
    }
  }
  if (deleted) recordOffsets(context, principal, request.groupId, *former, gone);
  context.audit().changed(principal, "OffsetDelete", security::Resource::group(request.groupId).toString(),
                          deleted ? firstPartitionError(response) : deleted.errorCode(), topicNamesOf(request));
  co_return response;
}

}  // namespace mq::admin
