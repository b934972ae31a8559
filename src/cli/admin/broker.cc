// `mq broker ...`: what brokers are and carry, and how they rest or leave the cluster for good.
#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <thread>

#include "admin/topic_order.h"
#include "base/address.h"
#include "cli/admin/balance_admin.h"
#include "cli/admin/route_client.h"
#include "cli/admin/survey.h"
#include "cli/admin/third_voter.h"
#include "cli/admin/topic_restore.h"
#include "cli/client/cluster_admin.h"
#include "cli/client/config_admin.h"
#include "cli/client/failover.h"
#include "cli/client/partition_admin.h"
#include "cli/commands.h"
#include "cli/output.h"
#include "wire/unregister_broker_request.h"
#include "wire/unregister_broker_response.h"

namespace mq::cli {
namespace {

using Clock = std::chrono::steady_clock;
constexpr std::chrono::milliseconds kPause{200};

struct Load {
  int64_t leaders = 0, replicas = 0;
};

std::map<int32_t, Load> loadsOf(const wire::MetadataResponse& metadata) {
  std::map<int32_t, Load> loads;
  for (const auto& topic : metadata.topics) {
    for (const auto& partition : topic.partitions) {
      ++loads[partition.leaderId].leaders;
      for (int32_t node : partition.replicaNodes) ++loads[node].replicas;
    }
  }
  return loads;
}

int runBrokers(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  auto metadata = client.metadata(nullptr);
  auto loads = loadsOf(metadata);
  Table table({"ID", "ADDRESS", "RACK", "LEADS", "REPLICAS"}, {true, false, false, true, true});
  std::set<int32_t> live;
  for (const auto& broker : metadata.brokers) {
    live.insert(broker.nodeId);
    const Load& load = loads[broker.nodeId];
    table.row({std::to_string(broker.nodeId), Address{broker.host, static_cast<uint16_t>(broker.port)}.toString(),
               broker.rack.value_or("-"), std::to_string(load.leaders), std::to_string(load.replicas)});
  }
  for (const auto& [id, load] : loads) {
    if (id >= 0 && !live.contains(id))
      table.row({std::to_string(id), "not alive", "-", "0", std::to_string(load.replicas)});
  }
  return printTable(table, arguments);
}

// The broker as the cluster has it registered, alive or not.
std::optional<wire::DescribeClusterResponse::DescribeClusterBroker> findBroker(Client& client, int32_t id) {
  for (auto& broker : describeCluster(client).brokers)
    if (broker.brokerId == id) return std::move(broker);
  return std::nullopt;
}

[[noreturn]] void noSuchBroker(const Client& client, int32_t id) {
  fail(exitNotFound, "broker {} does not exist; see: {}", id, client.suggest("broker list"));
}

bool isVoter(Client& client, int32_t id) {
  return std::ranges::any_of(describeQuorum(client).currentVoters, [&](auto& voter) { return voter.replicaId == id; });
}

void setDrained(Client& client, int32_t id, bool drained, bool isDryRun = false) {
  changeSettings(client, {kBrokerResource, std::to_string(id)},
                 {{kDrained, drained ? std::optional("true") : std::nullopt}}, isDryRun);
  if (isDryRun) complain(fmt::format("would {} broker {}", drained ? "drain" : "resume", id));
}

struct Held {
  int64_t replicas = 0, bytes = 0;
};

Held heldIn(const LogDirectory& directory) {
  Held held;
  for (const auto& topic : directory.topics) {
    held.replicas += std::ssize(topic.partitions);
    for (const auto& partition : topic.partitions) held.bytes += std::max<int64_t>(partition.partitionSize, 0);
  }
  return held;
}

// By broker and path. DescribeLogDirs does not say which directories refuse writes, so Apache Kafka has none here.
std::set<std::pair<int32_t, std::string>> fullDirectories(Client& client, const std::set<int32_t>& ids) {
  std::set<std::pair<int32_t, std::string>> full;
  const Result<OutputJson> listed =
      tryRoute(client, "disks.list", ids.size() == 1 ? OutputJson{{"broker", *ids.begin()}} : OutputJson::object());
  if (!listed) return full;
  for (const OutputJson& disk : listed->at("items"))
    if (disk.at("full") == true) full.emplace(disk.at("broker").get<int32_t>(), textIn(disk, "path"));
  return full;
}

int runDisks(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  std::set<int32_t> ids;
  if (arguments.positional(0))
    ids = {nodeIdOf(arguments)};
  else
    for (const auto& broker : client.brokers().brokers) ids.insert(broker.nodeId);
  auto size = [&](int64_t bytes) { return bytes < 0 ? "?" : bytesCell(arguments, bytes); };
  Table table({"BROKER", "DIRECTORY", "STATE", "REPLICAS", "SIZE", "FREE", "TOTAL"},
              {true, false, false, true, true, true, true});
  std::map<int32_t, std::vector<LogDirectory>> directories;
  client.forEach(ids, [&](int32_t id) { directories[id] = logDirectories(client, id); });
  const auto full = fullDirectories(client, ids);
  for (int32_t id : ids) {
    for (const LogDirectory& directory : directories[id]) {
      const Held held = heldIn(directory);
      const char* const state = full.contains({id, directory.logDir}) ? "full" : "online";
      table.row({std::to_string(id), directory.logDir, directory.errorCode == Error::none ? state : "offline",
                 std::to_string(held.replicas), size(held.bytes), size(directory.usableBytes),
                 size(directory.totalBytes)});
    }
  }
  return printTable(table, arguments);
}

std::string diskText(Client& client, int32_t id) {
  uint64_t bytes = 0;
  size_t offline = 0;
  for (const LogDirectory& directory : logDirectories(client, id)) {
    offline += directory.errorCode != Error::none;
    bytes += static_cast<uint64_t>(heldIn(directory).bytes);
  }
  std::string text = humanBytes(bytes);
  if (offline > 0) text += fmt::format(", {} offline", counted(offline, "log directory is", "log directories are"));
  return text;
}

int runDescribe(const Arguments& arguments) {
  const int32_t id = nodeIdOf(arguments);
  Client client(clientOptions(arguments));
  ClusterView view = viewCluster(client);
  auto broker = findBroker(client, id);
  int64_t leads = 0, preferred = 0, holds = 0, coming = 0, going = 0;
  std::vector<std::string> behind;
  for (const auto& [name, partition] : view.partitions) {
    if (std::ranges::count(partition.replicas, id) == 0) continue;
    ++holds;
    leads += partition.leader == id;
    preferred += partition.replicas.front() == id;
    const bool isInSync = std::ranges::count(partition.inSync, id) > 0;
    if (!isInSync) behind.push_back(fmt::to_string(name));
    const bool stays = std::ranges::count(view.assigned.at(name), id) > 0;
    going += !stays;
    coming += stays && !isInSync && partition.isMoving;
  }
  admin::moveInternalLast(behind, [](const std::string& name) { return name.starts_with("__"); });
  if (!broker && holds == 0) noSuchBroker(client, id);
  const bool isAlive = view.alive.contains(id);
  std::string state = isAlive ? "online" : broker ? "down" : "not registered";
  if (isAlive && brokerSetting(client, id, kDrained) == "true") state += ", drained";
  constexpr size_t kShown = 10;
  std::string lacks;
  for (size_t i = 0; i < std::min(behind.size(), kShown); ++i) lacks += (i == 0 ? ": " : ", ") + behind[i];
  if (behind.size() > kShown) lacks += ", ...";
  Output out;
  out.line("broker      {}", id);
  out.line("state       {}", state);
  if (broker) {
    out.line("address     {}", Address{broker->host, static_cast<uint16_t>(broker->port)}.toString());
    out.line("rack        {}", broker->rack.value_or("-"));
  }
  out.line("metadata    {}", isVoter(client, id) ? "voter" : "not a voter");
  out.line("leads       {}, preferred leader of {}", counted(leads, "partition"), preferred);
  out.line("replicas    {}, {} not in sync{}", holds, behind.size(), lacks);
  if (coming + going > 0) out.line("moving      {} being added, {} being removed", coming, going);
  if (isAlive) out.line("disk        {}", diskText(client, id));
  out.flush();
  return exitDone;
}

// Says for each partition that the broker still leads what its drain waits for.
void noteUndrained(Client& client, int32_t id, const wire::MetadataResponse& metadata) {
  std::map<int32_t, bool> mayLead = {{id, false}};
  const auto isSuccessor = [&](int32_t node) {
    if (!mayLead.contains(node)) mayLead[node] = !isKnownDrained(client, node);
    return mayLead[node];
  };
  std::map<int32_t, std::vector<std::string>, std::greater<>> bySuccessor;  // -1: there is none
  for (const auto& topic : metadata.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.leaderId != id) continue;
      const auto successor = std::ranges::find_if(partition.replicaNodes, [&](int32_t node) {
        return std::ranges::count(partition.isrNodes, node) > 0 && isSuccessor(node);
      });
      bySuccessor[successor == partition.replicaNodes.end() ? -1 : *successor].push_back(
          fmt::format("{}-{}", topic.name.value_or(""), partition.partitionIndex));
    }
  }
  for (const auto& [successor, names] : bySuccessor) {
    if (successor < 0) {
      printNote("broker {} still leads {} for which no other in-sync replica can take over; see: {}", id,
                counted(names.size(), "partition"), client.suggest("cluster health"));
    } else {
      printNote("broker {} still leads {} ({}{}) until broker {} has copied the newest records; the drain goes on", id,
                counted(names.size(), "partition"), names.front(), names.size() > 1 ? ", ..." : "", successor);
    }
  }
}

int runDrain(const Arguments& arguments) {
  const int32_t id = nodeIdOf(arguments);
  const auto wait = secondsFlag(arguments, "wait").value_or(std::chrono::seconds(10));
  Client client(clientOptions(arguments));
  if (!findBroker(client, id)) noSuchBroker(client, id);
  setDrained(client, id, true, arguments.has("dry-run"));
  if (arguments.has("dry-run")) return exitDone;
  const Clock::time_point deadline = Clock::now() + wait;
  wire::MetadataResponse metadata = client.metadata(nullptr);
  while (loadsOf(metadata)[id].leaders > 0 && Clock::now() < deadline) {
    std::this_thread::sleep_for(kPause);
    metadata = retryDuringFailover(client, [&] { return client.metadata(nullptr); });
  }
  if (loadsOf(metadata)[id].leaders == 0) {
    printNote("broker {} is drained: it leads no partitions", id);
    return exitDone;
  }
  noteUndrained(client, id, metadata);
  return exitNothing;
}

int runResume(const Arguments& arguments) {
  Client client(clientOptions(arguments));
  const int32_t id = nodeIdOf(arguments);
  setDrained(client, id, false, arguments.has("dry-run"));
  if (!arguments.has("dry-run")) printNote("broker {} may lead again from the next preferred leader election on", id);
  return exitDone;
}

int runLogLevel(const Arguments& arguments) {
  constexpr int8_t kLoggerResource = 8;
  const int32_t id = nodeIdOf(arguments);
  const Resource logger{kLoggerResource, std::to_string(id)};
  const std::map<std::string, std::string> log4jNames = {
      {"debug", "DEBUG"}, {"info", "INFO"}, {"warning", "WARN"}, {"error", "ERROR"}};
  const auto level = arguments.positional(1);
  if (level && !log4jNames.contains(*level))
    fail(exitUsage, "LEVEL is debug, info, warning or error, not {}", quoteShort(*level));
  Client client(clientOptions(arguments));
  client.versions(id);  // the next requests go to this broker, and no other accepts them
  if (level) changeSettings(client, logger, {{"root", log4jNames.at(*level)}}, false);
  const auto loggers = describeSettings(client, logger, std::vector<std::string>{"root"}).configs;
  if (loggers.empty()) fail(exitFailed, "broker {} does not report its log level", id);
  for (const auto& [name, log4jName] : log4jNames)
    if (loggers[0].value == log4jName) return printLine(name);
  return printLine(loggers[0].value.value_or(""));
}

// --- decommission

int unregister(Client& client, int32_t id) {
  // Or the next broker of that number would begin drained.
  setDrained(client, id, false);
  const auto answer = callDuringFailover(client, wire::UnregisterBrokerRequest{.brokerId = id});
  if (answer.errorCode != Error::none && answer.errorCode != Error::brokerIdNotRegistered) {
    setDrained(client, id, true);  // it may have started again
    failOnError(fmt::format("broker {}", id), answer.errorCode, answer.errorMessage);
  }
  printNote("broker {} was removed from the cluster", id);
  return exitDone;
}

// Metadata leaves out the topics that the user may not describe, but a broker's log directory lists them. The broker is
// asked only when it seems empty, so that a hung disk does not prevent the moves.
bool hasUnseenReplicas(Client& client, const ClusterView& view, int32_t id) {
  for (const auto& [name, partition] : view.partitions)
    if (std::ranges::count(partition.replicas, id) > 0) return false;
  std::vector<std::string> names;
  const std::string first = client.where();
  for (const LogDirectory& directory : logDirectories(client, id))
    for (const auto& topic : directory.topics) names.push_back(topic.name);
  client.returnTo(first);
  return std::ranges::any_of(client.metadata(&names).topics,
                             [](const auto& topic) { return topic.errorCode == Error::topicAuthorizationFailed; });
}

int runDecommission(const Arguments& arguments) {
  using Step = admin::Decommission::Step;
  const int32_t id = nodeIdOf(arguments);
  const auto wait = secondsFlag(arguments, "wait").value_or(std::chrono::hours(24));
  Client client(clientOptions(arguments));
  ClusterView view;
  const bool isRegistered = findBroker(client, id).has_value();  // in Kafka, others can hold replicas too
  bool hasBegun = false;
  const auto nextStep = [&] {
    view = viewCluster(client, [&](int32_t other) { return other != id; });
    addSizes(client, view);
    if (isRegistered || hasBegun) view.brokers.try_emplace(id);
    const bool hasUnseen = view.alive.contains(id) && hasUnseenReplicas(client, view, id);
    return planOrFail(client, admin::planDecommission(view, stateOf(describeQuorum(client)), id, hasUnseen));
  };
  admin::Decommission plan = retryDuringFailover(client, nextStep);
  warnOfLosses(view, plan.changes);
  std::set<std::string> printed;
  // A last copy of a deleted topic does not hold up the moves, because the broker may be failing.
  const auto checkKeptCopies = [&] {
    const std::string refusal = retryDuringFailover(client, [&] { return warnOfKeptCopies(client, {id}, printed); });
    if (refusal.empty()) return;
    if (plan.step != Step::move) fail(exitConflict, "{}", refusal);
    printNote("warning: {}", refusal);
  };
  checkKeptCopies();
  const bool mayLoseRacks = admin::racksLostBy(view, plan.changes).has_value();
  if (arguments.has("dry-run")) {
    printLoads(view, plan.changes);
    printNote("would move all replicas off broker {}; {}", id, costText(view.assigned, plan.changes));
    return exitDone;
  }
  confirm(arguments, fmt::format("move {} off broker {} and remove it from the cluster?",
                                 counted(plan.held.size(), "replica"), id));
  const auto deadline = Clock::now() + wait;
  // First, so that it gets no new topics, and clients turn to other leaders before its replicas go.
  if (isRegistered) setDrained(client, id, true);
  // Another broker may have been drained while the question waited.
  if (plan.step == Step::move) plan = retryDuringFailover(client, nextStep);
  for (hasBegun = true; plan.step == Step::move; plan = retryDuringFailover(client, nextStep)) {
    if (const auto lost = admin::racksLostBy(view, plan.changes); lost && !mayLoseRacks)
      fail(exitConflict, "the cluster has changed meanwhile: {}. Run this command again to go on all the same", *lost);
    if (!plan.changes.empty()) complain(costText(view.assigned, plan.changes));
    if (int code = startMoves(client, plan.changes); code != exitDone) return code;
    if (!waitForMoves(client, plan.held, deadline))
      fail(exitNothing, "broker {} still holds replicas; run this command again to continue", id);
  }
  checkKeptCopies();
  const std::string thirdVoter = plan.isVoter ? stepToThirdVoter(client, describeQuorum(client), id) : "";
  if (plan.step == Step::unregister && plan.isVoter) {
    printNote("node {} is still a voter; remove it: {}", id, client.suggest(fmt::format("cluster leave {} --yes", id)));
    if (!thirdVoter.empty()) printNote("then {}", thirdVoter);
  }
  if (plan.step == Step::unregister) return isRegistered ? unregister(client, id) : int{exitDone};
  printNote("broker {} no longer holds any replicas. Remaining steps:", id);
  if (!thirdVoter.empty()) printNote("  {}", thirdVoter);
  if (plan.isVoter)
    printNote("  remove it from the voters: {}", client.suggest(fmt::format("cluster leave {} --yes", id)));
  printNote("  stop its process");
  printNote("  unregister it: {}", client.suggest(fmt::format("broker decommission {} --yes", id)));
  return exitDone;
}

}  // namespace

std::vector<Command> brokerCommands() {
  const std::vector<Positional> broker = {{.name = "ID", .help = "a node id"}};
  return {
      {.path = "broker", .summary = "List, drain and decommission brokers"},
      {.path = "broker list",
       .summary = "List brokers with their leader and replica counts",
       .flags = withBrokerFlags(withTableFlags({})),
       .examples = {{"mq broker list", "includes brokers that hold replicas but are down"}},
       .run = runBrokers,
       .aliases = "ls"},
      {.path = "broker describe",
       .summary = "Show the state, replicas and disk usage of a broker",
       .positionals = broker,
       .flags = withBrokerFlags({}),
       .examples = {{"mq broker describe 2", "show broker 2"}},
       .run = runDescribe},
      {.path = "broker disks",
       .summary = "Show the size and free space of each log directory",
       .positionals = {{.name = "ID", .help = "a node id (default: all online brokers)", .required = false}},
       .flags = withBrokerFlags(withTableFlags({})),
       .examples = {{"mq broker disks", "compare the free space of all brokers"}},
       .run = withRouteResponses<runDisks>},
      {.path = "broker log-level",
       .summary = "Show or change the log level of a running broker",
       .details = "A change lasts until the broker restarts.",
       .positionals = {broker[0], {.name = "LEVEL", .help = "debug, info, warning or error", .required = false}},
       .flags = withBrokerFlags({}),
       .examples = {{"mq broker log-level 1 debug", "make broker 1 log more"}},
       .run = runLogLevel},
      {.path = "broker drain",
       .summary = "Move partition leadership off a broker",
       .details = "A drained broker keeps its replicas, but leads a partition only if no other in-sync replica can. It "
                  "stays drained until 'mq broker resume'. Exits with 3 if it still leads partitions when --wait ends.",
       .positionals = broker,
       .flags =
           withBrokerFlags({{.name = "wait",
                             .value = "TIME",
                             .help = "how long to wait for leadership to move; a bare number is seconds (default 10)"},
                            kDryRun}),
       .examples = {{"mq broker drain 2", "prepare broker 2 for maintenance"}},
       .run = runDrain},
      {.path = "broker resume",
       .summary = "Let a drained broker lead partitions again",
       .details = "Leadership returns to the broker within seconds, or after leader.imbalance.check.interval.seconds "
                  "if that is set. 'mq leader balance' returns it now.",
       .positionals = broker,
       .flags = withBrokerFlags({kDryRun}),
       .run = runResume},
      {.path = "broker decommission",
       .summary = "Move all replicas off a broker and remove it from the cluster",
       .details = "Drains the broker, reassigns its replicas to the least loaded brokers across racks, and waits until "
                  "the new replicas are in sync. Then stop the broker and run the command again to unregister it. The "
                  "command also works for a broker that is already down. It refuses to run if fewer brokers would "
                  "remain than a partition has replicas, or if the quorum needs the broker's vote. Drained brokers get "
                  "no replicas. If no other broker can keep a partition in as many racks, the command warns before it "
                  "asks. Copies of deleted topics do not move: the command names them, and does not remove a broker "
                  "that has a last one.\n\nIf the command "
                  "is interrupted or times out, run it again "
                  "to continue. To keep the broker instead, run 'mq reassign cancel --all' and 'mq broker resume ID'.",
       .positionals = broker,
       .flags = withBrokerFlags(
           {{.name = "wait",
             .value = "TIME",
             .help = "how long to wait for the replicas to move; a bare number is seconds (default 1d)"},
            kYes,
            kDryRun}),
       .examples = {{"mq broker decommission 4 --yes", "run it once before and once after stopping broker 4"}},
       .run = runDecommission},
  };
}

}  // namespace mq::cli
