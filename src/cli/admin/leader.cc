// `mq leader elect|transfer|balance|hot`: who leads partitions.
#include <algorithm>
#include <set>

#include "admin/plans/hot_leaders.h"
#include "cli/admin/balance_admin.h"
#include "cli/client/admin.h"
#include "cli/client/cluster_admin.h"
#include "cli/client/confirmation.h"
#include "cli/client/failover.h"
#include "cli/client/partition_admin.h"
#include "cli/commands.h"
#include "cli/flag_values.h"
#include "cli/output.h"

namespace mq::cli {
namespace {

// Apache Kafka refuses the preview.
void tellLosses(Client& client, const std::vector<TopicPartition>& partitions) {
  try {
    electLeaders(client, Election::uncleanPreview, partitions);
  } catch (const CommandError& error) {
    complain(fmt::format("the cluster cannot tell what would be lost ({})", error.message));
  }
}

// The partitions that need an election, of the chosen ones or of all.
std::set<TopicPartition> dueForElection(Client& client, const std::vector<TopicPartition>& chosen, Election type) {
  std::set<TopicPartition> found;
  for (const auto topics = client.metadata(nullptr).topics; const auto& topic : topics) {
    for (const auto& row : topic.partitions) {
      const TopicPartition partition{topic.name.value_or(""), row.partitionIndex};
      if (!chosen.empty() && !std::ranges::binary_search(chosen, partition)) continue;
      if (type == Election::unclean ? row.leaderId >= 0 : row.leaderId == row.replicaNodes.at(0)) continue;
      found.insert(partition);
    }
  }
  return found;
}

int foretell(Client& client, const Arguments& arguments, Election type) {
  const auto chosen = partitionsOf(client, arguments.positionals());
  const auto due = dueForElection(client, chosen, type);
  for (const TopicPartition& partition : due) printLine(fmt::to_string(partition));
  if (type == Election::unclean && !due.empty()) tellLosses(client, chosen);
  complain(fmt::format("would request a leader election for {}", counted(due.size(), "partition")));
  return exitDone;
}

void confirmUncleanElection(const Arguments& arguments) {
  const std::string question = "run an unclean election? Acknowledged records that the new leaders lack will be lost.";
  if (arguments.has("yes") || !canAsk()) return confirm(arguments, question);
  Client client(clientOptions(arguments));
  const auto chosen = partitionsOf(client, arguments.positionals());
  const auto shown = dueForElection(client, chosen, Election::unclean);
  if (!shown.empty()) tellLosses(client, {shown.begin(), shown.end()});
  confirm(arguments, question);
  if (!std::ranges::includes(shown, dueForElection(client, chosen, Election::unclean)))
    failChanged("the partitions without a leader");
}

int elect(const Arguments& arguments, Election type) {
  Client client(clientOptions(arguments));
  if (arguments.has("dry-run")) return foretell(client, arguments, type);
  return electLeaders(client, type, partitionsOf(client, arguments.positionals()));
}

int runElect(const Arguments& arguments) {
  atMostOneOf(arguments, {"preferred", "unclean"});
  const bool unclean = arguments.has("unclean");
  if (arguments.positionals().empty() != arguments.has("all"))
    fail(exitUsage, "pass either partitions as TOPIC[:N,...] or --all");
  if (unclean && !arguments.has("dry-run")) confirmUncleanElection(arguments);
  return elect(arguments, unclean ? Election::unclean : Election::preferred);
}

int runBalance(const Arguments& arguments) { return elect(arguments, Election::preferred); }

int runTransfer(const Arguments& arguments) {
  const auto to = arguments.number("to", 0, INT32_MAX);
  if (!to) fail(exitUsage, "--to ID is required: the broker that should become the leader");
  Client client(clientOptions(arguments));
  const auto partitions = partitionsOf(client, arguments.positionals());
  ClusterView view = viewCluster(client, [&](int32_t broker) { return broker == *to; });
  addOwnMoves(client, view);
  const auto plan = planOrFail(client, admin::planLeaderTransfer(view, partitions, static_cast<int32_t>(*to)));
  if (!plan.warning.empty()) complain(plan.warning);
  if (arguments.has("dry-run"))
    return printLine(
        fmt::format("broker {} would become the leader of {}", *to, counted(plan.elected.size(), "partition")));
  if (int code = startMoves(client, plan.changes); code != exitDone) return code;
  return electLeaders(client, Election::preferred, partitions);
}

using Traffic = admin::PartitionTraffic;

void addTraffic(Client& client, int32_t broker, std::vector<Traffic>& all) {
  const auto directories = logDirectories(client, broker, {.topics = std::nullopt, .includeRates = true});
  for (const LogDirectory& directory : directories)
    for (const auto& topic : directory.topics) {
      for (const auto& row : topic.partitions) {
        if (row.isFutureKey) continue;
        if (row.bytesInPerSecond < 0) fail(exitFailed, "broker {} does not report traffic rates; it is not mq", broker);
        all.push_back({{topic.name, row.partitionIndex}, broker, row.bytesInPerSecond, row.bytesOutPerSecond});
      }
    }
}

int runHot(const Arguments& arguments) {
  const size_t top = rowLimit(arguments, "top", 20);
  Client client(clientOptions(arguments));
  std::vector<Traffic> all;
  retryDuringFailover(client, [&] {
    all.clear();
    client.forEach(client.brokers().brokers, [&](const auto& broker) { addTraffic(client, broker.nodeId, all); });
  });
  const int64_t sum = admin::keepBusiest(all, top);
  auto rate = [&](int64_t bytes) { return bytesCell(arguments, bytes) + (isForPeople(arguments) ? "/s" : ""); };
  Table table({"PARTITION", "BROKER", "IN", "OUT", "PERCENT"}, {false, true, true, true, true});
  for (const Traffic& one : all)
    table.row({fmt::to_string(one.name), std::to_string(one.broker), rate(one.in), rate(one.out),
               std::to_string((one.in + one.out) * 100 / sum)});
  return printTable(table, arguments);
}

}  // namespace

std::vector<Command> leaderCommands() {
  const std::vector<Positional> partitions = {
      {.name = "TOPIC[:N,...]", .help = "a topic, or some of its partitions", .required = false, .repeats = true}};
  return {
      {.path = "leader", .summary = "Elect and move partition leaders"},
      {.path = "leader elect",
       .summary = "Run a preferred or unclean leader election",
       .details =
           "The preferred replica is the first in a partition's replica list. It is elected if it is in "
           "sync.\n\n--unclean is for partitions that have no leader because every replica with all acknowledged "
           "records is lost. It elects the online replica with the most complete log. Records that this replica lacks "
           "are lost; --dry-run names them for each partition. A replica that returns with such records sets them "
           "aside (mq help quarantine).",
       .positionals = partitions,
       .flags = withBrokerFlags(
           {{.name = "all", .help = "all partitions that need an election"},
            {.name = "preferred", .help = "elect the preferred replica (the default)"},
            {.name = "unclean", .help = "elect an out-of-sync replica and accept the loss of acknowledged records"},
            kYes,
            kDryRun}),
       .examples = {{"mq leader elect orders:3", "elect the preferred leader of partition 3"}},
       .run = runElect},
      {.path = "leader transfer",
       .summary = "Move the leadership of partitions to a given broker",
       .details = "The broker must hold an in-sync replica and must not be drained. It becomes the preferred replica, "
                  "so leader balancing does "
                  "not undo the change. No data is copied.",
       .positionals = {{.name = partitions[0].name, .help = partitions[0].help, .repeats = true}},
       .flags = withBrokerFlags({{.name = "to", .value = "ID", .help = "the new leader"}, kDryRun}),
       .examples = {{"mq reassign move orders:0 --to 1,2,3 --wait 60 && mq leader transfer orders:0 --to 2",
                     "place partition 0 on three brokers and make broker 2 its leader"}},
       .run = runTransfer},
      {.path = "leader balance",
       .summary = "Run a preferred leader election for all partitions",
       .flags = withBrokerFlags({kDryRun}),
       .run = runBalance},
      {.path = "leader hot",
       .summary = "Show the partitions with the most traffic",
       .details = "IN and OUT are the bytes per second produced and consumed over about the last ten seconds. PERCENT "
                  "is the partition's share of the cluster's traffic.\n\nThe controller moves leaders off a busy "
                  "broker automatically (leader.hot.bytes.per.second). If a single partition is too busy for any "
                  "broker, spread its records over more keys.",
       .flags =
           withBrokerFlags(withTableFlags({{.name = "top",
                                            .shortNames = "n",
                                            .value = "N",
                                            .help = "show N partitions (default: 20 as text, all in other formats)"}})),
       .examples = {{"mq leader hot -n 5", "show the five busiest partitions"}},
       .run = runHot},
  };
}

}  // namespace mq::cli
