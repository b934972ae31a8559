#include "broker/conditions.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include <fmt/format.h>

namespace mq::broker {
namespace {

struct ConditionRow {
  std::string_view name, summary;
  bool isClusterWide = false;  // every node reports the same items, so they do not name the reporting node
  bool isProblem = true;
};

// In the order of ConditionId.
constexpr std::array<ConditionRow, static_cast<size_t>(ConditionId::count)> kConditionRows = {{
    {"no-quorum", "no controller quorum is available"},
    {"log-directory-failed", "a log directory is offline after an I/O error"},
    {"writes-refused", "writes are refused because a disk is full"},
    {"shard-unresponsive", "an event loop does not respond"},
    {"node-stalled", "nodes are frozen or make no progress", true},
    {"voter-unavailable", "the controller quorum cannot count on all of its voters", true},
    {"committed-records-set-aside", "brokers keep acknowledged records aside that the cluster no longer serves"},
    {"replicas-offline", "replicas are corrupt or could not be opened"},
    {"coordinator-not-loaded", "a group or transaction coordinator cannot load its partition"},
    {"high-watermark-stalled", "producers are waiting for a high watermark that does not advance"},
    {"partitions-offline", "partitions have no leader", true},
    {"partitions-under-min-isr", "partitions reject acks=all because too few replicas are in sync"},
    {"broker-fenced", "registered brokers are fenced", true},
    {"address-shared", "brokers advertise the same address, so clients reach only one of them", true},
    {"certificate-expired", "certificates have expired or are not valid yet"},
    {"tier-unreadable", "records in tiered storage cannot be read"},
    {"tier-failing", "tiered partitions cannot use their store, so local disks keep their records"},
    {"plugin-hung", "calls into a plugin do not return"},
    {"retention-policy-failed", "retention deletes nothing from topics whose retention.policy is missing or fails"},
    {"plugin-failing", "calls into a plugin fail", false, false},
    {"settings-disagree", "nodes are configured with different safety settings", true, false},
    {"cleanup-paused", "retention and compaction are paused, so disk usage grows", true, false},
    {"certificate-reload-failed", "new key or certificate files cannot be used", false, false},
    {"certificate-expiring", "certificates expire within 30 days", false, false},
    {"peer-port-open", "peer ports still accept plaintext, so anyone who reaches them has full access", false, false},
    {"security-incomplete", "security is only partly enforced", false, false},
}};

constexpr Duration kShardReportsWithin = 3s;
constexpr size_t kConditionItemBytesMax = 2000;  // well below what a protocol string can hold

}  // namespace

ConditionReport ShardConditions::report() const {
  ConditionReport report;
  for (const Reporter& reporter : reporters_) reporter(report);
  return report;
}

void ShardConditions::setGauges(metrics::ShardMetrics& gauges) const {
  const ConditionReport now = report();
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
  auto reporting = kj::heapArrayBuilder<kj::Promise<ConditionReport>>(shards.size());
  for (uint32_t i = 0; i < shards.size(); ++i) {
    auto late = from.after(kShardReportsWithin).then([i] {
      ConditionReport report;
      report.add(ConditionId::shardUnresponsive, "shard {}", i);
      return report;
    });
    reporting.add(from.call(i, [shard = shards[i]] { return shard->report(); }).exclusiveJoin(kj::mv(late)));
  }
  kj::Array<ConditionReport> reports = co_await kj::joinPromises(reporting.finish());

  std::vector<metrics::Condition> conditions;
  for (size_t i = 0; i < kConditionRows.size(); ++i) {
    const ConditionRow& row = kConditionRows[i];
    std::vector<std::string> items;
    for (ConditionReport& report : reports) {
      for (std::string& item : report.items[i]) {
        item.resize(std::min(item.size(), kConditionItemBytesMax));
        items.push_back(row.isClusterWide || item.starts_with(fmt::format("node {} ", node))
                            ? std::move(item)
                            : fmt::format("{} (node {})", item, node));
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
