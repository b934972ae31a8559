// `mq cluster ...`: what the cluster is, whether it is well, and who votes in its quorum.
#include <algorithm>
#include <chrono>
#include <set>
#include <thread>

#include "cli/client/admin.h"
#include "cli/client/cluster_admin.h"
#include "cli/client/partition_admin.h"
#include "cli/commands.h"
#include "cli/flag_values.h"
#include "cli/output.h"
#include "wire/add_raft_voter_request.h"
#include "wire/add_raft_voter_response.h"
#include "wire/api.h"
#include "wire/remove_raft_voter_request.h"
#include "wire/remove_raft_voter_response.h"

namespace mq::cli {
namespace {

using Clock = std::chrono::steady_clock;
constexpr std::chrono::milliseconds kPause{200};

int runInfo(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  auto metadata = client.metadata(nullptr);
  size_t partitions = 0, internal = 0;
  for (const auto& topic : metadata.topics) {
    partitions += topic.partitions.size();
    internal += topic.isInternal;
  }
  if (!isForPeople(arguments)) {
    Table table({"CLUSTER", "BROKERS", "TOPICS", "INTERNAL TOPICS", "PARTITIONS"}, {false, true, true, true, true});
    table.row({metadata.clusterId.value_or(""), std::to_string(metadata.brokers.size()),
               std::to_string(metadata.topics.size() - internal), std::to_string(internal),
               std::to_string(partitions)});
    return printTable(table, arguments);
  }
  Output out;
  out.write(fmt::format("cluster     {}\nbrokers     {}\ntopics      {} and {} internal ones, {} partitions\n",
                        metadata.clusterId.value_or("(not told)"), metadata.brokers.size(),
                        metadata.topics.size() - internal, internal, partitions));
  out.flush();
  return exitDone;
}

int runId(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  auto id = client.brokers().clusterId;
  if (!id) fail(exitFailed, "{} does not tell the id of its cluster", client.where());
  return printLine(oneLine(*id));
}

int runApiVersions(const Arguments& arguments) {
  const auto broker = static_cast<int32_t>(arguments.number("broker", 0, INT32_MAX).value_or(Client::kAnyBroker));
  Client client(clientOptions(arguments));
  Table table({"KEY", "NAME", "MIN", "MAX"}, {true, false, true, true});
  for (auto [key, range] : client.versions(broker)) {
    const wire::Api* api = wire::findApi(key);
    table.row({std::to_string(key), std::string(api ? api->name : "?"), std::to_string(range.first),
               std::to_string(range.last)});
  }
  return printTable(table, arguments);
}

struct Health {
  std::string unreachable;           // why no broker could be asked
  std::vector<std::string> offline;  // partitions without a leader
  std::vector<std::string> lacking;  // replicas missing in the ISR
  std::set<int32_t> away;            // brokers that hold replicas and are not alive
  bool isWell() const { return unreachable.empty() && offline.empty() && lacking.empty() && away.empty(); }
};

Health healthOf(const wire::MetadataResponse& metadata) {
  Health health;
  std::set<int32_t> live;
  for (const auto& broker : metadata.brokers) live.insert(broker.nodeId);
  for (const auto& topic : metadata.topics) {
    for (const auto& partition : topic.partitions) {
      std::string name = fmt::format("{}-{}", topic.name.value_or("?"), partition.partitionIndex);
      if (partition.leaderId < 0)
        health.offline.push_back(fmt::format("{} has no leader: replicas {}, in sync {}", name,
                                             fmt::join(partition.replicaNodes, ","),
                                             fmt::join(partition.isrNodes, ",")));
      else if (partition.isrNodes.size() < partition.replicaNodes.size())
        health.lacking.push_back(fmt::format("{}: in sync {} of {}", name, fmt::join(partition.isrNodes, ","),
                                             fmt::join(partition.replicaNodes, ",")));
      for (int32_t node : partition.replicaNodes)
        if (!live.contains(node)) health.away.insert(node);
    }
  }
  return health;
}

void append(std::string& text, const char* what, const std::vector<std::string>& lines) {
  constexpr size_t kShown = 10;
  if (lines.empty()) return;
  text += fmt::format("{} {}\n", lines.size(), what);
  for (size_t i = 0; i < std::min(lines.size(), kShown); ++i) text += "  " + lines[i] + "\n";
  if (lines.size() > kShown) text += fmt::format("  ... and {} more\n", lines.size() - kShown);
}

std::string textOf(const Health& health, bool isJson) {
  if (isJson) {
    std::string line = fmt::format(R"({{"healthy":{},"reachable":{})", health.isWell(), health.unreachable.empty());
    if (health.unreachable.empty())
      line += fmt::format(R"(,"brokersAway":[{}],"offline":{},"lacking":{})", fmt::join(health.away, ","),
                          health.offline.size(), health.lacking.size());
    return line + "}\n";
  }
  if (health.isWell()) return "healthy: every partition has a leader and all of its replicas\n";
  if (!health.unreachable.empty()) return health.unreachable + "\n";
  std::string text;
  if (!health.away.empty()) text += fmt::format("brokers that are not alive: {}\n", fmt::join(health.away, ", "));
  append(text, "partitions are offline", health.offline);
  append(text, "partitions lack replicas", health.lacking);
  return text;
}

int runHealth(const Arguments& arguments) {
  ClientOptions options = clientOptions(arguments);
  std::optional<std::chrono::milliseconds> limit = timeFlag(arguments, "timeout");
  if (auto seconds = arguments.number("wait", 0, 86400)) limit = std::chrono::seconds(*seconds);
  const bool watches = arguments.has("watch"), endsWhenWell = !watches || arguments.has("exit-when-healthy");
  if (!limit && arguments.has("exit-when-healthy")) limit = std::chrono::minutes(5);
  const bool waits = watches || limit;
  const Clock::time_point deadline = limit ? Clock::now() + *limit : Clock::time_point::max();
  if (limit) options.timeout = std::min(options.timeout, *limit + std::chrono::seconds(1));
  Output out;
  for (std::string shown;; std::this_thread::sleep_for(kPause)) {
    Health health;
    try {
      health =
          healthOf(Client(options).metadata(nullptr));  // anew: the broker of last time may be the one that is gone
    } catch (const CommandError& error) {
      if (!waits || error.exitCode != exitFailed) throw;  // waiting mends no password
      health.unreachable = error.message;
    }
    const bool ends = !waits || (health.isWell() && endsWhenWell) || Clock::now() >= deadline;
    if (std::string text = textOf(health, arguments.has("json")); (ends || watches) && text != shown) {
      shown = text;
      out.write(text);
      out.flush();
    }
    if (ends) return health.isWell() ? exitDone : exitUnhealthy;
  }
}

// --- the quorum

const wire::DescribeQuorumResponse::ReplicaState* findNode(const Quorum& quorum, int32_t id) {
  for (auto* list : {&quorum.currentVoters, &quorum.observers})
    for (const auto& replica : *list)
      if (replica.replicaId == id) return &replica;
  return nullptr;
}

int runQuorum(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  Quorum quorum = describeQuorum(client);
  Output out;
  if (isForPeople(arguments))
    out.write(fmt::format("leader {}, term {}, {} entries committed\n", quorum.leaderId, quorum.leaderEpoch,
                          quorum.highWatermark));
  Table table({"NODE", "ROLE", "LAG", "DIRECTORY"}, {true, false, true, false});
  auto rows = [&](const auto& replicas, const char* role) {
    for (const auto& replica : replicas) {
      std::string lag = replica.logEndOffset < 0
                            ? "?"
                            : std::to_string(std::max<int64_t>(0, quorum.highWatermark - replica.logEndOffset));
      table.row({std::to_string(replica.replicaId), replica.replicaId == quorum.leaderId ? "leader" : role, lag,
                 replica.replicaDirectoryId.toString()});
    }
  };
  rows(quorum.currentVoters, "voter");
  rows(quorum.observers, "observer");
  table.print(out, arguments);
  out.flush();
  return exitDone;
}

int changeQuorum(const Arguments& arguments, bool joins) {
  Client client(clientOptions(arguments));
  const int32_t id = nodeIdOf(arguments);
  Quorum quorum = describeQuorum(client);
  const auto* replica = findNode(quorum, id);
  if (!replica)
    fail(exitNotFound, "node {} does not have the metadata log: start it with --controllers; see: {}", id,
         client.suggest("cluster quorum"));
  Outcome outcome;
  std::string what = fmt::format("node {}", id);
  if (arguments.has("dry-run")) {
    fmt::print(stderr, "mq: would make {} {}\n", what, joins ? "a voter" : "leave the quorum");
    return exitDone;
  }
  if (joins) {
    wire::AddRaftVoterRequest request;
    request.clusterId.reset();
    request.voterId = id;
    request.voterDirectoryId = replica->replicaDirectoryId;
    request.timeoutMs = client.brokerTimeoutMs();
    auto answer = client.call(request);
    outcome.add(what, answer.errorCode, answer.errorMessage);
  } else {
    confirm(arguments, fmt::format("take the vote of node {}?", id));
    wire::RemoveRaftVoterRequest request;
    request.clusterId.reset();
    request.voterId = id;
    request.voterDirectoryId = replica->replicaDirectoryId;
    auto answer = client.call(request);
    outcome.add(what, answer.errorCode, answer.errorMessage);
  }
  return outcome.exitCode();
}

int runJoin(const Arguments& arguments) { return changeQuorum(arguments, true); }
int runLeave(const Arguments& arguments) { return changeQuorum(arguments, false); }

}  // namespace

std::vector<Command> clusterCommands() {
  const std::vector<Positional> node = {{.name = "ID", .help = "a node id"}};
  return {
      {.path = "cluster", .summary = "Show the cluster and change its quorum"},
      {.path = "cluster info",
       .summary = "Show the cluster's id and size",
       .flags = withBrokerFlags(withTableFlags({})),
       .run = runInfo},
      {.path = "cluster id", .summary = "Print the cluster's id", .flags = withBrokerFlags({}), .run = runId},
      {.path = "cluster api-versions",
       .summary = "List the requests that a broker serves, with their versions",
       .flags = withBrokerFlags(
           withTableFlags({{.name = "broker", .value = "ID", .help = "which (default: the first that answers)"}})),
       .examples = {{"mq cluster api-versions | grep Produce", "how old a producer may be"}},
       .run = runApiVersions},
      {.path = "cluster health",
       .summary = "Say whether every partition has its leader and replicas",
       .details = "Exits with 10 when something is missing, and names it. While it waits or watches, a cluster that "
                  "does not answer counts as unhealthy.",
       .flags = withBrokerFlags({{.name = "wait", .value = "SECONDS", .help = "until it is healthy, at most so long"},
                                 {.name = "timeout", .value = "TIME", .help = "the same with a unit: 60s, 5m"},
                                 {.name = "exit-when-healthy",
                                  .shortNames = "e",
                                  .help = "wait until it is healthy (default: at most five minutes)"},
                                 {.name = "watch", .shortNames = "w", .help = "go on, and print each change"},
                                 kJson}),
       .examples = {{"mq cluster health --wait 60", "behind a restart"}},
       .run = runHealth},
      {.path = "cluster quorum",
       .summary = "Show who votes on the metadata and how far each node has come",
       .flags = withBrokerFlags(withTableFlags({})),
       .run = runQuorum},
      {.path = "cluster join",
       .summary = "Let a node vote on the metadata",
       .details = "The node runs already and has the metadata log, as an observer (mq cluster quorum): one that was "
                  "added with --controllers, or a voter that has lost its data directory.",
       .positionals = node,
       .flags = withBrokerFlags({kDryRun}),
       .examples = {{"mq cluster join 2", "after node 2 has got a new disk"}},
       .run = runJoin},
      {.path = "cluster leave",
       .summary = "Take a node's vote on the metadata",
       .positionals = node,
       .flags = withBrokerFlags({kYes, kDryRun}),
       .examples = {{"mq cluster leave 2", "before node 2 is switched off for good"}},
       .run = runLeave},
  };
}

}  // namespace mq::cli
