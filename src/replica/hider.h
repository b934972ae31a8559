// Hider: drives the HiddenRecords of the partitions that one shard leads, and carries their proposals to the
// controller. One request is under way at a time. While no partition hides records or has a former retention, it
// sleeps.
#pragma once
#include <functional>
#include <map>
#include <set>

#include "planner/requests.h"
#include "runtime/coro.h"
#include "runtime/shard.h"
#include "runtime/tasks.h"
#include "storage/waiters.h"

namespace mq::replica {

class Partition;

// Resolves when this node's image shows the outcome.
using AlterHidden = std::function<kj::Promise<Result<planner::AlterPartitionsResponse>>(planner::AlterHiddenRequest)>;

class Hider {
 public:
  using Find = std::function<Partition*(const TopicIdPartition&)>;

  Hider(Shard& shard, NodeId self, Duration retentionInterval, Find find, AlterHidden alter);
  KJ_DISALLOW_COPY(Hider);

  void watch(const TopicIdPartition& id);  // it is checked at once, and then regularly
  void evict(const TopicIdPartition& id, Offset below);

 private:
  Co<void> checkRegularly();
  Co<void> proposeAll();
  planner::AlterHiddenRequest nextRequest();
  void makeDue(const TopicIdPartition& id);

  Shard& shard_;
  const NodeId self_;
  const Duration retentionInterval_;
  const Find find_;
  const AlterHidden alter_;
  std::set<TopicIdPartition> watched_;
  std::set<TopicIdPartition> due_;  // they may have a proposal
  std::map<TopicIdPartition, Offset> evictions_;
  storage::Waiters hasWatched_, hasDue_;
  Tasks tasks_;
};

}  // namespace mq::replica
