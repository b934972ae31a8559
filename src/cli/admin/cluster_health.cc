// `mq cluster health`: one verdict for scripts, from the metadata, the quorum and the conditions of each broker.
#include <algorithm>
#include <chrono>
#include <thread>

#include "cli/admin/survey.h"
#include "cli/client/admin.h"
#include "cli/commands.h"
#include "cli/flag_values.h"
#include "cli/json_output.h"
#include "cli/output.h"
#include "monitor/rules/diagnosis.h"

namespace mq::cli {
namespace {

constexpr std::chrono::milliseconds kHealthPollInterval{200};

using monitor::Diagnosis, monitor::UnhealthyPartition;
using Partitions = std::span<const UnhealthyPartition>;

std::string healthJson(const Diagnosis& health) {
  auto names = [](Partitions partitions) {
    std::vector<std::string> list(partitions.size());
    std::ranges::transform(partitions, list.begin(), &UnhealthyPartition::name);
    return list;
  };
  OutputJson conditions = OutputJson::array();
  const auto listed = health.conditions();
  for (const metrics::Condition& one : listed)
    conditions.push_back({{"name", one.name},
                          {"level", one.isProblem ? "problem" : "warning"},
                          {"summary", one.summary},
                          {"items", one.items}});
  return jsonLine({{"healthy", health.isHealthy()},
                   {"reachable", true},
                   {"brokersAway", health.brokersDown},
                   {"offline", health.offline.size()},
                   {"underMinIsr", health.underMinInSync},
                   {"lacking", health.underReplicated.size()},
                   {"offlinePartitions", names(health.offline)},
                   {"underMinIsrPartitions", names(health.rejectingWrites())},
                   {"underReplicatedPartitions", names(health.underReplicated)},
                   {"conditions", conditions}});
}

std::string healthText(const Diagnosis& health) {
  std::string text;
  if (health.isHealthy()) text = "healthy: every partition has a leader and all replicas are in sync\n";
  const auto listed = health.conditions();
  for (const metrics::Condition& condition : listed) {
    text +=
        oneLine(fmt::format("{}{} ({})", condition.isProblem ? "" : "warning: ", condition.summary, condition.name));
    text += "\n" + shortList(condition.items, 2);
  }
  if (!health.brokersDown.empty())
    text += fmt::format("brokers that are down: {}\n", fmt::join(health.brokersDown, ", "));
  auto list = [&](std::string_view state, Partitions partitions) {
    if (partitions.empty()) return;
    std::vector<std::string> lines;
    lines.reserve(partitions.size());
    for (const auto& [name, detail] : partitions) lines.push_back(fmt::format("{}: {}", name, detail));
    text +=
        fmt::format("{} {}\n{}", counted(lines.size(), "partition is", "partitions are"), state, shortList(lines, 2));
  };
  list("offline", health.offline);
  list("below min.insync.replicas, so writes with acks=all fail", health.rejectingWrites());
  list("under-replicated", Partitions(health.underReplicated).subspan(health.underMinInSync));
  return text;
}

int runClusterHealth(const Arguments& arguments) {
  using Clock = std::chrono::steady_clock;
  ClientOptions options = clientOptions(arguments);
  std::optional<std::chrono::milliseconds> limit = timeFlag(arguments, "timeout");
  if (auto wait = secondsFlag(arguments, "wait")) limit = wait;
  const bool watches = arguments.has("watch"), endsWhenHealthy = !watches || arguments.has("exit-when-healthy");
  if (!limit && arguments.has("exit-when-healthy")) limit = std::chrono::minutes(5);
  const bool waits = watches || limit;
  const Clock::time_point deadline = limit ? Clock::now() + *limit : Clock::time_point::max();
  if (limit) options.timeout = std::min(options.timeout, *limit + std::chrono::seconds(1));
  Output out;
  for (std::string shown;; std::this_thread::sleep_for(kHealthPollInterval)) {
    std::string text;
    bool isHealthy = false;
    try {
      Client client(options);  // a new one each time: the broker of the previous check may be the one that is down
      const Diagnosis health = monitor::diagnose(surveyCluster(client, options, SurveyDepth::conditions));
      text = arguments.has("json") ? healthJson(health) : healthText(health);
      isHealthy = health.isHealthy();
    } catch (const CommandError& error) {
      if (!waits || error.exitCode != exitFailed) throw;  // waiting does not fix a wrong password
      text =
          arguments.has("json") ? jsonLine({{"healthy", false}, {"reachable", false}}) : oneLine(error.message) + "\n";
    }
    const bool ends = !waits || (isHealthy && endsWhenHealthy) || Clock::now() >= deadline;
    if ((ends || watches) && text != shown) {
      shown = text;
      out.write(text);
      out.flush();
    }
    if (ends) return isHealthy ? exitDone : exitUnhealthy;
  }
}

}  // namespace

Command clusterHealthCommand() {
  return {
      .path = "cluster health",
      .summary = "Check the quorum, the brokers and every partition",
      .details =
          "The cluster is healthy if every voter of the controller quorum works, every broker responds and reports no "
          "problem, and "
          "every partition has a leader and all replicas in sync. Otherwise the command lists what is wrong and exits "
          "with 10. 'mq help causes' explains each condition.\n\n"
          "With --wait or --watch, a cluster that does not respond counts as unhealthy. Text output shows ten entries "
          "of each list; -J prints all of them.",
      .flags = withBrokerFlags(
          {{.name = "wait", .value = "TIME", .help = "wait up to this long for a healthy cluster: 60 (seconds), 5m"},
           {.name = "timeout", .value = "TIME", .help = "like --wait, but a bare number is milliseconds"},
           {.name = "exit-when-healthy",
            .shortNames = "e",
            .help = "wait until the cluster is healthy (default limit: five minutes)"},
           {.name = "watch", .shortNames = "w", .help = "keep checking and print each change"},
           kJson}),
      .examples = {{"mq cluster health --wait 60", "wait up to a minute after a restart"}},
      .run = runClusterHealth};
}

}  // namespace mq::cli
