// Partition: the follower and its leader.
#include "record/batch.h"
#include "replica/partition.h"

namespace mq::replica {
namespace {

constexpr Duration kCutAgainAfter = 1s;
constexpr size_t kBacklogBytes = 512_KiB;  // in one answer

// Bytes leave a leader's file some time after it has chosen them: by then it may follow another, and they may be that
// one's, which do not continue our log (KAFKA-18723).
bool hasLaterEpoch(Bytes batches, LeaderEpoch epoch) {
  for (;;) {
    const record::NextBatch next = record::nextBatch(batches);
    if (next.kind != record::NextBatch::Kind::whole) return false;
    if (record::BatchView(next.batch).leaderEpoch() > epoch) return true;
    batches = batches.subspan(next.sizeBytes);
  }
}

}  // namespace

std::optional<FollowPlace> Partition::followPlace() const {
  if (!isFollower() || isCutting_ || repair_.isHeldBack() || needsTierSeed_ || log_->offlineReason())
    return std::nullopt;
  return FollowPlace{.id = id_,
                     .leaderEpoch = leaderEpoch_,
                     .from = log_->end(),
                     .lastEpoch = log_->lastEpoch(),
                     .durable = log_->durableEnd(),
                     .logStart = std::min(durableStart_, log_->start()),
                     .compacted = log_->compactedEnd(),
                     .isRecalled = isRecalled()};
}

kj::Promise<Partition::Next> Partition::replicate(Followed news, std::shared_ptr<void> buffer) {
  if (!isFollower() || isCutting_ || needsTierSeed_) return Next::stay;
  switch (news.error) {
    case Error::none:
    case Error::offsetOutOfRange: break;
    case Error::fencedLeaderEpoch: return Next::stay;  // the metadata with the new epoch is on its way to us
    default: return Next::later;
  }
  if (news.leaderEpoch != leaderEpoch_) return Next::stay;
  if (news.error == Error::offsetOutOfRange) {
    leaderStart_ = news.logStart;
    const bool missedRecall = tierHead()->sequence > 0 && log_->start() > std::max(news.logStart, tierHead()->end);
    if (missedRecall && log_->end() <= news.highWatermark) {
      beginAt(news.logStart);  // the leader has all records of this log, and older ones that the store lacks
      return Next::stay;
    }
    if (tiered_.isBehind(*log_, news)) return Next::later;
    if (!awaitsTierSeed(news.logStart)) beginAt(news.logStart, fateOf(news.logStart));
    return Next::stay;
  }
  if (news.diverging.end.value() >= 0) {
    // Our last records up to the leader's epoch may end before its do (KIP-279).
    storage::EpochBoundary own = log_->epochEnd(news.diverging.epoch);
    Offset cut = own.end.value() >= 0 ? std::min(news.diverging.end, own.end) : news.diverging.end;
    if (cut >= log_->end() && log_->start() == log_->end() && log_->lastEpoch() != kNoLeaderEpoch) {
      beginAt(log_->end());  // all that is left to differ in is the epoch of deleted records
      return Next::stay;
    }
    if (cut >= log_->end()) return Next::later;  // an answer that makes no sense must not be asked for again at once
    leaderStart_ = news.logStart;
    // A leader that copied a compacted log lacks the epochs whose records were all removed. That looks like a loss.
    if (settings_.cleanup.compacts && cut < highWatermark_ && news.diverging.end >= highWatermark_) {
      shard_.log().warning("epoch-compacted",
                           "{}: leader {} has no records of leader epoch {}. Unless it was elected uncleanly, "
                           "compaction has removed them, and the truncation that follows loses nothing",
                           name_, leader_, log_->lastEpoch());
    }
    cutTo(cut);
    return Next::stay;
  }
  // The other replicas may have dropped tombstones that this log has never seen: it comes from an old copy of the disk,
  // or the node was out of the assignment for a while. Copying on from its end would keep deleted keys alive.
  if (log_->start() < log_->end() && news.compactedEverywhere > std::max(log_->end(), log_->compactedEverywhere())) {
    beginAt(news.logStart);
    return Next::stay;
  }
  log_->setCompactedEverywhere(std::max(news.compactedEverywhere, std::min(log_->compactedEverywhere(), log_->end())));
  leaderHighWatermark_ = news.highWatermark;
  leaderStart_ = news.logStart;
  if (news.bytes.empty()) {
    followHighWatermark();
    return Next::stay;
  }
  if (hasLaterEpoch(news.bytes, leaderEpoch_)) {
    shard_.log().warning("replication-failed",
                         "{}: node {} sent a batch with a later epoch than its leader epoch {}, at or after offset {}",
                         name_, leader_, leaderEpoch_, log_->end());
    return Next::later;
  }
  if (isInSync_) {
    traffic_.copied(news.bytes.size());
    noteActive();
  }
  auto outcome = kj::newPromiseAndFulfiller<Next>();
  auto done = [self = shared_from_this(), epoch = leaderEpoch_](const Result<storage::Appended>& appended) {
    if (!self->isFollower() || self->leaderEpoch_ != epoch) return Next::stay;
    if (!appended) {
      // What an append that failed has left of an empty log may not take the leader's first batch.
      if (appended.failure().error == Error::offsetOutOfRange && self->log_->start() == self->log_->end()) {
        self->beginAt(self->log_->start());
        return Next::stay;
      }
      self->shard_.log().warning("replication-failed", "{}: {} {}", self->name_, appended.failure().error,
                                 appended.failure().message);
      self->appendFailed(appended.failure());
      return Next::later;
    }
    self->followHighWatermark();
    return Next::ask;
  };
  // A backlog must not push out of memory what consumers read.
  const bool isCold = log_->end() < news.highWatermark && news.bytes.size() >= kBacklogBytes;
  // The shard keeps the bytes until they are written, whoever waits for that.
  shard_.spawn(
      log_->append(
              {.bytes = news.bytes, .origin = storage::Origin::replica, .leaderEpoch = leaderEpoch_, .isCold = isCold})
          .catch_([](kj::Exception&& exception) -> Result<storage::Appended> {
            return Failure(Error::kafkaStorageError, describe(exception));
          })
          .then([done, to = kj::mv(outcome.fulfiller)](Result<storage::Appended>&& appended) mutable {
            to->fulfill(done(appended));
          })
          .attach(std::move(buffer)));
  return kj::mv(outcome.promise);
}

void Partition::followHighWatermark() {
  Offset next = std::min(leaderHighWatermark_, log_->end());
  if (next > highWatermark_) setHighWatermark(next);
  followStart();
}

// The leader waits for it when records are deleted, so it hears of what is durable.
void Partition::followStart() {
  Offset start = std::min(leaderStart_, highWatermark_);
  // The leader has not heard of local retention, which matters once the store no longer has those records.
  start = std::max(start, std::min(log_->start(), tierHead()->discardedEnd));
  if (start <= durableStart_ || isMovingStart_) return;
  isMovingStart_ = true;
  shard_.spawn(log_->deleteRecordsTo(start)
                   .then([self = shared_from_this()](Result<Offset>&& moved) {
                     self->isMovingStart_ = false;
                     if (!moved || self->stopped_) return;  // without space: again with the next news
                     self->durableStart_ = std::max(self->durableStart_, *moved);
                     if (!self->isFollower() || self->isCutting_) return;
                     self->watcher_.durableHere(*self);
                     self->followStart();  // it may have moved on meanwhile, and is not told twice
                   })
                   .catch_([self = shared_from_this()](kj::Exception&&) { self->isMovingStart_ = false; }));
}

// --- cuts: the log does them by itself, and is not touched until they are done

// What becomes of the records from this offset on. Those that either replica has deleted are no loss.
storage::Removed Partition::fateOf(Offset from) {
  // The leader of a diverged replica may have deleted other records with the same offsets.
  from = isDiverged_ && from <= leaderStart_ ? log_->start() : std::max({from, leaderStart_, log_->start()});
  // The high watermark of a replica may lag. Only a leader with all committed records proves the rest uncommitted.
  const Offset committedEnd = isDiverged_ ? log_->end() : highWatermark_;
  if (from >= committedEnd) return storage::Removed::discard;
  shard_.log().error(
      "committed-records-lost",
      "{}: leader {} lacks the committed offsets [{}, {}). This replica keeps them aside and truncates its log", name_,
      leader_, from, committedEnd);
  return storage::Removed::setAside;
}

void Partition::cutTo(Offset end) {
  // Logs may differ in records that both have deleted, which is no loss.
  const bool isAll = end < log_->start();
  if (isAll) end = std::max(end, leaderStart_);
  const storage::Removed removed = fateOf(end);
  shard_.log().info("truncated", "{}: truncating from offset {} to {} to follow node {} in epoch {}", name_,
                    log_->end(), end, leader_, leaderEpoch_);
  if (isAll) return beginAt(end, removed);
  isCutting_ = true;
  shard_.spawn(log_->truncateTo(end, removed)
                   .catch_([](kj::Exception&& exception) -> Result<void> {
                     return Failure(Error::kafkaStorageError, describe(exception));
                   })
                   .then([self = shared_from_this()](Result<void>&& outcome) { self->cutDone(outcome); }));
}

void Partition::beginAt(Offset start, storage::Removed removed) {
  if (awaitsTierSeed(start)) return;
  shard_.log().info("log-begins-anew",
                    "{}: restarting the log at offset {} in place of [{}, {}), to follow node {} in epoch {}", name_,
                    start, log_->start(), log_->end(), leader_, leaderEpoch_);
  isCutting_ = true;
  shard_.spawn(log_->restartAt(start, removed)
                   .catch_([](kj::Exception&& exception) -> Result<void> {
                     return Failure(Error::kafkaStorageError, describe(exception));
                   })
                   .then([self = shared_from_this(), start](Result<void>&& outcome) {
                     if (outcome && !self->stopped_) self->highWatermark_ = self->durableStart_ = start;
                     self->cutDone(outcome);
                   }));
}

void Partition::cutDone(const Result<void>& outcome) {
  if (stopped_) return;
  isCutting_ = false;
  highWatermark_ = std::min(highWatermark_, log_->end());
  readableBytes_ = log_->sizeBytes();
  if (nextAssignment_) {
    metadata::Partition next = std::move(*nextAssignment_);
    nextAssignment_.reset();
    setAssignment(next);
  }
  if (outcome) return watcher_.followAnew(*this);
  shard_.log().warning("truncation-failed", "{}: {}", name_, outcome.failure().message);
  shard_.spawn(shard_.after(kCutAgainAfter).then([self = shared_from_this()] {
    if (!self->stopped_) self->watcher_.followAnew(*self);
  }));
}

}  // namespace mq::replica
