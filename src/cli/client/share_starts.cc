#include "cli/client/share_starts.h"

#include "base/escape.h"
#include "wire/alter_share_group_offsets_request.h"
#include "wire/alter_share_group_offsets_response.h"
#include "wire/describe_configs_request.h"
#include "wire/describe_configs_response.h"
#include "wire/describe_share_group_offsets_request.h"
#include "wire/describe_share_group_offsets_response.h"

namespace mq::cli {

void failOnShareError(const std::string& group, Error error, const std::optional<std::string>& message) {
  if (error == Error::none) return;
  CommandError failure{exitCodeOf(error),
                       fmt::format("group {}: {}", quoteShort(group), describeError(error, message))};
  if (isRetriable(error)) throw TransientError{std::move(failure)};
  throw CommandError(std::move(failure));
}

ShareStarts shareStarts(Client& client, const std::string& group) {
  wire::DescribeShareGroupOffsetsRequest request;
  request.groups.push_back({.groupId = group, .topics = std::nullopt});
  const auto response = client.callCoordinator(group, request, [](auto& all) { return all.groups.at(0).errorCode; });
  failOnShareError(group, response.groups[0].errorCode, response.groups[0].errorMessage);
  ShareStarts starts;
  for (const auto& topic : response.groups[0].topics) {
    for (const auto& partition : topic.partitions) {
      failOnShareError(group, partition.errorCode, partition.errorMessage);
      starts[{topic.topicName, partition.partitionIndex}] = partition.startOffset;
    }
  }
  return starts;
}

bool setShareStarts(Client& client, const std::string& group, const ShareStarts& starts) {
  wire::AlterShareGroupOffsetsRequest request{.groupId = group};
  for (const auto& [at, start] : starts) {
    if (request.topics.empty() || request.topics.back().topicName != at.topic)
      request.topics.push_back({.topicName = at.topic});
    request.topics.back().partitions.push_back({.partitionIndex = at.partition, .startOffset = start});
  }
  const auto response = client.callCoordinator(group, request, [](auto& answer) { return answer.errorCode; });
  if (response.errorCode == Error::nonEmptyGroup) return false;
  if (response.errorCode == Error::groupIdNotFound)
    fail(exitConflict, "group {} exists and is not a share group; choose another name", quoteShort(group));
  failOnShareError(group, response.errorCode, response.errorMessage);
  for (const auto& topic : response.responses)
    for (const auto& partition : topic.partitions) failOnShareError(group, partition.errorCode, partition.errorMessage);
  return true;
}

std::optional<std::string> ownGroupSetting(Client& client, const std::string& group, const std::string& key) {
  constexpr int8_t kGroupType = 32, kSetOnGroup = 8;  // the protocol's resource type and source
  wire::DescribeConfigsRequest request;
  request.resources.push_back(
      {.resourceType = kGroupType, .resourceName = group, .configurationKeys = std::vector{key}});
  const auto result = client.call(request).results.at(0);
  if (result.errorCode == Error::groupAuthorizationFailed) return std::nullopt;
  failOnShareError(group, result.errorCode, result.errorMessage);
  for (const auto& config : result.configs)
    if (config.name == key && config.configSource == kSetOnGroup) return config.value;
  return std::nullopt;
}

}  // namespace mq::cli
