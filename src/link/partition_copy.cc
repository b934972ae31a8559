#include "link/partition_copy.h"

#include <algorithm>

#include "base/check.h"
#include "base/escape.h"
#include "link/concerns.h"
#include "link/returning_producer.h"
#include "record/batch.h"

namespace mq::link {
namespace {

constexpr uint64_t kUncommittedBytesMax = 16_MiB;
constexpr Duration kCommitsWithin = 10s;
constexpr Duration kListEndEvery = 3s;
// A broker with old metadata, or one that is repairing a batch, may show a fault for some seconds.
constexpr Duration kFaultLastsAfter = 10s;
constexpr int64_t kStoreCompletenessMsMin = 10'000;
// With a tiny delete.retention.ms, no first copy could finish in time.
constexpr int64_t kFirstCopyMsMin = 600'000;
constexpr WallMs kNeverComplete{0};  // as completeUpTo: any tombstone may be missing

std::string textOfFailure(const Failure& why) {
  return why.message.empty() ? fmt::format("{}: {}", why.error, meaningOf(why.error)) : why.message;
}

bool beginsInsideBatch(Bytes records, Offset offset) {
  const record::NextBatch first = record::nextBatch(records);
  if (first.kind != record::NextBatch::Kind::whole) return false;
  const record::BatchView batch(first.batch);
  return batch.baseOffset() < offset && offset < batch.nextOffset();
}

}  // namespace

PartitionCopy::PartitionCopy(CopyContext& context, std::shared_ptr<replica::Partition> replica,
                             const PartitionCopy* previous)
    : context_(context),
      shard_(context.shard),
      replica_(std::move(replica)),
      epoch_(replica_->leaderEpoch()),
      topic_(replica_->asLink().topic()),
      watchedEnd_(linked().promotedEnd) {
  if (previous == nullptr || previous->replica_ != replica_ || !previous->topic_->isCopy()) return;
  progress_ = previous->progress_;
  wasEmptyAt_ = previous->wasEmptyAt_;
  hasMissedTombstones_ = previous->hasMissedTombstones_;
  sourceEpoch_ = previous->sourceEpoch_;
}

bool PartitionCopy::isCurrent() const {
  const metadata::LinkedTopicRef& now = replica_->asLink().topic();
  return !replica_->isStopped() && replica_->isLeader() && replica_->leaderEpoch() == epoch_ && now &&
         now->state == topic_->state;
}

const metadata::LinkedPartition& PartitionCopy::linked() const {
  return *replica_->asLink().topic()->partition(name().partition);
}

void PartitionCopy::enter(Phase next) {
  const bool isFetching = phase_ != Phase::locating && !awaitsStart();
  bool isAllowed = true;
  switch (next) {
    case Phase::locating:
    case Phase::connecting: break;
    case Phase::waiting: isAllowed = phase_ == Phase::connecting; break;
    case Phase::comparing: isAllowed = phase_ == Phase::waiting && topic_->isCopy(); break;
    case Phase::checked: isAllowed = isFetching; break;
    case Phase::outOfRange: isAllowed = isFetching && phase_ != Phase::comparing; break;
    case Phase::overtaken: isAllowed = phase_ == Phase::connecting && isFollowing(); break;
  }
  MQ_CHECK(isAllowed, name(), std::to_underlying(phase_), std::to_underlying(next));
  MQ_CHECK((next == Phase::locating) == (sourceLeader_ < 0), name(), std::to_underlying(next), sourceLeader_);
  phase_ = next;
}

// The other partitions of a topic that one has stopped compare themselves too, so that one command cures them all.
bool PartitionCopy::fetches() const {
  if (isFollowing()) return true;
  if (!topic_->isCopy()) return watch_ == Watch::watching && progress_.sourceEnd() > watchedEnd_;
  const bool mayBeAffected = topic_->reason == Reason::diverged || topic_->reason == Reason::gap;
  return mayBeAffected && linked().reason == Reason::none && phase_ != Phase::checked;
}

bool PartitionCopy::isWatched() const { return topic_->isCopy() || topic_->state == metadata::LinkedState::promoted; }

// --- work that needs no response

void PartitionCopy::tick() {
  progress_.committed(replica_->highWatermark());
  const config::TopicSettings& settings = replica_->settings();
  progress_.noteDeleteRetention(settings.deleteRetentionMs, shard_.wallNow());
  if (wasEmptyAt_ != kNoTimestamp && hasFirstCopyEnded()) wasEmptyAt_ = kNoTimestamp;
  if (isFollowing() && settings.cleanup.compacts) storeCompleteness();
  const bool isIncomplete = mustCopyAnew();
  if (isRunning_ || shard_.now() < retryAt_) return;
  const Offset start = std::min(sourceStart_, replica_->highWatermark());
  if (hasLostCompaction()) {
    stop(Reason::policyChanged, atEnd(), "cleanup.policy no longer has compact, and the copy may have been compacted");
  } else if (isIncomplete) {
    copyAnew("by the topic's new settings, the source may have removed tombstones before they were copied");
  } else if (isFollowing()) {
    const bool mayDelete = settings.cleanup.deletes || !settings.remoteStorage;  // see Tier::moveStart()
    if (start > replica_->logStart() && mayDelete && !context_.partitions.isCleanupPaused())
      run(replica_->asLink().moveStart(start));
  } else if (replica_->logEnd() == Offset(0) && linked().promotedEnd > Offset(0)) {
    startAt(linked().promotedEnd);
  } else if (!topic_->isCopy() && watch_ == Watch::aborting) {
    run(replica_->asLink().abortCopiedTransactions().then([this](Result<void>&& aborted) {
      if (aborted) watch_ = Watch::watching;
      return std::move(aborted);
    }));
  }
}

// The source may have kept what any replica of the copy has removed, or the reverse.
bool PartitionCopy::hasLostCompaction() const {
  return isFollowing() && !replica_->settings().cleanup.compacts && linked().completeUpTo != kNoTimestamp;
}

// Settings are copied later than records, so records may have been accepted by a policy or retention that had ended.
bool PartitionCopy::mustCopyAnew() {
  const config::TopicSettings& settings = replica_->settings();
  if (isEmpty()) {
    progress_.forgetCompacted();
    hasMissedTombstones_ = false;
  } else if (settings.cleanup.compacts && progress_.behindAtCompactedMs(shard_.now()) > settings.deleteRetentionMs) {
    hasMissedTombstones_ = true;
  }
  return hasMissedTombstones_ && isFollowing();
}

void PartitionCopy::copyAnew(const std::string& why) {
  shard_.log().warning("link-copies-anew", "{}: {}", name(), why);
  context_.proposer.add(Proposer::Request::Kind::restart, *replica_, {});
  retryLater(Problem::localError, why);
}

// A first copy includes the records that came meanwhile; if those began a new one, it would never end. An interruption
// ends it too, because a second copy can then be faster.
bool PartitionCopy::hasFirstCopyEnded() const {
  if (topic_->reason == Reason::paused || isInterruption((shard_.now() - progress_.lastContact()) / 1ms)) return true;
  const WallMs caughtUp = progress_.caughtUpAt();
  return caughtUp != kNoTimestamp && (replica_->highWatermark() >= progress_.sourceEnd() ||
                                      shard_.wallNow() - caughtUp <= replica_->settings().deleteRetentionMs);
}

// Whether the source may have removed tombstones in a wait of this length, and the wait is not the usual one.
bool PartitionCopy::isInterruption(int64_t ms) const {
  return ms > std::max<int64_t>(replica_->settings().deleteRetentionMs, (kListEndEvery + 1s) / 1ms);
}

void PartitionCopy::storeCompleteness() {
  const WallMs stored = linked().completeUpTo;
  if (stored == kNoTimestamp) {
    // A log with records was not compacted until now, so nothing was stored about how long it has been behind.
    const WallMs time = isEmpty() ? shard_.wallNow() : kNeverComplete;
    return context_.proposer.add(Proposer::Request::Kind::setComplete, *replica_, {.time = time});
  }
  const WallMs known = std::max(progress_.caughtUpAt(), wasEmptyAt_);
  const int64_t setting = replica_->settings().deleteRetentionMs;  // which the controller stores with the time
  if (hasMissedTombstones_ || known <= stored || progress_.tombstonesKeptMs(known) < setting) return;
  if (stored == kNeverComplete ||
      known - stored > std::max(linked().tombstonesKeptMs(setting) / 4, kStoreCompletenessMsMin))
    context_.proposer.add(Proposer::Request::Kind::setComplete, *replica_, {.time = known});
}

void PartitionCopy::startAt(Offset start) {
  if (!isRunning_) run(replica_->asLink().startAt(start));
}

void PartitionCopy::run(kj::Promise<Result<void>> step) {
  isRunning_ = true;
  auto finish = [this](const Result<void>& outcome) {
    isRunning_ = false;
    if (!outcome) retryLater(Problem::localError, textOfFailure(outcome.failure()));
  };
  auto failed = [](kj::Exception&& why) { return Result<void>(Failure(Error::kafkaStorageError, describe(why))); };
  step_ = step.catch_(kj::mv(failed)).then(kj::mv(finish)).eagerlyEvaluate(nullptr);
}

// --- the source's metadata

bool PartitionCopy::needsLeader() const { return sourceLeader_ < 0 && isWatched() && shard_.now() >= retryAt_; }

const wire::MetadataResponse::MetadataResponsePartition* PartitionCopy::entryIn(const Listed& topic) const {
  using Entry = wire::MetadataResponse::MetadataResponsePartition;
  const auto found = std::ranges::lower_bound(topic.partitions, name().partition, {}, &Entry::partitionIndex);
  return found == topic.partitions.end() || found->partitionIndex != name().partition ? nullptr : &*found;
}

bool PartitionCopy::hasOtherId(const Listed& topic) const {
  return !sourceId().isZero() && !topic.topicId.isZero() && topic.topicId != sourceId();
}

bool PartitionCopy::contradicts(const Listed& topic) const {
  if (topic.errorCode != Error::none) return topic.errorCode == Error::unknownTopicOrPartition;
  const auto* found = entryIn(topic);
  if (found == nullptr || hasOtherId(topic)) return true;
  const LeaderEpoch copied = isCurrent() && topic_->isCopy() ? replica_->lastEpoch() : kNoLeaderEpoch;
  return found->leaderEpoch >= 0 && LeaderEpoch(found->leaderEpoch) < std::max(sourceEpoch_, copied);
}

bool PartitionCopy::isExpected(const Listed& topic) const {
  if (!isCurrent() || !isWatched()) return true;  // it takes no metadata
  return sourceEpoch_ != kNoLeaderEpoch && topic.errorCode == Error::none && !contradicts(topic) &&
         entryIn(topic)->leaderId >= 0;
}

void PartitionCopy::takeMetadata(const Listed& topic) {
  if (!isCurrent() || !isWatched()) return;
  if (topic.errorCode == Error::unknownTopicOrPartition)
    return stopIfLasting(Reason::topicDeleted, atEnd(), "the source no longer has this topic");
  if (topic.errorCode != Error::none) return fail(topic.errorCode);
  if (hasOtherId(topic)) {
    return stop(
        Reason::topicRecreated, atEnd(),
        fmt::format("the source's topic was created again: its id is {} instead of {}", topic.topicId, sourceId()));
  }
  const auto* found = entryIn(topic);
  if (found == nullptr) return fail(Error::unknownTopicOrPartition);
  if (found->leaderId < 0) return fail(Error::leaderNotAvailable);
  // The leader may have lost records between its epochs.
  if (sourceLeader_ == found->leaderId && LeaderEpoch(found->leaderEpoch) > sourceEpoch_)
    return retryLater(problem_, detail_);
  if (std::exchange(sourceLeader_, found->leaderId) != found->leaderId) enter(Phase::connecting);
  sourceEpoch_ = LeaderEpoch(found->leaderEpoch);
  // Even without a batch of that epoch, a group's committed offset may have it.
  if (topic_->isCopy() && sourceEpoch_ >= epoch_)
    context_.proposer.add(Proposer::Request::Kind::raiseEpoch, *replica_, {.sourceEpoch = sourceEpoch_});
}

// --- Fetch

FetchPosition PartitionCopy::nextPosition() const {
  if (afterAppend_) return *afterAppend_;
  if (!topic_->isCopy()) return {watchedEnd_, kNoLeaderEpoch, sourceEpoch_};
  return {replica_->logEnd() - (phase_ == Phase::comparing ? 1 : 0),
          sourceLacksLastEpoch_ ? kNoLeaderEpoch : replica_->lastEpoch(), sourceEpoch_};
}

std::optional<FetchPosition> PartitionCopy::position() {
  if (sourceLeader() < 0 || !fetches() || awaitsStart() || !replica_->admitsAppend(replica::Acks::leader))
    return std::nullopt;
  if (isFollowing() && replica_->settings().cleanup.compacts && linked().completeUpTo == kNoTimestamp)
    return std::nullopt;
  progress_.committed(replica_->highWatermark());
  if (progress_.uncommittedBytes() >= kUncommittedBytesMax) return std::nullopt;
  return nextPosition();
}

bool PartitionCopy::resumesSoon() const {
  return progress_.uncommittedBytes() >= kUncommittedBytesMax &&
         progress_.uncommittedFor(shard_.now()) < kCommitsWithin;
}

void PartitionCopy::takeContact(WallMs askedAt, bool hadRoom) {
  if (!hadRoom || !isFollowing() || afterAppend_ || progress_.sourceEnd() <= replica_->logEnd())
    starvedSince_.reset();
  else if (!starvedSince_)
    starvedSince_ = shard_.now();
  const bool hasFetched = phase_ == Phase::waiting || phase_ == Phase::comparing || phase_ == Phase::checked;
  if (const std::optional<Offset> end = progress_.sourceEnd(); end && hasFetched)
    progress_.heard(*end, shard_.now(), askedAt);
}

Co<void> PartitionCopy::takeFetched(FetchPosition asked, WallMs askedAt, const Fetched& fetched,
                                    const ResponseFrame& frame) {
  if (sourceLeader() < 0 || awaitsStart()) co_return;
  if (afterAppend_ || asked != nextPosition()) co_return retryLater(problem_, detail_);
  if (fetched.errorCode == Error::offsetOutOfRange) {
    if (phase_ == Phase::comparing) co_return retryLater(problem_, detail_);
    co_return enter(Phase::outOfRange);
  }
  if (fetched.errorCode != Error::none) co_return fail(fetched.errorCode);
  if (fetched.divergingEpoch.endOffset >= 0)
    co_return takeDivergence(LeaderEpoch(fetched.divergingEpoch.epoch), Offset(fetched.divergingEpoch.endOffset));
  if (fetched.highWatermark < 0) co_return fail(Error::offsetNotAvailable);
  if (phase_ == Phase::connecting) enter(topic_->isCopy() ? Phase::waiting : Phase::checked);
  progress_.heard(Offset(fetched.highWatermark), shard_.now(), askedAt);

  const Offset end = replica_->logEnd();
  Bytes records = fetched.records ? fetched.records->view() : Bytes();
  if (!topic_->isCopy()) co_return findLateWrite(records);
  if (phase_ == Phase::waiting && std::max(Offset(fetched.logStartOffset), replica_->localStart()) >= end) {
    // The logs have no record in common, and the source reports no divergence below its log start.
    if (replica_->sizeBytes() > 0 && beginsInsideBatch(records, end)) {
      co_return stop(Reason::diverged, {Offset(-1), end},
                     fmt::format("the source has another batch at offset {} than this cluster has copied", end - 1));
    }
    enter(Phase::checked);
  }
  if (phase_ == Phase::waiting && Offset(fetched.highWatermark) >= end) co_return co_await beginOverlapCheck();
  if (phase_ == Phase::waiting || (phase_ == Phase::comparing && !checkOverlap(records))) co_return;
  knowsSourceStart_ = fetched.logStartOffset >= 0;
  sourceStart_ = Offset(fetched.logStartOffset);
  if (!isFollowing() || Offset(fetched.highWatermark) <= end) co_return succeed();

  const bool acceptsGaps = topic_->acceptsGaps || replica_->settings().cleanup.compacts;
  const BatchScan scan =
      scanBatches(records, {end, replica_->sizeBytes() == 0, checksCrc_, acceptsGaps, Offset(fetched.highWatermark)});
  if (mayAppend(scan, askedAt)) co_await append(scan, frame);
}

// A producer that the fence has refused aborts its transaction, so markers alone are no late write.
// Nor are this cluster's own records, which a cancelled return has left there.
void PartitionCopy::findLateWrite(Bytes records) {
  auto isLate = [this](record::BatchView batch) {
    const bool hasOwnEpoch = batch.leaderEpoch() >= linked().firstOwnEpoch && batch.leaderEpoch() <= epoch_;
    return !batch.isControl() && !hasOwnEpoch && batch.producerId() != returningProducer(replica_->id().topic);
  };
  succeed();
  for (record::NextBatch next; (next = record::nextBatch(records)).kind != record::NextBatch::Kind::end;) {
    if (next.kind == record::NextBatch::Kind::torn) return;
    if (next.kind == record::NextBatch::Kind::bad || isLate(record::BatchView(next.batch))) {
      watch_ = Watch::lateWrite;
      return shard_.log().error("link-late-writes", "{}: the source has records from offset {} on that were not copied",
                                name(), watchedEnd_);
    }
    watchedEnd_ = record::BatchView(next.batch).nextOffset();
    records = records.subspan(next.sizeBytes);
  }
}

void PartitionCopy::takeDivergence(LeaderEpoch epoch, Offset end) {
  if (sourceLeader() < 0) return;
  const Offset own = replica_->logEnd();
  // A source leader that has copied a compacted log lacks the epochs whose records were all superseded.
  if (replica_->settings().cleanup.compacts && end >= own && !std::exchange(sourceLacksLastEpoch_, true))
    return retryLater(problem_, detail_);
  const Offset first = std::min(end, replica_->asLink().endOfEpoch(epoch));
  stop(Reason::diverged, {first < own ? first : Offset(-1), own},
       fmt::format("the source has lost the offsets [{}, {}), which this cluster has copied", first, own));
}

Co<void> PartitionCopy::beginOverlapCheck() {
  enter(Phase::comparing);
  lastHeader_.clear();
  Result<Buffer> header = co_await replica_->asLink().lastBatchHeader();
  if (!header) co_return retryLater(Problem::localError, textOfFailure(header.failure()));
  lastHeader_ = std::move(*header);
}

// A source that was restored from a backup uses its epochs again, so only the content shows that it differs.
// Removes the common batch from `records`. False: the logs differ, or the response does not have that batch yet.
bool PartitionCopy::checkOverlap(Bytes& records) {
  const Offset end = replica_->logEnd();
  const record::NextBatch first = record::nextBatch(records);
  if (first.kind == record::NextBatch::Kind::end || first.kind == record::NextBatch::Kind::torn) return false;
  if (first.kind == record::NextBatch::Kind::whole && record::BatchView(first.batch).baseOffset() < end) {
    if (!lastHeader_.empty() && !isSameBatch(lastHeader_, first.batch)) {
      stop(Reason::diverged, {Offset(-1), end},
           fmt::format("the source has another record at offset {} than this cluster has copied", end - 1));
      return false;
    }
    records = records.subspan(first.sizeBytes);
  }
  enter(Phase::checked);
  return true;
}

bool PartitionCopy::mayAppend(const BatchScan& scan, WallMs askedAt) {
  if (scan.batches.empty()) {
    if (scan.fault != Reason::none) {
      stopIfLasting(scan.fault, atEnd(),
                    fmt::format("the source's batch at offset {} cannot be copied: {}", scan.end, scan.why));
    }
    return false;
  }
  if (scan.maxEpoch >= epoch_) {
    context_.proposer.add(Proposer::Request::Kind::raiseEpoch, *replica_, {.sourceEpoch = scan.maxEpoch});
    retryLater(Problem::localError,
               fmt::format("the controller has yet to raise the leader epoch above {}", scan.maxEpoch));
    return false;
  }
  if (isEmpty()) {
    if (replica_->settings().cleanup.compacts && isInterruption(shard_.wallNow() - askedAt)) return false;
    wasEmptyAt_ = askedAt;
  }
  return !scan.isCompacted || mayTakeCompacted();
}

// The source has compacted records that were not copied yet. If it returns false, it has begun the cure.
bool PartitionCopy::mayTakeCompacted() {
  const bool isFirstCopy = wasEmptyAt_ != kNoTimestamp, compacts = replica_->settings().cleanup.compacts;
  // The copied settings are not those by which the source compacted, so its delete.retention.ms is not known either.
  if (!compacts && !isFirstCopy && !topic_->acceptsGaps) {
    stopIfLasting(Reason::missingOffsets, atEnd(),
                  "a batch lacks records, so the log was compacted, and the copy may have missed tombstones");
    return false;
  }
  const WallMs now = shard_.wallNow(), stored = linked().completeUpTo,
               known = std::max(progress_.caughtUpAt(), wasEmptyAt_), complete = std::max(stored, known);
  progress_.noteDeleteRetention(replica_->settings().deleteRetentionMs, now);
  const auto isRecent = [&](WallMs time, int64_t keptMs) { return time > kNeverComplete && now - time <= keptMs; };
  if (!compacts || isRecent(stored, linked().tombstonesKeptMs(progress_.tombstonesKeptMs(stored))) ||
      isRecent(known, progress_.tombstonesKeptMs(known)) || (isFirstCopy && isRecent(complete, kFirstCopyMsMin))) {
    if (!isFirstCopy) progress_.tookCompacted(now - complete, shard_.now());
    return true;
  }
  const std::string why =
      complete > kNeverComplete
          ? fmt::format("the copy is {} s behind, which exceeds delete.retention.ms, so it may have missed tombstones",
                        (now - complete) / 1000)
          : "the source began to compact while the copy was behind, so it may have missed tombstones";
  if (isFirstCopy) {  // a second copy would be no faster
    stop(Reason::tooFarBehind, atEnd(), why);
  } else {
    copyAnew(why);
  }
  return false;
}

Co<void> PartitionCopy::append(BatchScan scan, ResponseFrame frame) {
  MQ_CHECK(phase_ == Phase::checked && isFollowing() && !afterAppend_, name(), std::to_underlying(phase_));
  const OffsetRange offsets{replica_->logEnd(), scan.end};
  sourceLacksLastEpoch_ = false;
  afterAppend_ = FetchPosition{scan.end, std::max(scan.maxEpoch, replica_->lastEpoch()), sourceEpoch_};
  KJ_DEFER(afterAppend_.reset());
  const bool isBacklog = progress_.caughtUpAt() == kNoTimestamp || scan.end < progress_.sourceEnd();
  const Result<void> written = co_await replica_->asLink().append(frame.writable(scan.batches), frame.frame, isBacklog);
  checksCrc_ = written.errorCode() == Error::corruptMessage || scan.fault != Reason::none;
  if (!written)
    co_return retryLater(checksCrc_ ? Problem::sourceError : Problem::localError, textOfFailure(written.failure()));
  progress_.appended(offsets, scan.batches.size(), scan.lastTimestamp, shard_.now());
  context_.copiedBytes += scan.batches.size();
  succeed();
}

// --- ListOffsets

std::optional<replica::Position> PartitionCopy::wantedOffset() const {
  if (sourceLeader() < 0) return std::nullopt;
  if (phase_ == Phase::outOfRange) return replica::Position::earliest;
  if (!progress_.sourceEnd() || shard_.now() - progress_.lastContact() > kListEndEvery)
    return replica::Position::latest;
  return std::nullopt;
}

void PartitionCopy::takeOffset(replica::Position which, WallMs askedAt, Offset offset) {
  if (!isCurrent() || wantedOffset() != which) return;
  if (offset < Offset(0)) return fail(Error::offsetNotAvailable);
  if (which == replica::Position::latest) {
    progress_.heard(offset, shard_.now(), askedAt);
    if (!fetches()) succeed();
    return;
  }
  enter(Phase::connecting);
  const Offset end = replica_->logEnd();
  if (!topic_->isCopy()) {
    if (offset > watchedEnd_) {
      shard_.log().warning("link-late-writes",
                           "{}: the source has deleted the offsets [{}, {}), which it got after the promotion", name(),
                           watchedEnd_, offset);
    }
    watchedEnd_ = std::max(watchedEnd_, offset);
  } else if (offset == end && replica_->lastEpoch() != kNoLeaderEpoch && !sourceLacksLastEpoch_) {
    sourceLacksLastEpoch_ = true;  // the source has deleted all of its records, and with them their epochs
  } else if (offset <= end) {
    stopIfLasting(Reason::diverged, {Offset(-1), end},
                  fmt::format("the source's log does not reach offset {} of leader epoch {}, which this cluster has",
                              end - 1, replica_->lastEpoch()));
  } else if (end > Offset(0)) {
    gapEnd_ = offset;
    isFollowing() ? enter(Phase::overtaken) : stopAtGap("");
  } else if (isFollowing()) {
    startAt(offset);
  } else {
    enter(Phase::checked);
  }
}

// --- the groups of this cluster

// The source has deleted all that the copy has, so the copy may begin again at the source's start.
void PartitionCopy::takeReaders(const Result<GroupReaders>& readers) {
  if (!isCurrent() || !isOvertaken()) return;
  const std::string gap =
      fmt::format("the source deleted the offsets [{}, {}) before they were copied", replica_->logEnd(), gapEnd_);
  if (!readers) {
    return retryLater(Problem::localError, fmt::format("{}, and it is not known yet whether a group needs them: {}",
                                                       gap, textOfFailure(readers.failure())));
  }
  for (const GroupReader& reader : *readers)
    if (reader.name == name() && reader.offset < gapEnd_)
      return stopAtGap(fmt::format(", and group {} would miss them", quoteShort(reader.group)));
  if (context_.partitions.isCleanupPaused())
    return retryLater(Problem::localError, gap + ", and log.cleanup.paused keeps the records before them");
  shard_.log().warning("link-gap", "{}: {}; the copy continues after them", name(), gap);
  context_.proposer.add(Proposer::Request::Kind::restart, *replica_, {});
  retryLater(failures_ < 2 ? Problem::none : Problem::localError, gap);
}

// --- failures

void PartitionCopy::stopAtGap(std::string_view consequence) {
  const Offset end = replica_->logEnd();
  stop(Reason::gap, {end, gapEnd_},
       fmt::format("the source deleted the offsets [{}, {}) before they were copied{}", end, gapEnd_, consequence));
}

void PartitionCopy::fail(const Failure& why) {
  if (!isCurrent() || !isWatched()) return;
  if (why.error == Error::inconsistentClusterId) return stop(Reason::otherCluster, atEnd(), textOfFailure(why));
  if (why.error == Error::corruptMessage) {
    return stopIfLasting(Reason::corruptBatch, atEnd(),
                         fmt::format("the source's batch at offset {} is damaged", replica_->logEnd()));
  }
  suspected_.reset();
  const bool hasNewLeader = why.error == Error::fencedLeaderEpoch || why.error == Error::notLeaderOrFollower;
  if (hasNewLeader && failures_ == 0) return retryLater(Problem::none, {});
  retryLater(problemOf(why.error), textOfFailure(why));
}

void PartitionCopy::succeed() {
  problem_ = Problem::none;
  detail_.clear();
  failures_ = 0;
  starvedSince_.reset();
  suspected_.reset();
}

void PartitionCopy::retryLater(Problem problem, std::string detail) {
  problem_ = problem;
  detail_ = std::move(detail);
  retryAt_ = shard_.now() + 100ms * (1 << failures_);
  failures_ = std::min(failures_ + 1, 5);
  sourceLeader_ = -1;
  enter(Phase::locating);
}

// If the controller does not get the request, the next attempt meets the same fault.
void PartitionCopy::stop(Reason reason, OffsetRange offsets, const std::string& detail) {
  if (topic_->isCopy() && fetches()) {
    context_.proposer.add(Proposer::Request::Kind::stop, *replica_, {.offset = offsets.first, .end = offsets.end},
                          reason, fmt::format("{}: {}", name(), detail));
  }
  retryLater(Problem::sourceError, detail);
}

void PartitionCopy::stopIfLasting(Reason reason, OffsetRange offsets, const std::string& detail) {
  if (!suspected_ || suspected_->first != reason) suspected_ = {reason, shard_.now()};
  // The source may have begun to compact, and only the next copy of its settings tells.
  const Duration policyArrives = reason == Reason::missingOffsets ? context_.syncInterval() : 0s;
  if (shard_.now() - suspected_->second >= kFaultLastsAfter + policyArrives) return stop(reason, offsets, detail);
  retryLater(Problem::sourceError, detail);
}

PartitionStatus PartitionCopy::status() {
  PartitionStatus status{.link = topic_->link,
                         .id = replica_->id(),
                         .name = name(),
                         .leaderEpoch = epoch_,
                         .logStart = replica_->logStart(),
                         .highWatermark = replica_->highWatermark(),
                         .logEnd = replica_->logEnd(),
                         .problem = problem_,
                         .detail = detail_};
  progress_.committed(status.highWatermark);
  const bool isCopying = isFollowing() && (problem_ == Problem::none || problem_ == Problem::localError);
  progress_.describe(status, isCopying, shard_.now(), shard_.wallNow());
  // Equal ends mean nothing until the logs have been compared.
  if (status.lagRecords == 0 && phase_ != Phase::checked) {
    status.lagRecords.reset();
    status.lagTime.reset();
  }
  if (watch_ == Watch::lateWrite) status.lateWrites = OffsetRange{watchedEnd_, status.sourceEnd.value_or(watchedEnd_)};
  const auto producers = replica_->producers();
  // It does not serve, or is about to stop, so no cut-over may rely on this status.
  if (!producers || hasLostCompaction() || mustCopyAnew()) status.leaderEpoch = kNoLeaderEpoch;
  for (const replica::ActiveProducer& producer : producers.value_or(std::vector<replica::ActiveProducer>())) {
    if (producer.transactionStart >= Offset(0))
      status.openTransactions.push_back({producer.id, producer.epoch, producer.transactionStart});
  }
  // No stop: a source that reads from a slow store looks the same as one whose last segment is lost.
  if (problem_ == Problem::none && starvedSince_ && shard_.now() - *starvedSince_ >= kFaultLastsAfter) {
    status.problem = Problem::sourceError;
    status.detail = fmt::format("the source sends no records for the offsets [{}, {})", status.logEnd,
                                status.sourceEnd.value_or(status.logEnd));
  }
  if (problem_ == Problem::none && isFollowing() && knowsSourceStart_ && !context_.partitions.trimsFullDisks() &&
      sourceStart_ < status.logStart) {
    status.problem = Problem::sourceError;
    status.detail = lacksSourceRecords(name().topic, {sourceStart_, status.logStart});
  }
  if (const auto& offline = replica_->offlineReason();
      offline || progress_.uncommittedFor(shard_.now()) >= kCommitsWithin) {
    status.problem = Problem::localError;
    status.detail = offline.value_or("the copied records have not reached enough replicas");
  }
  return status;
}

}  // namespace mq::link
