#include "tier/local_retention.h"

#include <algorithm>

#include "base/check.h"
#include "tier/read_back.h"

namespace mq::tier {

LocalRetention::LocalRetention(WorkContext& context, replica::Partition& partition)
    : context_(context),
      shard_(context.store.shard()),
      partition_(partition),
      tasks_(shard_.log(), "tier-task-failed") {}

storage::Log* LocalRetention::log() const {
  return partition_.settings().remoteStorage ? partition_.tieredLog() : nullptr;
}

storage::RetentionRules LocalRetention::rules(const storage::Log& log, Segments segments, Offset keepFrom) const {
  const config::TopicSettings& settings = partition_.settings();
  const Offset committed = std::min({partition_.tieredEnd(), partition_.highWatermark(), log.durableEnd(), keepFrom});
  storage::RetentionRules rules{
      .now = context_.wall.now(),
      .start = std::max(log.start(), std::min(std::max(head().start, partition_.hidden().end()), committed)),
      .keepFrom = std::min(committed, segments.back().base)};
  if (settings.remoteRecall) return rules;
  rules.ms = localRetentionMs(settings);
  rules.bytes = localRetentionBytes(settings);
  // Readers are to get the compacted records, which only the store has.
  for (const storage::SegmentInfo& segment : segments.first(segments.size() - 1))
    if (segment.end <= std::min(head().compactedEnd, committed)) rules.start = std::max(rules.start, segment.end);
  return rules;
}

void LocalRetention::tick() {
  if (storage::Log* local = log()) {
    partition_.limitLocalRetention();
    const std::vector<storage::SegmentInfo> segments = local->segments();
    if (!segments.empty() && isDueForRoll(segments.back(), partition_.settings(), context_.wall.now()))
      std::ignore = local->roll();  // the log reports a failure
    deleteBelow(head().start);
  }
  if (isReading_) return;
  if (!dueForReadBack()) {
    problem_.reset();
  } else if (shard_.now() >= retryAt_) {
    isReading_ = true;
    tasks_.add(readBackAndDelete());
  }
}

Offset LocalRetention::dueStart(Offset keepFrom) const {
  const std::vector<storage::SegmentInfo> segments = log()->segments();
  if (segments.empty()) return log()->start();
  return storage::decideRetention(segments, rules(*log(), segments, keepFrom)).start;
}

void LocalRetention::deleteBelow(Offset keepFrom) {
  if (log() == nullptr || keepFrom <= log()->start()) return;
  const Offset start = dueStart(keepFrom);
  if (start <= log()->start()) return;
  MQ_CHECK(start <= std::max(head().start, partition_.seenInStore()), partition_.name(), start, head().start);
  shard_.log().debug("local-retention", "{}: the local start moves from {} to {}", partition_.name(), log()->start(),
                     start);
  tasks_.add(log()->deleteRecordsTo(start).ignoreResult());  // the log stores it again if that fails
}

std::optional<OffsetRange> LocalRetention::dueForReadBack() const {
  if (log() == nullptr || head().isEmpty() || partition_.settings().remoteRecall) return std::nullopt;
  if (context_.store.access().write != Permit::granted) return std::nullopt;  // the store may not be this cluster's
  const OffsetRange expired{std::max(log()->start(), head().start), dueStart(head().end)};
  if (expired.first < expired.end) return expired;
  if (partition_.seenInStore() >= head().end) return std::nullopt;
  return OffsetRange{std::min(std::max(expired.first, partition_.seenInStore()), head().end - 1), head().end};
}

Co<void> LocalRetention::readBackAndDelete() {
  KJ_DEFER(isReading_ = false);
  const Loan slot = co_await context_.proofs.borrow(1);
  const std::optional<OffsetRange> range = dueForReadBack();
  if (!range) co_return;
  Result<std::vector<ObjectEntry>> objects = co_await loadEntries(context_.store, head().manifest, *range);
  Result<void> seen = objects ? Result<void>() : objects.failure();
  if (seen) seen = co_await readBack(context_.store, std::move(*objects));
  if (!seen) {
    partition_.setSeenInStore(std::min(partition_.seenInStore(), range->first));
    co_return noteFailure(seen.failure());
  }
  hasFailed_ = false;
  problem_.reset();
  partition_.setSeenInStore(std::max(partition_.seenInStore(), range->end));
  if (range->first <= std::max(partition_.localStart(), head().start)) deleteBelow(range->end);
}

// One failure is no problem: the leader may have replaced the manifest a moment ago.
void LocalRetention::noteFailure(const Failure& why) {
  if (!std::exchange(hasFailed_, true)) {
    backoff_ = context_.backoff();
  } else {
    const bool isNew = !problem_;
    problem_ = fmt::format("the store does not return the tiered records: {}", why.message);
    if (isNew) shard_.log().warning("tier-failed", "{}: {}. Local records are kept", partition_.name(), *problem_);
  }
  retryAt_ = shard_.now() + backoff_.next(shard_.random());
}

}  // namespace mq::tier
