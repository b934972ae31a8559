// `mq reassign plan|apply|move|status|cancel`, `mq cluster balance`: which brokers hold the replicas of partitions.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "cli/client/admin.h"
#include "cli/client/config_admin.h"
#include "cli/client/partition_admin.h"
#include "cli/commands.h"
#include "cli/flag_values.h"
#include "cli/output.h"

namespace mq::cli {
namespace {

using Clock = std::chrono::steady_clock;
constexpr size_t kPlanBytesMax = 256 << 20;  // millions of partitions

constexpr Flag kWait = {.name = "wait", .value = "SECONDS", .help = "until all have moved, at most so long"};

constexpr Flag kThrottle = {
    .name = "throttle",
    .value = "BYTES|off",
    .help = "per second, to and from each broker, such as 50M; holds for all moves until it is changed"};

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
  wish.balance = arguments.has("balance") || wish.to || (wish.away.empty() && !wish.replicas);
  Client client(clientOptions(arguments));
  if (!arguments.positionals().empty()) {
    auto chosen = partitionsOf(client, arguments.positionals());
    wish.chosen.emplace(chosen.begin(), chosen.end());
  }
  ClusterView view = viewCluster(client);
  if (wish.to)
    for (int32_t id : *wish.to)
      if (!view.alive.contains(id))
        fail(exitNotFound, "broker {} is not alive; see: {}", id, client.suggest("broker list"));
  auto plan = planReassignment(view.alive, view.assigned, wish);
  if (!plan) fail(exitConflict, "{}", plan.failure().message);
  Output out;
  std::string text;
  appendPlan(text, *plan);
  out.write(text);
  out.flush();
  printLoads(view, *plan);
  fmt::print(stderr, "mq: {}\n", plan->empty() ? "nothing has to move" : costText(view.assigned, *plan));
  return exitDone;
}

// --- apply

std::string readPlan(const std::string& path) {
  const bool isStdin = path == "-";
  int file = isStdin ? STDIN_FILENO : ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) fail(errno == ENOENT ? exitNotFound : exitFailed, "{}: {}", path, std::strerror(errno));
  std::string text;
  char piece[65536];
  for (;;) {
    ssize_t got = ::read(file, piece, sizeof piece);
    if (got < 0 && errno == EINTR) continue;
    const int error = errno;
    if (got <= 0) {
      if (!isStdin) ::close(file);
      if (got < 0) fail(exitFailed, "{}: {}", path, std::strerror(error));
      return text;
    }
    text.append(piece, static_cast<size_t>(got));
    if (text.size() > kPlanBytesMax) fail(exitUsage, "{} has more than {}", path, humanBytes(kPlanBytesMax));
  }
}

// Ends the command unless every partition is there and every broker that gets a replica is alive: all or nothing, as
// far as it can be known before.
void check(const Client& client, const ClusterView& view, const Assignment& plan) {
  for (const auto& [partition, replicas] : plan) {
    auto now = view.assigned.find(partition);
    if (now == view.assigned.end())
      fail(exitNotFound, "there is no partition {}; nothing was moved; see: {}", partition.text(),
           client.suggest("topic list"));
    for (int32_t node : replicas) {
      bool hasIt = std::ranges::find(now->second, node) != now->second.end();
      if (!hasIt && !view.alive.contains(node))
        fail(exitNotFound, "{}: broker {} is not alive; nothing was moved; see: {}", partition.text(), node,
             client.suggest("broker list"));
    }
  }
}

void setThrottle(Client& client, const Arguments& arguments) {
  if (!arguments.has("throttle")) return;
  std::optional<std::string> rate;
  if (arguments.text("throttle") != "off") rate = std::to_string(*sizeFlag(arguments, "throttle"));
  changeSettings(client, {},
                 {{"leader.replication.throttled.rate", rate}, {"follower.replication.throttled.rate", rate}},
                 arguments.has("dry-run"));
}

int apply(Client& client, const Assignment& plan, const Arguments& arguments) {
  ClusterView view = viewCluster(client);
  check(client, view, plan);
  const auto wait = arguments.number("wait", 0, 30 * 86400);
  setThrottle(client, arguments);
  Assignment changed;
  std::vector<Move> moves;
  std::set<TopicPartition> waited;
  for (const auto& [partition, replicas] : plan) {
    if (view.assigned.at(partition) != replicas) {
      changed.emplace(partition, replicas);
      moves.push_back({partition, replicas});
    } else if (!view.moving.contains(partition)) {
      continue;
    }
    waited.insert(partition);
  }
  if (size_t there = plan.size() - waited.size(); there > 0)
    fmt::print(stderr, "mq: {} partitions are as planned already\n", there);
  if (size_t moving = waited.size() - moves.size(); moving > 0)
    fmt::print(stderr, "mq: {} partitions move there already\n", moving);
  if (arguments.has("dry-run")) {
    fmt::print(stderr, "mq: would begin: {}\n", costText(view.assigned, changed));
    return exitDone;
  }
  const auto deadline = Clock::now() + std::chrono::seconds(wait.value_or(0));
  if (!moves.empty()) {
    fmt::print(stderr, "mq: {}\n", costText(view.assigned, changed));
    if (int code = startMoves(client, moves); code != exitDone) return code;
  }
  if (waited.empty()) return exitDone;
  if (!wait) {
    fmt::print(stderr, "mq: under way; see: {}\n", client.suggest("reassign status"));
    return exitDone;
  }
  if (!waitForMoves(client, waited, deadline)) return exitNothing;
  // Somebody else may have cancelled or replaced it meanwhile.
  ClusterView after = viewCluster(client);
  Outcome outcome;
  for (const TopicPartition& partition : waited) {
    auto now = after.assigned.find(partition);
    if (now == after.assigned.end() || now->second == plan.at(partition)) continue;
    outcome.add(partition.text(), Error::reassignmentInProgress,
                fmt::format("it is on {} now: another reassignment or a cancellation came between",
                            fmt::join(now->second, ",")));
  }
  return outcome.exitCode() == exitDone ? exitDone : exitConflict;
}

int runApply(const Arguments& arguments) {
  auto plan = parsePlan(readPlan(arguments.positional(0).value_or("-")));
  if (!plan) fail(exitUsage, "{}", plan.failure().message);
  Client client(clientOptions(arguments));
  return apply(client, *plan, arguments);
}

int runBalance(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  ClusterView view = viewCluster(client);
  // A drained broker is about to rest or to go: it gets nothing, and keeps what it has.
  Racks able = view.alive;
  std::erase_if(able, [&](const auto& broker) { return brokerSetting(client, broker.first, kDrained) == "true"; });
  auto plan = planReassignment(able, view.assigned, {.balance = true});
  if (!plan) fail(exitConflict, "{}", plan.failure().message);
  printLoads(view, *plan);
  const bool isDryRun = arguments.has("dry-run");
  if (!plan->empty() && !isDryRun) confirm(arguments, costText(view.assigned, *plan) + "; begin?");
  for (const TopicPartition& partition : view.moving) plan->emplace(partition, view.assigned.at(partition));
  if (int code = apply(client, *plan, arguments); code != exitDone || isDryRun) return code;
  return arguments.has("wait") || plan->empty() ? electLeaders(client, Election::preferred, {}) : exitDone;
}

// --- by hand

int runMove(const Arguments& arguments) {
  auto to = arguments.text("to");
  if (arguments.positionals().empty()) fail(exitUsage, "which? Partitions as TOPIC[:N,...]");
  if (!to) fail(exitUsage, "where to? --to 1,2,3");
  const std::vector<int32_t> ids = brokerIds(*to, "--to");
  if (std::set<int32_t>(ids.begin(), ids.end()).size() != ids.size())
    fail(exitUsage, "--to {}: a broker is named twice", *to);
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

int runStatus(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  Output out;
  Table table({"PARTITION", "REPLICAS", "ADDING", "REMOVING"});
  size_t count = 0;
  for (const auto& topic : movesUnderWay(client)) {
    for (const auto& partition : topic.partitions) {
      ++count;
      table.row({fmt::format("{}-{}", topic.name, partition.partitionIndex),
                 fmt::format("{}", fmt::join(partition.replicas, ",")),
                 fmt::format("{}", fmt::join(partition.addingReplicas, ",")),
                 fmt::format("{}", fmt::join(partition.removingReplicas, ","))});
    }
  }
  if (count > 0)
    table.print(out, arguments);
  else
    fmt::print(stderr, "mq: nothing is under way\n");
  out.flush();
  return exitDone;
}

int runCancel(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  std::vector<Move> moves;
  if (arguments.has("all") == !arguments.positionals().empty())
    fail(exitUsage, "which? Partitions as TOPIC[:N,...], or --all");
  if (arguments.has("all")) {
    for (const auto& topic : movesUnderWay(client))
      for (const auto& partition : topic.partitions)
        moves.push_back({{topic.name, partition.partitionIndex}, std::nullopt});
  } else {
    for (TopicPartition& partition : partitionsOf(client, arguments.positionals()))
      moves.push_back({std::move(partition), std::nullopt});
  }
  if (moves.empty()) fail(exitNothing, "nothing is under way");
  if (arguments.has("dry-run")) {
    std::string names;
    for (const Move& move : moves) names += (names.empty() ? "" : ", ") + move.partition.text();
    fmt::print(stderr, "mq: would cancel the reassignment of {}\n", names);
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
       .summary = "Even out replicas and leaders over the brokers",
       .details = "Shows what each broker holds before and after, asks, and moves as little as it can; it counts "
                  "replicas, not bytes. Drained brokers get none. With --wait the preferred leaders are elected at the "
                  "end. For a plan to look at and edit there is mq reassign plan.",
       .flags = withBrokerFlags({kThrottle, kWait, kYes, kDryRun}),
       .examples = {{"mq cluster balance --throttle 50M --wait 3600", "after a broker was added"}},
       .run = runBalance},
      {.path = "reassign", .summary = "Change which brokers hold replicas"},
      {.path = "reassign plan",
       .summary = "Say which replicas should move where, as JSON for mq reassign apply",
       .details =
           "Without a flag the replicas and leaders of all topics are evened out over the brokers that are alive. The "
           "replicas of a partition go to as many racks as there are. As little as possible moves: what may stay "
           "stays. A replica on a broker that is not alive stays, too, unless --away or --to says otherwise.\n\n"
           "The plan is the JSON of kafka-reassign-partitions and can be edited; what each broker holds before and "
           "after goes to stderr. Nothing is changed.",
       .positionals = partitions,
       .flags = withBrokerFlags(
           {{.name = "away", .value = "ID,...", .help = "brokers that hold nothing of it then"},
            {.name = "to", .value = "ID,...", .help = "the only brokers that hold any of it then, evenly"},
            {.name = "replicas", .value = "N", .help = "so many replicas of each partition"},
            {.name = "balance", .help = "even out the others, too, with --away and --replicas"}}),
       .examples = {{"mq reassign plan --away 3 > plan.json", "before broker 3 goes for good"},
                    {"mq reassign plan | mq reassign apply --wait 3600", "after a broker was added"},
                    {"mq reassign plan orders --replicas 3 | mq reassign apply", "more copies of one topic"}},
       .run = runPlan},
      {.path = "reassign apply",
       .summary = "Move replicas as a plan says",
       .details =
           "The plan comes from mq reassign plan, from kafka-reassign-partitions, or is written by hand. New replicas "
           "are filled first; when all of a partition are in sync the old ones go. A partition that moves already "
           "moves to the new place instead. Run again it goes on with what is not there yet.\n\nWith --wait it exits "
           "with 3 when the time is over (the moves go on), and with 6 when another reassignment came between.",
       .positionals = {{.name = "FILE", .help = "the plan; - or nothing: stdin", .required = false}},
       .flags = withBrokerFlags({kThrottle, kWait, kDryRun}),
       .examples = {{"mq reassign apply plan.json --wait 3600", "and see it through"}},
       .run = runApply},
      {.path = "reassign move",
       .summary = "Move partitions to other brokers, or change their number of replicas",
       .details = "The new replicas are filled first; when all of them are in sync the old ones go. Leaders are spread "
                  "over the named brokers.",
       .positionals = partitions,
       .flags = withBrokerFlags({{.name = "to", .value = "ID,...", .help = "the brokers that hold each of them then"},
                                 kThrottle,
                                 kWait,
                                 kDryRun}),
       .examples = {{"mq reassign move orders --to 1,2,4", "three replicas, on these brokers"}},
       .run = runMove},
      {.path = "reassign status",
       .summary = "Show the reassignments under way",
       .flags = withBrokerFlags(withTableFlags({})),
       .run = runStatus},
      {.path = "reassign cancel",
       .summary = "Go back to the replicas before a reassignment",
       .positionals = partitions,
       .flags = withBrokerFlags({{.name = "all", .help = "all that are under way"}, kDryRun}),
       .examples = {{"mq reassign cancel --all", "every one"}},
       .run = runCancel},
  };
}

}  // namespace mq::cli
