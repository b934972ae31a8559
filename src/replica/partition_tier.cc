// Partition: how the local log relates to the partition's head in tiered storage.
#include <algorithm>

#include "record/builder.h"
#include "replica/partition.h"
#include "runtime/coro.h"

namespace mq::replica {

void Partition::setTier(Tier* tier) {
  tier_ = tier;
  tierChanged();
}

void Partition::setTierHead(metadata::TierHeadRef head) {
  const Offset before = storedStart();
  tiered_.setHead(std::move(head));
  if (stopped_) return;
  tierChanged();
  alignStartsAfterDiscard();
  if (storedStart() == before) return;
  watcher_.startMoved(*this);
  if (isFollower() && isRecalled()) watcher_.followAnew(*this);  // a later start can complete a recall
}

void Partition::tierChanged() {
  limitLocalRetention();
  // Compaction in the store drops tombstones without waiting for replicas, and a recall brings the result back here.
  // A follower whose log ends below that offset must restart it, or it keeps deleted keys.
  if (isLeader() && tieredLog() != nullptr && tierHead()->compactedEnd > log_->compactedEverywhere())
    log_->setCompactedEverywhere(std::min(tierHead()->compactedEnd, log_->end()));
  if (tier_ != nullptr) tier_->changed(*this);
}

storage::Log* Partition::tieredLog() {
  return log_ == nullptr || isCutting_ || needsTierSeed_ || log_->offlineReason() ? nullptr : log_;
}

void Partition::setSeenInStore(Offset end) {
  tiered_.setSeenInStore(end);
  limitLocalRetention();
}

// tier/ applies retention to a tiered log. The log itself may only delete uploaded segments when its disk is full.
void Partition::limitLocalRetention() {
  if (log_ == nullptr) return;
  const Offset keepFrom = std::min(tieredEnd(), std::max(seenInStore(), tierHead()->start));
  log_->limitRetention(storage::RetentionOwner::tier,
                       settings_.remoteStorage ? storage::RetentionLimits{.keepFrom = keepFrom, .ms = -1, .bytes = -1}
                                               : storage::RetentionLimits{});
}

// When the tiered records are discarded, the replicas' logs start at different offsets. The partition then starts where
// every replica that may be elected does, so that no election changes what it serves. Refilling the shorter logs
// instead would restart them, and leave the newest records on the leader alone.
void Partition::alignStartsAfterDiscard() {
  if (tierHead()->discardedEnd <= tierHead()->start || isCutting_) return;
  if (isFollower()) asFollower_.followStart();
  if (!isLeader() || needsTierSeed_) return;
  Offset start = log_->start();
  for (const NodeId node : replicas_)
    if (!asLeader_.mayHaveMissedRecall(node)) start = std::max(start, followers().startOf(node));
  start = std::min({start, tierHead()->discardedEnd, log_->durableEnd()});
  if (start <= log_->start()) return;
  shard_.log().info("retention", "{}: log start moves from {} to {}, because the tiered records were deleted", name_,
                    log_->start(), start);
  if (start > highWatermark_) setHighWatermark(start);  // tiered records were committed
  // The log stores its start again if this fails.
  shard_.spawn(log_->deleteRecordsTo(start).then([](Result<Offset>&&) {}, [](kj::Exception&&) {}));
}

// --- a log that has to start again at the head's end

// At the start of a leader epoch. Only a leader changes the head, so a leader that agrees with it now always will.
void Partition::compareWithTier() {
  const metadata::TierHead& head = *tierHead();
  if (log_->offlineReason()) {
    needsTierSeed_ = false;
  } else if (!isLeader()) {
    const bool isNew = log_->start() == log_->end() && log_->end() < head.end;
    needsTierSeed_ = tier_ != nullptr && isNew && !head.isEmpty() && !settings_.remoteRecall;
  } else {
    needsTierSeed_ = !tiered_.agreesWith(*log_) || !tiered_.unfinishedTransactions(*log_).empty();
    const Offset committed = std::min(std::max({head.start, head.end, hidden_.committedEnd()}), log_->durableEnd());
    if (!needsTierSeed_ && committed > highWatermark_) setHighWatermark(committed);
  }
  // An empty head needs nothing from the store, so this also works on a node without one.
  if (needsTierSeed_ && head.isEmpty() && tier_ == nullptr)
    shard_.spawn(seedFromTier({.end = head.start, .producers = {}, .epochs = {}, .aborted = {}}).ignoreResult());
}

// The leader's local log does not reach back to this one's end, and `start` is the partition's log start.
bool Partition::awaitsTierSeed(Offset start) {
  if (tierHead()->isEmpty() || start > tierHead()->end) return false;
  needsTierSeed_ = true;
  tierChanged();
  return true;
}

void Partition::followWithoutTierSeed() {
  if (!isFollower() || !std::exchange(needsTierSeed_, false)) return;
  watcher_.followAnew(*this);
}

kj::Promise<Result<void>> Partition::seedFromTier(TierSeed seed) {
  if (stopped_ || isCutting_ || !needsTierSeed_) return Result<void>();
  isCutting_ = true;
  auto outcome = kj::newPromiseAndFulfiller<Result<void>>();
  auto finish = [self = shared_from_this(), to = kj::mv(outcome.fulfiller)](Result<void>&& seeded) mutable {
    if (!self->stopped_) {
      self->needsTierSeed_ = !seeded;
      if (seeded && self->isLeader()) self->asLeader_.beginEpoch(self->followers().inSync(), self->partitionEpoch());
      const LeaderEpoch epoch = self->leaderEpoch_;
      self->cutDone(seeded);
      if (self->leaderEpoch_ == epoch) self->endTransactionsOfDeletion();
      self->asLeader_.advanceHighWatermark();
      self->tierChanged();
      self->watcher_.changed(*self);
    }
    to->fulfill(std::move(seeded));
  };
  shard_.spawn(orStorageError<void>(applyTierSeed(std::move(seed))).then(kj::mv(finish)));
  return kj::mv(outcome.promise);
}

// Committed records of this log that the store has in another version are kept aside.
storage::Removed Partition::fateBefore(const TierSeed& seed) const {
  const Offset last = (isDiverged_ ? log_->end() : highWatermark_) - 1;
  if (seed.epochs.empty() || last < std::max(tierHead()->start, log_->start())) return storage::Removed::discard;
  if (storage::epochAt(seed.epochs, last) == storage::epochAt(log_->epochs(), last)) return storage::Removed::discard;
  if (last >= seed.end && tiered_.agreesWith(*log_)) return storage::Removed::discard;
  shard_.log().error(
      "committed-records-lost",
      "{}: after an unclean election, this replica's records below offset {} differ from those in tiered "
      "storage. It keeps them aside and restarts its log",
      name_, highWatermark_);
  return storage::Removed::setAside;
}

Co<Result<void>> Partition::applyTierSeed(TierSeed seed) {
  const std::shared_ptr<Partition> self = shared_from_this();
  storage::ProducerState uploaded;
  if (!seed.producers.empty())
    if (Result<void> decoded = uploaded.decodeSnapshot(seed.producers); !decoded) co_return decoded;
  if (!isLeader() || !tiered_.agreesWith(*log_)) {
    shard_.log().info("log-begins-anew",
                      "{}: restarting the log at offset {} in place of [{}, {}), after the tiered records", name_,
                      seed.end, log_->start(), log_->end());
    const storage::Removed removed = fateBefore(seed);
    storage::RestartState state{std::move(seed.producers), std::move(seed.epochs)};
    if (Result<void> done = co_await log_->restartAt(seed.end, std::move(state), removed); !done) co_return done;
    if (stopped_) co_return *stopped_;
    highWatermark_ = durableStart_ = seed.end;
  }
  if (!isLeader()) co_return Result<void>();
  for (const storage::ProducerView& producer : tiered_.unfinishedTransactions(*log_)) {
    // The log of the leader that uploaded may have started after the transaction's first record. That leader has not
    // waited for the outcome then, and only the coordinator knows it.
    const auto known = uploaded.producers().find(producer.id);
    if (known == uploaded.producers().end() || known->second.transactionFirst < Offset(0)) continue;
    const bool isAborted = std::ranges::count(seed.aborted, producer.id) > 0;
    shard_.log().warning(
        "transaction-completed",
        "{}: the transaction of producer {} from offset {} lost its marker; tiered storage has it as {}", name_,
        producer.id, producer.transactionStart, isAborted ? "aborted" : "committed");
    Buffer marker =
        record::endTxnMarker(isAborted ? record::ControlType::abort : record::ControlType::commit, producer.id,
                             producer.epoch, std::max(producer.coordinatorEpoch, 0), shard_.wallNow());
    const Result<storage::Appended> appended =
        co_await log_->append({.bytes = marker, .origin = storage::Origin::coordinator, .leaderEpoch = leaderEpoch_});
    if (stopped_) co_return *stopped_;
    if (!appended) co_return appended.failure();
  }
  co_return Result<void>();
}

// --- DeleteRecords and recall

Co<Result<Offset>> Partition::deleteTieredRecords(Offset before) {
  if (before <= tierHead()->start && settings_.cleanup.deletes) co_return storedStart();
  if (tier_ == nullptr) {
    co_return failure(Error::kafkaStorageError, "{} is tiered, but node {} has no remote.log.storage.url", name_,
                      self_);
  }
  const std::shared_ptr<Partition> self = shared_from_this();
  if (Result<void> moved = co_await tier_->moveStart(*this, std::max<Offset>(before, storedStart())); !moved)
    co_return moved.failure();
  if (stopped_) co_return *stopped_;
  co_return storedStart();
}

bool Partition::isRecalled() const {
  return settings_.remoteRecall && log_ != nullptr && !isCutting_ && log_->start() <= storedStart() &&
         tiered_.agreesWith(*log_);
}

void Partition::localStartLowered() {
  if (stopped_) return;
  durableStart_ = std::min(durableStart_, log_->start());
  if (isFollower()) watcher_.followAnew(*this);
}

}  // namespace mq::replica
