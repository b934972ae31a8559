// The conditions of a node: everything that it knows to be wrong with itself or its cluster. This one list feeds the
// health metrics, /readyz?verbose, and DescribeCluster for `mq cluster health` and `mq doctor`, so they cannot
// disagree.
//
// Nothing is stored. Each call derives the list from the current state of the modules, without I/O, so a condition
// ends when its cause does. `mq help health` documents the names.
#pragma once
#include <array>
#include <functional>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "base/types.h"
#include "metrics/condition.h"
#include "metrics/sets.h"
#include "runtime/coro.h"
#include "runtime/shard.h"

namespace mq::broker {

// The most serious first. conditions.cc has a row for each.
enum class ConditionId : uint8_t {
  noQuorum,
  directoryFailed,
  writesRefused,
  shardUnresponsive,
  nodeStalled,
  voterUnavailable,
  setAside,
  replicasOffline,
  coordinatorNotLoaded,
  stalled,
  partitionsOffline,
  underMinInSync,
  brokerFenced,
  addressShared,
  certificateExpired,
  tierUnreadable,
  tierFailing,
  pluginHung,
  retentionPolicyFailed,
  pluginFailing,
  settingsDisagree,
  cleanupPaused,
  certificateReloadFailed,
  certificateExpiring,
  peerPortOpen,
  securityIncomplete,
  count,
};

struct ConditionReport {
  std::array<std::vector<std::string>, static_cast<size_t>(ConditionId::count)> items;

  template <class... Args>
  void add(ConditionId id, fmt::format_string<Args...> format, Args&&... args) {
    items[static_cast<size_t>(id)].push_back(fmt::format(format, std::forward<Args>(args)...));
  }
  int64_t count(ConditionId id) const { return std::ssize(items[static_cast<size_t>(id)]); }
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
Co<std::vector<metrics::Condition>> gatherConditions(Shard& from, NodeId node,
                                                     std::vector<const ShardConditions*> shards);

}  // namespace mq::broker
