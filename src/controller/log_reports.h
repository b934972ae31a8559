// LogReports: the logs that brokers have reported for partitions without a leader. In the active controller's memory.
#pragma once
#include <map>
#include <tuple>

#include "elections/log_comparison.h"

namespace mq::controller {

class LogReports {
 public:
  // A broker with a stuck shard never reports.
  static constexpr Duration kDueWithin = 5s;

  void add(const metadata::Image& image, const elections::BrokerHeartbeat& heartbeat);
  void forget(NodeId broker) { logs_.erase(broker); }
  // Marks the reports that are overdue. Returns whether any report is new since the last call.
  bool review(const metadata::Image& image, Instant now, int timeoutFactor = 1);
  const elections::ReplicaLogs& all() const { return logs_; }

 private:
  using Awaited = std::map<std::tuple<NodeId, TopicIdPartition, LeaderEpoch>, Instant>;

  void markOverdue(const metadata::Image& image, Instant now, Duration dueWithin);

  elections::ReplicaLogs logs_;
  Awaited awaitedSince_;
  Instant nextScan_{};
  bool hasNew_ = false;
};

}  // namespace mq::controller
