// `mq leader elect|balance|hot`: who leads partitions.
#include <algorithm>

#include "cli/admin.h"
#include "cli/commands.h"
#include "cli/output.h"
#include "cli/partition_admin.h"
#include "wire/describe_log_dirs_request.h"
#include "wire/describe_log_dirs_response.h"
#include "wire/elect_leaders_request.h"
#include "wire/elect_leaders_response.h"

namespace mq::cli {
namespace {

constexpr int8_t kPreferred = 0, kUnclean = 1;  // ElectLeaders' numbers

int foretell(Client& client, const Arguments& arguments, int8_t type) {
  const auto chosen = partitionsOf(client, arguments.positionals());
  size_t count = 0;
  for (const auto topics = client.metadata(nullptr).topics; const auto& topic : topics) {
    for (const auto& row : topic.partitions) {
      const TopicPartition partition{topic.name.value_or(""), row.partitionIndex};
      if (!chosen.empty() && !std::ranges::binary_search(chosen, partition)) continue;
      if (type == kUnclean ? row.leaderId >= 0 : row.leaderId == row.replicaNodes.at(0)) continue;
      printLine(partition.text());
      ++count;
    }
  }
  complain(fmt::format("would ask for another leader of {} partitions", count));
  return exitDone;
}

int elect(const Arguments& arguments, int8_t type, bool all) {
  Client client(clientOptions(arguments));
  if (arguments.has("dry-run")) return foretell(client, arguments, type);
  wire::ElectLeadersRequest request;
  request.electionType = type;
  request.timeoutMs = static_cast<int32_t>(client.timeout().count());
  if (all) {
    request.topicPartitions.reset();
  } else {
    request.topicPartitions.emplace();
    for (const TopicPartition& partition : partitionsOf(client, arguments.positionals())) {
      auto& topics = *request.topicPartitions;
      if (topics.empty() || topics.back().topic != partition.topic) topics.push_back({.topic = partition.topic});
      topics.back().partitions.push_back(partition.partition);
    }
  }
  auto answer = client.call(request);
  Outcome outcome;
  if (answer.errorCode != Error::none) outcome.add("election", answer.errorCode, std::nullopt);
  size_t elected = 0, needless = 0;
  for (const auto& topic : answer.replicaElectionResults) {
    for (const auto& result : topic.partitionResult) {
      if (result.errorCode == Error::electionNotNeeded) {
        ++needless;
        continue;
      }
      elected += result.errorCode == Error::none;
      outcome.add(fmt::format("{}-{}", topic.topic, result.partitionId), result.errorCode, result.errorMessage);
    }
  }
  fmt::print(stderr, "mq: {} elected, {} had the right leader\n", elected, needless);
  return outcome.exitCode();
}

int runElect(const Arguments& arguments) {
  const bool unclean = arguments.has("unclean");
  if (arguments.positionals().empty() != arguments.has("all"))
    fail(exitUsage, "which? Partitions as TOPIC[:N,...], or --all");
  if (unclean && !arguments.has("dry-run"))
    confirm(arguments, "elect leaders that may lack acknowledged records, which are lost then?");
  return elect(arguments, unclean ? kUnclean : kPreferred, arguments.has("all"));
}

int runBalance(const Arguments& arguments) { return elect(arguments, kPreferred, true); }

struct Traffic {
  TopicPartition partition;
  int32_t broker;
  int64_t in, out;
};

void addTraffic(Client& client, int32_t broker, std::vector<Traffic>& all) {
  const auto answer = client.call(wire::DescribeLogDirsRequest{.topics = std::nullopt, .includeRates = true}, broker);
  for (const auto& topic : answer.results.at(0).topics) {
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
       .details =
           "The preferred replica is the first of a partition's list; it is elected when it is in sync. --unclean is "
           "for "
           "partitions that have no leader because every replica that holds all acknowledged records is gone: what the "
           "elected one lacks is lost.",
       .positionals = partitions,
       .flags = withBrokerFlags({{.name = "all", .help = "every partition that needs it"},
                                 {.name = "unclean", .help = "accept the loss of acknowledged records"},
                                 kYes,
                                 kDryRun}),
       .examples = {{"mq leader elect orders:3", "one partition"}},
       .run = runElect},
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
