#include "elections/log_comparison.h"

#include <fmt/ranges.h>

#include <tuple>

#include "elections/leaderless.h"

namespace mq::elections {
namespace {

using metadata::Partition;

struct ReportedLog {
  NodeId node;
  const ReplicaLog* log;
};

bool has(const std::vector<NodeId>& nodes, NodeId node) { return std::ranges::count(nodes, node) > 0; }

bool isLiveReplica(const Partition& partition, NodeId node, const Elections::Judge& judge) {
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

// Whether a later leader has written other records at the offsets of `earlier`, of which none is known to be committed.
// The replica of `earlier` may have led again since, and committed its own without writing in a new epoch.
bool onlyContradicts(const ReplicaLog& log, const ReplicaLog& earlier) {
  return rankOf(log) == LogRank::hasRecords && log.lastEpoch > earlier.lastEpoch &&
         log.highWatermark <= log.lastEpochStart && log.lastEpochStart < earlier.end;
}

std::string describeLoss(const Partition& partition, const ReportedLog& best, const std::vector<ReportedLog>& live) {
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

// A volume that was absent counts as diverged too. Its log shows that by ending in the latest epoch.
std::vector<NodeId> losersOfUncleanElections(const Partition& partition, const TopicIdPartition& id,
                                             const ReplicaLogs& logs) {
  const std::vector<NodeId> candidates = candidatesOf(partition);
  std::vector<ReportedLog> diverged;
  LeaderEpoch latest = kNoLeaderEpoch;
  for (NodeId node : partition.replicas) {
    const ReplicaLog* log = reportOf(logs, node, id, partition.leaderEpoch);
    if (log == nullptr) continue;
    if (has(partition.diverged, node) && !has(candidates, node))
      diverged.push_back({node, log});
    else
      latest = std::max(latest, log->lastEpoch);
  }
  std::vector<NodeId> losers;
  for (const ReportedLog& one : diverged)
    if (one.log->lastEpoch < latest || one.log->end < Offset(0)) losers.push_back(one.node);
  return losers;
}

// The most complete of the candidates' logs leads, and those that equal it are in sync.
void electBestCandidate(Partition& partition, const TopicIdPartition& id, const ReplicaLogs& logs,
                        const KnownLogs& logOf, const Elections::Judge& judge, const PartitionRules& rules) {
  std::vector<ReportedLog> readable;
  for (const NodeId node : candidatesOf(partition))
    if (logOf(node) > KnownLog::damaged) readable.push_back({node, reportOf(logs, node, id, partition.leaderEpoch)});
  // Among equal logs the first one wins: drained brokers last, otherwise in the order of the replicas.
  std::vector<ReportedLog> ordered = readable;
  std::ranges::stable_partition(ordered, [&](const ReportedLog& one) { return judge(one.node) == MayLead::yes; });
  ReportedLog best = ordered.front();
  for (const ReportedLog& one : ordered)
    if (isMoreComplete(*one.log, *best.log, rules)) best = one;
  std::vector<NodeId> isr;
  for (const ReportedLog& one : readable)
    if (contentOf(*one.log, rules) == contentOf(*best.log, rules)) isr.push_back(one.node);
  Elections::lead(partition, best.node, std::move(isr));
  // Replicas that start later will restart their logs. No comparison may count them until they are in sync again.
  auto startsLater = [&](const ReportedLog& one) { return one.log->start > best.log->start; };
  if (rules.wasTiered && std::ranges::any_of(readable, startsLater)) {
    partition.eligibleLeaders.clear();
    Elections::trimEligible(partition);
  }
  Elections::finishReassignment(partition, judge, rules);  // if all logs are equal, no leader proposes anything
}

}  // namespace

bool isBetterLog(const ReplicaLog& one, const ReplicaLog& other, const PartitionRules& rules) {
  if (!rules.wasTiered && (hasOutlived(one, other) || hasOutlived(other, one))) return hasOutlived(one, other);
  return rankOf(one) != rankOf(other) ? rankOf(one) > rankOf(other) : isMoreComplete(one, other, rules);
}

const ReplicaLog* reportOf(const ReplicaLogs& logs, NodeId node, const TopicIdPartition& id, LeaderEpoch epoch) {
  auto broker = logs.find(node);
  if (broker == logs.end()) return nullptr;
  auto found = broker->second.find(id);
  return found == broker->second.end() || found->second.leaderEpoch != epoch ? nullptr : &found->second;
}

Result<std::string> electBestLog(Partition& partition, const TopicIdPartition& id, const ReplicaLogs& logs,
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
    return std::tuple(partition.unverified.contains(one.node),
                      std::ranges::count(partition.lastKnownEligible, one.node), judge(one.node));
  });
  ReportedLog best = live.front();
  const bool hasFirstReturned = isBackAfterCrash(partition, best.node);
  for (const ReportedLog& one : live) {
    if (hasFirstReturned && onlyContradicts(*one.log, *live.front().log)) continue;
    if (isBetterLog(*one.log, *best.log, rules)) best = one;
  }
  std::string loss = describeLoss(partition, best, live);
  markDiverged(partition);
  partition.isr.clear();
  partition.eligibleLeaders.clear();
  Elections::lead(partition, best.node, {best.node});
  // A reassignment to this replica alone is complete now, and no leader would report that.
  Elections::finishReassignment(partition, judge, rules);
  return loss;
}

bool electByComparison(Partition& partition, const TopicIdPartition& id, const ReplicaLogs& logs,
                       const Elections::Judge& judge, const PartitionRules& rules) {
  if (partition.leader != kNoNode) return false;
  const KnownLogs logOf = [&](NodeId node) {
    const ReplicaLog* log = reportOf(logs, node, id, partition.leaderEpoch);
    if (log == nullptr || log->isOverdue || !isLiveReplica(partition, node, judge)) return KnownLog::unknown;
    if (log->end < Offset(0)) return KnownLog::damaged;
    return log->end == Offset(0) ? KnownLog::neverWritten : KnownLog::written;
  };
  const std::vector<NodeId> candidates = candidatesOf(partition);
  // A log that is unknown or damaged ranks above an empty one. But a candidate whose records were deleted is as good as
  // one that has them, and a move's target may never have had a record.
  const bool hadRecords = std::ranges::count(candidates, KnownLog::written, logOf) > 0;
  const auto electBestLogExcept = [&](const std::vector<NodeId>& losers) {
    const auto unlessLeftOut = [&](NodeId node) {
      const ReplicaLog* log = reportOf(logs, node, id, partition.leaderEpoch);
      const bool isUnknown = log != nullptr && log->end < Offset(0) && !has(candidates, node);
      if (isUnknown && (hadRecords || has(partition.adding, node))) return MayLead::no;
      return has(losers, node) ? MayLead::no : judge(node);
    };
    return electBestLog(partition, id, logs, unlessLeftOut, rules).has_value();
  };
  const NextElection next = nextElection(partition, rules.isSynced, logOf);
  if (!next.awaited.empty()) return false;
  switch (next.kind) {
    using enum NextElection::Case;
    case noCandidate:
    case tooFewLogs: return false;
    case allDamaged:  // a damaged leader serves nothing, but the operator can trim its log
      Elections::lead(partition, candidates.front(), {candidates.front()});
      return true;
    case soleInDoubt: return electBestLogExcept({});
    case onlyOlderCopies: return electBestLogExcept(losersOfUncleanElections(partition, id, logs));
    case bestCandidate: electBestCandidate(partition, id, logs, logOf, judge, rules); return true;
  }
  return false;
}

}  // namespace mq::elections
