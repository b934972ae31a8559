#include "cli/client/topic_layout.h"

#include "cli/client/failover.h"
#include "cli/client/partition_sizes.h"
#include "cli/flag_values.h"
#include "cli/output.h"
#include "planner/topic_limits.h"
#include "wire/describe_configs_request.h"
#include "wire/describe_configs_response.h"
#include "wire/list_partition_reassignments_request.h"
#include "wire/list_partition_reassignments_response.h"

namespace mq::cli {
namespace {

constexpr int8_t kSetOnTopic = 1;

// A limit stores its bound in place of a retention that the original inherits. The copy would then lose records.
void refuseShorterRetention(const auto& validated, const TopicLayout& layout) {
  if (!validated.configs) return;
  for (const auto& config : *validated.configs) {
    const auto original = layout.settings.find(config.name);
    if ((config.name != "retention.ms" && config.name != "retention.bytes") || config.configSource != kSetOnTopic ||
        original == layout.settings.end())
      continue;
    const auto lengthOf = [](const std::string& text) { return static_cast<uint64_t>(integerOf(text).value_or(-1)); };
    if (lengthOf(config.value.value_or("")) < lengthOf(original->second))
      fail(exitFailed, "a limit would give topic {} {}={} in place of {}, so it could lose records; raise the limit",
           quoteShort(validated.name), config.name, *config.value, original->second);
  }
}

// A copy that no limit gives a bound of its own gets that of the original as a setting.
void addBounds(wire::CreateTopicsRequest::CreatableTopic& copy, const auto& validated, const TopicLayout& layout) {
  for (const auto& [name, value] : layout.settings) {
    const auto isGiven = [&](const auto& config) {
      return config.name == name && (config.configSource == kSetOnTopic || config.value == value);
    };
    if (layout.bounds.contains(name) && !(validated.configs && std::ranges::any_of(*validated.configs, isGiven)))
      copy.configs.push_back({.name = name, .value = value});
  }
}

}  // namespace

size_t TopicLayout::batchBytesMax() const {
  constexpr int64_t kDefault = 1048588;
  const auto found = settings.find("max.message.bytes");
  return static_cast<size_t>(found == settings.end() ? kDefault : integerOf(found->second).value_or(kDefault));
}

void dropLeavingReplicas(Client& client, wire::MetadataResponse& metadata) {
  constexpr int32_t kTimeoutMs = 2000;                      // without a quorum, the broker waits that long
  std::map<TopicPartition, std::vector<int32_t>*> lagging;  // a move ends when all replicas are in sync
  for (auto& topic : metadata.topics)
    for (auto& partition : topic.partitions)
      if (partition.isrNodes.size() < partition.replicaNodes.size())
        lagging[{topic.name.value_or(""), partition.partitionIndex}] = &partition.replicaNodes;
  using Request = wire::ListPartitionReassignmentsRequest;
  if (lagging.empty() || client.versionOf<Request>() < 0 || !mayDescribeCluster(client)) return;
  for (const auto response = client.call(Request{.timeoutMs = kTimeoutMs}); const auto& topic : response.topics) {
    for (const auto& moving : topic.partitions) {
      const auto replicas = lagging.find({topic.name, moving.partitionIndex});
      if (replicas == lagging.end()) continue;
      *replicas->second = moving.replicas;
      for (const int32_t broker : moving.removingReplicas) std::erase(*replicas->second, broker);
    }
  }
}

std::optional<TopicLayout> findLayout(Client& client, const std::string& topic, bool countsReplicas) {
  const std::vector<std::string> names = {topic};
  wire::MetadataResponse metadata = client.metadata(&names);
  if (countsReplicas) dropLeavingReplicas(client, metadata);
  const auto& found = metadata.topics;
  if (found.empty() || found[0].errorCode == Error::unknownTopicOrPartition) return std::nullopt;
  refusePartitionAsTopic(client, topic, found[0].errorCode);
  if (!isRetriable(found[0].errorCode)) failOnError("topic " + quoteShort(topic), found[0].errorCode);
  TopicLayout layout;
  if (const auto& partitions = found[0].partitions; !partitions.empty()) {
    layout.partitions = static_cast<int32_t>(partitions.size());
    layout.replicas = static_cast<int16_t>(partitions[0].replicaNodes.size());
  }
  using Request = wire::DescribeConfigsRequest;
  if (client.versionOf<Request>() < 0) return layout;
  Request request{.includeSynonyms = true};
  request.resources.push_back(
      {.resourceType = kTopicResource, .resourceName = topic, .configurationKeys = std::nullopt});
  for (auto response = client.call(request); const auto& result : response.results) {
    layout.settingsError = result.errorCode;
    for (const auto& config : result.configs) {
      if (!config.value) continue;
      layout.settings[config.name] = *config.value;
      if (config.configSource == kSetOnTopic) layout.ownSettings.insert(config.name);
      if (!config.synonyms.empty() && config.synonyms.front().name == planner::kLimitSynonym)
        layout.bounds.insert(config.name);
    }
  }
  return layout;
}

static bool existsAsRequested(Client& client, const wire::CreateTopicsRequest::CreatableTopic& wanted) {
  TopicLayout layout = retryDuringFailover(client, [&] {
    auto found = findLayout(client, wanted.name);
    if (!found) failOrRetry("topic " + quoteShort(wanted.name), Error::leaderNotAvailable);
    return *found;
  });
  return (wanted.numPartitions < 0 || wanted.numPartitions == layout.partitions) &&
         (wanted.replicationFactor < 0 || wanted.replicationFactor == layout.replicas) &&
         layout.ownSettings.size() == wanted.configs.size() &&
         std::ranges::all_of(wanted.configs, [&](const auto& one) { return layout.settings[one.name] == one.value; });
}

wire::CreateTopicsResponse createTopics(Client& client, wire::CreateTopicsRequest request) {
  // The trial tells which topics existed before. After a lost response, nothing else would.
  const bool isDryRun = std::exchange(request.validateOnly, true);
  request.timeoutMs = client.brokerTimeoutMs();
  bool isRepeated = false;
  auto response = callController(client, request, isRepeated);
  std::map<std::string, wire::CreateTopicsResponse::CreatableTopicResult*> valid;
  for (auto& result : response.topics)
    if (result.errorCode == Error::none) valid[result.name] = &result;
  if (isDryRun || valid.empty()) return response;

  request.validateOnly = false;
  std::erase_if(request.topics, [&](const auto& topic) { return !valid.contains(topic.name); });
  for (auto created = callController(client, request, isRepeated); auto& result : created.topics) {
    if (isRepeated && result.errorCode == Error::topicAlreadyExists) {
      const auto isIt = [&](const auto& topic) {
        return topic.name == result.name && existsAsRequested(client, topic);
      };
      if (std::ranges::any_of(request.topics, isIt)) continue;
      result.errorMessage = "a response was lost; the topic now exists, but does not show the requested settings";
    }
    *valid.at(result.name) = result;
  }
  return response;
}

bool createTopic(Client& client, const std::string& topic, const TopicLayout& layout, bool isDryRun) {
  wire::CreateTopicsRequest request{.validateOnly = isDryRun || !layout.settings.empty()};
  request.topics.push_back({.name = topic, .numPartitions = layout.partitions, .replicationFactor = layout.replicas});
  for (const std::string& name : layout.ownSettings)
    request.topics[0].configs.push_back({.name = name, .value = layout.settings.at(name)});
  const auto send = [&] {
    auto answers = createTopics(client, request).topics;
    if (answers.empty()) fail(exitFailed, "topic {}: {} returned no result", quoteShort(topic), client.where());
    const Error error = answers[0].errorCode;
    if (error != Error::topicAlreadyExists)
      failOnError(fmt::format("topic {} could not be created", quoteShort(topic)), error, answers[0].errorMessage);
    if (error == Error::none && request.validateOnly) {
      refuseShorterRetention(answers[0], layout);
      addBounds(request.topics[0], answers[0], layout);
    }
    return error == Error::none;
  };
  if (!send()) return false;
  return isDryRun || !std::exchange(request.validateOnly, false) || send();
}

std::string adviceOnPartition(Client& client, const std::string& name) {
  const size_t sign = name.find_last_of("-:");
  const auto number = naturalOf<int32_t>(name.substr(sign + 1));
  if (sign == std::string::npos || !number) return "";
  for (const auto& topic : client.metadata(nullptr).topics)
    if (topic.name == name.substr(0, sign) && *number < std::ssize(topic.partitions))
      return fmt::format(
          "{0} is no topic; for partition {2} of {1}, write {1} -p {2} or {1}:{2}, as the command's --help shows",
          quoteShort(name), name.substr(0, sign), *number);
  return "";
}

void refusePartitionAsTopic(Client& client, const std::string& name, Error error) {
  if (error != Error::unknownTopicOrPartition && error != Error::invalidTopicException) return;
  if (const std::string advice = adviceOnPartition(client, name); !advice.empty())
    failOnError(client.where(), error, advice);
}

void failUnknownTopic(Client& client, const std::string& topic) {
  constexpr Error error = Error::unknownTopicOrPartition;
  refusePartitionAsTopic(client, topic, error);
  const auto topics = client.metadata(nullptr).topics;
  std::vector<std::string_view> names;
  for (const auto& other : topics)
    if (other.name && other.name != topic) names.push_back(*other.name);
  const std::string_view similar = topic.size() > 2 ? nearest(topic, names) : "";
  const std::string guess = similar.empty() ? "" : fmt::format("did you mean {}? If not, ", quoteShort(similar));
  fail(exitNotFound, "topic {} does not exist on {} ({} {}); {}create it with: {}", quoteShort(topic), client.where(),
       kafkaName(error), static_cast<int>(error), guess, client.suggest("topic create " + shellWord(topic)));
}

}  // namespace mq::cli
