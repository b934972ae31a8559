#include "storage/log_append.h"

#include <algorithm>

#include <kj/debug.h>

#include "base/check.h"
#include "base/wording.h"
#include "record/recompress.h"
#include "runtime/cause.h"
#include "storage/append_time.h"
#include "storage/file_names.h"
#include "storage/partition_metadata.h"
#include "storage/shard_logs.h"

namespace mq::storage {
namespace {

constexpr size_t kKeptWritesMax = 8;  // a log keeps the memory of a queue of this length

// Producers age by when we took their batches in, whatever times those carry.
std::optional<ProducerBatch> producerBatch(const record::BatchView& batch, WallMs now) {
  auto data = producerBatchOf(batch);
  if (data) data->timestamp = now;
  return data;
}

bool admitsCopy(LogParts& log, const AppendRequest& request) {
  if (request.copy == Copy::none || (request.copy == Copy::catchUp && log.home->tuning.trim)) return true;
  if (log.copy == CopyState::paused) return false;
  const bool isAdmitted = log.home->copyRoom().take(request.bytes.size());
  if (log.copy == CopyState::none || !isAdmitted) log.home->noteCopy(log, isAdmitted ? 0 : request.bytes.size());
  return isAdmitted;
}

}  // namespace

LogAppender::LogAppender(LogParts& log, RecoveredLog& recovered)
    : log_(log),
      end_(recovered.end),
      next_(recovered.end),
      announced_(recovered.end),
      producers_(std::move(recovered.producers)),
      producerMemory_(log.home->options.producerMemory, log.name.topic),
      epochs_(std::move(recovered.epochs)),
      hasDirectory_(recovered.exists) {
  countProducers();
}

void LogAppender::expireProducers(int64_t expirationMs) {
  constexpr size_t kRollsFrom = 1000;
  flush();  // a failed write takes its producers back
  expiredProducers_ += producers_.expire(log_.home->wall.now(), expirationMs);
  countProducers();
  // A start after a crash reads the active segment, and would load its expired producers again.
  if (expiredProducers_ >= std::max(kRollsFrom, producers_.size()) && roll()) expiredProducers_ = 0;
}

void LogAppender::countProducers() { producerMemory_.recount(producers_, log_.home->wall.now()); }

void LogAppender::Pending::end(Result<Appended> result) {
  AppendEntry& entry = *entry_;
  entry.rewritten = Buffer();
  entry.appended(std::move(entry_), std::move(result));
}

void LogAppender::submit(std::shared_ptr<AppendEntry> entry) {
  Pending pending(std::move(entry));
  if (auto failure = log_.unusable()) return pending.end(std::move(*failure));
  isCold_ = pending->request.isCold;
  pending->now = log_.home->shard.wallNow();
  try {
    check(*pending);
    pending_.push_back(std::move(pending));
    pump();
  } catch (...) {
    log_.tasks.add(caughtException());
  }
}

bool LogAppender::mayQueue(const AppendEntry& pending) {
  if (!pending.checked || (!log_.offline() && log_.mustWait(LogOp::append))) return false;
  if (pending.refused || log_.unusable()) return true;  // it is refused
  if (!log_.isPlaced) {
    log_.placeIfNeeded();
    log_.retryLater(LogOp::append);
    return false;
  }
  if (log_.home->shortage > pending.request.tolerates) return true;  // refused too
  if (!log_.durability.admitsAppends() || log_.durability.syncedEnd() < awaitedSync_) {
    log_.retryLater(LogOp::append);
    return false;
  }
  return isEndLoaded() && hasRoomFor(pending.stored.size());
}

bool LogAppender::hasRoomFor(uint64_t bytes) {
  if (isAwaitingRoom_) return false;
  if (log_.home->takeRoom(bytes)) return true;
  isAwaitingRoom_ = true;
  log_.tasks.add(log_.home->checkSpace(bytes).then([this] {
    isAwaitingRoom_ = false;
    pump();
  }));
  return false;
}

// The files of a log that was idle may have left the page cache, and an append would read their ends on the loop.
bool LogAppender::isEndLoaded() {
  constexpr Duration kStaysLoaded = 1s;
  if (isLoadingEnd_) return false;
  if (endsTurn_ || log_.segments.empty()) return true;
  const Instant now = log_.home->shard.now();
  if (now - endLoadedAt_ < kStaysLoaded) return true;
  endLoadedAt_ = now;
  HeldSegment& active = log_.segments.active();
  std::vector<ColdRange> cold;
  try {
    const AppendEntry& next = *pending_.front();
    cold = active.segment->coldEnds(mustRoll(active, next.stored.size(), next_, log_.home->wall.now(), next.request));
  } catch (const kj::Exception&) {
    return true;  // the append meets the error too, and reports it
  }
  if (cold.empty()) return true;
  active.segment->forgetReaders();
  isLoadingEnd_ = true;
  log_.tasks.add(load(log_.home->shard, std::move(cold)).then([this](bool) {
    isLoadingEnd_ = false;
    endLoadedAt_ = log_.home->shard.now();
    pump();
  }));
  return false;
}

void LogAppender::pump() {
  while (!pending_.empty() && mayQueue(*pending_.front())) {
    auto pending = std::move(pending_.front());
    pending_.pop_front();
    sequence(std::move(pending));
  }
}

void LogAppender::refuse(Pending pending, Failure failure) {
  log_.metrics.refusedBatches.add();
  pending.end(std::move(failure));
}

void LogAppender::withdrawPending(const Failure& why) {
  flush();
  for (auto& pending : pending_) pending->refused = why;  // a job may still be looking at them
  if (!pending_.empty()) log_.tasks.add(kj::evalLater([this] { pump(); }));
}

void LogAppender::withdrawCopies() {
  pump();  // those that the previous truncation has held back
  flush();
  if (log_.locks.refuses(LogOp::truncate)) return;  // those that wait now are meant for the log after it
  for (auto& pending : pending_) {
    if (pending->request.origin == Origin::replica)
      pending->refused = failure(Error::kafkaStorageError, "{} is being truncated", log_.name);
  }
}

void LogAppender::sequence(Pending pending) {
  if (pending->refused) {
    Failure why = std::move(*pending->refused);
    return refuse(std::move(pending), std::move(why));
  }
  if (auto failure = log_.unusable()) return refuse(std::move(pending), std::move(*failure));
  if (log_.home->shortage > pending->request.tolerates) {
    log_.home->refusedForSpace(1);
    return refuse(std::move(pending),
                  Failure(Error::kafkaStorageError,
                          "the disk is full: free space is below the configured minimum (disk.free.min.bytes)"));
  }
  if (!admitsCopy(log_, pending->request))
    return refuse(std::move(pending), Failure(Error::kafkaStorageError, "the disk has no room for this copy now"));
  if (!std::exchange(endsTurn_, true)) log_.home->flushAtEndOfTurn(log_);
  const bool isCopy = pending->request.origin == Origin::replica;
  for (MutableBytes left = pending->stored; !left.empty();) {
    const MutableBytes batch = isCopy ? left.first(record::BatchView(left).sizeBytes()) : left;
    if (auto obstacle = queueBatch(pending, batch, batch.size() == left.size())) {
      if (std::holds_alternative<AwaitsSync>(*obstacle)) return putBack(std::move(pending), left);
      if (isCopy) flush();  // what is queued of this request lies in the caller's memory
      return refuse(std::move(pending), std::get<Failure>(std::move(*obstacle)));
    }
    left = left.subspan(batch.size());
  }
}

void LogAppender::putBack(Pending pending, MutableBytes rest) {
  pending->stored = rest;
  pending_.push_front(std::move(pending));
}

// The file `compacted` may reach beyond the end of a sealed segment only once that segment is synced. Otherwise the
// batches that a power cut takes from its end would pass for a gap of compaction.
LogAppender::Obstacle LogAppender::requireSynced(Offset segmentEnd) {
  if (log_.durability.syncedEnd() >= segmentEnd) return std::nullopt;
  const Offset before = next_;
  flush();
  if (next_ != before)
    return failure(Error::kafkaStorageError, "no space for offsets [{}, {}) of {}", next_, before, log_.name);
  awaitedSync_ = std::min(segmentEnd, end_);
  if (log_.durability.syncedEnd() >= awaitedSync_) return std::nullopt;
  log_.durability.requestSync();
  return AwaitsSync();
}

LogAppender::Obstacle LogAppender::requireSyncedForRoll() {
  if (log_.segments.empty() || next_ > log_.segments.gapsEnd()) return std::nullopt;
  // Before a batch that lies far behind a gap, `next_` has passed the segment's end.
  return requireSynced(writes_.empty() ? log_.segments.active().segment->end() : next_);
}

// Takes `pending` when the batch is its last one and is queued.
LogAppender::Obstacle LogAppender::queueBatch(Pending& pending, MutableBytes bytes, bool last) {
  const Origin origin = pending->request.origin;
  record::BatchView batch(bytes);
  // A follower takes what its leader took, when segments may have been larger.
  if (origin != Origin::replica && bytes.size() > static_cast<uint64_t>(log_.settings().segmentBytes)) {
    return failure(Error::recordListTooLarge, "a batch of {} bytes does not fit into a segment of {}", bytes.size(),
                   log_.settings().segmentBytes);
  }
  // First, since a roll writes what is queued, and if that fails producer state and offsets go back.
  // A log without segments may start within the first batch that its leader has: then it holds the whole of it.
  const bool isFirst = origin == Origin::replica && log_.segments.empty() && batch.baseOffset().value() >= 0 &&
                       batch.baseOffset() < next_ && next_ < batch.nextOffset();
  const WallMs now = log_.home->wall.now();
  const WallMs appended = pending->request.isBacklog ? appendTimeOf(batch.maxTimestamp(), now) : now;
  if (origin == Origin::replica) {
    if (auto full = makeRoomForCopy(*pending, batch, isFirst ? batch.baseOffset() : next_, appended)) return full;
    if (batch.lastOffset() >= pending->request.rollsAt) rolledFor_ = pending->request.rollsAt;
  } else if (auto full = makeRoom(bytes.size(), {next_, next_ + batch.lastOffsetDelta()}, appended, pending->request)) {
    return *full;
  }
  Queued queued;
  std::optional<ProducerMarker> marker = markerOf(batch, log_.home->workspace);
  // A long log may have more producers than the memory holds. Then a copy must trust their timestamps.
  const bool trustsTimestamp =
      pending->request.isLinked || (pending->request.isBacklog && producerMemory_.isExceeded());
  const uint32_t client =
      pending->request.isBacklog ? clientOfEarlierBatch(batch.maxTimestamp(), pending->now) : pending->request.client;
  const WallMs producedAt = trustsTimestamp ? appendTimeOf(batch.maxTimestamp(), pending->now) : pending->now;
  if (marker) marker->timestamp = producedAt;

  if (origin != Origin::replica && marker) {
    if (auto allowed = producers_.check(*marker); !allowed) return allowed.failure();
  } else if (auto data = producerBatch(batch, pending->now); data && origin != Origin::replica) {
    const auto duplicate = checkProducer(*data, pending->request);
    if (!duplicate) return duplicate.failure();
    if (*duplicate) {
      queueDuplicate(std::move(pending), **duplicate);
      return {};
    }
  }

  Offset base = origin == Origin::replica ? batch.baseOffset() : next_;
  Offset lastOffset = base + batch.lastOffsetDelta();
  if (origin != Origin::replica) {
    record::setBaseOffset(bytes, base);
    record::setLeaderEpoch(bytes, pending->request.leaderEpoch);
  }

  HeldSegment& active = log_.segments.active();
  if (active.firstAppend == kNoTimestamp) active.firstAppend = appended;
  if (batch.leaderEpoch() != kNoLeaderEpoch && batch.leaderEpoch() < epochs_.latest()) log_.repair.noteFallenEpoch();
  if (epochs_.assign(batch.leaderEpoch(), std::max(base, log_.start.offset()))) log_.derived.noteEpochsChanged();
  if (batch.hasProducerId()) guards_.erase(batch.producerId());
  const size_t knownProducers = producers_.size();
  if (marker) {
    marker->offset = base;
    queued.undo = producers_.apply(*marker, &queued.aborted);
  } else if (auto data = producerBatch(batch, producedAt)) {
    data->client = client;
    queued.undo = producers_.apply(*data);
  }
  if (producers_.size() > knownProducers) producerMemory_.add(client);
  queued.bytes = bytes;
  queued.mark = {.last = lastOffset, .maxTimestamp = batch.maxTimestamp(), .size = static_cast<uint32_t>(bytes.size())};
  queued.records = batch.recordCount();
  queued.appended = appended < now ? appended : log_.home->wall.steady();
  queued.answer.offsets = {base, lastOffset + 1};
  if (origin == Origin::client && log_.settings().timestampType == config::TimestampType::logAppendTime) {
    queued.answer.logAppendTime = batch.maxTimestamp();
  }
  next_ = lastOffset + 1;
  queuedBytes_ += bytes.size();
  mayDefer_ &= pending->request.awaitsDurability;
  if (last) queued.pending = std::move(pending);
  writes_.push_back(std::move(queued));
  if (isFirst) log_.start.storeInsideBatch(base);
  return {};
}

// `base`: where the log continues.
LogAppender::Obstacle LogAppender::makeRoomForCopy(const AppendEntry& copy, const record::BatchView& batch, Offset base,
                                                   WallMs appended) {
  if (batch.baseOffset() < base) {
    return failure(Error::offsetOutOfRange, "{} continues at offset {}, but the leader sent offset {}", log_.name,
                   next_, batch.baseOffset());
  }
  const Offset before = next_;
  // Compaction may have left a larger gap than one segment can span. Then the next segment begins at the batch.
  const bool isFar = batch.lastOffset() - base > INT32_MAX;
  if (isFar) flush();
  // Even then the first segment begins at the log start, or a recovery would take it for lost.
  if (!isFar || log_.segments.empty()) {
    if (auto full = makeRoom(batch.sizeBytes(), {base, batch.lastOffset()}, appended, copy.request)) return *full;
  }
  // A copy keeps its offsets: behind batches that were taken back it would leave a hole, which passes for compaction's.
  if (next_ != before)
    return failure(Error::kafkaStorageError, "no space for offsets [{}, {}) of {}", next_, before, log_.name);
  // Compaction has left a gap at the leader, perhaps when its topic had another policy.
  if (batch.baseOffset() > next_) {
    if (auto unsynced = requireSynced(isFar ? next_ : log_.segments.active().segment->base())) return *unsynced;
    if (auto failed = noteGaps(copy.copiedEnd)) return *failed;
  }
  if (!isFar) return {};
  log_.journal.bypassUntilSynced();
  end_ = next_ = batch.baseOffset();
  const auto full = makeRoom(batch.sizeBytes(), {next_, batch.lastOffset()}, appended, copy.request);
  if (!full) return {};
  end_ = next_ = before;
  return *full;
}

// Returns the batch that this one repeats, if any.
Result<std::optional<Duplicate>> LogAppender::checkProducer(const ProducerBatch& batch, const AppendRequest& request) {
  auto duplicate = producers_.check(batch);
  if (request.startsAtSequenceZero && batch.transactional && batch.firstSequence != 0 &&
      !producers_.producers().contains(batch.producer)) {
    duplicate = failure(Error::outOfOrderSequenceNumber, "producer {} begins a transaction with sequence {}, not 0",
                        batch.producer, batch.firstSequence);
  }
  // A coordinator's batches have no sequence numbers; a fence is for them too.
  const bool isFenced = !duplicate && duplicate.failure().error == Error::invalidProducerEpoch;
  if (request.origin == Origin::coordinator && !isFenced) duplicate = std::optional<Duplicate>();
  const bool isDuplicate = duplicate && *duplicate;
  if (!isDuplicate && !isFenced && batch.transactional &&
      !admitsTransaction(batch.producer, batch.epoch, request.guard)) {
    return failure(Error::invalidTxnState, "producer {} epoch {} has no transaction open on {}", batch.producer,
                   batch.epoch, log_.name);
  }
  if (request.origin != Origin::client) return duplicate;
  if (mayHaveOvertaken(batch, duplicate.errorCode(), request)) {
    return failure(Error::notEnoughReplicas,
                   "the batch of producer {} before sequence {} has not arrived: resend the unacknowledged batches",
                   batch.producer, batch.firstSequence);
  }
  // Under KIP-890 each transaction has a new epoch and begins with sequence 0, so it needs no exception.
  if (!duplicate && request.restoredEpoch > LeaderEpoch(0) && !(request.startsAtSequenceZero && batch.transactional)) {
    const Offset deletedEnd = startFrom(epochs_.entries(), request.restoredEpoch).value_or(next_);
    return producers_.checkAfterRestore(batch, duplicate.failure(), deletedEnd);
  }
  if (duplicate && !producers_.producers().contains(batch.producer)) {
    if (auto admitted = producerMemory_.admit(request.client); !admitted) {
      log_.home->shard.log().info("client-state-full", "a new producer of {}: {}", log_.name,
                                  admitted.failure().message);
      return admitted.failure();
    }
  }
  return duplicate;
}

// Behind what it repeats, which may itself be queued still: both succeed or fail together.
void LogAppender::queueDuplicate(Pending pending, const Duplicate& first) {
  Queued queued;
  queued.answer = {.offsets = {first.firstOffset, first.lastOffset + 1}, .duplicate = true};
  if (log_.settings().timestampType == config::TimestampType::logAppendTime)
    queued.answer.logAppendTime = first.timestamp;
  queued.pending = std::move(pending);
  log_.metrics.duplicateBatches.add();
  writes_.push_back(std::move(queued));
}

// `verdict`: of the producer state.
bool LogAppender::mayHaveOvertaken(const ProducerBatch& batch, Error verdict, const AppendRequest& request) {
  const bool isUnknown = !producers_.producers().contains(batch.producer);
  const bool leavesGap = isUnknown ? batch.firstSequence != 0 : verdict == Error::outOfOrderSequenceNumber;
  if (request.hasPredecessor && (isUnknown || leavesGap)) return true;
  if (leavesGap) return request.hadOtherLeader && sequenceGaps_.note(batch);
  sequenceGaps_.forget(batch.producer);
  return false;
}

bool LogAppender::isInTransaction(ProducerId producer, int16_t epoch) const {
  auto found = producers_.producers().find(producer);
  return found != producers_.producers().end() && found->second.epoch == epoch && found->second.inTransaction();
}

uint64_t LogAppender::guardTransaction(ProducerId producer, int16_t epoch) {
  if (isInTransaction(producer, epoch)) return 0;
  auto [place, isNew] = guards_.try_emplace(producer, Guard{lastGuard_ + 1, 0});
  if (isNew) ++lastGuard_;
  ++place->second.holders;
  return place->second.number;
}

void LogAppender::dropGuard(ProducerId producer, uint64_t guard) {
  auto found = guards_.find(producer);
  if (found != guards_.end() && found->second.number == guard && --found->second.holders == 0) guards_.erase(found);
}

bool LogAppender::admitsTransaction(ProducerId producer, int16_t epoch, uint64_t guard) const {
  auto found = guards_.find(producer);
  return (found != guards_.end() && found->second.number == guard) || isInTransaction(producer, epoch);
}

Result<void> LogAppender::mayEnd(const ProducerMarker& marker, bool strict) const {
  if (auto allowed = producers_.check(marker); !allowed) return allowed;
  if (strict && isInTransaction(marker.producer, marker.epoch)) {
    return failure(Error::invalidProducerEpoch, "producer {} has begun another transaction with epoch {}",
                   marker.producer, marker.epoch);
  }
  return {};
}

// A start takes a gap for loss unless the file `compacted` says otherwise. That is synced in the round that makes what
// is behind the gap durable, and written over in place: half of it says that there may be gaps everywhere.
std::optional<Failure> LogAppender::noteGaps(Offset below) {
  if (!log_.locks.admits(LogOp::markGaps))
    return Failure(Error::kafkaStorageError, "a compaction is replacing segments: try again");
  try {
    FileSystem& system = log_.home->shard.files();
    if (below <= log_.segments.gapsEnd()) return std::nullopt;
    const bool isNew = !system.exists(log_.path(kCompactedFile));
    FileRef file = system.open(log_.path(kCompactedFile), OpenMode::create);
    file->write(0, asBytes(fmt::format("{}\n", below)));
    log_.durability.noteFile(std::move(file));
    if (isNew) log_.durability.noteName();
    log_.journal.bypassUntilSynced();
    log_.segments.setGapsEnd(below);
    log_.derived.storeChecksums();
  } catch (...) {
    return log_.ioFailed("recording offset gaps in " + log_.directory, caughtException());
  }
  return std::nullopt;
}

// Afterwards the active segment exists and has room. What was queued may have been written for that; producer state,
// offsets and epochs are then those of the log's end.
// `batch`: from the base that a new segment would have to its last offset.
LogAppender::Obstacle LogAppender::makeRoom(uint64_t bytes, OffsetRange batch, WallMs now,
                                            const AppendRequest& request) {
  try {
    if (!log_.segments.empty() && !mustRoll(log_.segments.active(), bytes, batch.end, now, request))
      return std::nullopt;
    if (auto unsynced = requireSyncedForRoll()) return unsynced;
    flush();
    if (auto failure = log_.unusable()) return failure;
    if (log_.segments.empty()) {
      openSegment(batch.first);
    } else {
      Segment& active = *log_.segments.active().segment;
      if (active.size() == 0 && active.base() == next_) return std::nullopt;  // the flush failed: still empty
      sealActive();
      openSegment(next_);
    }
  } catch (...) {
    return log_.ioFailed("opening a segment of " + log_.directory, caughtException());
  }
  return std::nullopt;
}

bool LogAppender::mustRoll(const HeldSegment& active, uint64_t bytes, Offset last, WallMs now,
                           const AppendRequest& request) {
  Segment& segment = *active.segment;
  uint64_t size = segment.size() + queuedBytes_;
  if (size == 0) return !segment.fits(bytes, last);
  if (size + bytes > static_cast<uint64_t>(log_.settings().segmentBytes)) return true;
  if (!segment.fits(queuedBytes_ + bytes, last)) return true;
  // Entries of the larger index, at most one per interval and per batch.
  uint64_t entries = size / std::max<uint64_t>(static_cast<uint64_t>(log_.settings().indexIntervalBytes), 61);
  if (entries * TimeIndexEntry::kBytes >= static_cast<uint64_t>(log_.settings().segmentIndexBytes)) return true;
  if (const Offset at = request.rollsAt; at >= Offset(0)) return segment.base() < at && at <= last && at != rolledFor_;
  // The timestamps of a backfill would give each copied batch a segment of its own.
  constexpr size_t kSmallCopiedSegmentsMax = 32;
  if (request.isBacklog && size < 1_MiB && log_.segments.size() >= kSmallCopiedSegmentsMax) return false;
  int64_t ageMax = log_.settings().segmentMs;
  if (log_.settings().cleanup.compacts) ageMax = std::min(ageMax, log_.settings().maxCompactionLagMs);
  return active.firstAppend != kNoTimestamp && now - active.firstAppend > ageMax - active.rollAfterMs;
}

// Opens partition.metadata, unless that of another topic is there. Then only this log fails.
FileRef LogAppender::claimDirectory() {
  FileSystem& system = log_.home->shard.files();
  const std::string path = log_.path(kPartitionMetadataFile);
  try {
    FileRef file = system.open(path, hasClaimedDirectory_ ? OpenMode::create : OpenMode::createNew);
    hasClaimedDirectory_ = true;
    return file;
  } catch (const kj::Exception&) {
    if (hasClaimedDirectory_ || !system.exists(path)) throw;
  }
  if (system.readFile(path, 64_KiB) == encodePartitionMetadata(log_.topic)) return system.open(path, OpenMode::create);
  const std::string reason = fmt::format(
      "{} belongs to another topic. If this volume ignores the case of names, delete this topic and choose another "
      "name",
      log_.directory);
  log_.home->shard.log().error("partition-offline", "{}: {}", log_.name, reason);
  log_.tasks.add(kj::evalLater([this, reason] { log_.goOffline(reason); }));
  throw withCause(KJ_EXCEPTION(FAILED, kj::str(reason.c_str())), Cause::foreignDirectory);
}

void LogAppender::makeDirectory() {
  if (hasDirectory_) return;
  FileSystem& system = log_.home->shard.files();
  system.makeDirectory(log_.directory);
  FileRef metadata = claimDirectory();
  metadata->write(0, asBytes(encodePartitionMetadata(log_.topic)));
  log_.durability.noteFile(std::move(metadata));
  hasDirectory_ = true;
  log_.durability.noteDirectory();
  log_.home->touch(log_);
}

void LogAppender::openSegment(Offset base) {
  makeDirectory();
  HeldSegment held;
  held.segment = Segment::create(log_.segments.context(), base);
  if (log_.settings().segmentJitterMs > 0) {
    held.rollAfterMs =
        static_cast<int64_t>(log_.home->shard.random().below(static_cast<uint64_t>(log_.settings().segmentJitterMs)));
  }
  log_.segments.insert(std::move(held));
  if (log_.segments.size() == 2) log_.home->rolledLogs.insert(log_.name);
  log_.durability.noteName();
  log_.home->touch(log_);
}

// At a roll: everything queued is written, so the producer state is that at the new segment's base.
void LogAppender::sealActive() {
  Segment& active = *log_.segments.active().segment;
  active.seal();
  expiredProducers_ = 0;
  log_.derived.noteSealed(active.base());
  log_.durability.requestSyncLater();
  log_.derived.startWork();
  log_.tasks.add(kj::evalLater([this, end = end_] {
    if (log_.observer != nullptr) log_.observer->sealed(end);
  }));
}

Result<void> LogAppender::roll() {
  Obstacle obstacle = rollIfSynced();
  if (!obstacle) return {};
  if (auto* failed = std::get_if<Failure>(&*obstacle)) return std::move(*failed);
  return failure(Error::kafkaStorageError, "{} is being synced: try again", log_.name);
}

LogAppender::Obstacle LogAppender::rollIfSynced() {
  flush();
  if (auto failure = log_.unusable()) return std::move(*failure);
  if (log_.segments.empty() || log_.segments.active().segment->size() == 0) return {};
  if (!log_.locks.admits(LogOp::append))
    return failure(Error::kafkaStorageError, "{} is being truncated or is moving to another disk: try again",
                   log_.name);
  try {
    if (auto unsynced = requireSyncedForRoll()) return *unsynced;
    sealActive();
    openSegment(next_);
  } catch (...) {
    return log_.ioFailed("rolling " + log_.directory, caughtException());
  }
  return {};
}

Result<void> LogAppender::rollIfOlderThan(int64_t ms) {
  if (!log_.locks.admits(LogOp::append) || log_.segments.empty()) return {};
  const HeldSegment& active = log_.segments.active();
  if (active.segment->size() == 0 || active.firstAppend == kNoTimestamp) return {};
  if (log_.home->wall.now() - active.firstAppend <= ms) return {};
  Obstacle obstacle = rollIfSynced();
  if (!obstacle || std::holds_alternative<AwaitsSync>(*obstacle)) return {};
  return std::get<Failure>(std::move(*obstacle));
}

void LogAppender::truncateTo(Offset end) {
  end_ = next_ = end;
  awaitedSync_ = Offset(0);
  rolledFor_ = Offset(-1);
  announced_ = std::min(announced_, end);
}

void LogAppender::restartAt(Offset offset, ProducerState producers, LeaderEpochs epochs) {
  end_ = next_ = announced_ = offset;
  awaitedSync_ = Offset(0);
  rolledFor_ = Offset(-1);
  producers_ = std::move(producers);
  countProducers();
  epochs_ = std::move(epochs);
  if (hasDirectory_) log_.derived.noteEpochsChanged();
}

bool LogAppender::announce() {
  if (end_ == announced_) return false;
  announced_ = end_;
  if (log_.observer != nullptr) log_.observer->written(end_);
  return true;
}

void LogAppender::endTurn() {
  endsTurn_ = false;
  flush();
  if (!log_.offline() && announce()) log_.durability.advanceDurable();
  log_.derived.snapshotIfDue();
}

void LogAppender::flush() {
  if (writes_.empty()) return;
  std::vector<Queued> writes = std::exchange(writes_, {});
  const uint64_t bytes = std::exchange(queuedBytes_, 0);
  const bool mayDefer = std::exchange(mayDefer_, true);
  if (log_.isRemoved() || log_.offline()) {
    auto failure = log_.unusable();
    for (Queued& queued : writes) {
      if (queued.pending) refuse(std::move(queued.pending), *failure);
    }
    next_ = end_;
    return;
  }
  const Offset end = end_;
  HeldSegment* active = log_.segments.empty() ? nullptr : &log_.segments.active();
  const uint64_t size = active == nullptr ? 0 : active->segment->size();
  int64_t records = 0;
  std::vector<Bytes> pieces = std::move(log_.home->sparePieces);
  std::vector<BatchMark> marks = std::move(log_.home->spareMarks);
  pieces.clear();
  marks.clear();
  try {
    for (Queued& queued : writes) {
      if (queued.bytes.empty()) continue;
      pieces.push_back(queued.bytes);
      marks.push_back(queued.mark);
      records += queued.records;
      ++log_.home->figures.appendedBatches;
      log_.home->figures.appendedBytes += queued.bytes.size();
    }
    if (!pieces.empty()) {
      log_.tail.prepare(*active->segment, mayDefer, bytes);
      active->segment->append(pieces, marks);
      log_.checks.appended(*active->segment, size);
    }
  } catch (...) {
    return takeBack(writes, end, size, caughtException());
  }

  end_ = next_;
  if (active != nullptr && end_ > end) {
    log_.derived.noteLogChanged();
    log_.home->touch(log_);
    log_.metrics.appendedRecords.add(static_cast<uint64_t>(records));
    for (Queued& queued : writes) {
      active->lastAppend = std::max(active->lastAppend, queued.appended);
      if (queued.aborted) log_.segments.noteAborted(*queued.aborted);
      log_.metrics.appendedBatches.add(!queued.bytes.empty());
      log_.metrics.appendedBytes.add(queued.bytes.size());
      log_.home->wrote(queued.bytes.size());
    }
    log_.durability.wrote({.offsets = {end, end_},
                           .segment = active->segment->base(),
                           .position = size,
                           .pieces = pieces,
                           .bytes = bytes,
                           .records = records});
  }
  for (Queued& queued : writes) {
    if (queued.pending) queued.pending.end(queued.answer);
  }
  log_.home->sparePieces = std::move(pieces);
  log_.home->spareMarks = std::move(marks);
  writes.clear();
  if (writes_.empty() && writes.capacity() <= kKeptWritesMax) writes_ = std::move(writes);
}

// The write failed: newest first, everything becomes as it was at `end`, where the active segment had `size` bytes.
void LogAppender::takeBack(std::vector<Queued>& writes, Offset end, uint64_t size, const kj::Exception& reason) {
  for (size_t i = writes.size(); i-- > 0;) {
    if (writes[i].undo) producers_.undo(std::move(*writes[i].undo));
  }
  if (epochs_.truncateFromEnd(end)) log_.derived.noteEpochsChanged();
  next_ = end;
  Segment& active = *log_.segments.active().segment;
  if (const FileRef file = active.syncFile()) log_.durability.noteTakenBack(file);
  bool full = isNoSpace(reason) && !isShortage(reason);
  if (full) {
    try {
      active.truncate(size, active.end());  // below `end` where an empty log starts inside a batch
    } catch (...) {
      kj::Exception second = caughtException();
      full = isShortage(second);  // Segment::append has removed its partial write already
      if (!full) log_.home->diskFailed("truncating " + active.path(), second);
    }
  } else {
    log_.ioFailed("appending to " + active.path(), reason);  // after a shortage nothing was written
  }
  if (full) {
    log_.home->refusedForSpace(writes.size());
    log_.home->shard.log().warning("disk-full",
                                   "the disk is full, so it refused {} to {}. No acknowledged record is lost ({})",
                                   counted(writes.size(), "append"), active.path(), describe(reason));
  }
  Failure answer(Error::kafkaStorageError, describe(reason));
  for (Queued& queued : writes) {
    if (queued.pending) refuse(std::move(queued.pending), answer);
  }
}

}  // namespace mq::storage
