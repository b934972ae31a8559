#include "controller/log_comparison.h"

#include <algorithm>
#include <tuple>
#include <vector>

namespace mq::controller {
namespace {

struct ReportedLog {
  NodeId node;
  const ReplicaLog* log;
};

// The higher log start wins, so that deleted records do not come back. In a partition that was tiered the lower one
// wins, because a disk from before a recall lacks the recalled records.
auto contentOf(const ReplicaLog& log, const PartitionRules& rules) {
  return std::tuple(log.lastEpoch, log.end, rules.wasTiered ? -log.start.value() : log.start.value());
}

// A later epoch is not always better: an older copy may end in records that were truncated since.
bool lacksCommittedRecordsOf(const ReplicaLog& log, const ReplicaLog& other) {
  if (other.highWatermark > log.end) return true;
  return other.lastEpoch != kNoLeaderEpoch && other.lastEpoch < log.lastEpoch && other.start < other.highWatermark &&
         other.highWatermark > log.lastEpochStart && log.lastEpochStart > log.start;
}

bool isMoreComplete(const ReplicaLog& one, const ReplicaLog& other, const PartitionRules& rules) {
  const bool oneLacks = lacksCommittedRecordsOf(one, other), otherLacks = lacksCommittedRecordsOf(other, one);
  return oneLacks != otherLacks ? otherLacks : contentOf(one, rules) > contentOf(other, rules);
}

const ReplicaLog* reportOf(const ReplicaLogs& logs, NodeId node, const TopicIdPartition& id) {
  auto broker = logs.find(node);
  if (broker == logs.end()) return nullptr;
  auto found = broker->second.find(id);
  return found == broker->second.end() ? nullptr : &found->second;
}

}  // namespace

bool electByComparison(metadata::Partition& partition, const TopicIdPartition& id, const ReplicaLogs& logs,
                       const Elections::Judge& judge, const PartitionRules& rules) {
  if (partition.leader != kNoNode) return false;
  const std::vector<NodeId> candidates = Elections::candidatesOf(partition);
  std::vector<ReportedLog> readable;
  size_t reported = 0;
  for (NodeId node : candidates) {
    const ReplicaLog* log = reportOf(logs, node, id);
    if (log == nullptr || log->leaderEpoch != partition.leaderEpoch || judge(node) == MayLead::no) continue;
    ++reported;
    if (log->end >= Offset(0)) readable.push_back({node, log});
  }
  const bool isEnough =
      reported == candidates.size() || (rules.isSynced && readable.size() >= 2) || (rules.unclean && reported >= 2);
  if (readable.empty() || !isEnough) return false;

  // Among equal logs the first one wins: drained brokers last, otherwise in the order of the replicas.
  std::ranges::stable_partition(readable, [&](const ReportedLog& one) { return judge(one.node) == MayLead::yes; });
  ReportedLog best = readable.front();
  for (const ReportedLog& one : readable)
    if (isMoreComplete(*one.log, *best.log, rules)) best = one;
  std::vector<NodeId> isr;
  for (NodeId node : candidates) {
    auto one = std::ranges::find(readable, node, &ReportedLog::node);
    if (one != readable.end() && contentOf(*one->log, rules) == contentOf(*best.log, rules)) isr.push_back(node);
  }
  Elections::lead(partition, best.node, std::move(isr), rules);
  // Replicas that start later will restart their logs. No comparison may count them until they are in sync again.
  auto startsLater = [&](const ReportedLog& one) { return one.log->start > best.log->start; };
  if (rules.wasTiered && std::ranges::any_of(readable, startsLater)) {
    partition.eligibleLeaders.clear();
    Elections::trimEligible(partition, rules);
  }
  return true;
}

}  // namespace mq::controller
