#include "admin/enforced_configs.h"
#include "admin/topics.h"
#include "kafka/handlers/handlers.h"
#include "kafka/handlers/mutation_quota.h"
#include "kafka/handlers/own_settings.h"
#include "kafka/server.h"
#include "wire/create_topics_request.h"
#include "wire/create_topics_response.h"

namespace mq::kafka {

namespace {

planner::NewTopic wanted(wire::CreateTopicsRequest::CreatableTopic&& asked) {
  planner::NewTopic topic{
      .name = std::move(asked.name), .partitions = asked.numPartitions, .replicationFactor = asked.replicationFactor};
  for (const auto& assignment : asked.assignments) {
    auto& into = topic.assignments.emplace_back();
    into.partition = assignment.partitionIndex;
    for (int32_t broker : assignment.brokerIds) into.replicas.push_back(NodeId(broker));
  }
  for (auto& config : asked.configs) topic.configs.push_back({std::move(config.name), std::move(config.value)});
  return topic;
}

void describe(const Request& request, const planner::CreatedTopic& created,
              wire::CreateTopicsResponse::CreatableTopicResult& into) {
  into.topicId = created.id;
  into.errorMessage.reset();
  if (!request.server.allows(request.session.principal,
                             security::onTopic(security::Operation::describeConfigs, into.name))) {
    into.topicConfigErrorCode = Error::topicAuthorizationFailed;
    return;
  }
  into.numPartitions = created.partitions;
  into.replicationFactor = created.replicationFactor;
  std::vector<config::Entry> entries =
      admin::enforcedTopicConfigs(request.server, created.configs, static_cast<size_t>(created.replicationFactor));
  shieldOwnSettings(request.session, entries);
  for (auto& entry : entries) {
    into.configs->push_back({.name = std::move(entry.name),
                             .value = std::move(entry.value),
                             .readOnly = entry.readOnly,
                             .configSource = static_cast<int8_t>(entry.source),
                             .isSensitive = entry.secret});
  }
}

}  // namespace

Co<wire::CreateTopicsResponse> createTopics(Request& request, wire::CreateTopicsRequest asked) {
  constexpr size_t kUnlistedTopicsMax = 16;  // the response has all settings of each
  if (asked.topics.size() > kUnlistedTopicsMax) co_await admitListing(request);
  planner::CreateTopicsRequest wish{.validateOnly = asked.validateOnly};
  for (auto& topic : asked.topics) wish.topics.push_back(wanted(std::move(topic)));
  MutationQuota quota(request, /*strictFrom=*/6);
  auto created = co_await admin::createTopics(request.server, request.session.principal, std::move(wish),
                                              {.timeoutMs = asked.timeoutMs, .admit = quota.admission()});
  for (const auto& topic : created.topics) {
    if (!topic.result) quota.failed(topic.name);
  }
  quota.settle();

  wire::CreateTopicsResponse response;
  for (const auto& topic : created.topics) {
    auto& into = response.topics.emplace_back();
    into.name = topic.name;
    if (topic.result) {
      describe(request, *topic.result, into);
    } else {
      into.errorCode = topic.result.failure().error;
      into.errorMessage = topic.result.failure().message;
    }
  }
  co_return response;
}

}  // namespace mq::kafka
