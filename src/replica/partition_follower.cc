// FollowerRole: the follower and its leader.
#include "base/check.h"
#include "record/batch.h"
#include "replica/partition.h"

namespace mq::replica {
namespace {

constexpr size_t kBacklogBytes = 512_KiB;  // in one answer
constexpr Duration kStoreStartAgainAfter = 1s;

template <class Matches>
bool hasBatch(Bytes batches, Matches matches) {
  for (;;) {
    const record::NextBatch next = record::nextBatch(batches);
    if (next.kind != record::NextBatch::Kind::whole) return false;
    if (matches(record::BatchView(next.batch))) return true;
    batches = batches.subspan(next.sizeBytes);
  }
}

// Bytes leave a leader's file some time after it has chosen them: by then it may follow another, and they may be that
// one's, which do not continue our log (KAFKA-18723).
bool hasLaterEpoch(Bytes batches, LeaderEpoch epoch) {
  return hasBatch(batches, [epoch](record::BatchView batch) { return batch.leaderEpoch() > epoch; });
}

}  // namespace

storage::Log& FollowerRole::log() const { return *replica_.log_; }
bool FollowerRole::mayCopy() const { return replica_.isFollower() && !replica_.isCutting_ && !replica_.needsTierSeed_; }

std::optional<FollowPlace> FollowerRole::followPlace() const {
  if (!mayCopy() || replica_.repair_.isHeldBack() || log().offlineReason()) return std::nullopt;
  const auto unconfirmed = log().unconfirmedBatch();
  const Offset from = unconfirmed ? unconfirmed->offsets.first : log().end();
  return FollowPlace{.id = replica_.id_,
                     .leaderEpoch = replica_.leaderEpoch_,
                     .from = from,
                     .lastEpoch = unconfirmed ? storage::epochAt(log().epochs(), from - 1) : log().lastEpoch(),
                     .durable = std::min(log().durableEnd(), from),
                     .logStart = std::min(replica_.durableStart_, log().start()),
                     .compacted = log().compactedEnd(),
                     .isRecalled = replica_.isRecalled(),
                     .hasConsumers = hasConsumers_,
                     .hiddenVersion = replica_.hidden_.leadersVersion()};
}

bool FollowerRole::isCaughtUp() const {
  return leaderHighWatermark_.value() >= 0 && replica_.logEnd() >= leaderHighWatermark_;
}

void FollowerRole::noteConsumer() {
  if (!std::exchange(hasConsumers_, true)) replica_.watcher_.followAnew(replica_);
}

std::optional<FollowerRole::Next> FollowerRole::replicate(const Followed& news,
                                                          std::shared_ptr<storage::AppendEntry> entry) {
  if (!mayCopy()) return Next::stay;
  // That node may lead no longer, so its last high watermark does not tell whether this replica has caught up.
  if (news.error == Error::fencedLeaderEpoch || news.error == Error::notLeaderOrFollower) forgetLeader();
  switch (news.error) {
    case Error::none:
    case Error::offsetOutOfRange: break;
    case Error::fencedLeaderEpoch: return Next::stay;  // the metadata with the new epoch is on its way to us
    default: return Next::later;
  }
  if (news.leaderEpoch != replica_.leaderEpoch_) return Next::stay;
  if (const auto last = log().unconfirmedBatch();
      last && (news.diverging.end.value() < 0 || last->offsets.end <= replica_.highWatermark_))
    return compareLastBatch(*last, news);
  if (news.error == Error::offsetOutOfRange) {
    leaderStart_ = news.logStart;
    const bool missedRecall =
        replica_.tierHead()->sequence > 0 && log().start() > std::max(news.logStart, replica_.tierHead()->end);
    // The leader then has older records that the store lacks, and all committed ones of a log that has not diverged.
    const Offset lacksFrom = missedRecall && !replica_.isDiverged_ ? news.highWatermark : news.logStart;
    const bool isCovered = missedRecall && log().end() <= news.highWatermark;
    // An emptied log that has diverged has nothing to lose, and its start is wrong.
    const bool isEmptied = replica_.isDiverged_ && log().lastEpoch() == kNoLeaderEpoch &&
                           log().start() == log().end() &&
                           log().start() > std::max(news.logStart, replica_.tierHead()->end);
    if (!isCovered && !isEmptied && replica_.tiered_.isBehind(log(), news)) return Next::later;
    if (isCovered || !replica_.awaitsTierSeed(news.logStart)) beginAt(news.logStart, fateOf(lacksFrom));
    return Next::stay;
  }
  if (news.diverging.end.value() >= 0) {
    // Our last records up to the leader's epoch may end before its do (KIP-279).
    storage::EpochBoundary own = log().epochEnd(news.diverging.epoch);
    Offset cut = own.end.value() >= 0 ? std::min(news.diverging.end, own.end) : news.diverging.end;
    if (cut >= log().end() && log().start() == log().end() && log().lastEpoch() != kNoLeaderEpoch) {
      beginAt(log().end());  // all that is left to differ in is the epoch of deleted records
      return Next::stay;
    }
    if (cut >= log().end()) return Next::later;  // an answer that makes no sense must not be asked for again at once
    leaderStart_ = news.logStart;
    // A leader that copied a compacted log lacks the epochs whose records were all superseded. Unless it was elected
    // uncleanly, it has all that is left of the committed records.
    const bool wasCompacted = replica_.settings_.cleanup.compacts || log().compactedEverywhere() > Offset(0);
    const bool isSuperseded = wasCompacted && !replica_.isDiverged_ && cut < replica_.highWatermark_ &&
                              news.diverging.end >= replica_.highWatermark_;
    if (isSuperseded) {
      shard_.log().info("epoch-compacted",
                        "{}: compaction has removed the records of leader epoch {} at leader {}, so this replica "
                        "discards them too",
                        replica_.name_, log().lastEpoch(), replica_.leader_);
    }
    cutTo(cut, isSuperseded);
    return Next::stay;
  }
  // The other replicas may have dropped tombstones that this log has never seen: it comes from an old copy of the disk,
  // or the node was out of the assignment for a while. Copying on from its end would keep deleted keys alive.
  const bool missedTombstones = news.compactedEverywhere > std::max(log().end(), log().compactedEverywhere());
  // An unfinished copy lacks values because of later ones, which an unclean election may have taken away.
  const bool lacksKeys = replica_.isDiverged_ && copiedEpoch_ != news.leaderEpoch && copiedCompactedEnd_ > log().end();
  if (log().start() < log().end() && (missedTombstones || lacksKeys)) {
    beginAt(news.logStart);
    return Next::stay;
  }
  if (std::exchange(replica_.leaderCompacted_, news.compacted) != news.compacted) replica_.limitRemovals();
  if (!news.bytes.empty() && news.compacted != storage::CompactionLimit{}) {
    copiedEpoch_ = news.leaderEpoch;
    copiedCompactedEnd_ = std::max(copiedCompactedEnd_, news.compacted.end);
  }
  log().setCompactedEverywhere(std::max(news.compactedEverywhere, std::min(log().compactedEverywhere(), log().end())));
  replica_.hidden_.followLeader(news);
  leaderHighWatermark_ = news.highWatermark;
  leaderStart_ = news.logStart;
  if (news.bytes.empty()) {
    if (news.segmentBase == log().end()) std::ignore = log().roll();  // the next copy tries again
    followHighWatermark();
    return Next::stay;
  }
  if (hasLaterEpoch(news.bytes, replica_.leaderEpoch_)) {
    shard_.log().warning("replication-failed",
                         "{}: node {} sent a batch with a later epoch than its leader epoch {}, at or after offset {}",
                         replica_.name_, replica_.leader_, replica_.leaderEpoch_, log().end());
    return Next::later;
  }
  if (replica_.isInSync_) {
    replica_.traffic_.copied(news.bytes.size());
    replica_.noteActive();
  }
  // A backlog must not push out of memory what consumers read.
  const bool isBacklog = log().end() < news.highWatermark;
  const bool isCold = isBacklog && news.bytes.size() >= kBacklogBytes;
  // A replica that groups, transactions or the minimum of the ISR need may fill its disk: see toleratedShortage().
  const bool lacksInSync = replica_.inSyncCount_ < replica_.inSyncNeeded();
  const bool isNeeded = metadata::isInternal(replica_.name_.topic) || lacksInSync;
  const DiskShortage tolerated = toleratedShortage(news.bytes);
  storage::Copy copy = isNeeded ? storage::Copy::none : storage::Copy::catchUp;
  if (std::ranges::count(replica_.adding_, replica_.self_) > 0) copy = storage::Copy::newReplica;
  if (!isBacklog || tolerated != DiskShortage::none) copy = storage::Copy::none;
  // Nothing above the high watermark is deleted, and it stands still now. Those records must not pin the earlier ones.
  Offset rollsAt = news.segmentBase;
  if (lacksInSync && rollsAt < log().end()) rollsAt = std::max(rollsAt, news.highWatermark);
  entry->request = {.bytes = news.bytes,
                    .origin = storage::Origin::replica,
                    .leaderEpoch = replica_.leaderEpoch_,
                    .isCold = isCold,
                    .isBacklog = isBacklog,
                    .isLinked = replica_.asLink_.isCopy(),
                    .tolerates = tolerated,
                    .copy = copy,
                    .rollsAt = rollsAt};
  log().submit(std::move(entry));
  return std::nullopt;
}

// After a crash the follower fetches its last batch again. If that batch had a damaged epoch, the leader could take a
// diverged log for its own. Wherever the epoch cannot mislead, the next fetch compares the logs as usual.
FollowerRole::Next FollowerRole::compareLastBatch(const storage::LastBatch& own, const Followed& news) {
  const record::NextBatch first = record::nextBatch(news.bytes);
  const auto theirs =
      first.kind == record::NextBatch::Kind::whole ? std::optional(record::BatchView(first.batch)) : std::nullopt;
  const bool hasSameRecords = theirs && theirs->baseOffset() == own.offsets.first && theirs->crc() == own.crc;
  const bool isCommitted = own.offsets.end <= replica_.highWatermark_;
  const bool differs = hasSameRecords ? theirs->leaderEpoch() != own.epoch : !isCommitted;
  if (news.error != Error::none || !differs) {
    log().confirmLastBatch();
    // The leader tells its offsets only once, so the rest of the response counts like one without records.
    if (news.error == Error::none && news.diverging.end.value() < 0) {
      Followed offsets = news;
      offsets.bytes = {};
      replicate(offsets, nullptr);
    }
    return Next::ask;
  }
  leaderStart_ = news.logStart;
  cutTo(own.offsets.first, hasSameRecords);
  return Next::stay;
}

FollowerRole::Next FollowerRole::copied(LeaderEpoch epoch, const Result<storage::Appended>& appended) {
  if (!replica_.isFollower() || replica_.leaderEpoch_ != epoch) return Next::stay;
  if (!appended) {
    // What an append that failed has left of an empty log may not take the leader's first batch.
    if (appended.failure().error == Error::offsetOutOfRange && log().start() == log().end()) {
      beginAt(log().start());
      return Next::stay;
    }
    shard_.log().warning("replication-failed", "{}: {} {}", replica_.name_, appended.failure().error,
                         appended.failure().message);
    replica_.appendFailed(appended.failure());
  }
  followHighWatermark();  // also a full disk must learn what it may delete
  return appended ? Next::ask : Next::later;
}

// A follower below the floor leaves the ISR if the others can do without it. Until then, and if they cannot, it takes
// what the high watermark waits for: without commits and markers no group finishes, and nothing is deleted.
DiskShortage FollowerRole::toleratedShortage(Bytes batches) {
  if (log().shortage() == DiskShortage::none) {
    replica_.repair_.spaceReturned();
    return DiskShortage::none;
  }
  const bool hasRecords = hasBatch(batches, [](record::BatchView batch) { return !batch.isControl(); });
  if (!hasRecords || metadata::isInternal(replica_.name_.topic)) return DiskShortage::severe;
  replica_.noteLackOfSpace();
  if (replica_.isInSync_) return replica_.repair_.mustStay() ? DiskShortage::belowFloor : DiskShortage::none;
  // While the ISR is too small, acks=all is refused, and the markers behind these records cannot be committed.
  return replica_.inSyncCount_ < replica_.inSyncNeeded() ? DiskShortage::severe : DiskShortage::none;
}

void FollowerRole::followHighWatermark() {
  if (!mayCopy()) return;
  const Offset next = std::min(leaderHighWatermark_, log().end());
  if (next > replica_.highWatermark_) replica_.setHighWatermark(next);
  followStart();
}

// The leader waits for it when records are deleted, so it hears of what is durable.
void FollowerRole::followStart() {
  Offset start = std::min(leaderStart_, replica_.highWatermark_);
  // The leader has not heard of local retention, which matters once the store no longer has those records.
  start = std::max(start, std::min(log().start(), replica_.tierHead()->discardedEnd));
  if (start <= replica_.durableStart_ || isMovingStart_) return;
  isMovingStart_ = true;
  auto move = [](std::shared_ptr<Partition> self, Offset start) -> Co<void> {
    const Result<Offset> moved = co_await Partition::orStorageError(self->log_->deleteRecordsTo(start));
    if (!moved) co_await self->shard_.after(kStoreStartAgainAfter);
    self->asFollower_.isMovingStart_ = false;
    if (self->stopped_ || self->log_->offlineReason()) co_return;
    if (moved) self->startStored(*moved);
    // The start may have moved on, or the disk was full. The leader does not tell it twice.
    if (self->asFollower_.mayCopy()) self->asFollower_.followStart();
  };
  shard_.spawn(move(replica_.shared_from_this(), start));
}

// --- cuts: the log does them by itself, and is not touched until they are done

// What becomes of the records from this offset on. Those that either replica has deleted are no loss.
storage::Removed FollowerRole::fateOf(Offset from) {
  // A broker that gets a partition back is still marked, but has all its records from this leader.
  const bool isDiverged = replica_.isDiverged_ && replica_.emptyIn_ != replica_.leaderEpoch_;
  // The leader of a diverged replica may have deleted other records with the same offsets.
  from = isDiverged && from <= leaderStart_ ? log().start() : std::max({from, leaderStart_, log().start()});
  from = std::max(from, replica_.hidden_.deletedEnd());
  // The high watermark of a replica may lag. Only a leader with all committed records proves the rest uncommitted.
  const Offset committedEnd = isDiverged ? log().end() : replica_.highWatermark_;
  if (from >= committedEnd) return storage::Removed::discard;
  if (committedEnd <= leaderStart_) {
    shard_.log().info("offsets-deleted",
                      "{}: leader {} has deleted the offsets below {}. It may have lost records earlier, so this "
                      "replica cannot tell whether it had the same records at those offsets",
                      replica_.name_, replica_.leader_, leaderStart_);
  }
  shard_.log().error("committed-records-lost",
                     "{}: leader {} lacks the {} offsets [{}, {}). This replica keeps them aside and truncates its log",
                     replica_.name_, replica_.leader_,
                     from < replica_.highWatermark_ ? "committed" : "possibly committed", from, committedEnd);
  return storage::Removed::setAside;
}

void FollowerRole::cutTo(Offset end, bool isSuperseded) {
  MQ_CHECK(mayCopy() && end < log().end(), replica_.name_, end, log().end());
  // Logs may differ in records that both have deleted, which is no loss.
  const bool isAll = end < log().start();
  if (isAll) end = std::max(end, leaderStart_);
  const storage::Removed removed = isSuperseded ? storage::Removed::discard : fateOf(end);
  shard_.log().info("truncated", "{}: truncating from offset {} to {} to follow node {} in epoch {}", replica_.name_,
                    log().end(), end, replica_.leader_, replica_.leaderEpoch_);
  if (removed == storage::Removed::setAside && end < replica_.hidden_.deletedEnd())
    return beginAt(leaderStart_, removed);
  if (isAll) return beginAt(end, removed);
  // Compaction may have removed older values because of the records that are lost. Only the leader still has those.
  if (removed == storage::Removed::setAside && log().mayBeCompactedAbove(replica_.tierHead()->end))
    return restartAt(leaderStart_, removed);
  replica_.isCutting_ = true;
  auto done = [self = replica_.shared_from_this()](Result<void>&& outcome) { self->cutDone(outcome); };
  shard_.spawn(Partition::orStorageError(log().truncateTo(end, removed)).then(kj::mv(done)));
}

void FollowerRole::beginAt(Offset start, storage::Removed removed) {
  if (!replica_.awaitsTierSeed(start)) restartAt(start, removed);
}

void FollowerRole::restartAt(Offset start, storage::Removed removed) {
  copiedCompactedEnd_ = Offset(0);
  // Hidden records are not set aside, where no erasure would reach them.
  if (const Offset deleted = replica_.hidden_.deletedEnd();
      removed == storage::Removed::setAside && deleted > log().start()) {
    replica_.isCutting_ = true;
    auto next = [self = replica_.shared_from_this(), start, removed](Result<Offset>&& moved) {
      if (!moved) return self->cutDone(moved.failure());
      if (self->stopped_) return;
      self->asFollower_.restartAt(start, removed);
    };
    return shard_.spawn(Partition::orStorageError(log().deleteRecordsTo(deleted)).then(kj::mv(next)));
  }
  shard_.log().info("log-begins-anew",
                    "{}: restarting the log at offset {} in place of [{}, {}), to follow node {} in epoch {}",
                    replica_.name_, start, log().start(), log().end(), replica_.leader_, replica_.leaderEpoch_);
  replica_.isCutting_ = true;
  auto done = [self = replica_.shared_from_this(), start](Result<void>&& outcome) {
    if (outcome && !self->stopped_) self->highWatermark_ = self->durableStart_ = start;
    self->cutDone(outcome);
  };
  shard_.spawn(Partition::orStorageError(log().restartAt(start, removed)).then(kj::mv(done)));
}

}  // namespace mq::replica
