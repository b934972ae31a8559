// Whether an open transaction is a concern. Its age alone says nothing: a sink commits only at its checkpoints. Pure.
#pragma once
#include <algorithm>

#include "admin/plans/hanging_transactions.h"
#include "monitor/client_activity.h"
#include "monitor/finding.h"
#include "monitor/groups/leader_source.h"
#include "replica/partition.h"
#include "security/incident_log.h"

namespace mq::monitor {

struct ProducerLiveness {
  int64_t silentMs = 0;
  bool isGone = false;  // no broker has a connection of it
  bool isStalled = false;
};

// `lastRecordMs` is the producer's own timestamp. It counts only if no connection knows the time of the last write.
inline ProducerLiveness livenessOf(const admin::TransactionView& transaction, int64_t lastRecordMs,
                                   const ClientActivity& activity, int64_t nowMs) {
  constexpr int64_t kReconnectMs = 10'000;
  constexpr int64_t kSilentMaxMs = 90'000;  // longer than the usual checkpoint interval of a minute
  const auto seen = activity.producerSilenceMs.find(transaction.id.substr(0, security::kIncidentNameBytesMax));
  const bool isConnected = seen != activity.producerSilenceMs.end();
  int64_t silentMs = isConnected ? seen->second : INT64_MAX;
  if ((silentMs == INT64_MAX || !activity.isComplete) && lastRecordMs >= 0 && lastRecordMs <= nowMs)
    silentMs = std::min(silentMs, nowMs - lastRecordMs);
  silentMs = std::min(silentMs, nowMs - transaction.startedMs);
  const bool isGone = !isConnected && activity.isComplete;
  const int64_t limitMs =
      isGone ? kReconnectMs : std::clamp(int64_t{transaction.timeoutMs} * 3 / 4, kReconnectMs, kSilentMaxMs);
  return {.silentMs = silentMs, .isGone = isGone, .isStalled = silentMs >= limitMs};
}

struct OpenTransaction {
  using Fate = admin::TransactionFate;
  TopicPartition partition;
  replica::ActiveProducer producer;
  Fate fate = Fate::unknown;
  std::optional<admin::TransactionView> transaction = std::nullopt;  // of that producer, if a coordinator knows one
  bool maySeeId = false;                                             // the principal may describe `transaction`
};

struct BlockedPartition {
  TopicPartition partition;
  PartitionOffsets offsets;
};

// `all` are sorted by partition. The worst finding comes first. Adds the partitions of the concerns to `stalled`.
std::vector<Finding> judgeTransactions(const std::vector<BlockedPartition>& blocked,
                                       const std::vector<OpenTransaction>& all, const ClientActivity& activity,
                                       int64_t nowMs, std::set<TopicPartition>& stalled);
Finding hiddenTransactionFinding(const BlockedPartition& blocked);  // for a principal without Read

}  // namespace mq::monitor
