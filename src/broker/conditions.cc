#include "broker/conditions.h"

#include <algorithm>
#include <string>
#include <string_view>

#include <fmt/format.h>

namespace mq::broker {
namespace {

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
  for (const auto& [id, items] : now.items) (admin::rowOf(id).isProblem ? problems : warnings) += std::ssize(items);
  gauges.healthProblems.set(problems);
  gauges.healthWarnings.set(warnings);
  gauges.quorumLost.set(now.count(ConditionId::noQuorum));
  gauges.balanceBlocked.set(now.count(ConditionId::balanceBlocked));
  gauges.settingsDisagreeing.set(now.count(ConditionId::settingsDisagree));
  gauges.coordinatorsNotLoaded.set(now.count(ConditionId::coordinatorNotLoaded));
  gauges.partitionsStalled.set(now.count(ConditionId::stalled));
  gauges.partitionsSetAside.set(now.count(ConditionId::setAside));
}

Co<admin::Conditions> gatherConditions(Shard& from, NodeId node, std::vector<const ShardConditions*> shards) {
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

  admin::Conditions conditions;
  for (ConditionReport& report : reports)
    for (auto& [id, items] : report.items) std::ranges::move(items, std::back_inserter(conditions[id]));
  for (auto& [id, items] : conditions) {
    for (ConditionItem& item : items) {
      item.reason.resize(std::min(item.reason.size(), kConditionItemBytesMax));
      if (!admin::rowOf(id).isClusterWide && !item.reason.starts_with(fmt::format("node {} ", node)))
        item.reason += fmt::format(" (node {})", node);
    }
    // Users' topics come before internal ones. Several shards may have reported the same full disk.
    std::ranges::sort(items, {}, [](const ConditionItem& item) {
      return std::pair(item.isOfInternalTopic(), std::tie(item.topic, item.partition, item.reason));
    });
    items.erase(std::ranges::unique(items).begin(), items.end());
  }
  co_return conditions;
}

}  // namespace mq::broker
