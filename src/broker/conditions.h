// The conditions of a node: everything that it knows to be wrong with itself or its cluster. This one list feeds the
// health metrics, /readyz?verbose, and DescribeCluster for `mq cluster health` and `mq doctor`, so they cannot
// disagree.
//
// Nothing is stored. Each call derives the list from the current state of the modules, without I/O, so a condition
// ends when its cause does. `mq help causes` documents the names.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "admin/conditions.h"
#include "base/types.h"
#include "metrics/sets.h"
#include "runtime/coro.h"
#include "runtime/shard.h"

namespace mq::broker {

using admin::ConditionId, admin::ConditionItem;

struct ConditionReport {
  admin::Conditions items;

  void add(ConditionId id, ConditionItem item) { items[id].push_back(std::move(item)); }
  void add(ConditionId id, const TopicPartition& name, std::string reason) {
    add(id, ConditionItem{std::move(reason), name.topic, name.partition});
  }
  template <class... Args>
  void add(ConditionId id, fmt::format_string<Args...> format, Args&&... args) {
    add(id, ConditionItem{fmt::format(format, std::forward<Args>(args)...)});
  }
  int64_t count(ConditionId id) const { return items.contains(id) ? std::ssize(items.at(id)) : 0; }
};

// What the modules on one shard contribute. Used only on that shard.
class ShardConditions {
 public:
  using Reporter = std::function<void(ConditionReport&)>;
  // What the reporter uses must live as long as the shard's event loop runs.
  void add(Reporter reporter) { reporters_.push_back(std::move(reporter)); }

  ConditionReport report() const;
  void setGauges(metrics::ShardMetrics& gauges) const;

 private:
  std::vector<Reporter> reporters_;
};

// The conditions of the whole node, most serious first. `shards` is by shard index; `from` is the calling shard.
// Always resolves within a few seconds: a shard that does not respond becomes a condition itself.
Co<admin::Conditions> gatherConditions(Shard& from, NodeId node, std::vector<const ShardConditions*> shards);

}  // namespace mq::broker
