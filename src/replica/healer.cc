#include "replica/healer.h"

#include <algorithm>

#include "record/batch.h"

namespace mq::replica {
namespace {

using storage::Mended;

constexpr Duration kRoundEvery = 1s;
constexpr Duration kUrgentRoundEvery = 20ms;  // sarama retries for only 300 ms
constexpr int kUncommittedRoundsMax = 3;      // before the followers that cannot get past it leave the ISR
constexpr size_t kPatchBytesMax = 16_MiB;     // with more damage in one place the replica is refilled

Offset endOf(Bytes batches) {
  Offset end{-1};
  for (auto next = record::nextBatch(batches); next.kind == record::NextBatch::Kind::whole;
       next = record::nextBatch(batches)) {
    end = record::BatchView(next.batch).nextOffset();
    batches = batches.subspan(next.sizeBytes);
  }
  return end;
}

bool isAway(const Partition& partition) { return partition.absence() != storage::Absence::none; }  // see AwayReplicas
bool isUnusable(const Partition& partition) { return partition.offlineReason() || partition.isUnreadable(); }

Buffer batchesFrom(Bytes batches, Offset first) {
  for (auto next = record::nextBatch(batches); next.kind == record::NextBatch::Kind::whole;
       next = record::nextBatch(batches)) {
    if (record::BatchView(next.batch).baseOffset() == first) return {batches.begin(), batches.end()};
    batches = batches.subspan(next.sizeBytes);
  }
  return {};
}

}  // namespace

Healer::Healer(Shard& shard, NodeId self, Home& home, CopyFrom copy, Withdraw withdraw)
    : shard_(shard),
      self_(self),
      home_(home),
      copy_(std::move(copy)),
      withdraw_(std::move(withdraw)),
      tasks_(shard.log(), "healer-failed") {}

void Healer::ails(Partition& partition) {
  const bool isNew = cases_.try_emplace(partition.id(), Case{partition.shared_from_this()}).second;
  isUrgent_ |= partition.isWithdrawing() && (isNew || !partition.offlineReason());
  if (isNew && cases_.size() == 1) tasks_.add(serve());
}

Co<void> Healer::serve() {
  co_await kj::evalLater([] {});  // not from within the partition
  for (Instant mendAt = shard_.now(); !cases_.empty();) {
    const bool isEarly = std::exchange(isUrgent_, false) && shard_.now() < mendAt;
    if (!isEarly) mendAt = shard_.now() + kRoundEvery;
    try {
      for (auto& [id, ailing] : cases_) {
        const Partition& partition = *ailing.partition;
        if (!isEarly && !ailing.needsRefill && !isAway(partition) && !isUnusable(partition))
          co_await withdrawDuring(mend(ailing));
      }
      co_await withdraw();
    } catch (...) {
      shard_.log().warning("healing-failed", "{}", describe(caughtException()));
    }
    co_await pause();
    for (auto at = cases_.begin(); at != cases_.end();) {
      Partition* now = home_.partitionOf(at->first);
      if (now && now != at->second.partition.get()) at->second = {now->shared_from_this()};
      at = now && now->ails() ? std::next(at) : cases_.erase(at);
    }
  }
}

Co<void> Healer::pause() {
  const Instant nextRound = shard_.now() + kRoundEvery;
  do co_await shard_.after(kUrgentRoundEvery);
  while (!isUrgent_ && shard_.now() < nextRound);
}

// A copy over a slow network may take minutes, and the clients of other partitions wait for the withdrawals.
Co<void> Healer::withdrawDuring(kj::Promise<void> mending) {
  kj::ForkedPromise<void> mended = mending.fork();
  while (true) {
    kj::Promise<bool> isDone = mended.addBranch().then([] { return true; });
    isDone = isDone.exclusiveJoin(pause().then([] { return false; }));
    if (co_await isDone) co_return;
    isUrgent_ = false;
    co_await withdraw();
  }
}

Co<void> Healer::mend(Case& ailing) {
  Partition& partition = *ailing.partition;
  bool isLost = false, isStuck = false;
  Buffer copy;  // the last one, which may cover the next damage too
  for (OffsetRange damage : partition.damage()) {
    if (damage.first >= partition.highWatermark() && !partition.isLeader()) {
      // A follower soon truncates or commits these offsets, unless the damage makes its truncation fail.
      isStuck = partition.hasFailedToTruncate();
      break;
    }
    copy = batchesFrom(copy, damage.first);
    if (!copy.empty()) {
      if (co_await partition.mend(damage.first, copy) == Mended::done) continue;
    }
    size_t others = 0, unfit = 0, damaged = 0;
    Result<Mended> outcome = Mended::later;
    for (NodeId node : std::vector(partition.replicas())) {
      if (node == self_ || (outcome && *outcome == Mended::done)) continue;
      outcome = co_await mendFrom(node, partition, damage, copy);
      ++others;
      // Or it has deleted these records, which nobody has acknowledged: then they go here too.
      unfit += outcome ? *outcome == Mended::unfit : outcome.errorCode() == Error::offsetOutOfRange;
      damaged += outcome.errorCode() == Error::corruptMessage;
    }
    if (outcome && *outcome == Mended::done) continue;
    // A follower's uncommitted batches may differ from the leader's, and another follower may yet respond.
    const bool isUncommitted = damage.end > partition.highWatermark();
    ailing.needsRefill |= unfit > 0 && !isUncommitted;
    isLost |= damaged == others;
    isStuck |= isUncommitted && (partition.isLeader() || partition.hasFailedToTruncate());
  }
  if (isStuck && ++ailing.uncommittedRounds > kUncommittedRoundsMax) ailing.needsRefill = true;
  partition.setBeyondRepair(isLost);
  if (isLost) tell(ailing, "the same batch is damaged at every replica");
}

Co<Result<Mended>> Healer::mendFrom(NodeId node, Partition& partition, OffsetRange damage, Buffer& copy) {
  copy.clear();
  // The log may start within the batch.
  for (Offset from = std::max(damage.first, partition.localStart());
       from < damage.end && copy.size() < kPatchBytesMax;) {
    Result<Buffer> more = co_await copy_(node, {partition.id(), from, damage.end > partition.highWatermark()});
    if (!more) co_return more.failure();
    const Offset end = endOf(*more);
    if (end <= from) co_return Mended::later;
    from = end;
    copy.insert(copy.end(), more->begin(), more->end());
    if (Mended outcome = co_await partition.mend(damage.first, copy); outcome != Mended::unfit) co_return outcome;
  }
  co_return copy.empty() ? Mended::later : Mended::unfit;
}

// Without an answer the replicas stay held back, and the next round asks again.
Co<void> Healer::withdraw() {
  planner::WithdrawReplicasRequest request{.broker = self_};
  for (auto& [id, ailing] : cases_) {
    Partition& partition = *ailing.partition;
    if (isAway(partition) || home_.partitionOf(id) != &partition) continue;
    ailing.needsRefill |= isUnusable(partition);
    if (ailing.needsRefill) partition.holdBack(true);
    if (partition.takeLackOfSpace() || ailing.needsRefill) request.partitions.push_back({id, ailing.needsRefill});
  }
  const metadata::Broker* self = home_.image().broker(self_);
  if (self == nullptr || request.partitions.empty() || home_.isOffline()) co_return;
  request.brokerEpoch = self->epoch;
  std::map<TopicIdPartition, bool> askedRefill;
  for (const auto& asked : request.partitions) askedRefill[asked.id] = asked.isDamaged;
  auto answer = co_await withdraw_(std::move(request));
  if (!answer) co_return;
  for (const auto& each : answer->partitions) {
    auto found = cases_.find(each.id);
    if (found == cases_.end() || home_.partitionOf(each.id) != found->second.partition.get()) continue;
    // A repair may have failed meanwhile. A withdrawal for space leaves the replica eligible, so it allows no refill.
    if (askedRefill[each.id] == found->second.needsRefill) withdrawn(found->second, each.result);
  }
}

void Healer::withdrawn(Case& ailing, const Result<void>& outcome) {
  Partition& partition = *ailing.partition;
  if (isAway(partition)) return;
  if (!ailing.needsRefill) {
    partition.withdrawalForSpaceAnswered(outcome.has_value());
    if (outcome)
      shard_.log().warning("replica-withdrawn", "{}: the disk is full, so the other replicas take over from this one",
                           partition.name());
  } else if (!outcome) {
    ailing.needsRefill = false;
    partition.holdBack(false);
    tell(ailing, fmt::format("{} {}", outcome.failure().error, outcome.failure().message));
  } else if (home_.image().partition(partition.id())->leader != self_) {  // else an unclean election came between
    home_.refill(partition.id());
  }
}

void Healer::tell(Case& ailing, std::string why) {
  if (std::exchange(ailing.told, why) != why)
    shard_.log().error("replica-not-healed", "{}: {}", ailing.partition->name(), why);
}

}  // namespace mq::replica
