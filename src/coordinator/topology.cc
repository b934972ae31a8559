#include "coordinator/topology.h"

#include <algorithm>
#include <set>

#include "base/escape.h"
#include "base/wording.h"
#include "planner/planner.h"

namespace mq::coordinator {
namespace {

// These bound the time and the memory of one step.
constexpr size_t kTopologyTopicsMax = 20'000;
constexpr size_t kSubtopologyIdBytesMax = 255;
constexpr int64_t kSourcePartitionsMax = 100'000;  // of all subtopologies together; there are no more tasks than that

using TopicCounts = std::map<std::string, int32_t>;
using TopologyProblem = std::optional<ResolvedTopology::Problem>;

// Adds the repartition topics to the counts of the source topics. One without a count of its own gets that of the
// widest source of its writers. The widest topics go first, so each subtopology is visited once.
void addRepartitionCounts(const Topology& topology, TopicCounts& counts) {
  std::map<std::string, std::vector<size_t>> readers;
  for (size_t i = 0; i < topology.subtopologies.size(); ++i) {
    for (const std::string& name : sourcesOf(topology.subtopologies[i])) readers[name].push_back(i);
    for (const auto& topic : topology.subtopologies[i].repartitionSourceTopics)
      if (topic.partitions > 0) counts.emplace(topic.name, topic.partitions);
  }
  std::vector<std::pair<int32_t, std::string>> pending;
  for (const auto& [name, count] : counts) pending.emplace_back(count, name);
  std::ranges::sort(pending);
  std::set<size_t> visited;
  while (!pending.empty()) {
    const auto [count, name] = std::move(pending.back());
    pending.pop_back();
    for (const size_t reader : readers[name]) {
      if (!visited.insert(reader).second) continue;
      for (const std::string& sink : topology.subtopologies[reader].repartitionSinkTopics)
        if (counts.emplace(sink, count).second) pending.emplace_back(count, sink);
    }
  }
}

TopologyProblem copartition(const Topology::Subtopology& part, const Topology::CopartitionGroup& group,
                            TopicCounts& counts) {
  std::vector<std::string> fixed, flexible;
  fixed.reserve(group.sourceTopics.size());
  for (const int16_t index : group.sourceTopics) fixed.push_back(part.sourceTopics.at(static_cast<size_t>(index)));
  for (const int16_t index : group.repartitionSourceTopics) {
    const auto& topic = part.repartitionSourceTopics.at(static_cast<size_t>(index));
    (topic.partitions > 0 ? fixed : flexible).push_back(topic.name);
  }
  int32_t common = 0;
  for (const std::string& name : flexible) common = std::max(common, counts[name]);
  if (!fixed.empty()) common = counts[fixed.front()];
  for (const std::string& name : fixed) {
    if (counts[name] == common) continue;
    return {{StreamsStatus::wrongPartitionCounts,
             fmt::format("The topics {} and {} need the same number of partitions, but have {} and {}.", fixed.front(),
                         name, common, counts[name])}};
  }
  for (const std::string& name : flexible) counts[name] = common;
  return std::nullopt;
}

std::string someNames(const std::set<std::string>& names) {
  constexpr size_t kShown = 10;
  const auto end = std::next(names.begin(), static_cast<ptrdiff_t>(std::min(names.size(), kShown)));
  return fmt::format("{}{}", fmt::join(names.begin(), end, ", "),
                     names.size() > kShown ? fmt::format(" and {} more", names.size() - kShown) : "");
}

TopologyProblem countPartitions(const Topology& topology, const metadata::Image& image, ResolvedTopology& resolved) {
  TopicCounts& counts = resolved.partitionCounts;
  std::set<std::string> missing;
  for (const auto& part : topology.subtopologies) {
    for (const std::string& name : part.sourceTopics) {
      if (const metadata::TopicRef topic = image.topic(name))
        counts[name] = topic->partitionCount();
      else
        missing.insert(name);
    }
  }
  if (!missing.empty())
    return {{StreamsStatus::missingSourceTopics, fmt::format("Source topics {} are missing.", someNames(missing))}};
  addRepartitionCounts(topology, counts);
  for (const auto& part : topology.subtopologies) {
    for (const auto& group : part.copartitionGroups)
      if (auto problem = copartition(part, group, counts)) return problem;
  }
  int64_t total = 0;
  for (const auto& part : topology.subtopologies) {
    int32_t& tasks = resolved.taskCounts.emplace_back();
    for (const std::string& name : sourcesOf(part)) {
      tasks = std::max(tasks, counts[name]);
      total += counts[name];
    }
    for (const auto& topic : part.stateChangelogTopics) counts[topic.name] = std::max(counts[topic.name], tasks);
  }
  if (total <= kSourcePartitionsMax) return std::nullopt;
  return {{StreamsStatus::wrongPartitionCounts, fmt::format("The subtopologies read {}; the limit is {}.",
                                                            counted(total, "partition"), kSourcePartitionsMax)}};
}

TopologyProblem findInternalTopics(const Topology& topology, const metadata::Image& image, ResolvedTopology& resolved) {
  std::set<std::string> names;
  std::vector<Topology::TopicInfo> missing;
  for (const auto& part : topology.subtopologies) {
    for (const auto* topics : {&part.repartitionSourceTopics, &part.stateChangelogTopics}) {
      for (const Topology::TopicInfo& wanted : *topics) {
        const int32_t count = resolved.partitionCounts[wanted.name];
        const metadata::TopicRef topic = image.topic(wanted.name);
        if (topic == nullptr && names.insert(wanted.name).second) missing.emplace_back(wanted).partitions = count;
        if (topic == nullptr || topic->partitionCount() == count) continue;
        return {{StreamsStatus::wrongPartitionCounts,
                 fmt::format("The partition count of the internal topic {} is {}, but the topology needs {}.",
                             wanted.name, topic->partitionCount(), count)}};
      }
    }
  }
  if (missing.empty()) return std::nullopt;
  resolved.missingTopics = std::move(missing);
  return {{StreamsStatus::missingInternalTopics, fmt::format("Internal topics are missing: {}.", someNames(names))}};
}

Result<void> checkSubtopology(const wire::StreamsGroupHeartbeatRequest::Subtopology& part) {
  auto invalid = [&](std::string_view why) {
    return failure(Error::streamsInvalidTopology, "Subtopology {} {}.", quoteShort(part.subtopologyId), why);
  };
  if (!part.sourceTopicRegex.empty())
    return Failure(Error::invalidRequest, "Streams groups do not support source patterns. Use group.protocol=classic.");
  if (part.subtopologyId.size() > kSubtopologyIdBytesMax)
    return invalid(fmt::format("has an id of more than {} bytes", kSubtopologyIdBytesMax));
  if (part.sourceTopics.empty() && part.repartitionSourceTopics.empty()) return invalid("has no source topic");
  for (const std::string& name : allTopicsOf(part)) {
    if (!planner::checkTopicName(name)) return invalid("has the invalid topic name " + quoteShort(name));
    if (metadata::isInternal(name)) return invalid("uses the broker's internal topic " + name);
  }
  for (const auto& topic : part.stateChangelogTopics)
    if (topic.partitions != 0) return invalid("sets the partition count of the changelog topic " + topic.name);
  for (const auto& topic : part.repartitionSourceTopics)
    if (topic.partitions < 0) return invalid("has a negative partition count for the topic " + topic.name);
  auto areBelow = [](const std::vector<int16_t>& indexes, size_t size) {
    return std::ranges::all_of(indexes, [&](int16_t index) { return index >= 0 && static_cast<size_t>(index) < size; });
  };
  for (const auto& group : part.copartitionGroups) {
    if (!areBelow(group.sourceTopics, part.sourceTopics.size()) || !group.sourceTopicRegex.empty() ||
        !areBelow(group.repartitionSourceTopics, part.repartitionSourceTopics.size()))
      return invalid("has a copartition group with a topic that it does not read");
  }
  return {};
}

}  // namespace

Result<Topology> checkedTopology(const wire::StreamsGroupHeartbeatRequest::Topology& sent) {
  Topology topology{.epoch = sent.epoch};
  TopicCounts counts;
  size_t topics = 0;
  for (const auto& part : sent.subtopologies) {
    topics += part.sourceTopics.size() + part.repartitionSourceTopics.size() + part.repartitionSinkTopics.size() +
              part.stateChangelogTopics.size();
    for (const auto& group : part.copartitionGroups)
      topics += std::max<size_t>(group.sourceTopics.size() + group.repartitionSourceTopics.size(), 1);
    if (topics > kTopologyTopicsMax)
      return failure(Error::streamsInvalidTopology, "The topology names more than {} topics.", kTopologyTopicsMax);
    if (auto valid = checkSubtopology(part); !valid) return valid.failure();
    auto& stored = topology.subtopologies.emplace_back();
    copySubtopology(part, stored);
    for (const auto& group : part.copartitionGroups)
      stored.copartitionGroups.push_back({group.sourceTopics, {}, group.repartitionSourceTopics});
    for (const std::string& name : part.sourceTopics) counts[name] = 1;
  }
  auto& parts = topology.subtopologies;
  std::ranges::sort(parts, {}, &Topology::Subtopology::subtopologyId);
  if (auto twice = std::ranges::adjacent_find(parts, {}, &Topology::Subtopology::subtopologyId); twice != parts.end())
    return failure(Error::streamsInvalidTopology, "Two subtopologies have the id {}.",
                   quoteShort(twice->subtopologyId));
  addRepartitionCounts(topology, counts);
  for (const auto& part : parts) {
    for (const auto& topic : part.repartitionSourceTopics) {
      if (counts.contains(topic.name)) continue;
      return failure(Error::streamsInvalidTopology,
                     "The repartition topic {} has no partition count, and no source topic leads to it.", topic.name);
    }
  }
  return topology;
}

ResolvedTopology resolveTopology(const Topology& topology, const metadata::Image& image) {
  ResolvedTopology resolved;
  resolved.problem = countPartitions(topology, image, resolved);
  if (!resolved.problem) resolved.problem = findInternalTopics(topology, image, resolved);
  if (resolved.problem) resolved.taskCounts.clear();
  return resolved;
}

}  // namespace mq::coordinator
