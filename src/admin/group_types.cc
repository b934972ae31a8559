#include "admin/group_types.h"

#include "admin/coordinators.h"
#include "admin/former_offsets.h"
#include "admin/lookup.h"
#include "coordinator/topology.h"

namespace mq::admin {
namespace {

Result<void> checkGroupAccess(Context& context, const Principal& principal, Operation operation, const std::string& id,
                              const std::string& feature) {
  if (auto allowed = context.authorize(principal, security::onGroup(operation, id)); !allowed) return allowed;
  if (auto enabled = requireFeature(context, feature); !enabled) return enabled;
  if (id.empty()) return Failure(Error::invalidGroupId, "The group id is empty.");
  return {};
}

// The refusal does not name the topic, which the principal may not see.
Result<void> authorizeUsedTopic(Context& context, const Principal& principal, const std::string& topic) {
  if (context.authorizer().authorizeUnnamed(principal, security::onTopic(Operation::describe, topic))) return {};
  return Failure(Error::topicAuthorizationFailed,
                 "The group uses a topic on which the permission Describe is missing.");
}

// A partition that was added to one of the group's topics starts at 0, but has no state until the next assignment.
void addNewPartitions(const metadata::Image& image, coordinator::ShareProgress& progress) {
  for (const auto& [id, state] : progress) {  // also visits the entries that it adds
    if (const TopicIdPartition next{id.topic, id.partition + 1}; image.partition(next) != nullptr)
      progress.try_emplace(next, coordinator::ShareState{.start = Offset(0)});
  }
}

// The partitions that a query names, or else all that have a state.
void listSharePartitions(Context& context, const Principal& principal, const ShareOffsetsQuery& query,
                         const coordinator::ShareProgress& progress, ShareOffsets& into) {
  auto add = [&](int32_t index, Error error) {
    into.topics.back().partitions.push_back(
        {.partitionIndex = index, .startOffset = -1, .leaderEpoch = -1, .errorCode = error});
  };
  if (query.topics) {
    for (const auto& named : *query.topics) {
      const auto topic = findTopic(context, principal, Operation::describe, named.topicName);
      into.topics.push_back({named.topicName, topic ? (*topic)->id : TopicId()});
      const bool isUnknown = topic.errorCode() == Error::unknownTopicOrPartition;  // no error: it has no start
      for (const int32_t index : named.partitions) add(index, isUnknown ? Error::none : topic.errorCode());
    }
    return;
  }
  for (const auto& [id, state] : progress) {
    if (into.topics.empty() || into.topics.back().topicId != id.topic) {
      const metadata::TopicRef topic = context.image().topic(id.topic);
      if (topic == nullptr || !context.allows(principal, security::onTopic(Operation::describe, topic->name))) continue;
      into.topics.push_back({topic->name, id.topic});
    }
    add(id.partition, Error::none);
  }
}

}  // namespace

Result<void> requireFeature(const Context& context, const std::string& feature) {
  if (context.image().level(feature) >= 1) return {};
  return failure(Error::unsupportedVersion,
                 "The feature {} is at level 0. Upgrade all nodes and raise it; see: mq help cluster finalize",
                 feature);
}

Co<Result<ShareGroupDescription>> describeShareGroup(Context& context, const Principal& principal, std::string id,
                                                     bool withHistory) {
  if (auto allowed = checkGroupAccess(context, principal, Operation::describe, id, metadata::kShareVersion); !allowed)
    co_return allowed.failure();
  auto found = co_await atCoordinator<wire::ShareGroupDescribeResponse>(
      context, id, [id, withHistory](auto& groups, const auto& now, auto answer, auto& effects) {
        groups.describeShare(id, withHistory, now, std::move(answer), effects);
      });
  if (!found) co_return found.failure();
  for (const auto& member : found->groups.front().members) {
    for (const auto& topic : member.assignment.topicPartitions)
      if (auto allowed = authorizeUsedTopic(context, principal, topic.topicName); !allowed) co_return allowed.failure();
  }
  co_return std::move(found->groups.front());
}

Co<Result<StreamsGroupDescription>> describeStreamsGroup(Context& context, const Principal& principal, std::string id,
                                                         bool withHistory) {
  if (auto allowed = checkGroupAccess(context, principal, Operation::describe, id, metadata::kStreamsVersion); !allowed)
    co_return allowed.failure();
  auto found = co_await atCoordinator<wire::StreamsGroupDescribeResponse>(
      context, id, [id, withHistory](auto& groups, const auto& now, auto answer, auto& effects) {
        groups.describeStreams(id, withHistory, now, std::move(answer), effects);
      });
  if (!found) co_return found.failure();
  for (const auto& part : *found->groups.front().topology->subtopologies) {
    for (const std::string& topic : coordinator::allTopicsOf(part))
      if (auto allowed = authorizeUsedTopic(context, principal, topic); !allowed) co_return allowed.failure();
  }
  co_return std::move(found->groups.front());
}

Co<ShareOffsets> describeShareOffsets(Context& context, const Principal& principal, ShareOffsetsQuery query,
                                      bool withLag) {
  ShareOffsets response{.groupId = query.groupId};
  const Result<void> allowed =
      checkGroupAccess(context, principal, Operation::describe, query.groupId, metadata::kShareVersion);
  if (!allowed && allowed.errorCode() != Error::invalidGroupId) co_return withError(response, allowed.failure());
  auto progress = co_await atCoordinator<coordinator::ShareProgress>(
      context, query.groupId, [id = query.groupId](auto& groups, const auto&, auto answer, auto& effects) {
        groups.shareProgress(id, std::move(answer), effects);
      });
  if (!progress) co_return withError(response, progress.failure());
  addNewPartitions(context.image(), *progress);
  listSharePartitions(context, principal, query, *progress, response);

  using Row = wire::DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponsePartition;
  std::vector<TopicPartition> started;
  std::vector<std::pair<Row*, int64_t>> finished;
  for (auto& topic : response.topics) {
    for (Row& row : topic.partitions) {
      const auto state = progress->find({topic.topicId, row.partitionIndex});
      if (state == progress->end() || state->second.start.value() < 0) continue;
      row.startOffset = state->second.start.value();
      row.leaderEpoch = state->second.leaderEpoch.value();
      started.push_back({topic.topicName, row.partitionIndex});
      finished.emplace_back(&row, state->second.finishedCount);
    }
  }
  if (!withLag || started.empty() || !context.highWatermarks()) co_return response;
  const std::vector<int64_t> ends = co_await context.highWatermarks()(context.shard(), started);
  for (size_t i = 0; i < ends.size(); ++i) {
    const auto [row, count] = finished[i];
    if (ends[i] >= 0) row->lag = std::max(ends[i] - row->startOffset, count) - count;
  }
  co_return response;
}

Co<wire::AlterShareGroupOffsetsResponse> alterShareOffsets(Context& context, const Principal& principal,
                                                           wire::AlterShareGroupOffsetsRequest request) {
  using Response = wire::AlterShareGroupOffsetsResponse;
  const std::string id = request.groupId;
  if (auto allowed = checkGroupAccess(context, principal, Operation::read, id, metadata::kShareVersion); !allowed)
    co_return withError(Response(), allowed.failure());
  Response response;
  coordinator::ShareStarts starts;
  NewOffsets after;
  std::string detail = "topics:";
  for (const auto& named : request.topics) {
    const auto topic = findTopic(context, principal, Operation::read, named.topicName);
    response.responses.push_back({named.topicName, topic ? (*topic)->id : TopicId()});
    if (topic) detail += ' ' + named.topicName;
    for (const auto& partition : named.partitions) {
      const Located located = locate(topic, partition.partitionIndex);
      auto& row = response.responses.back().partitions.emplace_back();
      row = {partition.partitionIndex, located.error};
      if (located.error != Error::none) continue;
      if (partition.startOffset < -1) {
        row = withError(row, {Error::invalidRequest, "The start offset must be -1 or more."});
        continue;
      }
      starts[located.id] = Offset(partition.startOffset);
      after[{named.topicName, partition.partitionIndex}] =
          partition.startOffset < 0 ? std::nullopt : std::optional(partition.startOffset);
    }
  }
  const FormerPositions former = std::make_shared<GroupPositions>();
  const auto reset = co_await atCoordinator<coordinator::Left>(
      context, id, [id, starts = std::move(starts), former](auto& groups, const auto& now, auto answer, auto& effects) {
        readFormerOffsets(groups, id, now, *former);
        former->isShare = true;  // also if the group is new
        groups.resetShareStarts(id, starts, now, std::move(answer), effects);
      });
  context.audit().changed(principal, "AlterShareGroupOffsets", security::Resource::group(id).toString(),
                          reset.errorCode(), detail);
  if (reset) recordOffsets(context, principal, id, *former, after);
  co_return reset ? std::move(response) : withError(Response(), reset.failure());
}

Co<wire::DeleteShareGroupOffsetsResponse> deleteShareOffsets(Context& context, const Principal& principal,
                                                             wire::DeleteShareGroupOffsetsRequest request) {
  using Response = wire::DeleteShareGroupOffsetsResponse;
  const std::string id = request.groupId;
  if (auto allowed = checkGroupAccess(context, principal, Operation::delete_, id, metadata::kShareVersion); !allowed)
    co_return withError(Response(), allowed.failure());
  Response response;
  std::set<TopicId> topics;
  std::string detail = "topics:";
  for (const auto& named : request.topics) {
    const auto topic = findTopic(context, principal, Operation::read, named.topicName);
    response.responses.push_back({named.topicName, topic ? (*topic)->id : TopicId(), topic.errorCode()});
    if (topic && topics.insert((*topic)->id).second) detail += ' ' + named.topicName;
  }
  const FormerPositions former = std::make_shared<GroupPositions>();
  const auto deleted = co_await atCoordinator<std::set<TopicId>>(
      context, id, [id, topics = std::move(topics), former](auto& groups, const auto& now, auto answer, auto& effects) {
        readFormerOffsets(groups, id, now, *former);
        groups.deleteShareStates(id, topics, std::move(answer), effects);
      });
  context.audit().changed(principal, "DeleteShareGroupOffsets", security::Resource::group(id).toString(),
                          deleted.errorCode(), detail);
  if (!deleted) co_return withError(Response(), deleted.failure());
  NewOffsets gone;
  for (const auto& entry : former->offsets)
    if (const auto topic = context.image().topic(entry.first.topic); topic && deleted->contains(topic->id))
      gone.try_emplace(entry.first);
  recordOffsets(context, principal, id, *former, gone);
  for (auto& row : response.responses) {
    if (row.errorCode == Error::none && !deleted->contains(row.topicId))
      row = withError(row, {Error::unknownTopicOrPartition, "The group has no offsets in this topic."});
  }
  co_return response;
}

}  // namespace mq::admin
