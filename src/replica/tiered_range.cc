#include "replica/tiered_range.h"

namespace mq::replica {

Offset TieredRange::logStart(const storage::Log& log) const {
  // Retention may have moved the local start beyond the head's end before the topic became tiered.
  const bool continuesHead = !head_->isEmpty() && log.start() <= head_->end;
  return continuesHead ? head_->start : std::max(head_->start, log.start());
}

bool TieredRange::agreesWith(const storage::Log& log) const {
  const metadata::TierHead& head = *head_;
  if (log.end() < std::max(head.start, head.end)) return false;
  // A log starts at or after the head's end only because it agreed with the head before.
  if (head.isEmpty() || log.start() >= head.end) return true;
  const LeaderEpoch epoch = storage::epochAt(log.epochs(), head.end - 1);
  if (epoch == head.lastEpoch) return true;
  // The copy of a compacted log lacks the epochs whose records were all removed.
  return settings_.cleanup.compacts && epoch < head.lastEpoch && log.lastEpoch() >= head.lastEpoch;
}

Offset TieredRange::coveredEnd(const storage::Log& log) const {
  if (!agreesWith(log)) return Offset(0);
  return settings_.remoteRecall ? head_->start : std::max(head_->start, head_->end);
}

std::vector<storage::ProducerView> TieredRange::unfinishedTransactions(storage::Log& log) const {
  if (head_->isEmpty()) return {};
  std::vector<storage::ProducerView> open = log.producers();
  std::erase_if(open, [this](const storage::ProducerView& producer) {
    return producer.transactionStart.value() < 0 || producer.transactionStart >= head_->end;
  });
  return open;
}

bool TieredRange::isBehind(const storage::Log& log, const Followed& news) const {
  const Offset end = log.end();
  if (end < news.logStart || end >= news.highWatermark) return false;
  if (head_->isEmpty() || news.logStart > head_->end) return end > news.logStart || log.lastEpoch() == kNoLeaderEpoch;
  return end >= head_->end && agreesWith(log);
}

}  // namespace mq::replica
