#include "cli/apply/cluster_contents.h"

#include <algorithm>
#include <functional>

#include "cli/apply/batches.h"
#include "cli/client/acl_admin.h"
#include "cli/client/failover.h"
#include "cli/client/guard.h"
#include "cli/client/security_admin.h"
#include "cli/output.h"
#include "config/topic_settings.h"
#include "planner/topic_limits.h"
#include "wire/describe_configs_request.h"
#include "wire/describe_configs_response.h"
#include "wire/explain_request.h"
#include "wire/list_config_resources_request.h"
#include "wire/list_config_resources_response.h"
#include "wire/list_partition_reassignments_request.h"
#include "wire/list_partition_reassignments_response.h"

namespace mq::cli {
namespace {

// Metadata lists the old and the new replicas of a partition that moves.
void countTargetReplicas(Client& client, admin::ClusterContents& contents) {
  const auto response = client.call(wire::ListPartitionReassignmentsRequest{.timeoutMs = client.brokerTimeoutMs()});
  if (response.errorCode == Error::clusterAuthorizationFailed) return;  // at worst, the plan is refused
  failOnError("cannot list reassignments", response.errorCode, response.errorMessage);
  for (const auto& moving : response.topics) {
    if (!contents.topics.contains(moving.name) || moving.partitions.empty()) continue;
    const auto& partition = moving.partitions.front();
    contents.topics[moving.name].replicas =
        static_cast<int32_t>(partition.replicas.size() - partition.removingReplicas.size());
  }
}

void readTopics(Client& client, const admin::Declarations& declared, const admin::NamePatterns& scope,
                ContentsRead& read) {
  bool mayBeMoving = false;
  const auto take = [&](const wire::MetadataResponse& response) {
    for (const auto& topic : response.topics) {
      const std::string name = topic.name.value_or("");
      if (topic.isInternal || topic.errorCode == Error::unknownTopicOrPartition) continue;
      const bool isDeclared = declared.topics.contains(name);
      if (!isDeclared && !admin::matchesAny(scope, name)) continue;
      if (topic.partitions.empty())
        failOrRetry(fmt::format("{}topic {}", isDeclared ? declared.topics.at(name).origin + ": " : "", name),
                    topic.errorCode);
      size_t replicas = SIZE_MAX;
      for (const auto& partition : topic.partitions) {
        replicas = std::min(replicas, partition.replicaNodes.size());
        mayBeMoving |= partition.isrNodes.size() < partition.replicaNodes.size();
      }
      read.contents.topics[name] = {static_cast<int32_t>(topic.partitions.size()), static_cast<int32_t>(replicas)};
      read.topicIds[name] = topic.topicId;
    }
  };
  if (!scope.empty()) take(client.metadata(nullptr));
  // Only a request by name tells a missing topic from one that the user may not see.
  std::vector<std::string> names;
  for (const auto& [name, topic] : declared.topics)
    if (!read.topicIds.contains(name)) names.push_back(name);
  for (const auto batch : batchesOf(names)) {
    const std::vector<std::string> some(batch.begin(), batch.end());
    take(client.metadata(&some));
  }
  if (mayBeMoving) countTargetReplicas(client, read.contents);
}

// Kafka reports retention.ms as a default even if log.retention.hours has set it.
bool isSetInAnotherUnit(std::string_view name, std::string_view value) {
  static const config::TopicSettings defaults;
  const config::Setting* row = config::find(config::topicTable(), name);
  return row != nullptr && !row->aliases[0].name.empty() && row->field->print(&defaults) != value;
}

void takeTopicSettings(const wire::DescribeConfigsResponse::DescribeConfigsResult& result, ContentsRead& read) {
  if (result.errorCode == Error::unknownTopicOrPartition)
    throw TransientError{{exitFailed, "topic " + result.resourceName + " was deleted meanwhile"}};
  if (result.errorCode != Error::none)
    failOnError("cannot read the settings of topic " + result.resourceName, result.errorCode, result.errorMessage);
  admin::ClusterContents::Topic& topic = read.contents.topics[result.resourceName];
  const std::vector<std::string> guarded = admin::guardedSettings(/*isOfBrokers=*/false);
  for (const auto& entry : result.configs) {
    if (!entry.value) continue;
    if (std::ranges::count(guarded, entry.name) > 0) topic.guarded.add(entryOf(entry), config::Source::dynamicTopic);
    const auto source = static_cast<config::Source>(entry.configSource);
    if (source == config::Source::dynamicTopic) {
      topic.settings[entry.name] = *entry.value;
      continue;
    }
    if (!entry.synonyms.empty() && entry.synonyms.front().name == planner::kLimitSynonym) continue;
    if (source != config::Source::defaultValue || isSetInAnotherUnit(entry.name, *entry.value))
      read.brokerDefaults[entry.name] = *entry.value;
  }
}

using TopicResources = std::vector<wire::DescribeConfigsRequest::DescribeConfigsResource>;

void describeTopicSettings(Client& client, const TopicResources& resources, ContentsRead& read) {
  for (const auto batch : batchesOf(resources)) {
    const auto response =
        client.call(wire::DescribeConfigsRequest{.resources = {batch.begin(), batch.end()}, .includeSynonyms = true});
    if (response.results.size() != batch.size())
      fail(exitFailed, "{} left out the settings of a topic", client.where());
    for (const auto& result : response.results) takeTopicSettings(result, read);
  }
}

void readTopicSettings(Client& client, const admin::Declarations& declared, const admin::NamePatterns& scope,
                       ContentsRead& read) {
  TopicResources resources;
  for (const auto& [name, topic] : read.contents.topics) {
    std::optional<std::vector<std::string>> keys;
    if (!admin::matchesAny(scope, name)) {
      if (!declared.topics.contains(name) || declared.topics.at(name).settings.empty()) continue;
      keys = admin::guardedSettings(/*isOfBrokers=*/false);
      for (const auto& [key, setting] : declared.topics.at(name).settings) keys->push_back(key);
    }
    resources.push_back({.resourceType = kTopicResource, .resourceName = name, .configurationKeys = std::move(keys)});
  }
  describeTopicSettings(client, resources, read);
}

void readUsers(Client& client, admin::ClusterContents& contents) {
  for (const auto& [name, iterations] : findUsers(client, {})) contents.users[name] = {iterations};
}

void readQuotas(Client& client, admin::ClusterContents& contents) {
  for (const auto& [entity, values] : storedQuotas(client, {})) contents.quotas[entity] = values;
}

void readAcls(Client& client, admin::ClusterContents& contents) {
  const Result<AclList> acls = describeAcls(client, {metadata::AclFilter()});
  contents.hasAuthorizer = acls.has_value();
  if (acls) contents.acls.insert(acls->begin(), acls->end());
}

void readLimits(Client& client, admin::ClusterContents& contents) {
  contents.supportsLimits = false;
  if (!client.versions().contains(wire::ExplainRequest::kApiKey)) return;  // Kafka
  wire::ListConfigResourcesRequest request;
  request.resourceTypes = {kLimitResource};
  const auto listed = client.call(request);
  if (listed.errorCode == Error::unsupportedVersion) return;  // below cluster.version 6
  failOnError("cannot list the limits", listed.errorCode, std::nullopt);
  contents.supportsLimits = true;
  for (const auto batch : batchesOf(listed.configResources)) {
    wire::DescribeConfigsRequest described;
    for (const auto& limit : batch)
      described.resources.push_back(
          {.resourceType = kLimitResource, .resourceName = limit.resourceName, .configurationKeys = std::nullopt});
    for (const auto response = client.call(described); const auto& result : response.results) {
      failOnError("cannot read the limit " + planner::limitName(result.resourceName), result.errorCode,
                  result.errorMessage);
      for (const auto& rule : result.configs) contents.limits[result.resourceName][rule.name] = rule.value.value_or("");
    }
  }
}

void readWholeTopics(Client& client, const admin::Declarations& declared, ContentsRead& read) {
  TopicResources resources;
  for (const auto& [name, topic] : declared.topics)
    if (topic.isWhole && topic.isManaged && read.contents.topics.contains(name))
      resources.push_back({.resourceType = kTopicResource, .resourceName = name, .configurationKeys = std::nullopt});
  describeTopicSettings(client, resources, read);
}

// What only the search for drift needs must not cost the user a further right.
void readPart(std::string_view what, bool isNeeded, bool mayDrift, ContentsRead& read,
              const std::function<void()>& run) try {
  if (isNeeded || mayDrift) run();
} catch (const CommandError& error) {
  if (isNeeded || error.exitCode != exitDenied) throw;
  read.denied.push_back(what);
}

}  // namespace

ContentsRead readContents(Client& client, const admin::Declarations& declared, const admin::PruneScope& scope) {
  return retryDuringFailover(client, [&] {
    ContentsRead read;
    const bool hasWholeUsers = !declared.wholeUsers.empty();
    readTopics(client, declared, scope.topics, read);
    readTopicSettings(client, declared, scope.settings, read);
    readPart("topic settings", false, true, read, [&] { readWholeTopics(client, declared, read); });
    readPart("users", !declared.users.empty() || !scope.users.empty(), hasWholeUsers, read,
             [&] { readUsers(client, read.contents); });
    readPart("quotas", !declared.quotas.empty() || !scope.quotas.empty(), hasWholeUsers, read,
             [&] { readQuotas(client, read.contents); });
    readPart("ACLs", !declared.acls.empty() || !scope.acls.empty(), hasWholeUsers, read,
             [&] { readAcls(client, read.contents); });
    if (!declared.limits.empty() || !scope.limits.empty()) readLimits(client, read.contents);
    return read;
  });
}

}  // namespace mq::cli
