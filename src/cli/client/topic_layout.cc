#include "cli/client/topic_layout.h"

#include "cli/client/admin.h"
#include "cli/output.h"
#include "wire/create_topics_request.h"
#include "wire/create_topics_response.h"
#include "wire/describe_configs_request.h"
#include "wire/describe_configs_response.h"

namespace mq::cli {

std::optional<TopicLayout> findLayout(Client& client, const std::string& topic) {
  const std::vector<std::string> names = {topic};
  auto found = client.metadata(&names).topics;
  if (found.empty() || found[0].errorCode == Error::unknownTopicOrPartition) return std::nullopt;
  if (Error error = found[0].errorCode; error != Error::none && !isRetriable(error))
    fail(exitCodeOf(error), "topic {}: {}", quoteShort(topic), describeError(error, std::nullopt));
  TopicLayout layout;
  if (const auto& partitions = found[0].partitions; !partitions.empty()) {
    layout.partitions = static_cast<int32_t>(partitions.size());
    layout.replicas = static_cast<int16_t>(partitions[0].replicaNodes.size());
  }
  using Request = wire::DescribeConfigsRequest;
  if (client.versionOf(Request::kApiKey, Request::kVersionMin, Request::kVersionMax) < 0) return layout;
  Request request;
  request.resources.push_back(
      {.resourceType = kTopicResource, .resourceName = topic, .configurationKeys = std::nullopt});
  constexpr int8_t kSetOnTopic = 1;
  for (auto response = client.call(request); const auto& result : response.results) {
    layout.settingsError = result.errorCode;
    for (const auto& config : result.configs) {
      if (!config.value) continue;
      layout.settings[config.name] = *config.value;
      if (config.configSource == kSetOnTopic) layout.ownSettings.insert(config.name);
    }
  }
  return layout;
}

bool createTopic(Client& client, const std::string& topic, const TopicLayout& layout, bool isDryRun) {
  wire::CreateTopicsRequest request{.timeoutMs = client.brokerTimeoutMs(), .validateOnly = isDryRun};
  request.topics.push_back({.name = topic, .numPartitions = layout.partitions, .replicationFactor = layout.replicas});
  for (const std::string& name : layout.ownSettings)
    request.topics[0].configs.push_back({.name = name, .value = layout.settings.at(name)});
  auto answers = client.call(request, Client::kController).topics;
  if (answers.empty()) fail(exitFailed, "topic {}: {} returned no result", quoteShort(topic), client.where());
  const Error error = answers[0].errorCode;
  if (error != Error::none && error != Error::topicAlreadyExists)
    fail(exitCodeOf(error), "topic {} could not be created: {}", quoteShort(topic),
         describeError(error, answers[0].errorMessage));
  return error == Error::none;
}

void failUnknownTopic(Client& client, const std::string& topic) {
  constexpr Error error = Error::unknownTopicOrPartition;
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
