// The conditions of a node: everything that it knows to be wrong with itself or its cluster. This one list feeds the
// health metrics, /readyz?verbose, and DescribeCluster for `mq cluster health` and `mq doctor`, so they cannot
// disagree.
//
// Nothing is stored. Each call derives the list from the current state of the modules, without I/O, so a condition
// ends when its cause does. `mq help health` documents the names.
#pragma once
#include <vector>

#include <kj/async.h>

#include "base/types.h"
#include "controller/controller.h"
#include "coordinator/group_coordinator.h"
#include "coordinator/transaction_coordinator.h"
#include "metrics/condition.h"
#include "metrics/sets.h"
#include "replica/partitions.h"
#include "runtime/coro.h"
#include "runtime/shard.h"
#include "storage/log_directory.h"

namespace mq::broker {

// What one shard contributes. Used only on that shard.
class ShardConditions {
 public:
  // All arguments outlive this object. `directory` is null except on shard 0, which reports for the whole node.
  ShardConditions(const storage::LogDirectory* directory, replica::Partitions& partitions,
                  const coordinator::GroupCoordinator& groups, const coordinator::TransactionCoordinator& transactions)
      : directory_(directory), partitions_(partitions), groups_(groups), transactions_(transactions) {}
  void watch(const controller::Controller& controller) { controller_ = &controller; }  // on shard 0

  struct Report;
  Report report() const;
  void setGauges(metrics::ShardMetrics& gauges) const;

 private:
  void reportReplicas(Report& report) const;
  void reportNode(Report& report) const;
  void reportCluster(Report& report) const;

  const storage::LogDirectory* directory_;
  replica::Partitions& partitions_;
  const coordinator::GroupCoordinator& groups_;
  const coordinator::TransactionCoordinator& transactions_;
  const controller::Controller* controller_ = nullptr;
};

// The conditions of the whole node, most serious first. `shards` is by shard index; `from` is the calling shard.
// Always resolves within a few seconds: a shard that does not respond becomes a condition itself.
Co<std::vector<metrics::Condition>> gatherConditions(Shard& from, NodeId node,
                                                     std::vector<const ShardConditions*> shards);

}  // namespace mq::broker
