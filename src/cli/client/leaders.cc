#include "cli/client/leaders.h"

#include <algorithm>
#include <set>

#include "cli/client/offset_range.h"
#include "cli/client/trouble.h"

namespace mq::cli {
namespace {

std::map<TopicPartition, int32_t> leaderIdsOf(Client& client, const PartitionsByTopic& wanted) {
  std::vector<std::string> names;
  names.reserve(wanted.size());
  for (const auto& entry : wanted) names.push_back(entry.first);
  std::map<std::string, std::map<int32_t, int32_t>> found;
  for (const auto metadata = client.metadata(&names); const auto& topic : metadata.topics)
    for (const auto& partition : topic.partitions)
      found[topic.name.value_or("")][partition.partitionIndex] = partition.leaderId;
  std::map<TopicPartition, int32_t> leaders;
  for (const auto& [topic, chosen] : wanted) {
    std::map<int32_t, int32_t>& all = found[topic];
    if (all.empty())  // this names the topic's error, unless the topic has just appeared
      for (const int32_t index : partitionsOf(client, topic)) all[index] = -1;
    for (const int32_t index : chosen) {
      if (!all.contains(index))
        fail(exitNotFound, "topic '{}' has no partition {}; its partitions are 0 to {}", topic, index, all.size() - 1);
      leaders[{topic, index}] = all[index];
    }
    if (chosen.empty())
      for (const auto& [index, leader] : all) leaders[{topic, index}] = leader;
  }
  return leaders;
}

}  // namespace

Leaders reachLeaders(Client& client, const PartitionsByTopic& wanted, std::chrono::milliseconds wait) {
  const std::map<TopicPartition, int32_t> leaders = leaderIdsOf(client, wanted);
  std::set<int32_t> pending;
  for (const auto& [at, leader] : leaders) pending.insert(leader);
  pending.erase(-1);
  std::map<int32_t, std::string> problems = {{-1, "has no leader"}};  // by leader
  const auto deadline = std::chrono::steady_clock::now() + wait;
  for (std::chrono::milliseconds pause{0}; !pending.empty() && std::chrono::steady_clock::now() < deadline;
       pause = std::chrono::milliseconds(10)) {
    std::erase_if(pending, [&](int32_t leader) {
      try {
        return client.tryConnect(client.addressOf(leader), pause);
      } catch (const CommandError& error) {
        if (isFinal(error)) throw;
        problems[leader] = fmt::format("is led by broker {}: {}", leader, error.message);
        return true;
      }
    });
  }
  for (const int32_t leader : pending)
    problems[leader] =
        fmt::format("is led by broker {}, which does not respond at {}", leader, client.addressOf(leader));
  Leaders result;
  for (const auto& [at, leader] : leaders) {
    const auto problem = problems.find(leader);
    (problem == problems.end() ? result.reachable : result.unreachable)[at.topic].push_back(at.partition);
    if (problem != problems.end() && result.problem.empty()) result.problem = fmt::format("{} {}", at, problem->second);
  }
  return result;
}

}  // namespace mq::cli
