#include "kafka/handlers/group_types.h"

#include "admin/group_types.h"
#include "config/group_settings.h"
#include "coordinator/streams_group.h"
#include "kafka/handlers/group.h"
#include "kafka/handlers/mutation_quota.h"

namespace mq::kafka {
namespace {

Result<void> admitHeartbeat(const Request& request, const std::string& group, const std::vector<std::string>& topics,
                            const std::string& feature) {
  if (auto allowed = authorizeGroup(request, group); !allowed) return allowed;
  for (const std::string& name : topics) {
    if (auto topic = findTopic(request, name); topic.errorCode() == Error::topicAuthorizationFailed)
      return topic.failure();
  }
  if (auto enabled = admin::requireFeature(request.server, feature); !enabled) return enabled;
  if (group.empty()) return Failure(Error::invalidRequest, "GroupId can't be empty.");
  return {};
}

template <class Described, class Message, class Describe>
Co<Described> describeEachGroup(Request& request, Message message, Describe describe) {
  using Group = Described::DescribedGroup;
  dropRepeats(message.groupIds);
  std::vector<Co<Result<Group>>> pending;
  pending.reserve(message.groupIds.size());
  for (const std::string& id : message.groupIds)
    pending.push_back(describe(request.server, request.session.principal, id, message.includeHistory));
  Described response;
  for (size_t i = 0; i < pending.size(); ++i) {
    Result<Group> group = co_await pending[i];
    const std::string& id = message.groupIds[i];
    if (group && message.includeAuthorizedOperations)
      group->authorizedOperations = authorizedOperations(request, security::Resource::group(id));
    response.groups.push_back(group ? std::move(*group) : admin::withError(Group{.groupId = id}, group.failure()));
  }
  co_return response;
}

// A worker needs these two before it creates a group, and Read on a group does not allow DescribeConfigs.
void addWorkerSettings(const Request& request, wire::ShareGroupDescribeResponse::DescribedGroup& group) {
  const auto own = request.server.image().configs({metadata::ResourceType::group, group.groupId});
  const auto settings = config::resolveShareGroup(config::GroupLimits::of(request.server.settings()), *own);
  group.settings = {{"share.auto.offset.reset", settings.offsetReset.text},
                    {"share.retry.backoff.ms", std::to_string(settings.retryBackoffMs)}};
  for (auto& setting : group.settings) setting.isOwn = own->contains(setting.name);
}

// Creates the missing internal topics as the member. The status of the response names the first failure.
Co<void> createStreamsTopics(Request& request, coordinator::StreamsHeartbeat& heartbeat) {
  planner::CreateTopicsRequest creation;
  for (const auto& topic : heartbeat.missingTopics) {
    creation.topics.push_back({.name = topic.name, .partitions = topic.partitions});
    if (topic.replicationFactor != 0) creation.topics.back().replicationFactor = topic.replicationFactor;
    for (const auto& config : topic.topicConfigs) creation.topics.back().configs.push_back({config.key, config.value});
  }
  MutationQuota quota(request, /*strictFrom=*/0);
  const admin::TopicChangeOptions options{heartbeat.retryIntervalMs, quota.admission()};
  const auto created =
      co_await admin::createTopics(request.server, request.session.principal, std::move(creation), options);
  std::string reason;
  for (const auto& [name, result] : created.topics) {
    if (result) continue;
    quota.failed(name);
    if (reason.empty() && result.errorCode() != Error::topicAlreadyExists)
      reason = fmt::format(" Creating {} failed with {}: {}", name, result.errorCode(), result.failure().message);
  }
  quota.settle();
  if (!reason.empty()) heartbeat.response.heartbeatIntervalMs = heartbeat.retryIntervalMs;
  for (auto& status : *heartbeat.response.status) {
    if (status.statusCode == static_cast<int8_t>(coordinator::StreamsStatus::missingInternalTopics))
      status.statusDetail += reason;
  }
}

}  // namespace

Co<wire::ShareGroupHeartbeatResponse> shareGroupHeartbeat(Request& request, wire::ShareGroupHeartbeatRequest message) {
  using Heartbeat = wire::ShareGroupHeartbeatResponse;
  const std::string group = message.groupId;
  const Result<void> admitted = admitHeartbeat(
      request, group, message.subscribedTopicNames.value_or(std::vector<std::string>()), metadata::kShareVersion);
  if (!admitted) co_return admin::withError(Heartbeat(), admitted.failure());
  auto step = [caller = callerOf(request), message = std::move(message)](auto& groups, const auto& now, auto answer,
                                                                         auto& effects) {
    groups.shareHeartbeat(caller, message, now, std::move(answer), effects);
  };
  auto result = co_await atCoordinator<Heartbeat>(request.server, group, std::move(step));
  co_return result ? std::move(*result) : admin::withError(Heartbeat(), result.failure());
}

Co<wire::StreamsGroupHeartbeatResponse> streamsGroupHeartbeat(Request& request,
                                                              wire::StreamsGroupHeartbeatRequest message) {
  using Heartbeat = wire::StreamsGroupHeartbeatResponse;
  const std::string group = message.groupId;
  std::vector<std::string> topics;
  if (message.topology) {
    for (const auto& part : message.topology->subtopologies)
      std::ranges::move(coordinator::allTopicsOf(part), std::back_inserter(topics));
  }
  const Result<void> admitted = admitHeartbeat(request, group, topics, metadata::kStreamsVersion);
  if (!admitted) co_return admin::withError(Heartbeat(), admitted.failure());
  if (message.memberEpoch == 0 && request.server.mayBeLinked(group)) {
    const Result<void> moved = co_await request.server.admitGroup(group, admin::GroupUse::join);
    if (!moved) co_return admin::withError(Heartbeat(), moved.failure());
  }
  auto step = [caller = callerOf(request), message = std::move(message)](auto& groups, const auto& now, auto answer,
                                                                         auto& effects) {
    groups.streamsHeartbeat(caller, message, now, std::move(answer), effects);
  };
  auto result = co_await atCoordinator<coordinator::StreamsHeartbeat>(request.server, group, std::move(step));
  if (!result) co_return admin::withError(Heartbeat(), result.failure());
  // The group's topology can have other topics than the request. The refusal must not name them either.
  if (const Result<void> allowed = admitHeartbeat(request, group, result->namedTopics, metadata::kStreamsVersion);
      !allowed)
    co_return admin::withError(Heartbeat(), Failure(allowed.errorCode()));
  if (!result->missingTopics.empty()) co_await createStreamsTopics(request, *result);
  co_return std::move(result->response);
}

Co<wire::ShareGroupDescribeResponse> shareGroupDescribe(Request& request, wire::ShareGroupDescribeRequest message) {
  const bool wantsSettings = message.includeSettings;
  auto response = co_await describeEachGroup<wire::ShareGroupDescribeResponse>(request, std::move(message),
                                                                               admin::describeShareGroup);
  for (auto& group : response.groups)
    if (wantsSettings && (group.errorCode == Error::none || group.errorCode == Error::groupIdNotFound))
      addWorkerSettings(request, group);
  co_return response;
}

Co<wire::StreamsGroupDescribeResponse> streamsGroupDescribe(Request& request,
                                                            wire::StreamsGroupDescribeRequest message) {
  constexpr int8_t kNotStored = 1;
  const bool wantsDescription = message.includeTopologyDescription;
  auto response = co_await describeEachGroup<wire::StreamsGroupDescribeResponse>(request, std::move(message),
                                                                                 admin::describeStreamsGroup);
  for (auto& group : response.groups)
    if (wantsDescription && group.errorCode == Error::none) group.topologyDescriptionStatus = kNotStored;
  co_return response;
}

Co<wire::DescribeShareGroupOffsetsResponse> describeShareGroupOffsets(Request& request,
                                                                      wire::DescribeShareGroupOffsetsRequest message) {
  dropRepeats(message.groups, &admin::ShareOffsetsQuery::groupId);
  std::vector<Co<admin::ShareOffsets>> pending;
  pending.reserve(message.groups.size());
  for (auto& query : message.groups)
    pending.push_back(
        admin::describeShareOffsets(request.server, request.session.principal, std::move(query), request.version >= 1));
  wire::DescribeShareGroupOffsetsResponse response;
  for (auto& group : pending) response.groups.push_back(co_await group);
  co_return response;
}

Co<wire::AlterShareGroupOffsetsResponse> alterShareGroupOffsets(Request& request,
                                                                wire::AlterShareGroupOffsetsRequest message) {
  return admin::alterShareOffsets(request.server, request.session.principal, std::move(message));
}

Co<wire::DeleteShareGroupOffsetsResponse> deleteShareGroupOffsets(Request& request,
                                                                  wire::DeleteShareGroupOffsetsRequest message) {
  return admin::deleteShareOffsets(request.server, request.session.principal, std::move(message));
}

wire::StreamsGroupTopologyDescriptionUpdateResponse streamsGroupTopologyDescriptionUpdate(
    Request& request, wire::StreamsGroupTopologyDescriptionUpdateRequest message) {
  const Result<void> allowed = authorizeGroup(request, message.groupId);
  return admin::withError(
      wire::StreamsGroupTopologyDescriptionUpdateResponse(),
      allowed ? Failure(Error::unsupportedVersion, "mq does not store topology descriptions.") : allowed.failure());
}

}  // namespace mq::kafka
