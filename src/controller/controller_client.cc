#include "controller/controller.h"

namespace mq::controller {
namespace {

// The response of a kind, or what `refused` makes of the failure.
template <class Expected, class Refused>
kj::Promise<Expected> expecting(kj::Promise<Result<Answered>> answer, Refused refused) {
  return answer.then([refused = std::move(refused)](Result<Answered>&& answered) -> Expected {
    if (!answered) return refused(answered.failure());
    return std::get<Expected>(std::move(answered->response));
  });
}

template <class Expected>
kj::Promise<Result<Expected>> resulting(kj::Promise<Result<Answered>> answer) {
  return answer.then([](Result<Answered>&& answered) -> Result<Expected> {
    if (!answered) return answered.failure();
    if constexpr (std::is_void_v<Expected>)
      return {};
    else
      return std::get<Expected>(std::move(answered->response));
  });
}

}  // namespace

ControllerClient ControllerClient::within(int32_t timeoutMs) const {
  ControllerClient limited = *this;
  if (timeoutMs > 0) limited.limit_ = std::clamp<Duration>(timeoutMs * 1ms, 1s, 300s);
  return limited;
}

ControllerClient ControllerClient::by(planner::Author author) const {
  ControllerClient named = *this;
  named.author_ = std::move(author);
  return named;
}

kj::Promise<Result<Answered>> ControllerClient::ask(Request request) {
  return shard_.call(0,
                     [&there = controller_, request = std::move(request), limit = limit_, author = author_]() mutable {
                       return there.ask(std::move(request), limit, std::move(author));
                     });
}

kj::Promise<planner::CreateTopicsResponse> ControllerClient::createTopics(planner::CreateTopicsRequest request) {
  std::vector<std::string> names;
  for (const planner::NewTopic& topic : request.topics) names.push_back(topic.name);
  return expecting<planner::CreateTopicsResponse>(ask(std::move(request)),
                                                  [names = std::move(names)](const Failure& failure) {
                                                    planner::CreateTopicsResponse response;
                                                    for (const std::string& name : names)
                                                      response.topics.push_back({name, failure});
                                                    return response;
                                                  });
}

kj::Promise<planner::DeleteTopicsResponse> ControllerClient::deleteTopics(planner::DeleteTopicsRequest request) {
  std::vector<planner::TopicSelector> topics = request.topics;
  return expecting<planner::DeleteTopicsResponse>(ask(std::move(request)),
                                                  [topics = std::move(topics)](const Failure& failure) {
                                                    planner::DeleteTopicsResponse response;
                                                    for (const planner::TopicSelector& topic : topics) {
                                                      std::optional<std::string> name;
                                                      if (topic.id.isZero()) name = topic.name;
                                                      response.topics.push_back({std::move(name), topic.id, failure});
                                                    }
                                                    return response;
                                                  });
}

kj::Promise<planner::CreatePartitionsResponse> ControllerClient::createPartitions(
    planner::CreatePartitionsRequest request) {
  std::vector<std::string> names;
  for (const planner::NewPartitions& topic : request.topics) names.push_back(topic.topic);
  return expecting<planner::CreatePartitionsResponse>(ask(std::move(request)),
                                                      [names = std::move(names)](const Failure& failure) {
                                                        planner::CreatePartitionsResponse response;
                                                        for (const std::string& name : names)
                                                          response.topics.push_back({name, failure});
                                                        return response;
                                                      });
}

kj::Promise<planner::AlterConfigsResponse> ControllerClient::alterConfigs(planner::AlterConfigsRequest request) {
  std::vector<metadata::ConfigResource> resources;
  for (const auto& resource : request.resources) resources.push_back(resource.resource);
  return expecting<planner::AlterConfigsResponse>(ask(std::move(request)),
                                                  [resources = std::move(resources)](const Failure& failure) {
                                                    planner::AlterConfigsResponse response;
                                                    for (const auto& resource : resources)
                                                      response.resources.push_back({resource, failure});
                                                    return response;
                                                  });
}

kj::Promise<Result<planner::AlterSecurityResponse>> ControllerClient::alterSecurity(
    planner::AlterSecurityRequest request) {
  return resulting<planner::AlterSecurityResponse>(ask(std::move(request)));
}

kj::Promise<Result<void>> ControllerClient::alterLink(planner::AlterLinkRequest request) {
  return resulting<void>(ask(std::move(request)));
}

kj::Promise<planner::ElectLeadersResponse> ControllerClient::electLeaders(planner::ElectLeadersRequest request) {
  std::vector<TopicPartition> partitions = request.partitions;
  return expecting<planner::ElectLeadersResponse>(ask(std::move(request)),
                                                  [partitions = std::move(partitions)](const Failure& failure) {
                                                    planner::ElectLeadersResponse response;
                                                    for (const TopicPartition& partition : partitions)
                                                      response.partitions.push_back({partition, failure});
                                                    return response;
                                                  });
}

kj::Promise<planner::AlterReassignmentsResponse> ControllerClient::alterReassignments(
    planner::AlterReassignmentsRequest request) {
  std::vector<TopicPartition> partitions;
  for (const auto& partition : request.partitions) partitions.push_back(partition.partition);
  return expecting<planner::AlterReassignmentsResponse>(ask(std::move(request)),
                                                        [partitions = std::move(partitions)](const Failure& failure) {
                                                          planner::AlterReassignmentsResponse response;
                                                          for (const TopicPartition& partition : partitions)
                                                            response.partitions.push_back({partition, failure});
                                                          return response;
                                                        });
}

kj::Promise<Result<void>> ControllerClient::updateFeatures(planner::UpdateFeaturesRequest request) {
  return resulting<void>(ask(std::move(request)));
}
kj::Promise<Result<planner::ProducerIdBlock>> ControllerClient::allocateProducerIds() {
  return resulting<planner::ProducerIdBlock>(ask(planner::AllocateProducerIdsRequest()));
}
kj::Promise<Result<elections::RegisteredBroker>> ControllerClient::registerBroker(
    elections::BrokerRegistration registration) {
  return resulting<elections::RegisteredBroker>(ask(std::move(registration)));
}
kj::Promise<Result<planner::AlterPartitionsResponse>> ControllerClient::alterPartitions(
    planner::AlterPartitionsRequest request) {
  return resulting<planner::AlterPartitionsResponse>(ask(std::move(request)));
}

kj::Promise<Result<planner::AlterPartitionsResponse>> ControllerClient::withdrawReplicas(
    planner::WithdrawReplicasRequest request) {
  return resulting<planner::AlterPartitionsResponse>(ask(std::move(request)));
}

kj::Promise<Result<planner::AlterPartitionsResponse>> ControllerClient::alterTier(planner::AlterTierRequest request) {
  return resulting<planner::AlterPartitionsResponse>(ask(std::move(request)));
}

kj::Promise<Result<planner::AlterPartitionsResponse>> ControllerClient::alterHidden(
    planner::AlterHiddenRequest request) {
  return resulting<planner::AlterPartitionsResponse>(ask(std::move(request)));
}

kj::Promise<void> ControllerClient::whenLeadersAreCurrent() {
  return shard_.call(0, [&there = controller_] { return there.whenLeadersAreCurrent(); });
}

}  // namespace mq::controller
