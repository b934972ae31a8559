#include "cli/client/partition_admin.h"

#include <algorithm>
#include <thread>

#include "admin/topic_order.h"
#include "cli/client/cluster_admin.h"
#include "cli/client/config_admin.h"
#include "cli/client/failover.h"
#include "cli/client/topic_layout.h"
#include "cli/flag_values.h"
#include "cli/output.h"
#include "wire/alter_partition_reassignments_request.h"
#include "wire/alter_partition_reassignments_response.h"
#include "wire/describe_cluster_request.h"
#include "wire/elect_leaders_request.h"
#include "wire/elect_leaders_response.h"
#include "wire/list_partition_reassignments_request.h"

namespace mq::cli {
namespace {

using Clock = std::chrono::steady_clock;
constexpr std::chrono::milliseconds kPause{200};
constexpr size_t kMovesAtOnce = 500;  // in one request, and so in one entry of the metadata log
constexpr size_t kShown = 10;
constexpr int kTries = 5;

// What keeps the moves from their end, as far as one can see from here.
void explain(const Client& client, const ClusterView& view, const Moves& moves,
             const std::set<TopicPartition>& partitions) {
  size_t shown = 0;
  Moves usersFirst = moves;
  admin::moveInternalLast(usersFirst, [](const auto& topic) { return topic.name.starts_with("__"); });
  for (const auto& topic : usersFirst) {
    for (const auto& partition : topic.partitions) {
      TopicPartition name{topic.name, partition.partitionIndex};
      if (!partitions.contains(name) || shown++ >= kShown) continue;
      std::vector<int32_t> away;
      for (int32_t node : partition.replicas)
        if (!view.alive.contains(node) && std::ranges::count(partition.removingReplicas, node) == 0)
          away.push_back(node);
      printNote("{} is waiting for its new replicas on {}{}", fmt::to_string(name),
                fmt::join(partition.addingReplicas, ","),
                away.empty() ? "" : fmt::format("; down: {}", fmt::join(away, ",")));
    }
  }
  if (shown > kShown) printNote("... and {} more; see: {}", shown - kShown, client.suggest("reassign status"));
}

}  // namespace

std::vector<TopicPartition> partitionsOf(Client& client, const std::vector<std::string>& words) {
  std::vector<TopicPartition> all;
  client.forEach(words, [&](const std::string& word) {
    TopicSelection selection = parseSelection(word, "TOPIC[:N,...]");
    std::vector<std::string> names = {selection.topic};
    auto metadata = client.metadata(&names);
    if (metadata.topics.empty() || metadata.topics[0].errorCode == Error::unknownTopicOrPartition) {
      refusePartitionAsTopic(client, selection.topic, Error::unknownTopicOrPartition);
      fail(exitNotFound, "topic {} does not exist; see: {}", quoteShort(selection.topic), client.suggest("topic list"));
    }
    failOnError(fmt::format("topic {}", quoteShort(selection.topic)), metadata.topics[0].errorCode);
    if (selection.partitions.empty())
      for (const auto& partition : metadata.topics[0].partitions)
        selection.partitions.push_back(partition.partitionIndex);
    for (int32_t partition : selection.partitions) all.push_back({selection.topic, partition});
  });
  std::sort(all.begin(), all.end());
  all.erase(std::unique(all.begin(), all.end()), all.end());
  return all;
}

int32_t nodeIdOf(const Arguments& arguments) {
  const std::string& word = arguments.positionals().at(0);
  const auto id = naturalOf<int32_t>(word);
  if (!id) fail(exitUsage, "invalid node id {}", quoteShort(word));
  return *id;
}

std::vector<int32_t> brokerIds(const std::string& text, std::string_view flag) {
  std::vector<int32_t> ids;
  for (const std::string& word : splitAt(text, ',')) {
    const auto id = naturalOf<int32_t>(word);
    if (!id) fail(exitUsage, "{} takes broker ids such as 1,2,3, not {}", flag, quoteShort(text));
    ids.push_back(*id);
  }
  return ids;
}

Moves movesUnderWay(Client& client) {
  wire::ListPartitionReassignmentsRequest request;
  request.timeoutMs = client.brokerTimeoutMs();
  request.topics.reset();
  auto answer = callDuringFailover(client, request);
  failOnError(client.where(), answer.errorCode, answer.errorMessage);
  return std::move(answer.topics);
}

static ClusterView viewClusterOnce(Client& client, const std::function<bool(int32_t)>& asksIfDrained) {
  wire::MetadataResponse metadata;
  // A move that begins or ends between the two answers would be seen with the replicas of both its ends.
  Moves moves = movesUnderWay(client);
  for (int tries = 0; tries < kTries; ++tries) {
    metadata = client.metadata(nullptr);
    Moves again = movesUnderWay(client);
    if (std::exchange(moves, std::move(again)) == moves) break;
  }
  ClusterView view;
  if (std::ranges::any_of(metadata.brokers, [](const auto& broker) { return broker.rack.has_value(); }) &&
      client.versionOf<wire::DescribeClusterRequest>() >= 0)
    for (const auto& broker : describeCluster(client).brokers) view.brokers[broker.brokerId].rack = broker.rack;
  const std::string first = client.where();  // the next command asks this broker too, and must see the changes
  client.forEach(metadata.brokers, [&](const auto& broker) {
    view.alive.emplace(broker.nodeId, broker.rack);
    view.brokers[broker.nodeId] = {.isOnline = true, .rack = broker.rack};
    if (!asksIfDrained || !asksIfDrained(broker.nodeId)) return;
    try {
      const auto setting = [&](const std::string& key) {
        return retryDuringFailover(client, [&] { return brokerSetting(client, broker.nodeId, key); });
      };
      view.brokers[broker.nodeId].isDrained = setting(kDrained) == "true";
      view.brokers[broker.nodeId].isCordoned = setting("cordoned.log.dirs") == "*";
    } catch (const CommandError& error) {
      if (error.exitCode != exitDenied) {
        view.brokers[broker.nodeId].isOnline = false;
        view.alive.erase(broker.nodeId);
        return printNote("warning: broker {} gets no replicas, because it does not answer: {}", broker.nodeId,
                         error.message);
      }
      printNote("warning: broker {} may be drained; reading that needs DescribeConfigs on the cluster", broker.nodeId);
    }
  });
  client.returnTo(first);
  for (const auto& topic : metadata.topics)
    for (const auto& row : topic.partitions)
      view.add({topic.name.value_or(""), row.partitionIndex}, {row.replicaNodes, row.isrNodes, row.leaderId}, {});
  for (const auto& topic : moves) {
    for (const auto& row : topic.partitions) {
      const TopicPartition name{topic.name, row.partitionIndex};
      const ClusterView::Partition& now = view.partitions[name];
      view.add(name, {row.replicas, now.inSync, now.leader, true}, row.removingReplicas);
    }
  }
  return view;
}

ClusterView viewCluster(Client& client, const std::function<bool(int32_t)>& asksIfDrained) {
  return retryDuringFailover(client, [&] { return viewClusterOnce(client, asksIfDrained); });
}

int startMoves(Client& client, const Assignment& moves) {
  Outcome outcome;
  const bool cancels = std::ranges::any_of(moves, [](const auto& move) { return move.second.empty(); });
  Assignment targets = cancels ? viewCluster(client).assigned : Assignment();
  for (auto move = moves.begin(); move != moves.end();) {
    wire::AlterPartitionReassignmentsRequest request;
    request.timeoutMs = client.brokerTimeoutMs();
    for (size_t count = 0; count < kMovesAtOnce && move != moves.end(); ++count, ++move) {
      const auto& [name, replicas] = *move;
      topicEntry(request.topics, name.topic)
          .partitions.push_back({.partitionIndex = name.partition,
                                 .replicas = replicas.empty() ? std::nullopt : std::optional(replicas)});
    }
    auto answer = callDuringFailover(client, request);
    if (answer.errorCode != Error::none) outcome.add("reassignment", answer.errorCode, answer.errorMessage);
    Assignment now;
    for (const auto& topic : answer.responses) {
      for (const auto& partition : topic.partitions) {
        const TopicPartition name{topic.name, partition.partitionIndex};
        if (partition.errorCode == Error::noReassignmentInProgress) {
          // Either the move has reached its target, or a request whose response was lost has cancelled it.
          if (now.empty()) now = viewCluster(client).assigned;
          if (!std::ranges::is_permutation(now[name], targets[name])) continue;
        }
        outcome.add(fmt::to_string(name), partition.errorCode, partition.errorMessage);
      }
    }
  }
  return outcome.exitCode();
}

bool waitForMoves(Client& client, const std::set<TopicPartition>& partitions, Clock::time_point deadline) {
  const bool shows = stderrIsTerminal();
  for (;;) {
    Moves moves = movesUnderWay(client);
    size_t left = 0;
    for (const auto& topic : moves)
      for (const auto& partition : topic.partitions)
        left += partitions.contains({topic.name, partition.partitionIndex});
    if (shows) {
      fmt::print(stderr, "\rmq: {} of {} moved{}", partitions.size() - left,
                 counted(partitions.size(), "partition has", "partitions have"), left == 0 ? "\n" : "");
      std::fflush(stderr);
    }
    if (left == 0) return true;
    if (Clock::now() >= deadline) {
      if (shows) fmt::print(stderr, "\n");
      explain(client, viewCluster(client), moves, partitions);
      return false;
    }
    std::this_thread::sleep_for(kPause);
  }
}

int electLeaders(Client& client, Election type, const std::vector<TopicPartition>& partitions) {
  wire::ElectLeadersRequest request;
  request.electionType = static_cast<int8_t>(type);
  request.timeoutMs = client.brokerTimeoutMs();
  if (partitions.empty()) {
    request.topicPartitions.reset();
  } else {
    request.topicPartitions.emplace();
    for (const TopicPartition& partition : partitions)
      topicEntry(*request.topicPartitions, partition.topic).partitions.push_back(partition.partition);
  }
  auto answer = callDuringFailover(client, request);
  failOnError("election", answer.errorCode);
  Outcome outcome;
  size_t elected = 0, needless = 0;
  for (const auto& topic : answer.replicaElectionResults) {
    for (const auto& result : topic.partitionResult) {
      if (result.errorCode == Error::electionNotNeeded) {
        ++needless;
        continue;
      }
      elected += result.errorCode == Error::none;
      if (type == Election::uncleanPreview && result.errorCode == Error::none)
        printNote("{}-{}: {}", topic.topic, result.partitionId, result.errorMessage.value_or(""));
      outcome.add(fmt::format("{}-{}", topic.topic, result.partitionId), result.errorCode, result.errorMessage);
    }
  }
  if (type != Election::uncleanPreview) printNote("{} elected, {} needed no election", elected, needless);
  return outcome.exitCode();
}

std::string costText(const Assignment& present, const Assignment& plan) {
  PlanCost cost = admin::costOf(present, plan);

  return fmt::format("{}: {} to copy, {} to remove, {} only reordered",
                     counted(plan.size(), "partition changes", "partitions change"), counted(cost.copied, "replica"),
                     counted(cost.removed, "replica"), cost.reordered);
}

void warnOfLosses(const ClusterView& view, const Assignment& plan) {
  if (const auto lost = admin::racksLostBy(view, plan)) printNote("warning: {}", *lost);
  if (const auto lost = admin::replicasLostBy(view, plan)) printNote("warning: {}", *lost);
}

void printLoads(const ClusterView& view, const Assignment& plan) {
  auto before = admin::loadsAfter(view.assigned, {}), after = admin::loadsAfter(view.assigned, plan);
  std::set<int32_t> ids;
  for (const auto& [id, rack] : view.alive) ids.insert(id);
  for (auto* loads : {&before, &after})
    for (const auto& [id, load] : *loads) ids.insert(id);
  for (int32_t id : ids) {
    auto rack = view.alive.find(id);
    printNote("broker {}{}: {} -> {}, {} -> {}", id,
              rack == view.alive.end() ? " (down)"
              : rack->second           ? " in " + *rack->second
                                       : "",
              counted(before[id].holds, "replica"), after[id].holds, counted(before[id].leads, "leader"),
              after[id].leads);
  }
}

}  // namespace mq::cli
