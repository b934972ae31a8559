// `mq reassign plan|apply|move|status|cancel`, `mq cluster balance`: which brokers hold the replicas of partitions.
#include <algorithm>
#include <filesystem>
#include <ranges>
#include <set>

#include "cli/admin/balance_admin.h"
#include "cli/admin/plan_directories.h"
#include "cli/admin/route_client.h"
#include "cli/client/admin.h"
#include "cli/client/cluster_admin.h"
#include "cli/client/config_admin.h"
#include "cli/client/confirmation.h"
#include "cli/client/partition_admin.h"
#include "cli/commands.h"
#include "cli/flag_values.h"
#include "cli/output.h"
#include "cli/small_files.h"

namespace mq::cli {
namespace {

using Clock = std::chrono::steady_clock;
constexpr size_t kPlanBytesMax = 256 << 20;  // millions of partitions

constexpr Flag kWait = {.name = "wait",
                        .value = "TIME",
                        .help = "wait up to this long for the reassignment to finish; a bare number is seconds"};

constexpr Flag kThrottle = {
    .name = "throttle",
    .value = "BYTES|off",
    .help = "limit replication to this many bytes per second and broker, such as 50M; stays in effect until changed"};

const RefusalExit kBrokerNotOnline = {Error::invalidReplicaAssignment, exitNotFound, "broker list"};

// --- plan

std::set<int32_t> idSet(const Arguments& arguments, std::string_view flag) {
  auto ids = brokerIds(arguments.text(flag, ""), fmt::format("--{}", flag));
  return {ids.begin(), ids.end()};
}

int runPlan(const Arguments& arguments) {
  PlanWish wish;
  if (arguments.has("away")) wish.away = idSet(arguments, "away");
  if (arguments.has("to")) wish.to = idSet(arguments, "to");
  if (auto count = arguments.number("replicas", 1, INT16_MAX)) wish.replicas = static_cast<size_t>(*count);
  wish.balance = arguments.has("balance");
  Client client(clientOptions(arguments));
  if (!arguments.positionals().empty()) {
    auto chosen = partitionsOf(client, arguments.positionals());
    wish.chosen.emplace(chosen.begin(), chosen.end());
  }
  ClusterView view = viewCluster(client, [&](int32_t broker) { return !wish.to && !wish.away.contains(broker); });
  addSizes(client, view);
  const Assignment plan = planOrFail(client, admin::proposeMoves(view, wish), kBrokerNotOnline);
  Output out;
  std::string text;
  admin::appendPlan(text, plan);
  out.write(text);
  out.flush();
  printLoads(view, plan);
  printNote("{}", plan.empty() ? "no replicas need to move" : costText(view.assigned, plan));
  warnOfLosses(view, plan);
  return exitDone;
}

// --- apply

std::string readPlan(const std::string& path) try {
  return readTextFile(path, kPlanBytesMax);
} catch (const CommandError& error) {
  std::error_code unknown;
  const bool isMissing = path != "-" && !std::filesystem::exists(path, unknown) && !unknown;
  throw CommandError{isMissing ? exitNotFound : error.exitCode, error.message};
}

void setThrottle(Client& client, const Arguments& arguments) {
  if (!arguments.has("throttle")) return;
  std::optional<std::string> rate;
  if (arguments.text("throttle") != "off") rate = std::to_string(*sizeFlag(arguments, "throttle"));
  changeSettings(client, {},
                 {{"leader.replication.throttled.rate", rate}, {"follower.replication.throttled.rate", rate}},
                 arguments.has("dry-run"));
}

int apply(Client& client, const Assignment& plan, const Arguments& arguments,
          const admin::DirectoryPlan& directories = {}) {
  ClusterView view = viewCluster(client);
  const Assignment changed = planOrFail(client, admin::planMoves(view, plan), kBrokerNotOnline);
  const auto wait = secondsFlag(arguments, "wait");
  checkDirectories(client, directories);
  warnOfLosses(view, changed);
  setThrottle(client, arguments);
  std::set<TopicPartition> waited;
  for (const auto& [partition, replicas] : plan)
    if (changed.contains(partition) || view.partitions.at(partition).isMoving) waited.insert(partition);
  if (size_t there = plan.size() - waited.size(); there > 0)
    printNote("{} already assigned as planned", counted(there, "partition is", "partitions are"));
  if (size_t moving = waited.size() - changed.size(); moving > 0)
    printNote("{} already being reassigned as planned", counted(moving, "partition is", "partitions are"));
  if (arguments.has("dry-run")) {
    printNote("would start the reassignment; {}", costText(view.assigned, changed));
    return exitDone;
  }
  const auto deadline = Clock::now() + wait.value_or(std::chrono::milliseconds(0));
  requestDirectories(client, directories);
  if (!changed.empty()) {
    printNote("{}", costText(view.assigned, changed));
    if (int code = startMoves(client, changed); code != exitDone) return code;
  }
  if (waited.empty()) return exitDone;
  if (!wait) {
    printNote("the reassignment has started; see: {}", client.suggest("reassign status"));
    return exitDone;
  }
  if (!waitForMoves(client, waited, deadline)) return exitNothing;
  // Somebody else may have cancelled or replaced it meanwhile.
  ClusterView after = viewCluster(client);
  Outcome outcome;
  for (const TopicPartition& partition : waited) {
    auto now = after.assigned.find(partition);
    if (now == after.assigned.end() || now->second == plan.at(partition)) continue;
    outcome.add(fmt::to_string(partition), Error::reassignmentInProgress,
                fmt::format("its replicas are now {}, because the reassignment was canceled or replaced",
                            fmt::join(now->second, ",")));
  }
  return outcome.exitCode() == exitDone ? exitDone : exitConflict;
}

int runApply(const Arguments& arguments) {
  admin::DirectoryPlan directories;
  auto plan = admin::parsePlan(readPlan(arguments.positional(0).value_or("-")), &directories);
  if (!plan) fail(exitUsage, "{}", plan.failure().message);
  Client client(clientOptions(arguments));
  const auto began = Clock::now();
  const int code = apply(client, *plan, arguments, directories);
  const auto wait = secondsFlag(arguments, "wait");
  if (code != exitDone || !wait || arguments.has("dry-run")) return code;
  return waitForDirectories(client, directories, began + *wait);
}

int runBalance(const Arguments& arguments) {
  if (arguments.has("status")) {
    if (arguments.has("throttle") || arguments.has("wait"))
      fail(exitUsage, "--status changes nothing, so it takes neither --throttle nor --wait");
    return withRouteResponses<printBalanceStatus>(arguments);
  }
  if (arguments.has("json")) fail(exitUsage, "--json requires --status");
  Client client(clientOptions(arguments));
  ClusterView view = viewCluster(client, [](int32_t) { return true; });
  addSizes(client, view);
  addOwnMoves(client, view);
  Assignment plan = planOrFail(client, admin::planBalance(view));
  printLoads(view, plan);
  const bool isDryRun = arguments.has("dry-run");
  const std::string question = plan.empty() ? "" : costText(view.assigned, plan) + "; start the reassignment?";
  for (const auto& [partition, state] : view.partitions)
    if (state.isMoving && state.balancingTo < 0) plan.emplace(partition, view.assigned.at(partition));
  if (!question.empty() && !isDryRun) {
    confirmUnchanged(arguments, question, "the replicas of the planned partitions", [&] {
      Assignment present = viewCluster(client).assigned;
      std::erase_if(present, [&](const auto& entry) { return !plan.contains(entry.first); });
      return present;
    });
  }
  if (int code = apply(client, plan, arguments); code != exitDone || isDryRun) return code;
  return arguments.has("wait") || plan.empty() ? electLeaders(client, Election::preferred, {}) : exitDone;
}

// --- by hand

int runMove(const Arguments& arguments) {
  auto to = arguments.text("to");
  if (arguments.positionals().empty()) fail(exitUsage, "pass the partitions to move as TOPIC[:N,...]");
  if (!to) fail(exitUsage, "--to is required, for example --to 1,2,3");
  const std::vector<int32_t> ids = brokerIds(*to, "--to");
  if (std::set<int32_t>(ids.begin(), ids.end()).size() != ids.size())
    fail(exitUsage, "--to {}: a broker is listed twice", *to);
  Client client(clientOptions(arguments));
  Assignment plan;
  for (const TopicPartition& partition : partitionsOf(client, arguments.positionals())) {
    // Another one first with each partition: so the leaders are spread.
    Replicas replicas = ids;
    std::rotate(replicas.begin(), replicas.begin() + partition.partition % static_cast<int32_t>(ids.size()),
                replicas.end());
    plan.emplace(partition, std::move(replicas));
  }
  return apply(client, plan, arguments);
}

// The sizes of replicas. It asks each broker once and briefly, because a silent broker is a common cause of a slow
// move.
class ReplicaSizes {
 public:
  ReplicaSizes(const Arguments& arguments, const std::set<int32_t>& brokers) {
    ClientOptions options = clientOptions(arguments);
    if (!arguments.has("request-timeout")) options.timeout = std::chrono::seconds(3);
    Client client(options);
    client.forEach(brokers, [&](int32_t broker) { ask(client, broker); });
  }

  // -1: one of them is unknown.
  int64_t smallest(const TopicPartition& name, const Replicas& brokers) {
    int64_t bytes = brokers.empty() ? -1 : INT64_MAX;
    for (const int32_t broker : brokers) bytes = std::min(bytes, sizes_[broker].try_emplace(name, -1).first->second);
    return bytes;
  }

 private:
  void ask(Client& client, int32_t broker) try {
    for (const LogDirectory& directory : logDirectories(client, broker))
      for (const auto& topic : directory.topics)
        for (const auto& row : topic.partitions)
          if (!row.isFutureKey) sizes_[broker][{topic.name, row.partitionIndex}] = row.partitionSize;
  } catch (const CommandError& error) {
    printNote("the progress on broker {} is unknown: {}", broker, error.message);
  }

  std::map<int32_t, std::map<TopicPartition, int64_t>> sizes_;
};

int runStatus(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  const Moves moves = movesUnderWay(client);
  if (moves.empty()) {
    printNote("no reassignment is in progress");
    return exitDone;
  }
  ClusterView view = viewCluster(client);
  std::set<int32_t> brokers;
  for (const auto& topic : moves) {
    for (const auto& row : topic.partitions) {
      brokers.insert(row.addingReplicas.begin(), row.addingReplicas.end());
      if (const int32_t leader = view.partitions[{topic.name, row.partitionIndex}].leader; leader >= 0)
        brokers.insert(leader);
    }
  }
  ReplicaSizes sizes(arguments, brokers);
  const auto list = [](const Replicas& brokers) { return fmt::format("{}", fmt::join(brokers, ",")); };
  Table table({"PARTITION", "REPLICAS", "ADDING", "REMOVING", "COPIED", "SIZE", "PERCENT"},
              {false, false, false, false, true, true, true});
  for (const auto& topic : moves) {
    for (const auto& row : topic.partitions) {
      const TopicPartition name{topic.name, row.partitionIndex};
      const int64_t copied = sizes.smallest(name, row.addingReplicas);
      const int64_t size = sizes.smallest(name, {view.partitions[name].leader});
      table.row({fmt::to_string(name), list(row.replicas), list(row.addingReplicas), list(row.removingReplicas),
                 bytesCell(arguments, copied), bytesCell(arguments, size),
                 copied < 0 || size <= 0 ? "-" : std::to_string(std::min(copied, size) * 100 / size)});
    }
  }
  return printTable(table, arguments);
}

int runCancel(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  if (arguments.has("all") == !arguments.positionals().empty())
    fail(exitUsage, "pass either partitions as TOPIC[:N,...] or --all");
  const auto chosen = partitionsOf(client, arguments.positionals());
  const Assignment moves = planOrFail(client, admin::planCancel(viewCluster(client), chosen));
  if (moves.empty() && chosen.empty()) fail(exitNothing, "no reassignment is in progress");
  if (moves.empty()) failOnError(fmt::to_string(chosen.front()), Error::noReassignmentInProgress);
  if (arguments.has("dry-run")) {
    printNote("would cancel the reassignment of {}", fmt::join(std::views::keys(moves), ", "));
    return exitDone;
  }
  return startMoves(client, moves);
}

}  // namespace

std::vector<Command> reassignCommands() {
  const std::vector<Positional> partitions = {
      {.name = "TOPIC[:N,...]", .help = "a topic, or some of its partitions", .required = false, .repeats = true}};
  return {
      {.path = "cluster balance",
       .summary = "Spread replicas and leaders evenly over the brokers",
       .details =
           "The controller repairs and balances replicas by itself, as balance.mode says. --status shows what it "
           "does and what it waits for.\n\nWithout --status, the command balances at once. It shows each broker's "
           "replica and leader counts before and after, asks for confirmation, and moves as few replicas as possible. "
           "It relieves brokers above balance.disk.percent, spreads each partition over the racks, and evens the "
           "replicas and leaders of each topic, then the totals. Drained and nearly full brokers get no new replicas. "
           "With --wait, a preferred leader election follows. To review or edit the plan first, use 'mq reassign "
           "plan'.",
       .flags =
           withBrokerFlags({{.name = "status", .help = "show what the controller moves by itself, and change nothing"},
                            kThrottle,
                            kWait,
                            kYes,
                            kDryRun,
                            kJson}),
       .examples = {{"mq cluster balance --status", "see how a repair is going"},
                    {"mq cluster balance --throttle 50M --wait 3600", "spread the load after adding a broker"}},
       .run = runBalance},
      {.path = "reassign", .summary = "Move partition replicas between brokers"},
      {.path = "reassign plan",
       .summary = "Print a reassignment plan as JSON",
       .details =
           "Without options, the plan spreads the replicas and leaders of all topics evenly over the online brokers. "
           "It places the replicas of a partition in as many racks as possible, and moves as few replicas as possible. "
           "A replica on a broker that is down stays there, unless --away or --to excludes that broker. A drained "
           "broker gets replicas only if --to names it. The command warns if a partition loses a rack.\n\nThe plan "
           "has the JSON format of kafka-reassign-partitions. You can edit it before you pass it to 'mq reassign "
           "apply'. Each broker's counts before and after go to stderr. The command changes nothing.",
       .positionals = partitions,
       .flags = withBrokerFlags(
           {{.name = "away", .value = "ID,...", .help = "move all replicas off these brokers"},
            {.name = "to", .value = "ID,...", .help = "spread the replicas evenly over these brokers only"},
            {.name = "replicas",
             .value = "N",
             .help = "change the replication factor to N",
             .aliases = "replication-factor"},
            {.name = "balance", .help = "with --away or --replicas: also balance the other replicas"}}),
       .examples = {{"mq reassign plan --away 3 > plan.json", "plan to empty broker 3"},
                    {"mq reassign plan | mq reassign apply --wait 3600", "spread the load after adding a broker"},
                    {"mq reassign plan orders --replicas 3 | mq reassign apply",
                     "raise the replication factor of one topic"}},
       .run = runPlan},
      {.path = "reassign apply",
       .summary = "Start the reassignments of a plan",
       .details = "The plan is JSON from 'mq reassign plan' or kafka-reassign-partitions, or written by hand. New "
                  "replicas are added first. The old ones are removed once the new ones are in sync. A reassignment "
                  "that is already in progress for a partition is replaced. Applying a plan again skips the partitions "
                  "that are done. Paths in \"log_dirs\" choose the disks of the replicas.\n\nWith --wait, the command "
                  "exits with 3 if the time runs out; the reassignment "
                  "continues. It exits with 6 if the reassignment was canceled or replaced meanwhile.",
       .positionals = {{.name = "FILE", .help = "the plan (default: stdin)", .required = false}},
       .flags = withBrokerFlags({kThrottle, kWait, kDryRun}),
       .examples = {{"mq reassign apply plan.json --wait 3600", "apply a plan and wait up to an hour for it"}},
       .run = runApply},
      {.path = "reassign move",
       .summary = "Move partitions to given brokers, or change their replication factor",
       .details = "New replicas are added first. The old ones are removed once the new ones are in sync. The preferred "
                  "leaders are spread over the given brokers.",
       .positionals = partitions,
       .flags = withBrokerFlags({{.name = "to", .value = "ID,...", .help = "the new replicas of each partition"},
                                 kThrottle,
                                 kWait,
                                 kDryRun}),
       .examples = {{"mq reassign move orders --to 1,2,4", "place three replicas on brokers 1, 2 and 4"}},
       .run = runMove},
      {.path = "reassign status",
       .summary = "Show the reassignments in progress",
       .details = "COPIED is the size of the smallest new replica, and SIZE is that of the leader's local log.",
       .flags = withBrokerFlags(withTableFlags({})),
       .run = runStatus},
      {.path = "reassign cancel",
       .summary = "Cancel reassignments and restore the previous replicas",
       .details =
           "The new replicas are deleted at once, also those that are in sync. The controller refuses a partition "
           "that would keep too few in-sync replicas, which a dry run does not show.",
       .positionals = partitions,
       .flags = withBrokerFlags({{.name = "all", .help = "cancel all reassignments in progress"}, kDryRun}),
       .examples = {{"mq reassign cancel --all", "cancel every reassignment"}},
       .run = runCancel},
  };
}

}  // namespace mq::cli
