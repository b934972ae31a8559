#include "controller/log_comparison.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <tuple>
#include <vector>
#include "controller/older_copies.h"

namespace mq::controller {
namespace {

struct ReportedLog {
  NodeId node;
  const ReplicaLog* log;
};

bool isLiveReplica(const metadata::Partition& partition, NodeId node, const Elections::Judge& judge) {
  return judge(node) != MayLead::no && !partition.isAway(node);
}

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

// A log that cannot be compared may hold records, so it ranks above an empty one.
enum class LogRank : uint8_t { empty, damaged, unknown, hasRecords };

LogRank rankOf(const ReplicaLog& log) {
  if (log.isOverdue) return LogRank::unknown;
  if (log.end < Offset(0)) return LogRank::damaged;
  return log.start < log.end ? LogRank::hasRecords : LogRank::empty;
}

// An empty log that starts behind all records of another one has deleted or tiered them. It is the newer log.
bool hasOutlived(const ReplicaLog& log, const ReplicaLog& other) {
  return rankOf(log) == LogRank::empty && rankOf(other) == LogRank::hasRecords && log.start >= other.end;
}

bool isMoreComplete(const ReplicaLog& one, const ReplicaLog& other, const PartitionRules& rules) {
  if (!rules.wasTiered && (hasOutlived(one, other) || hasOutlived(other, one))) return hasOutlived(one, other);
  const bool oneLacks = lacksCommittedRecordsOf(one, other), otherLacks = lacksCommittedRecordsOf(other, one);
  return oneLacks != otherLacks ? otherLacks : contentOf(one, rules) > contentOf(other, rules);
}

bool isBetter(const ReplicaLog& one, const ReplicaLog& other, const PartitionRules& rules) {
  if (!rules.wasTiered && (hasOutlived(one, other) || hasOutlived(other, one))) return hasOutlived(one, other);
  return rankOf(one) != rankOf(other) ? rankOf(one) > rankOf(other) : isMoreComplete(one, other, rules);
}

// Whether a later leader has written other records at the offsets of `earlier`, of which none is known to be committed.
// The replica of `earlier` may have led again since, and committed its own without writing in a new epoch.
bool onlyContradicts(const ReplicaLog& log, const ReplicaLog& earlier) {
  return rankOf(log) == LogRank::hasRecords && log.lastEpoch > earlier.lastEpoch &&
         log.highWatermark <= log.lastEpochStart && log.lastEpochStart < earlier.end;
}

std::string describeLoss(const metadata::Partition& partition, const ReportedLog& best,
                         const std::vector<ReportedLog>& live) {
  const ReplicaLog& log = *best.log;
  if (log.end < Offset(0))
    return fmt::format("broker {} leads; its log {}, so the loss is unknown", best.node,
                       log.isOverdue ? "was not reported" : "is damaged");
  std::string text = fmt::format(
      "broker {} leads with {}; acknowledged records from offset {} on are lost", best.node,
      log.start < log.end ? fmt::format("offsets {} to {}", log.start, log.end - 1) : "an empty log", log.end);
  std::vector<NodeId> unseen = partition.replicas;
  for (const ReportedLog& other : live) {
    if (other.log->end >= Offset(0)) std::erase(unseen, other.node);
    if (lacksCommittedRecordsOf(log, *other.log))
      text += fmt::format("; broker {} sets aside other records below offset {}", other.node, other.log->end);
  }
  if (!unseen.empty())
    text += fmt::format("; broker {} may hold more, but is down, silent or damaged", fmt::join(unseen, " or "));
  if (!partition.absentDirectories.empty()) text += "; a former data directory of a broker holds all records";
  return text;
}

// An older copy gains nothing from a comparison with the new directory of a broker whose complete one is absent.
bool isAnyComparable(const metadata::Partition& partition, const TopicIdPartition& id, const ReplicaLogs& logs,
                     const Elections::Judge& judge, const std::vector<NodeId>& nodes) {
  const bool hasStandIn = !partition.isr.empty() && !partition.absentDirectories.empty();
  return std::ranges::any_of(nodes, [&](NodeId node) {
    const ReplicaLog* log = reportOf(logs, node, id, partition.leaderEpoch);
    return isLiveReplica(partition, node, judge) && log != nullptr && !log->isOverdue &&
           (!hasStandIn || log->end > Offset(0));
  });
}

// A volume that was absent counts as diverged too. Its log shows that by ending in the latest epoch.
std::vector<NodeId> losersOfUncleanElections(const metadata::Partition& partition, const TopicIdPartition& id,
                                             const ReplicaLogs& logs) {
  const std::vector<NodeId> candidates = Elections::candidatesOf(partition);
  std::vector<ReportedLog> diverged;
  LeaderEpoch latest = kNoLeaderEpoch;
  for (NodeId node : partition.replicas) {
    const ReplicaLog* log = reportOf(logs, node, id, partition.leaderEpoch);
    if (log == nullptr) continue;
    if (std::ranges::count(partition.diverged, node) > 0 && std::ranges::count(candidates, node) == 0)
      diverged.push_back({node, log});
    else
      latest = std::max(latest, log->lastEpoch);
  }
  std::vector<NodeId> losers;
  for (const ReportedLog& one : diverged)
    if (one.log->lastEpoch < latest || one.log->end < Offset(0)) losers.push_back(one.node);
  return losers;
}

}  // namespace

const ReplicaLog* reportOf(const ReplicaLogs& logs, NodeId node, const TopicIdPartition& id, LeaderEpoch epoch) {
  auto broker = logs.find(node);
  if (broker == logs.end()) return nullptr;
  auto found = broker->second.find(id);
  return found == broker->second.end() || found->second.leaderEpoch != epoch ? nullptr : &found->second;
}

Result<std::string> electBestLog(metadata::Partition& partition, const TopicIdPartition& id, const ReplicaLogs& logs,
                                 const Elections::Judge& judge, const PartitionRules& rules) {
  std::vector<ReportedLog> live;
  for (NodeId node : partition.replicas) {
    if (!isLiveReplica(partition, node, judge)) continue;
    live.push_back({node, reportOf(logs, node, id, partition.leaderEpoch)});
    if (live.back().log == nullptr)
      return failure(Error::leaderNotAvailable, "Broker {} has not reported its log yet. Try again.", node);
  }
  if (live.empty())
    return failure(Error::eligibleLeadersNotAvailable, "None of the replicas {} is alive.",
                   fmt::join(partition.replicas, ", "));
  // Among equal or unknown logs the first one wins.
  std::ranges::stable_sort(live, std::greater(), [&](const ReportedLog& one) {
    return std::tuple(Elections::isUnverified(partition, one.node),
                      std::ranges::count(partition.lastKnownEligible, one.node), judge(one.node));
  });
  ReportedLog best = live.front();
  // A directory that is back after a crash and an absence is probably complete.
  const bool hasFirstReturned = partition.isr.empty() && partition.eligibleLeaders == std::vector{best.node};
  for (const ReportedLog& one : live) {
    if (hasFirstReturned && onlyContradicts(*one.log, *live.front().log)) continue;
    if (isBetter(*one.log, *best.log, rules)) best = one;
  }
  std::string loss = describeLoss(partition, best, live);
  Elections::markDiverged(partition);
  partition.isr.clear();
  partition.eligibleLeaders.clear();
  Elections::lead(partition, best.node, {best.node}, rules);
  // A reassignment to this replica alone is complete now, and no leader would report that.
  Elections::finishReassignment(partition, judge, rules);
  return loss;
}

bool electByComparison(metadata::Partition& partition, const TopicIdPartition& id, const ReplicaLogs& logs,
                       const Elections::Judge& judge, const PartitionRules& rules) {
  if (partition.leader != kNoNode) return false;
  const std::vector<NodeId> candidates = Elections::candidatesOf(partition);
  std::vector<ReportedLog> readable;
  size_t reported = 0;
  for (NodeId node : candidates) {
    const ReplicaLog* log = reportOf(logs, node, id, partition.leaderEpoch);
    if (log == nullptr || log->isOverdue || !isLiveReplica(partition, node, judge)) continue;
    ++reported;
    if (log->end >= Offset(0)) readable.push_back({node, log});
  }
  const bool areAllOlder = std::ranges::all_of(
      readable, [&](const ReportedLog& one) { return older_copies::isMarked(partition, one.node); });
  const bool isEnough = reported == candidates.size() || (rules.isSynced && readable.size() >= 2 && !areAllOlder);
  if (candidates.empty() || !isEnough) return false;
  if (readable.empty()) {  // a damaged leader serves nothing, but the operator can trim its log
    Elections::lead(partition, candidates.front(), {candidates.front()}, rules);
    return true;
  }
  // A log that is unknown or damaged ranks above an empty one. But a candidate whose records were deleted is as good as
  // one that has them, and a move's target may never have had a record.
  const bool hadRecords =
      std::ranges::any_of(readable, [](const ReportedLog& one) { return one.log->end > Offset(0); });
  const auto unlessUnknown = [&](NodeId node) {
    const ReplicaLog* log = reportOf(logs, node, id, partition.leaderEpoch);
    const bool isUnknown = log != nullptr && log->end < Offset(0) && std::ranges::count(candidates, node) == 0;
    return isUnknown && (hadRecords || std::ranges::count(partition.adding, node) > 0) ? MayLead::no : judge(node);
  };
  if (Elections::isSoleCandidateInDoubt(partition)) {
    return isAnyComparable(partition, id, logs, judge, older_copies::awaitedBy(partition, candidates.front())) &&
           electBestLog(partition, id, logs, unlessUnknown, rules).has_value();
  }
  // Older copies prove nothing about each other, and a replica that left the ISR before them may be newer.
  if (areAllOlder && candidates.size() < partition.replicas.size()) {
    const std::vector<NodeId> awaited = older_copies::formerMembers(partition);
    if (!awaited.empty() && !isAnyComparable(partition, id, logs, judge, awaited)) return false;
    const std::vector<NodeId> losers = losersOfUncleanElections(partition, id, logs);
    const auto unlessLoser = [&](NodeId node) {
      return std::ranges::count(losers, node) > 0 ? MayLead::no : unlessUnknown(node);
    };
    return electBestLog(partition, id, logs, unlessLoser, rules).has_value();
  }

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
  Elections::finishReassignment(partition, judge, rules);  // if all logs are equal, no leader proposes anything
  return true;
}

}  // namespace mq::controller
