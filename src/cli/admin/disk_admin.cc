// `mq disk list|replicas|drain|resume|balance|cancel|forget|retry`. The broker makes the plans (api/routes/disks.cc).
#include <map>
#include <thread>

#include "cli/admin/route_client.h"
#include "cli/admin/tier_client.h"
#include "cli/client/admin.h"
#include "cli/client/partition_admin.h"
#include "cli/commands.h"
#include "cli/flag_values.h"
#include "cli/output.h"

namespace mq::cli {
namespace {

constexpr std::chrono::milliseconds kDiskMovePoll{500};

RouteClient diskClient(const Arguments& arguments) {
  return {arguments, "disks", "is Apache Kafka or another kind of broker; see: mq help broker disks"};
}

int64_t bytesIn(const OutputJson& row, const char* name) {
  return !row.contains(name) || row.at(name).is_null() ? -1 : row.at(name).get<int64_t>();
}

std::string replicaNameIn(const OutputJson& row) { return textIn(row, "topic") + '-' + textIn(row, "partition"); }

OutputJson diskChangeOf(const Arguments& arguments) {
  OutputJson request = {{"broker", nodeIdOf(arguments)}, {"dry_run", arguments.has("dry-run")}};
  if (const auto path = arguments.positional(1)) request["path"] = *path;
  return request;
}

// --- listing

std::string diskStateText(const OutputJson& disk) {
  if (disk.at("state") != "online") return textIn(disk, "state");
  if (disk.at("full") == true) return "full";
  return disk.at("cordoned") == true ? "cordoned" : "online";
}

int runDiskList(const Arguments& arguments) {
  OutputJson request = OutputJson::object();
  if (arguments.positional(0)) request["broker"] = nodeIdOf(arguments);
  const OutputJson result = diskClient(arguments).call("list", request);
  Table table({"BROKER", "PATH", "STATE", "REPLICAS", "LEAVING", "SIZE", "FREE", "TOTAL", "KEPT"},
              {true, false, false, true, true, true, true, true, true});
  for (const OutputJson& disk : result.at("items")) {
    const auto bytes = [&](const char* name) { return bytesCell(arguments, bytesIn(disk, name)); };
    table.row({textIn(disk, "broker"), textIn(disk, "path"), diskStateText(disk), textIn(disk, "replicas"),
               textIn(disk, "leaving"), bytes("size"), bytes("free"), bytes("total"), bytes("kept")},
              jsonLine(disk));
  }
  printTable(table, arguments);
  for (const OutputJson& disk : result.at("items"))
    if (!disk.at("reason").is_null()) printNote("broker {}: {}", textIn(disk, "broker"), textIn(disk, "reason"));
  for (const OutputJson& broker : result.at("unavailable_brokers"))
    printNote("the disks of broker {} are unknown: it does not respond", broker.get<int32_t>());
  return result.at("unavailable_brokers").empty() ? exitDone : exitFailed;
}

int runDiskReplicas(const Arguments& arguments) {
  const OutputJson request = {{"broker", nodeIdOf(arguments)}, {"moving", arguments.has("moving")}};
  Table table({"PARTITION", "PATH", "SIZE", "TO", "COPIED", "MOVE"}, {false, false, true, false, true, false});
  for (const OutputJson& row : diskClient(arguments).items("replicas", request)) {
    std::vector<std::string> cells = {replicaNameIn(row), textIn(row, "path"),
                                      bytesCell(arguments, bytesIn(row, "size"))};
    if (const OutputJson& move = row.at("move"); !move.is_null()) {
      cells.insert(cells.end(),
                   {textIn(move, "to"), bytesCell(arguments, bytesIn(move, "copied")), textIn(move, "state")});
      if (!move.at("reason").is_null()) cells.back() += ": " + textIn(move, "reason");
    }
    cells.resize(6, "-");
    table.row(std::move(cells), jsonLine(row));
  }
  return printTable(table, arguments);
}

// --- moving

// Follows the planned moves of a broker, and those that it finds in progress there.
class DiskMoveWatch {
 public:
  DiskMoveWatch(RouteClient& client, int32_t broker, const OutputJson& plan) : client_(client), broker_(broker) {
    for (const OutputJson& move : plan) targets_[replicaNameIn(move)] = textIn(move, "to");
  }

  // False if the time ran out.
  bool wait(std::chrono::milliseconds limit) {
    const auto began = std::chrono::steady_clock::now();
    StepProgress progress;
    const Left first = poll();
    for (Left left = first; left.replicas > 0; left = poll()) {
      const std::chrono::duration<double> spent = std::chrono::steady_clock::now() - began;
      if (spent >= limit) return false;
      const auto copied = static_cast<double>(first.bytes - std::min(first.bytes, left.bytes));
      progress.show(fmt::format("{} left with {}; {}/s", counted(left.replicas, "replica"), humanBytes(left.bytes),
                                humanBytes(static_cast<uint64_t>(copied / std::max(spent.count(), 0.001)))));
      std::this_thread::sleep_for(kDiskMovePoll);
    }
    return true;
  }

  // Reports each replica that is not at its target, or is still on the drained disk. Returns the exit code.
  int report(const std::optional<std::string>& drained) {
    int code = exitDone;
    for (const OutputJson& row : client_.items("replicas", {{"broker", broker_}})) {
      const std::string name = replicaNameIn(row), path = textIn(row, "path");
      if (path != drained && (!targets_.contains(name) || targets_[name] == path)) continue;
      const OutputJson& move = row.at("move");
      const bool hasFailed = !move.is_null() && move.at("state") == "failed";
      printNote("{} is still on {}: {}", name, path, hasFailed ? textIn(move, "reason") : "its move was canceled");
      if (code != exitFailed) code = hasFailed ? exitFailed : exitConflict;
    }
    if (code == exitDone) printNote("{}", drained ? *drained + " has no replicas" : "no move is left");
    return code;
  }

 private:
  struct Left {
    uint64_t replicas = 0, bytes = 0;
  };

  Left poll() {
    Left left;
    for (const OutputJson& row : client_.items("replicas", {{"broker", broker_}, {"moving", true}})) {
      const OutputJson& move = row.at("move");
      if (move.at("state") == "failed") continue;
      targets_[replicaNameIn(row)] = textIn(move, "to");
      ++left.replicas;
      left.bytes += static_cast<uint64_t>(std::max<int64_t>(bytesIn(row, "size") - bytesIn(move, "copied"), 0));
    }
    return left;
  }

  RouteClient& client_;
  const int32_t broker_;
  std::map<std::string, std::string> targets_;  // by partition
};

void printDiskMoves(const OutputJson& moves, const Arguments& arguments) {
  Table table({"PARTITION", "SIZE", "FROM", "TO"}, {false, true, false, false});
  for (const OutputJson& move : moves)
    table.row(
        {replicaNameIn(move), bytesCell(arguments, bytesIn(move, "size")), textIn(move, "path"), textIn(move, "to")},
        jsonLine(move));
  if (!moves.empty()) printTable(table, arguments);
}

void failOnRefusedMoves(const OutputJson& moves) {
  size_t refused = 0;
  for (const OutputJson& move : moves) {
    if (move.at("refusal").is_null()) continue;
    printNote("{}: {}", replicaNameIn(move), textIn(move, "refusal"));
    ++refused;
  }
  if (refused > 0) fail(exitFailed, "the broker refused {} of {}", refused, counted(moves.size(), "request"));
}

void warnOfMetadata(RouteClient& client, int32_t broker, const std::string& path) {
  const OutputJson disks = client.call("list", {{"broker", broker}});
  for (const OutputJson& disk : disks.at("items"))
    if (disk.at("path") == path && disk.at("metadata") == true)
      printNote("{} also holds the node's metadata, so it must stay after the drain", path);
}

// Both drain and balance.
int runDiskMoves(const Arguments& arguments) {
  const int32_t broker = nodeIdOf(arguments);
  const auto wait = secondsFlag(arguments, "wait");
  OutputJson request = diskChangeOf(arguments);
  if (arguments.has("throttle"))
    request["rate"] =
        arguments.text("throttle") == "off" ? 0 : sizeFlag(arguments, "throttle", 1, INT64_MAX).value_or(0);
  RouteClient client = diskClient(arguments);
  std::optional<std::string> drained = arguments.positional(1);
  while (drained && drained->ends_with('/')) drained->pop_back();
  if (drained) warnOfMetadata(client, broker, *drained);
  const OutputJson result = client.call(arguments.command().name(), request);
  const OutputJson& moves = result.at("moves");
  printDiskMoves(moves, arguments);
  std::set<std::string> printed;
  printNewWarnings(result, printed);
  failOnRefusedMoves(moves);
  if (arguments.has("dry-run")) {
    printNote("would move {}", counted(moves.size(), "replica"));
    return exitDone;
  }
  const std::string status = client.client().suggest(fmt::format("disk replicas {} --moving", broker));
  if (!wait) {
    printNote("started {}; see: {}", counted(moves.size(), "move"), status);
    return exitDone;
  }
  DiskMoveWatch watch(client, broker, moves);
  if (!watch.wait(*wait)) fail(exitNothing, "the moves continue; see: {}", status);
  return watch.report(drained);
}

int runDiskCancel(const Arguments& arguments) {
  const OutputJson request = diskChangeOf(arguments);
  const OutputJson moves = diskClient(arguments).call("cancel", request).at("moves");
  if (moves.empty()) fail(exitNothing, "broker {} has no moves between disks", nodeIdOf(arguments));
  failOnRefusedMoves(moves);
  printNote("{} {}", arguments.has("dry-run") ? "would cancel" : "canceled", counted(moves.size(), "move"));
  return exitDone;
}

int runDiskResume(const Arguments& arguments) {
  const OutputJson request = diskChangeOf(arguments);
  diskClient(arguments).call("resume", request);
  printNote("{} {} no longer cordoned", textIn(request, "path"), arguments.has("dry-run") ? "would be" : "is");
  return exitDone;
}

// --- failed disks

int runDiskForget(const Arguments& arguments) {
  OutputJson request = diskChangeOf(arguments);
  RouteClient client = diskClient(arguments);
  request["dry_run"] = true;
  const auto lost = client.call("forget", request).at("last_copies").get<std::vector<std::string>>();
  const std::string path = textIn(request, "path");
  if (lost.empty())
    printNote("every partition on {} has a complete copy on another broker", path);
  else
    printNote("{} holds the last known copy of {}:", path, counted(lost.size(), "partition"));
  for (const std::string& name : lost) printLine(name);
  if (arguments.has("dry-run")) return exitDone;
  if (!lost.empty() && !arguments.has("accept-loss"))
    fail(exitConflict, "nothing was changed; to lose the records of these partitions, pass --accept-loss");
  confirm(arguments, fmt::format("give up {} of broker {} for good?", path, nodeIdOf(arguments)));
  request["dry_run"] = false;
  request["lose"] = lost;
  client.call("forget", request);
  printNote("forgot {}; an empty disk at this path takes its place", path);
  return exitDone;
}

}  // namespace

std::vector<Command> diskAdminCommands() {
  const Positional broker = {.name = "ID", .help = "the node id of the broker"};
  const Positional path = {.name = "PATH", .help = "the disk, as 'mq disk list' shows it"};
  const std::vector<Flag> moveFlags = withBrokerFlags(withTableFlags(
      {{.name = "throttle",
        .value = "BYTES|off",
        .help = "limit the broker's moves to this many bytes per second, such as 50M; stays in effect until changed",
        .aliases = "rate"},
       {.name = "wait",
        .value = "TIME",
        .help =
            "show progress until the broker's moves end, and exit with 3 after this long; a bare number is seconds"},
       kDryRun}));
  return {
      {.path = "disk list",
       .summary = "Show the state and space of each disk",
       .details = "LEAVING counts the replicas that are moving to another disk. KEPT is the space of deleted topics "
                  "and records that can be restored. 'mq help disks' explains the states. "
                  "The command exits with 1 if a broker does not answer.",
       .positionals = {{.name = "ID", .help = "the node id of a broker (default: all)", .required = false}},
       .flags = withBrokerFlags(withTableFlags({})),
       .examples = {{"mq disk list", "show the disks of all brokers"}},
       .run = withRouteResponses<runDiskList>},
      {.path = "disk replicas",
       .summary = "Show the disk of each replica, and the progress of moves",
       .details = "A replica that has never had a record is on no disk, and is not listed.",
       .positionals = {broker},
       .flags = withBrokerFlags(withTableFlags({{.name = "moving", .help = "list only replicas that have a move"}})),
       .examples = {{"mq disk replicas 1 --moving", "follow a drain on broker 1"}},
       .run = withRouteResponses<runDiskReplicas>},
      {.path = "disk drain",
       .summary = "Move all replicas off a disk",
       .details = "The command adds the disk to the broker's cordoned.log.dirs, and moves its replicas to the broker's "
                  "other disks. It changes nothing if they do not fit, or if the disk has the last copy of a deleted "
                  "topic that is kept. The partitions stay online. The moves continue "
                  "when the command ends, and after a restart of the broker.",
       .positionals = {broker, path},
       .flags = moveFlags,
       .run = withRouteResponses<runDiskMoves>},
      {.path = "disk resume",
       .summary = "Let a drained disk take replicas again",
       .details = "No replica moves back until you run 'mq disk balance'.",
       .positionals = {broker, path},
       .flags = withBrokerFlags({kDryRun}),
       .run = withRouteResponses<runDiskResume>},
      {.path = "disk balance",
       .summary = "Move replicas until a broker's disks are about equally full",
       .details = "The used shares of the disks come within 5 percentage points, if the sizes of the replicas allow "
                  "it. Cordoned disks get no replicas. The moves continue when the command ends.",
       .positionals = {broker},
       .flags = moveFlags,
       .examples = {{"mq disk balance 1 --dry-run", "show the moves"},
                    {"mq disk balance 1 --throttle 100M --wait 12h", "fill a new disk"}},
       .run = withRouteResponses<runDiskMoves>},
      {.path = "disk cancel",
       .summary = "Cancel the moves between a broker's disks",
       .details = "The command also clears the moves that have failed. A drained disk stays cordoned.",
       .positionals = {broker},
       .flags = withBrokerFlags({kDryRun}),
       .run = withRouteResponses<runDiskCancel>},
      {.path = "disk forget",
       .summary = "Give up a disk that has failed or is missing",
       .details =
           "The command first prints the partitions of which no running broker has a complete copy. If there are "
           "any, it exits with 6 unless you pass --accept-loss. The broker copies the other replicas from their "
           "leaders, and never reads the disk again. An empty disk at the same path takes its place, without a "
           "restart.",
       .positionals = {broker, path},
       .flags = withBrokerFlags(
           {{.name = "accept-loss", .help = "give up the last copies of partitions too"}, kYes, kDryRun}),
       .run = withRouteResponses<runDiskForget>},
  };
}

}  // namespace mq::cli
