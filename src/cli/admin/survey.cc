#include "cli/admin/survey.h"

#include <algorithm>
#include <chrono>
#include <future>

#include "admin/topic_order.h"
#include "api/controller_survey.h"
#include "base/address.h"
#include "cli/admin/balance_admin.h"
#include "cli/admin/route_client.h"
#include "cli/client/cluster_admin.h"
#include "cli/client/config_admin.h"
#include "cli/client/partition_admin.h"
#include "cli/flag_values.h"
#include "cli/output.h"
#include "monitor/rules/diagnosis.h"
#include "wire/api_versions_request.h"
#include "wire/api_versions_response.h"
#include "wire/describe_cluster_request.h"
#include "wire/describe_configs_request.h"
#include "wire/describe_quorum_request.h"
#include "wire/describe_topic_partitions_request.h"
#include "wire/describe_topic_partitions_response.h"

namespace mq::cli {
namespace {

// Longer than a broker waits for its own shards, and than a controller election takes.
constexpr std::chrono::milliseconds kSurveyTimeout{5000};
constexpr size_t kTopicsPerRequest = 500;

ClientOptions withSurveyTimeout(ClientOptions options) {
  options.timeout = std::min(options.timeout, kSurveyTimeout);
  return options;
}

// The message that `request` fails with, if it does.
template <class Fn>
std::optional<std::string> errorMessageOf(Fn request) {
  try {
    request();
  } catch (const CommandError& error) {
    return error.message;
  }
  return std::nullopt;
}

template <class Request>
bool isServedBy(Client& client) {
  return client.versionOf(Request::kApiKey, Request::kVersionMin, Request::kVersionMax) >= 0;
}

// Kafka ignores the tagged field and reports none.
std::vector<metrics::Condition> requestConditions(Client& client) {
  std::vector<metrics::Condition> conditions;
  if (!isServedBy<wire::DescribeClusterRequest>(client)) return conditions;
  auto response = client.call(wire::DescribeClusterRequest{.includeConditions = true});
  if (response.errorCode == Error::clusterAuthorizationFailed)
    conditions.push_back(admin::conditionText(admin::ConditionId::denied));
  conditions.reserve(response.conditions.size());
  for (auto& told : response.conditions)
    conditions.push_back({std::move(told.name), told.isProblem, std::move(told.summary), std::move(told.items)});
  return conditions;
}

void requestVersions(Client& client, NodeFacts& node) {
  wire::ApiVersionsRequest request;
  request.clientSoftwareName = "mq";
  request.clientSoftwareVersion = "doctor";
  const auto response = client.call(request);
  for (const auto& api : response.apiKeys) node.apis[api.apiKey] = {api.minVersion, api.maxVersion};
  for (const auto& feature : response.supportedFeatures)
    node.features[feature.name] = {feature.minVersion, feature.maxVersion};
  for (const auto& feature : response.finalizedFeatures) node.finalized[feature.name] = feature.maxVersionLevel;
}

void requestSettingsToCompare(Client& client, NodeFacts& node) {
  const std::vector<std::string> keys = admin::settingsToCompare();
  for (const auto& config : describeSettings(client, {kBrokerResource, std::to_string(node.id)}, keys).configs)
    if (!config.isSensitive) node.settings[config.name] = config.value.value_or("");
}

void surveyBroker(NodeFacts& node, const std::string& clusterId, ClientOptions options, SurveyDepth depth) {
  options.brokers = {node.address};
  options.node = clusterId.empty() ? -1 : node.id;
  options.takesDetour = false;  // other clients need the advertised address
  Client client(std::move(options));
  node.unreachable = errorMessageOf([&] {
    requestVersions(client, node);
    if (depth != SurveyDepth::address) node.conditions = requestConditions(client);
  });
  if (node.unreachable) {
    // Keeps the reason alone: the report adds the address and its own advice.
    std::string& why = *node.unreachable;
    why.erase(std::min(why.find("; "), why.size()));
    if (size_t at = why.find(node.address + ": "); at != why.npos) why.erase(0, at + node.address.size() + 2);
    return;
  }
  if (depth != SurveyDepth::everything) return;
  // These may be denied, or not be served by another kind of broker.
  std::ignore = errorMessageOf([&] {
    wire::DescribeLogDirsRequest request;
    request.topics.emplace();  // no topics: only the directories
    for (const auto& row : client.call(request).results)
      node.directories.push_back({row.logDir, row.errorCode, row.totalBytes, row.usableBytes});
  });
  node.isDrained = isKnownDrained(client, node.id);
  std::ignore = errorMessageOf([&] { node.isCordoned = brokerSetting(client, node.id, "cordoned.log.dirs") == "*"; });
  std::ignore = errorMessageOf([&] { requestSettingsToCompare(client, node); });
}

void requestMinInSync(Client& client, std::span<TopicFacts> topics) {
  wire::DescribeConfigsRequest request;
  for (const TopicFacts& topic : topics) {
    auto& row = request.resources.emplace_back();
    row.resourceType = kTopicResource;
    row.resourceName = topic.name;
    row.configurationKeys = std::vector<std::string>{"min.insync.replicas"};
  }
  for (const auto& result : client.call(request).results) {
    auto topic = std::ranges::find(topics, result.resourceName, &TopicFacts::name);
    for (const auto& config : result.configs)
      if (topic != topics.end() && config.name == "min.insync.replicas" && config.value)
        topic->minInSync = static_cast<int32_t>(integerOf(*config.value).value_or(0));
  }
}

void requestEligible(Client& client, TopicFacts& topic) {
  wire::DescribeTopicPartitionsRequest request;
  request.topics.push_back({.name = topic.name});
  request.responsePartitionLimit = 2000;
  request.cursor.reset();
  for (int32_t from = 0;;) {
    const auto response = client.call(request);
    for (const auto& described : response.topics) {
      for (const auto& partition : described.partitions) {
        auto into = std::ranges::find(topic.partitions, partition.partitionIndex, &PartitionFacts::index);
        if (into != topic.partitions.end() && partition.eligibleLeaderReplicas)
          into->eligible = *partition.eligibleLeaderReplicas;
      }
    }
    if (!response.nextCursor || response.nextCursor->partitionIndex <= from) return;
    from = response.nextCursor->partitionIndex;
    request.cursor.emplace();
    request.cursor->topicName = topic.name;
    request.cursor->partitionIndex = from;
  }
}

void surveyQuorum(const ClientOptions& options, SurveyDepth depth, Facts& facts) try {
  facts.noQuorum = monitor::reportedQuorumLoss(facts);
  if (facts.noQuorum) return;
  // The active controller responds only after a majority has confirmed it, so this notices a loss that no broker knows
  // of yet. The client is its own, since the response may come late or never.
  Client client(withSurveyTimeout(options));
  if (!isServedBy<wire::DescribeQuorumRequest>(client)) return;
  QuorumFacts quorum{.asked = wallClockMs()};
  const Quorum state = describeQuorum(client);
  quorum.answered = wallClockMs();
  quorum.leader = state.leaderId;
  quorum.highWatermark = state.highWatermark;
  for (const auto& voter : state.currentVoters) {
    quorum.voters.push_back({voter.replicaId, voter.logEndOffset, voter.lastFetchTimestamp});
    if (voter.replicaId == state.leaderId) quorum.leaderNow = voter.lastFetchTimestamp;
  }
  facts.quorum = std::move(quorum);
} catch (const CommandError& error) {
  if (error.exitCode == exitDenied && depth == SurveyDepth::everything) throw;
  if (error.exitCode != exitDenied) facts.noQuorum = error.message;
}

std::vector<TopicFacts> topicFactsOf(const wire::MetadataResponse& metadata) {
  std::vector<TopicFacts> topics;
  for (const auto& topic : metadata.topics) {
    TopicFacts& into = topics.emplace_back();
    into.name = topic.name.value_or("");
    into.isInternal = topic.isInternal;
    for (const auto& partition : topic.partitions)
      into.partitions.push_back({.index = partition.partitionIndex,
                                 .leader = partition.leaderId,
                                 .replicas = partition.replicaNodes,
                                 .inSync = partition.isrNodes});
  }
  admin::moveInternalLast(topics, [](const TopicFacts& topic) { return topic.isInternal; });
  return topics;
}

void requestReassignments(const ClientOptions& options, Facts& facts) {
  Client client(withSurveyTimeout(options));
  for (const auto& moving : movesUnderWay(client)) {
    const auto topic = std::ranges::find(facts.topics, moving.name, &TopicFacts::name);
    if (topic == facts.topics.end()) continue;
    for (const auto& move : moving.partitions) {
      const auto into = std::ranges::find(topic->partitions, move.partitionIndex, &PartitionFacts::index);
      if (into == topic->partitions.end()) continue;
      into->adding = move.addingReplicas;
      into->removing = move.removingReplicas;
    }
  }
}

void requestOwnMoves(const ClientOptions& options, Facts& facts) {
  const auto lacksReplica = [](const PartitionFacts& one) { return one.inSync.size() < one.replicas.size(); };
  if (std::ranges::none_of(
          facts.topics, [&](const TopicFacts& topic) { return std::ranges::any_of(topic.partitions, lacksReplica); }))
    return;
  Client client(withSurveyTimeout(options));
  for (const auto& [name, target] : ownMovesOf(client)) {
    const auto topic = std::ranges::find(facts.topics, name.topic, &TopicFacts::name);
    if (topic == facts.topics.end()) continue;
    const auto into = std::ranges::find(topic->partitions, name.partition, &PartitionFacts::index);
    if (into == topic->partitions.end() || std::ranges::count(into->replicas, target) == 0) continue;
    into->adding = {target};
    into->isBalancing = true;
  }
}

void surveyTopicDetails(Client& client, Facts& facts) {
  for (std::span<TopicFacts> left(facts.topics); !left.empty();) {
    const size_t count = std::min(left.size(), kTopicsPerRequest);
    requestMinInSync(client, left.first(count));
    left = left.subspan(count);
  }
  for (TopicFacts& topic : facts.topics) {
    const bool isOffline = std::ranges::any_of(topic.partitions, [](const auto& one) { return one.leader < 0; });
    // After one failure the other topics would fail or time out as well.
    if (isOffline && errorMessageOf([&] { requestEligible(client, topic); })) return;
  }
}

}  // namespace

std::vector<NodeFacts> surveyControllers(Client& client) try {
  const auto answer = tryRoute(client, std::string(api::kControllerSurveyRoute), OutputJson::object());
  return api::controllersIn(answer ? jsonLine(*answer) : "");
} catch (const CommandError&) {
  return {};
}

bool isKnownDrained(Client& client, int32_t broker) try {
  return brokerSetting(client, broker, kDrained) == "true";
} catch (const CommandError&) {
  return false;
}

std::map<std::string, std::vector<std::string>> surveyClusterIds(const ClientOptions& options) {
  const auto requestId = [&](const std::string& address) {
    ClientOptions one = withSurveyTimeout(options);
    one.brokers = {address};
    one.cluster = nullptr;
    const std::vector<std::string> noTopics;
    std::string id;
    std::ignore = errorMessageOf([&] { id = Client(one).metadata(&noTopics).clusterId.value_or(""); });
    return id;
  };
  std::map<std::string, std::future<std::string>> running;
  for (const std::string& address : options.brokers)
    running[address] = std::async(std::launch::async | std::launch::deferred, requestId, address);
  std::map<std::string, std::vector<std::string>> addresses;
  for (auto& [address, id] : running) addresses[id.get()].push_back(address);
  addresses.erase("");
  return addresses;
}

void surveyBrokers(const ClientOptions& options, SurveyDepth depth, Facts& facts) {
  const ClientOptions limited = withSurveyTimeout(options);
  std::vector<std::future<void>> running;
  running.reserve(facts.nodes.size());
  for (NodeFacts& node : facts.nodes)
    running.push_back(std::async(std::launch::async | std::launch::deferred, surveyBroker, std::ref(node),
                                 facts.clusterId, limited, depth));
  for (auto& one : running) one.get();
}

Facts surveyCluster(Client& client, const ClientOptions& options, SurveyDepth depth) {
  Facts facts{.flags = options.flags()};
  const auto add = [&](int32_t id, const auto& broker, bool isFenced) {
    facts.nodes.push_back({id, Address{broker.host, static_cast<uint16_t>(broker.port)}.toString(), isFenced});
    facts.nodes.back().rack = broker.rack;
  };
  const bool isDeep = depth == SurveyDepth::everything;
  if (isDeep && isServedBy<wire::DescribeClusterRequest>(client)) {
    const auto cluster = describeCluster(client);
    for (const auto& broker : cluster.brokers) add(broker.brokerId, broker, broker.isFenced);
  }
  const auto metadata = client.metadata(nullptr);  // second, so that it shows what a fenced broker has caused
  facts.topics = topicFactsOf(metadata);
  facts.clusterId = metadata.clusterId.value_or("");
  if (facts.nodes.empty())
    for (const auto& broker : metadata.brokers) add(broker.nodeId, broker, false);
  // The only broker is asked where it was reached: inside a container its advertised address may not work.
  if (!isDeep && facts.nodes.size() == 1) {
    facts.nodes.front().address = client.where();
    facts.clusterId.clear();  // a fenced broker may have answered there
  }
  auto controllers = std::async(isDeep ? std::launch::async | std::launch::deferred : std::launch::deferred, [&] {
    Client own(withSurveyTimeout(options));
    return surveyControllers(own);
  });
  surveyBrokers(options, depth, facts);
  surveyQuorum(options, depth, facts);
  if (isDeep) facts.controllers = controllers.get();
  if (isDeep && !facts.noQuorum) std::ignore = errorMessageOf([&] { requestReassignments(options, facts); });
  if (!facts.noQuorum) std::ignore = errorMessageOf([&] { requestOwnMoves(options, facts); });
  if (isDeep) surveyTopicDetails(client, facts);
  // Kafka reports no conditions, so only min.insync.replicas tells which partitions reject writes.
  const auto lacksReplica = [](const TopicFacts& topic) {
    return std::ranges::any_of(topic.partitions,
                               [](const auto& one) { return one.inSync.size() < one.replicas.size(); });
  };
  if (depth == SurveyDepth::conditions && std::ranges::any_of(facts.topics, lacksReplica))
    std::ignore = errorMessageOf([&] { surveyTopicDetails(client, facts); });
  return facts;
}

}  // namespace mq::cli
