// `mq cluster ...`: what the cluster is, and who votes in its quorum.
#include <algorithm>

#include "cli/admin/third_voter.h"
#include "cli/client/admin.h"
#include "cli/client/cluster_admin.h"
#include "cli/client/failover.h"
#include "cli/client/partition_admin.h"
#include "cli/commands.h"
#include "cli/output.h"
#include "wire/add_raft_voter_request.h"
#include "wire/add_raft_voter_response.h"
#include "wire/api.h"
#include "wire/remove_raft_voter_request.h"
#include "wire/remove_raft_voter_response.h"

namespace mq::cli {
namespace {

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
  out.line("cluster     {}", metadata.clusterId.value_or("(unknown)"));
  out.line("brokers     {}", metadata.brokers.size());
  out.line("topics      {} and {} internal, {}", metadata.topics.size() - internal, internal,
           counted(partitions, "partition"));
  out.flush();
  return exitDone;
}

int runId(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  auto id = client.brokers().clusterId;
  if (!id) fail(exitFailed, "{} does not report a cluster id", client.where());
  return printLine(*id);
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
    out.line("leader {}, term {}, {} committed", quorum.leaderId, quorum.leaderEpoch,
             counted(quorum.highWatermark, "entry", "entries"));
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
    fail(exitNotFound,
         "node {} is neither a voter nor an observer. A new node appears a few seconds after its start, if its "
         "--controllers names this cluster; see: {}",
         id, client.suggest("cluster quorum"));
  Outcome outcome;
  std::string what = fmt::format("node {}", id);
  if (const std::string step = joins ? "" : stepToThirdVoter(client, quorum, id); !step.empty())
    printNote("without {}, two voters remain, and they cannot tolerate a failure; {}", what, step);
  if (arguments.has("dry-run")) {
    if (const auto safe = quorum::predictLiveMajority(stateOf(quorum), NodeId(id), joins); !safe)
      failOnError(what, safe.errorCode(), safe.failure().message);
    printNote("would make {} {}", what, joins ? "a voter" : "an observer");
    return exitDone;
  }
  if (joins) {
    wire::AddRaftVoterRequest request;
    request.clusterId.reset();
    request.voterId = id;
    request.voterDirectoryId = replica->replicaDirectoryId;
    request.timeoutMs = client.brokerTimeoutMs();
    auto answer = callDuringFailover(client, request);
    if (answer.errorCode == Error::duplicateVoter) {  // a node with a new disk may have been quicker than this command
      printNote("{} is already a voter", what);
      return exitDone;
    }
    outcome.add(what, answer.errorCode, answer.errorMessage);
  } else {
    confirm(arguments, fmt::format("remove node {} from the voters of the controller quorum?", id));
    wire::RemoveRaftVoterRequest request;
    request.clusterId.reset();
    request.voterId = id;
    request.voterDirectoryId = replica->replicaDirectoryId;
    auto answer = client.call(request);
    outcome.add(what, answer.errorCode, answer.errorMessage);
  }
  if (outcome.exitCode() == exitDone) printNote("{} is {} a voter", what, joins ? "now" : "no longer");
  return outcome.exitCode();
}

int runJoin(const Arguments& arguments) { return changeQuorum(arguments, true); }
int runLeave(const Arguments& arguments) { return changeQuorum(arguments, false); }

}  // namespace

std::vector<Command> clusterCommands() {
  const std::vector<Positional> node = {{.name = "ID", .help = "a node id"}};
  return {
      {.path = "cluster", .summary = "Inspect the cluster and manage its controller quorum"},
      {.path = "cluster info",
       .summary = "Show the cluster id and the number of brokers, topics and partitions",
       .flags = withBrokerFlags(withTableFlags({})),
       .run = runInfo},
      {.path = "cluster id", .summary = "Print the cluster id", .flags = withBrokerFlags({}), .run = runId},
      {.path = "cluster api-versions",
       .summary = "List the APIs and versions that a broker supports",
       .flags = withBrokerFlags(withTableFlags(
           {{.name = "broker", .value = "ID", .help = "the broker to ask (default: the first that responds)"}})),
       .examples = {{"mq cluster api-versions | grep Produce", "show the supported Produce versions"}},
       .run = runApiVersions},
      clusterHealthCommand(),
      {.path = "cluster quorum",
       .summary = "Show the voters and observers of the controller quorum, and their lag",
       .flags = withBrokerFlags(withTableFlags({})),
       .run = runQuorum},
      {.path = "cluster join",
       .summary = "Add a node to the voters of the controller quorum",
       .details = "The node must be running and listed as an observer by 'mq cluster quorum'. A new node that was "
                  "started with --controllers is an observer. The command refuses a node that is down or has not "
                  "caught up. It does nothing if the node is already a voter.",
       .positionals = node,
       .flags = withBrokerFlags({kDryRun}),
       .examples = {{"mq cluster join 2", "make node 2 a voter"}},
       .run = runJoin},
      {.path = "cluster leave",
       .summary = "Remove a node from the voters of the controller quorum",
       .details = "The command refuses unless most of the remaining voters are live, so remove dead voters first. The "
                  "node stays an observer until 'mq cluster join', even if it is listed in --controllers.",
       .positionals = node,
       .flags = withBrokerFlags({kYes, kDryRun}),
       .examples = {{"mq cluster leave 2", "run this before shutting node 2 down permanently"}},
       .run = runLeave},
  };
}

}  // namespace mq::cli
