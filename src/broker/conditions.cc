#include "broker/conditions.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "controller/elections.h"

namespace mq::broker {
namespace {

enum class ConditionId : uint8_t {
  noQuorum,
  directoryFailed,
  writesRefused,
  shardUnresponsive,
  setAside,
  replicasOffline,
  coordinatorNotLoaded,
  stalled,
  partitionsOffline,
  underMinInSync,
  brokerFenced,
  settingsDisagree,
};

struct ConditionRow {
  std::string_view name, summary;
  bool isClusterWide = false;  // every node reports the same items, so they do not name the reporting node
  bool isProblem = true;
};

// In the order of ConditionId.
constexpr std::array<ConditionRow, static_cast<size_t>(ConditionId::settingsDisagree) + 1> kConditionRows = {{
    {"no-quorum", "no controller quorum is available"},
    {"log-directory-failed", "a log directory is offline after an I/O error"},
    {"writes-refused", "writes are refused because a disk is full"},
    {"shard-unresponsive", "an event loop does not respond"},
    {"committed-records-set-aside", "replicas had to truncate committed records and have kept them aside"},
    {"replicas-offline", "replicas are corrupt or could not be opened"},
    {"coordinator-not-loaded", "a group or transaction coordinator cannot load its partition"},
    {"high-watermark-stalled", "producers are waiting for a high watermark that does not advance"},
    {"partitions-offline", "partitions have no leader", true},
    {"partitions-under-min-isr", "partitions reject acks=all because too few replicas are in sync"},
    {"broker-fenced", "registered brokers are fenced", true},
    {"settings-disagree", "nodes are configured with different safety settings", true, false},
}};

constexpr Duration kShardReportsWithin = 3s;
constexpr size_t kConditionItemBytesMax = 2000;  // well below what a protocol string can hold

}  // namespace

struct ShardConditions::Report {
  std::array<std::vector<std::string>, kConditionRows.size()> items;

  template <class... Args>
  void add(ConditionId id, fmt::format_string<Args...> format, Args&&... args) {
    items[static_cast<size_t>(id)].push_back(fmt::format(format, std::forward<Args>(args)...));
  }
  int64_t count(ConditionId id) const { return std::ssize(items[static_cast<size_t>(id)]); }
};

ShardConditions::Report ShardConditions::report() const {
  Report report;
  reportReplicas(report);
  for (const auto& problems : {groups_.loadProblems(), transactions_.loadProblems()})
    for (const coordinator::LoadProblem& problem : problems)
      report.add(ConditionId::coordinatorNotLoaded, "{}: {}", problem.partition, problem.reason);
  if (directory_ != nullptr) reportNode(report);
  if (controller_ != nullptr) reportCluster(report);
  return report;
}

void ShardConditions::reportReplicas(Report& report) const {
  const replica::Partitions::Troubles troubles = partitions_.troubles();
  if (troubles.refusesWrites) report.add(ConditionId::writesRefused, "log directory");
  for (const std::string& line : troubles.stalled) report.add(ConditionId::stalled, "{}", line);
  for (const std::string& line : troubles.setAside) report.add(ConditionId::setAside, "{}", line);
  for (const std::string& line : troubles.offline) report.add(ConditionId::replicasOffline, "{}", line);
  if (partitions_.counts().underMinInSync == 0) return;
  for (const replica::Partitions::Usage& held : partitions_.usage()) {
    const replica::Partition* partition = partitions_.find(held.id);
    if (partition == nullptr || !partition->isLeader()) continue;
    if (size_t inSync = partition->followers().inSync().size(); inSync < partition->inSyncNeeded())
      report.add(ConditionId::underMinInSync, "{}: {} in sync, {} needed", held.name, inSync,
                 partition->inSyncNeeded());
  }
}

void ShardConditions::reportNode(Report& report) const {
  if (const auto& reason = directory_->offlineReason())
    report.add(ConditionId::directoryFailed, "{}: {}", directory_->options().path, *reason);
}

void ShardConditions::reportCluster(Report& report) const {
  const controller::ControllerHealth health = controller_->health();
  if (health.noQuorum) report.add(ConditionId::noQuorum, "{}", *health.noQuorum);
  if (health.isOutOfSpace) report.add(ConditionId::writesRefused, "metadata log");
  for (const std::string& line : health.settingsDisagree) report.add(ConditionId::settingsDisagree, "{}", line);
  const metadata::Image& image = *controller_->image();
  for (const auto& [id, broker] : image.brokers())
    if (broker->fenced) report.add(ConditionId::brokerFenced, "broker {}", id);
  for (const auto& [name, topic] : image.topics()) {
    for (int32_t index = 0; index < std::ssize(topic->partitions); ++index) {
      if (topic->partition(index)->leader == kNoNode)
        report.add(ConditionId::partitionsOffline, "{}-{}: {}", name, index,
                   controller::whyLeaderless(image, *topic->partition(index)));
    }
  }
}

void ShardConditions::setGauges(metrics::ShardMetrics& gauges) const {
  const Report now = report();
  int64_t problems = 0, warnings = 0;
  for (size_t i = 0; i < kConditionRows.size(); ++i)
    (kConditionRows[i].isProblem ? problems : warnings) += std::ssize(now.items[i]);
  gauges.healthProblems.set(problems);
  gauges.healthWarnings.set(warnings);
  gauges.quorumLost.set(now.count(ConditionId::noQuorum));
  gauges.settingsDisagreeing.set(now.count(ConditionId::settingsDisagree));
  gauges.coordinatorsNotLoaded.set(now.count(ConditionId::coordinatorNotLoaded));
  gauges.partitionsStalled.set(now.count(ConditionId::stalled));
  gauges.partitionsSetAside.set(now.count(ConditionId::setAside));
}

Co<std::vector<metrics::Condition>> gatherConditions(Shard& from, NodeId node,
                                                     std::vector<const ShardConditions*> shards) {
  using Report = ShardConditions::Report;
  auto reporting = kj::heapArrayBuilder<kj::Promise<Report>>(shards.size());
  for (uint32_t i = 0; i < shards.size(); ++i) {
    auto late = from.after(kShardReportsWithin).then([i] {
      Report report;
      report.add(ConditionId::shardUnresponsive, "shard {}", i);
      return report;
    });
    reporting.add(from.call(i, [shard = shards[i]] { return shard->report(); }).exclusiveJoin(kj::mv(late)));
  }
  kj::Array<Report> reports = co_await kj::joinPromises(reporting.finish());

  std::vector<metrics::Condition> conditions;
  for (size_t i = 0; i < kConditionRows.size(); ++i) {
    const ConditionRow& row = kConditionRows[i];
    std::vector<std::string> items;
    for (Report& report : reports) {
      for (std::string& item : report.items[i]) {
        item.resize(std::min(item.size(), kConditionItemBytesMax));
        items.push_back(row.isClusterWide ? std::move(item) : fmt::format("{} (node {})", item, node));
      }
    }
    if (items.empty()) continue;
    // Users' topics come before internal ones. Several shards may have reported the same full disk.
    std::ranges::sort(items, {}, [](std::string_view item) { return std::pair(item.starts_with("__"), item); });
    items.erase(std::ranges::unique(items).begin(), items.end());
    conditions.push_back({std::string(row.name), row.isProblem, std::string(row.summary), std::move(items)});
  }
  co_return conditions;
}

}  // namespace mq::broker
