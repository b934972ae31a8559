// What blocks the last stable offset: the oldest open transaction of each partition.
#include <map>

#include "base/escape.h"
#include "base/wording.h"
#include "monitor/rules/transactions.h"

namespace mq::monitor {
namespace {

constexpr size_t kBlockedShown = 5;

// A producer, and the partitions where its transaction is the oldest.
struct Blocker {
  const OpenTransaction* first = nullptr;
  std::vector<const BlockedPartition*> partitions;
};

std::vector<std::string> blockedEvidence(const std::vector<const BlockedPartition*>& partitions) {
  std::vector<std::string> evidence;
  for (const BlockedPartition* one : partitions) {
    const PartitionOffsets& offsets = one->offsets;
    evidence.push_back(
        fmt::format("The last stable offset of {} is {}, and read_committed consumers cannot read the {} from there.",
                    partitionName(one->partition), offsets.lastStable,
                    counted(static_cast<uint64_t>(offsets.highWatermark - offsets.lastStable), "record")));
  }
  cutEvidence(evidence, kBlockedShown);
  return evidence;
}

std::string producersCommand(const TopicPartition& partition) {
  return fmt::format("mq txn producers --open {}", operandWords({partitionName(partition)}));
}

Finding hangingFinding(const OpenTransaction& open, const std::string& who) {
  return {.cause = "transaction-hanging",
          .summary = fmt::format("A hanging transaction of {} blocks the last stable offset of {}.", who,
                                 partitionName(open.partition)),
          .evidence = {"No coordinator tracks the transaction on this partition, so it never times out.",
                       "The abort discards its records in this partition."},
          .next = fmt::format("mq txn abort --producer {} {}", open.producer.id,
                              operandWords({partitionName(open.partition)}))};
}

Finding openFinding(const OpenTransaction& open, const std::string& who, const ClientActivity& activity,
                    int64_t nowMs) {
  Finding finding{.cause = "transaction-open",
                  .severity = Severity::warning,
                  .summary = fmt::format("An open transaction of {} blocks the last stable offset of {}.", who,
                                         partitionName(open.partition)),
                  .next = producersCommand(open.partition)};
  if (!open.transaction) {
    finding.evidence.emplace_back("A transaction coordinator did not answer, so the transaction's state is unknown.");
    return finding;
  }
  const admin::TransactionView& transaction = *open.transaction;
  const ProducerLiveness producer = livenessOf(transaction, open.producer.lastTimestamp.value(), activity, nowMs);
  if (!producer.isStalled) finding.severity = Severity::info;
  finding.evidence.push_back(fmt::format("The producer last wrote {} ago{}.", spanText(producer.silentMs),
                                         producer.isGone ? ", and has no connection" : ""));
  if (!open.maySeeId) return finding;
  finding.evidence.push_back(
      fmt::format("The transaction has been open for {}.", spanText(nowMs - transaction.startedMs)));
  if (!transaction.isOngoing()) {
    finding.evidence.push_back(
        fmt::format("Its state is {}: broker {} is writing its markers.", transaction.state, transaction.coordinator));
    return finding;
  }
  finding.evidence.push_back(fmt::format(
      "It times out in {}, and broker {} then aborts it (transaction.timeout.ms={}).",
      spanText(transaction.startedMs + transaction.timeoutMs - nowMs), transaction.coordinator, transaction.timeoutMs));
  if (producer.isStalled)
    finding.evidence.emplace_back("An abort discards records that the producer may still commit, as Flink does.");
  finding.next = fmt::format("mq txn describe {}", operandWords({transaction.id}));
  return finding;
}

Finding blockerFinding(const Blocker& blocker, const ClientActivity& activity, int64_t nowMs) {
  const OpenTransaction& open = *blocker.first;
  std::string who = fmt::format("producer {}", open.producer.id);
  if (open.maySeeId) who = fmt::format("{} ({}, epoch {})", quoteShort(open.transaction->id), who, open.producer.epoch);
  Finding finding =
      open.fate == OpenTransaction::Fate::hanging ? hangingFinding(open, who) : openFinding(open, who, activity, nowMs);
  finding.subject = {Subject::Kind::topic, open.partition.topic};
  std::set<Subject> topics;
  for (const BlockedPartition* one : blocker.partitions) topics.insert({Subject::Kind::topic, one->partition.topic});
  if (topics.size() > 1) finding.involves.assign(topics.begin(), topics.end());
  if (!open.transaction && open.producer.lastTimestamp.value() >= 0)
    finding.evidence.push_back(fmt::format("The producer's last record in {} is {} old.", partitionName(open.partition),
                                           spanText(nowMs - open.producer.lastTimestamp.value())));
  std::ranges::move(blockedEvidence(blocker.partitions), std::back_inserter(finding.evidence));
  return finding;
}

}  // namespace

Finding hiddenTransactionFinding(const BlockedPartition& blocked) {
  return {.cause = "transaction-open",
          .severity = Severity::info,
          .summary = "A transaction is open. Showing its producer needs Read on the topic.",
          .evidence = blockedEvidence({&blocked}),
          .next = producersCommand(blocked.partition)};
}

std::vector<Finding> judgeTransactions(const std::vector<BlockedPartition>& blocked,
                                       const std::vector<OpenTransaction>& all, const ClientActivity& activity,
                                       int64_t nowMs, std::set<TopicPartition>& stalled) {
  std::map<std::pair<OpenTransaction::Fate, ProducerId>, Blocker> blockers;
  for (const BlockedPartition& partition : blocked) {
    const auto open = std::ranges::equal_range(all, partition.partition, {}, &OpenTransaction::partition);
    const auto oldest =
        std::ranges::min_element(open, {}, [](const OpenTransaction& one) { return one.producer.transactionStart; });
    // A transaction that has ended meanwhile blocks nothing.
    if (oldest == open.end() || oldest->producer.transactionStart.value() > partition.offsets.lastStable) continue;
    Blocker& blocker = blockers[{oldest->fate, oldest->producer.id}];
    if (blocker.first == nullptr) blocker.first = &*oldest;
    blocker.partitions.push_back(&partition);
  }
  std::vector<Finding> findings;
  findings.reserve(blockers.size());
  for (const auto& [key, blocker] : blockers) {
    findings.push_back(blockerFinding(blocker, activity, nowMs));
    if (!findings.back().isConcern()) continue;
    for (const BlockedPartition* partition : blocker.partitions) stalled.insert(partition->partition);
  }
  std::ranges::stable_sort(findings, {}, &Finding::severity);
  return findings;
}

}  // namespace mq::monitor
