// The topology of a streams group: whether it is valid, and which tasks and internal topics follow from it. Pure.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "metadata/image.h"
#include "wire/streams_group_heartbeat_request.h"
#include "wire/streams_group_topology_value.h"

namespace mq::coordinator {

using Topology = wire::StreamsGroupTopologyValue;

// Kafka's codes of the statuses in a heartbeat response.
enum class StreamsStatus : int8_t {
  staleTopology = 0,
  missingSourceTopics = 1,
  wrongPartitionCounts = 2,
  missingInternalTopics = 3,
  shutdown = 4,
  delayed = 5,
  missingClientTags = 6,
};

// The stored form, with its subtopologies in the order of their ids.
Result<Topology> checkedTopology(const wire::StreamsGroupHeartbeatRequest::Topology& sent);

// These two take a subtopology of a request, a record or a description.
template <class Subtopology>
std::vector<std::string> sourcesOf(const Subtopology& part) {
  std::vector<std::string> names = part.sourceTopics;
  for (const auto& topic : part.repartitionSourceTopics) names.push_back(topic.name);
  return names;
}
template <class Subtopology>
std::vector<std::string> allTopicsOf(const Subtopology& part) {
  std::vector<std::string> names = sourcesOf(part);
  names.insert(names.end(), part.repartitionSinkTopics.begin(), part.repartitionSinkTopics.end());
  for (const auto& topic : part.stateChangelogTopics) names.push_back(topic.name);
  return names;
}

// Copies the fields that the subtopologies of all messages have.
template <class From, class To>
void copySubtopology(const From& from, To& to) {
  auto copyTopics = [](const auto& topics, auto& into) {
    for (const auto& topic : topics) {
      into.push_back({topic.name, topic.partitions, topic.replicationFactor});
      for (const auto& config : topic.topicConfigs) into.back().topicConfigs.push_back({config.key, config.value});
    }
  };
  to.subtopologyId = from.subtopologyId;
  to.sourceTopics = from.sourceTopics;
  to.repartitionSinkTopics = from.repartitionSinkTopics;
  copyTopics(from.stateChangelogTopics, to.stateChangelogTopics);
  copyTopics(from.repartitionSourceTopics, to.repartitionSourceTopics);
}

struct ResolvedTopology {
  struct Problem {
    StreamsStatus status;
    std::string detail;
  };
  std::optional<Problem> problem;                  // why the group is not ready
  std::map<std::string, int32_t> partitionCounts;  // that the topics must have, as far as they are known
  std::vector<Topology::TopicInfo> missingTopics;  // internal ones, with their partition counts
  std::vector<int32_t> taskCounts;                 // by subtopology; empty if there is a problem
};
ResolvedTopology resolveTopology(const Topology& topology, const metadata::Image& image);

}  // namespace mq::coordinator
