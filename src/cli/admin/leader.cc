// `mq leader elect|transfer|balance|hot`: who leads partitions.
#include <algorithm>

#include "cli/client/admin.h"
#include "cli/client/cluster_admin.h"
#include "cli/client/partition_admin.h"
#include "cli/commands.h"
#include "cli/output.h"

namespace mq::cli {
namespace {

int foretell(Client& client, const Arguments& arguments, Election type) {
  const auto chosen = partitionsOf(client, arguments.positionals());
  size_t count = 0;
  for (const auto topics = client.metadata(nullptr).topics; const auto& topic : topics) {
    for (const auto& row : topic.partitions) {
      const TopicPartition partition{topic.name.value_or(""), row.partitionIndex};
      if (!chosen.empty() && !std::ranges::binary_search(chosen, partition)) continue;
      if (type == Election::unclean ? row.leaderId >= 0 : row.leaderId == row.replicaNodes.at(0)) continue;
      printLine(partition.text());
      ++count;
    }
  }
  complain(fmt::format("would ask for another leader of {} partitions", count));
  return exitDone;
}

int elect(const Arguments& arguments, Election type) {
  Client client(clientOptions(arguments));
  if (arguments.has("dry-run")) return foretell(client, arguments, type);
  return electLeaders(client, type, partitionsOf(client, arguments.positionals()));
}

int runElect(const Arguments& arguments) {
  const bool unclean = arguments.has("unclean");
  if (arguments.positionals().empty() != arguments.has("all"))
    fail(exitUsage, "which? Partitions as TOPIC[:N,...], or --all");
  if (unclean && !arguments.has("dry-run"))
    confirm(arguments, "elect leaders that may lack acknowledged records, which are lost then?");
  return elect(arguments, unclean ? Election::unclean : Election::preferred);
}

int runBalance(const Arguments& arguments) { return elect(arguments, Election::preferred); }

// The partition's replicas with that broker first. Ends the command unless it could lead at once.
Replicas ledBy(const ClusterView& view, const TopicPartition& partition, int32_t broker) {
  if (view.moving.contains(partition))
    fail(exitConflict, "{} is being reassigned; nothing was changed", partition.text());
  for (const auto& topic : view.metadata.topics) {
    if (topic.name != partition.topic) continue;
    for (const auto& row : topic.partitions) {
      if (row.partitionIndex != partition.partition) continue;
      if (!std::ranges::count(row.isrNodes, broker))
        fail(exitConflict, "{} is in sync on {}, not on broker {}; nothing was changed", partition.text(),
             fmt::join(row.isrNodes, ","), broker);
      Replicas replicas = row.replicaNodes;
      std::erase(replicas, broker);
      replicas.insert(replicas.begin(), broker);
      return replicas;
    }
  }
  fail(exitNotFound, "there is no partition {}; nothing was changed", partition.text());
}

int runTransfer(const Arguments& arguments) {
  const auto to = arguments.number("to", 0, INT32_MAX);
  if (!to) fail(exitUsage, "to which broker? --to ID");
  Client client(clientOptions(arguments));
  const auto partitions = partitionsOf(client, arguments.positionals());
  const ClusterView view = viewCluster(client);
  std::vector<Move> moves;
  for (const TopicPartition& partition : partitions)
    moves.push_back({partition, ledBy(view, partition, static_cast<int32_t>(*to))});
  if (arguments.has("dry-run"))
    return printLine(fmt::format("broker {} would lead these {} partitions", *to, moves.size()));
  if (int code = startMoves(client, moves); code != exitDone) return code;
  return electLeaders(client, Election::preferred, partitions);
}

struct Traffic {
  TopicPartition partition;
  int32_t broker;
  int64_t in, out;
};

void addTraffic(Client& client, int32_t broker, std::vector<Traffic>& all) {
  const auto directories = logDirectories(client, broker, {.topics = std::nullopt, .includeRates = true});
  for (const auto& topic : directories.at(0).topics) {
    for (const auto& row : topic.partitions) {
      if (row.bytesInPerSecond < 0) fail(exitFailed, "broker {} tells no rates: it is no mq, or an older one", broker);
      if (row.bytesInPerSecond + row.bytesOutPerSecond > 0)
        all.push_back({{topic.name, row.partitionIndex}, broker, row.bytesInPerSecond, row.bytesOutPerSecond});
    }
  }
}

int runHot(const Arguments& arguments) {
  const auto top = static_cast<size_t>(arguments.number("top", 1, INT32_MAX).value_or(20));
  Client client(clientOptions(arguments));
  std::vector<Traffic> all;
  for (const auto brokers = client.brokers().brokers; const auto& broker : brokers)
    addTraffic(client, broker.nodeId, all);
  int64_t sum = 0;
  for (const Traffic& one : all) sum += one.in + one.out;
  std::ranges::sort(all, std::greater(), [](const Traffic& one) { return one.in + one.out; });
  all.resize(std::min(all.size(), top));
  auto rate = [&](int64_t bytes) {
    return isForPeople(arguments) ? humanBytes(static_cast<uint64_t>(bytes)) + "/s" : std::to_string(bytes);
  };
  Table table({"PARTITION", "BROKER", "IN", "OUT", "PERCENT"}, {false, true, true, true, true});
  for (const Traffic& one : all)
    table.row({one.partition.text(), std::to_string(one.broker), rate(one.in), rate(one.out),
               std::to_string((one.in + one.out) * 100 / sum)});
  return printTable(table, arguments);
}

}  // namespace

std::vector<Command> leaderCommands() {
  const std::vector<Positional> partitions = {
      {.name = "TOPIC[:N,...]", .help = "a topic, or some of its partitions", .required = false, .repeats = true}};
  return {
      {.path = "leader", .summary = "Change which replica leads"},
      {.path = "leader elect",
       .summary = "Elect leaders: the preferred replica, or with --unclean any that lives",
       .details = "The preferred replica is the first of a partition's list; it is elected when it is in sync. "
                  "--unclean is for partitions that have no leader because every replica that holds all acknowledged "
                  "records is gone: what the elected one lacks is lost.",
       .positionals = partitions,
       .flags = withBrokerFlags({{.name = "all", .help = "every partition that needs it"},
                                 {.name = "unclean", .help = "accept the loss of acknowledged records"},
                                 kYes,
                                 kDryRun}),
       .examples = {{"mq leader elect orders:3", "one partition"}},
       .run = runElect},
      {.path = "leader transfer",
       .summary = "Let a chosen replica lead",
       .details = "The broker must be in sync. It becomes the preferred replica, so that balancing does not undo it; "
                  "nothing is copied.",
       .positionals = {{.name = partitions[0].name, .help = partitions[0].help, .repeats = true}},
       .flags = withBrokerFlags({{.name = "to", .value = "ID", .help = "the broker that leads then"}, kDryRun}),
       .examples = {{"mq reassign move orders:0 --to 1,2,3 --wait 60 && mq leader transfer orders:0 --to 2",
                     "on three brokers, led by the second"}},
       .run = runTransfer},
      {.path = "leader balance",
       .summary = "Lead every partition from its preferred replica, where that is in sync",
       .flags = withBrokerFlags({kDryRun}),
       .run = runBalance},
      {.path = "leader hot",
       .summary = "Show the busiest partitions with their rates",
       .details = "Bytes per second from producers and to consumers over about the last ten seconds, and each one's "
                  "share of the whole cluster's. The controller moves leaders away from a hot broker by itself "
                  "(leader.hot.bytes.per.second); one partition that is too much for any broker needs other keys.",
       .flags = withBrokerFlags(
           withTableFlags({{.name = "top", .shortNames = "n", .value = "N", .help = "so many (default 20)"}})),
       .examples = {{"mq leader hot -n 5", "the five busiest"}},
       .run = runHot},
  };
}

}  // namespace mq::cli
