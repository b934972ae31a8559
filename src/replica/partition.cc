#include "replica/partition.h"

#include <algorithm>

#include "base/check.h"
#include "base/wording.h"
#include "record/batch.h"
#include "replica/remote_reader.h"
#include "runtime/coro.h"
#include "storage/batch_walk.h"
#include "storage/transaction_index.h"

namespace mq::replica {
namespace {
constexpr Duration kCutAgainAfter = 1s;

Failure storageFailure(std::string reason) { return Failure(Error::kafkaStorageError, std::move(reason)); }
// Readers try again while another replica may repair the damage.
Error errorForReader(Error error, const std::vector<NodeId>& replicas, const RepairState& repair) {
  const bool isBeingMended = error == Error::corruptMessage && replicas.size() > 1 && !repair.isBeyondRepair();
  return isBeingMended ? Error::kafkaStorageError : error;
}
// Such a leader counts as damaged. It serves nothing until its tiered records are put back or trimmed.
bool hasLostTierSeed(Partition& partition, RemoteReader* remote) {
  return partition.needsTierSeed() && partition.isLeader() && remote != nullptr && !remote->epochs(partition);
}

}  // namespace

Partition::Partition(Shard& shard, TopicIdPartition id, TopicPartition name, NodeId self, storage::Log& log,
                     Watcher& watcher)
    : id_(id), name_(std::move(name)), shard_(shard), self_(self), log_(&log), watcher_(watcher) {
  // If no other replica counts, setAssignment() raises it to all that is durable here.
  durableStart_ = log.start();
  highWatermark_ = std::max(log.start(), log.highWatermark());
  log.setCompactedEverywhere(log.compactedEverywhere());  // from now on the other replicas limit what expires
  log.setHighWatermark(highWatermark_);
  log.observe(this);
}

Partition::~Partition() noexcept {
  if (log_) log_->observe(nullptr);
}

const std::optional<std::string>& Partition::offlineReason() const {
  static const std::optional<std::string> none;
  return log_ ? log_->offlineReason() : none;
}

void Partition::setAssignment(const metadata::Partition& assignment) {
  if (stopped_) return;
  if (isCutting_) {
    nextAssignment_ = assignment;
    return;
  }
  const NodeId leader = asLink_.truncation() != nullptr ? kNoNode : assignment.leader;
  const bool isNews = leader_ != leader || leaderEpoch_ != assignment.leaderEpoch;
  const bool wasLeader = isLeader();
  // What came to the old role must not land in the new one.
  if (isNews) log_->withdrawPending(failure(Error::notLeaderOrFollower, "{} has a new leader epoch", name_));
  // Another leader may have dropped the markers of transactions of which an unfinished copy has some records.
  if (leader_ != leader && log_->lastStableOffset(log_->end()) < log_->end())
    log_->setCompactedEverywhere(std::min(log_->compactedEverywhere(), log_->end()));
  const bool hasOthers = replicas_ != assignment.replicas;
  leader_ = leader;
  leaderEpoch_ = assignment.leaderEpoch;
  replicas_ = assignment.replicas;
  adding_ = assignment.adding;
  isBalancing_ = assignment.moveGoal != metadata::MoveGoal::none;
  restoredEpoch_ = assignment.restoredEpoch;
  commits_ = assignment.commits;
  hidden_.setCuts(assignment.cutHidden);
  // A follower that is no longer in sync or eligible is checked for a missed recall at its next fetch.
  const bool rechecks = asLeader_.setEligible(assignment) && wasLeader && tierHead()->sequence > 0;
  const bool wasInSync = std::exchange(isInSync_, std::ranges::count(assignment.isr, self_) > 0);
  inSyncCount_ = assignment.isr.size();
  // A replica that copies the log may have stopped between the records of a transaction and its marker.
  log_->keepMarkers(inSyncCount_ < replicas_.size());
  if (isNews) isCutOff_ = hasFailedToTruncate_ = false;
  if (isNews) hidden_.beginEpoch();
  if (wasLeader) leaderCompacted_ = storage::kNothingCompacted;
  setPolicyKeepFrom(isNews ? Offset(0) : policyKeepFrom_);
  isDiverged_ = std::ranges::count(assignment.diverged, self_) > 0;
  if (log_->sizeBytes() == 0 && log_->start() == log_->end()) emptyIn_ = assignment.leaderEpoch;
  if (!isFollower()) log_->limitLastEpoch(leaderEpoch_);  // a follower compares that batch with its leader's
  // Fetching that batch again could bring a diverged replica into the ISR before it has set the batch aside.
  if (isFollower() && isDiverged_) log_->confirmLastBatch();
  callHealer();
  if (isLeader()) {
    asLeader_.lead(assignment, isNews);
    if (isNews) endTransactionsOfDeletion();
  } else if (isNews) {
    if (wasLeader) asLeader_.resign();
    if (wasLeader) endWaits();
    asFollower_.forgetLeader();
    compareWithTier();
  }
  if (isNews) tierChanged();
  // A new replica that heard of it before us has named its place already, and waits for us.
  if (isNews || wasInSync != isInSync_ || ((hasOthers || rechecks) && isLeader())) watcher_.changed(*this);
}

void Partition::cutDone(const Result<void>& outcome) {
  if (stopped_) return;
  isCutting_ = false;
  hasFailedToTruncate_ = !outcome;
  highWatermark_ = std::min(highWatermark_, log_->end());
  if (nextAssignment_) setAssignment(*std::exchange(nextAssignment_, std::nullopt));
  if (outcome) return watcher_.followAnew(*this);
  shard_.log().warning("truncation-failed", "{}: {}", name_, outcome.failure().message);
  shard_.spawn(shard_.after(kCutAgainAfter).then([self = shared_from_this()] {
    if (!self->stopped_) self->watcher_.followAnew(*self);
  }));
}

bool Partition::mayBeAwaited(NodeId replica) const {
  if (replica == self_) return isInSync_ || asFollower_.isCaughtUp();
  return followers().counts(replica) || followers().isCaughtUp(replica);
}

bool Partition::isBalancingTo(NodeId replica) const {
  return isBalancing_ && std::ranges::count(adding_, replica) > 0 && !mayBeAwaited(replica);
}

bool Partition::isThrottled(NodeId replica) const {
  if (mayBeAwaited(replica) || isBalancingTo(replica)) return false;
  const auto& listed = replica == self_ ? settings_.followerThrottledReplicas : settings_.leaderThrottledReplicas;
  auto namesUs = [us = fmt::format("{}:{}", name_.partition, self_)](const auto& item) {
    return item == "*" || item == us;
  };
  return std::ranges::count(adding_, replica) > 0 || std::ranges::any_of(listed, namesUs);
}

void Partition::setSettings(const config::TopicSettings& settings) {
  if (!config::deleteAlike(settings_, settings)) endRemovals();
  const bool changesRecall = settings.remoteRecall != settings_.remoteRecall;
  settings_ = settings;
  limitRemovals();
  if (log_) log_->setSettings(settings);
  tierChanged();
  if (changesRecall && isFollower()) watcher_.followAnew(*this);
  asLeader_.releaseDeletions();
  asLeader_.advanceHighWatermark();
}

std::vector<storage::SegmentInfo> Partition::segments() const {
  return log_ ? log_->segments() : std::vector<storage::SegmentInfo>();
}

// Local retention needs no cancellation, because it decides and commits in one step.
void Partition::endRemovals() {
  policyKeepFrom_ = Offset(0);
  if (log_) log_->cancelCompaction();
  hidden_.forgetExpiry();
  removals_.notify();
}

void Partition::setPolicyKeepFrom(Offset offset) {
  policyKeepFrom_ = offset;
  limitRemovals();
}

metadata::Retention Partition::removingRetention() const {
  const metadata::Retention present{settings_.retentionMs, settings_.retentionBytes};
  return metadata::longerOf(present, hidden_.formerRetention().value_or(present));
}

// Only the leader removes records by the topic's settings. Any other replica follows its log start and its compaction.
void Partition::limitRemovals() {
  if (log_ == nullptr) return;
  const bool decides = isLeader() && !isCutOff_;
  // Local retention of a tiered partition deletes only copies. There the policy limits the start of the tier.
  storage::RetentionLimits limits{.keepFrom = settings_.remoteStorage ? Offset(INT64_MAX) : retentionKeepFrom()};
  if (!decides) {
    limits.ms = limits.bytes = -1;
  } else if (hidden_.formerRetention()) {
    limits.ms = removingRetention().ms;
    limits.bytes = removingRetention().bytes;
  }
  log_->limitRetention(storage::RetentionOwner::policy, limits);
  log_->limitCompaction(decides ? storage::CompactionLimit{} : leaderCompacted_);
  // A compaction outlasts a change of the leader, or frequent ones would let none finish. But this node may now miss a
  // change of the settings.
  if (isCutOff_) log_->cancelCompaction();
}

void Partition::show(metrics::Registry& registry) {
  traffic_.setMetrics(&registry.shard);
  shown_ = registry.add(log_->metrics(), {.value = name_.topic, .partition = name_.partition},
                        [this] { log_->refreshMetrics(); });
}

void Partition::stop(const Failure& why) {
  if (stopped_) return;
  stopped_ = why;
  shown_ = {};
  traffic_.setMetrics(nullptr);
  if (log_) log_->observe(nullptr);
  log_ = nullptr;
  nextAssignment_.reset();
  endWaits();
  tierChanged();
  watcher_.changed(*this);
}

void Partition::endWaits() {
  appends_.endAll();
  asLeader_.endWaits();
  hidden_.endWaits();
}

Error Partition::epochProblem(LeaderEpoch currentLeaderEpoch) const {
  if (stopped_) return stopped_->error;
  if (currentLeaderEpoch == kNoLeaderEpoch) return Error::none;
  if (currentLeaderEpoch < leaderEpoch_) return Error::fencedLeaderEpoch;
  if (currentLeaderEpoch > leaderEpoch_) return Error::unknownLeaderEpoch;
  return Error::none;
}

Error Partition::unserved(LeaderEpoch currentLeaderEpoch) const {
  const Error error = isCutOff_ && !stopped_ ? Error::notLeaderOrFollower : unservedToFollowers(currentLeaderEpoch);
  return error == Error::kafkaStorageError ? storageError() : error;
}

Error Partition::unservedToFollowers(LeaderEpoch currentLeaderEpoch) const {
  const Error error = unservedAsReplica(currentLeaderEpoch);
  return isLeader() || epochProblem(currentLeaderEpoch) != Error::none ? error : Error::notLeaderOrFollower;
}

Error Partition::unservedAsReplica(LeaderEpoch currentLeaderEpoch) const {
  if (Error error = epochProblem(currentLeaderEpoch); error != Error::none) return error;
  if (needsTierSeed_ || isCutting_) return Error::notLeaderOrFollower;
  return log_->offlineReason() ? Error::kafkaStorageError : Error::none;
}

// Why something that was begun in that reign will not come to its end.
std::optional<Failure> Partition::lost(uint64_t reign) const {
  if (stopped_) return stopped_;
  if (reign != asLeader_.reign()) return failure(Error::notLeaderOrFollower, "{} has a new leader", name_);
  if (offlineReason()) return Failure(storageError(), *offlineReason());
  return std::nullopt;
}

template <class T>
kj::Promise<Result<T>> Partition::orFailure(kj::Promise<Result<T>> work) {
  return work.catch_([self = shared_from_this()](kj::Exception&& why) -> Result<T> {
    return self->stopped_ ? *self->stopped_ : Failure(self->storageError(), why.getDescription().cStr());
  });
}

Result<void> Partition::admitsAppend(Acks acks) const {
  const Error error = unserved(kNoLeaderEpoch);
  if (error == Error::kafkaStorageError) return storageFailure(offlineReason().value_or(""));
  if (error != Error::none) return error;
  if (acks == Acks::all && followers().inSync().size() < inSyncNeeded()) {
    return failure(Error::notEnoughReplicas, "{}: {}, {} needed (min.insync.replicas)", name_,
                   counted(followers().inSync().size(), "in-sync replica"), inSyncNeeded());
  }
  return {};
}

kj::Promise<Result<Produced>> Partition::append(MutableBytes batch, Acks acks, AppendOptions options) {
  const auto append = std::make_shared<PromisedAppend>();
  append->batch = batch;
  append->acks = acks;
  append->options = options;
  submit(append);
  return append->promise();
}

void Partition::dropGuard(ProducerId producer, uint64_t guard) {
  if (log_) log_->dropGuard(producer, guard);
}

bool Partition::admitsTransaction(ProducerId producer, int16_t epoch, uint64_t guard) const {
  return log_ != nullptr && log_->admitsTransaction(producer, epoch, guard);
}

Result<void> Partition::mayEnd(const storage::ProducerMarker& marker, bool strict) const {
  if (Error error = unserved(kNoLeaderEpoch); error != Error::none) return error;
  return log_->mayEnd(marker, strict);
}

kj::Promise<Result<void>> Partition::whenCommitted(Offset end) {
  if (Error error = unserved(kNoLeaderEpoch); error != Error::none) return Result<void>(error);
  const auto wait = std::make_shared<PromisedAppend>();
  appends_.awaitCommit(wait, end);
  return wait->promise().then([](Result<Produced>&& result) { return result ? Result<void>() : result.failure(); });
}

void Partition::noteActive() {
  if (!stopped_ && !std::exchange(isActive_, true)) watcher_.active(*this);
}

bool Partition::isStillActive() {
  isActive_ = appends_.isWaiting() || !traffic_.isIdle(shard_.now());
  return isActive_;
}

void Partition::setHighWatermark(Offset next, NodeId reporter) {
  MQ_CHECK(highWatermark_ < next && next <= log_->end(), name_, highWatermark_, next, log_->end());
  const Offset stable = lastStableOffset();
  highWatermark_ = next;
  log_->setHighWatermark(next);
  appends_.committed(next, reporter);
  const uint64_t written = openedBytes_ + log_->metrics().appendedBytes.value;
  uint64_t more = readableBytes_.advance(next, log_->end(), written);
  // The end of a transaction releases its bytes to the consumers of committed records.
  if (const Offset now = lastStableOffset(); now > stable)
    more = std::max(more, stableBytes_.advance(now, log_->end(), written));
  watcher_.readable(*this, more);
}

void Partition::durable(Offset end) {
  if (isFollower()) return watcher_.durableHere(*this);
  appends_.durable(end);
  asLeader_.advanceHighWatermark();
}

// The replica may have begun the deletion as the leader, and follow another by now.
void Partition::startStored(Offset start) {
  durableStart_ = std::max(durableStart_, start);
  if (isFollower() && !isCutting_) watcher_.durableHere(*this);
}

void Partition::compacted() {
  if (isFollower()) return watcher_.durableHere(*this);
  if (!isLeader()) return;
  asLeader_.advanceCompacted();
  watcher_.startMoved(*this);  // wakes the followers' sessions
}

void Partition::wentOffline(const std::string&) {
  endWaits();
  watcher_.changed(*this);
  callHealer();
}

Offset Partition::readableEnd(Isolation isolation) const {
  return isolation == Isolation::readCommitted ? lastStableOffset() : highWatermark_;
}

Fetched Partition::fetch(const Fetch& request) {
  Fetched fetched;
  fetched.leaderEpoch = leaderEpoch_;
  fetched.leader = leader_;
  const bool follows =
      ((request.followerMayServe && isInSync_ && !isCutOff_) || request.isOfAnyReplica) && isFollower() && !isCutting_;
  fetched.error = follows || (request.isOfAnyReplica && isLeader() && !isCutOff_)
                      ? unservedAsReplica(request.currentLeaderEpoch)
                      : unserved(request.currentLeaderEpoch);
  if (fetched.error == Error::kafkaStorageError && !request.isOfAnyReplica) fetched.error = storageError();
  if (fetched.error == Error::notLeaderOrFollower && leader_ == self_) {  // clients would follow the hint back here
    fetched.leader = kNoNode;
    fetched.leaderEpoch = kNoLeaderEpoch;
  }
  if (fetched.error != Error::none) return fetched;
  if (follows) asFollower_.noteConsumer();

  fetched.highWatermark = highWatermark_;
  fetched.lastStableOffset = lastStableOffset();
  MQ_CHECK(fetched.lastStableOffset <= highWatermark_, name_, fetched.lastStableOffset, highWatermark_);
  fetched.logStart = logStart();
  fetched.compression = settings_.compression;
  if (asLink_.isCopy() && request.from > log_->end()) {  // the source may have it
    fetched.error = Error::offsetNotAvailable;
    return fetched;
  }
  const bool isTiered = request.from >= fetched.logStart && request.from < localStart();
  if (request.lastFetchedEpoch != kNoLeaderEpoch) {
    // KIP-595: a reader whose last epoch ended earlier here, or never was here, has records that are not ours.
    const Result<std::optional<EpochEnd>> boundary =
        isTiered ? tieredBoundaryOf(request.lastFetchedEpoch) : boundaryOf(request.lastFetchedEpoch);
    fetched.error = boundary.errorCode();
    if (boundary && !*boundary) fetched.pending = Pending::download;
    if (!boundary || !*boundary) return fetched;
    const EpochEnd end = **boundary;
    if (end.end.value() < 0) {
      fetched.error = Error::offsetOutOfRange;
      return fetched;
    }
    // Of the records behind its end a follower knows nothing.
    const bool isKnown = !follows || end.end < log_->end();
    if (isKnown && (end.epoch < request.lastFetchedEpoch || end.end < request.from)) {
      fetched.diverging = {end.epoch, end.end};
      return fetched;
    }
  }
  if (request.from < fetched.logStart || request.from > log_->end()) {
    // The leader may have it, and the reader would begin anew somewhere else (KIP-392).
    const bool isAhead = follows && request.from > log_->end();
    fetched.error = isAhead ? Error::offsetNotAvailable : Error::offsetOutOfRange;
    if (request.from < hidden_.end()) return fetched;
    // A follower may have begun after tiered records that its metadata does not show yet.
    if (follows && !isAhead && settings_.remoteStorage && request.from >= tierHead()->start)
      fetched.error = Error::notLeaderOrFollower;
    if (tier_ != nullptr && request.from < fetched.logStart && request.from >= tierHead()->start &&
        request.from >= tier_->lostStart(*this).value_or(settings_.remoteStorage ? Offset(0) : kNothingLost))
      fetched.error = Error::kafkaStorageError;
    return fetched;
  }
  fetched.readFrom = asLeader_.redirect(request.rack, request.from);
  if (fetched.readFrom != kNoNode) return fetched;
  Offset upTo = request.isolation == Isolation::readCommitted ? fetched.lastStableOffset : fetched.highWatermark;
  if (request.from >= upTo) return fetched;
  if (request.bytesMax == 0 && !request.firstBatchWhole) {
    fetched.hasMore = true;
    return fetched;
  }
  if (isTiered && fetchRemote(request, upTo, fetched)) return fetched;
  const storage::Disk disk = coldReads_.diskFor(request.from, request.disk);
  if (const auto bytes = coldReads_.loading(request.from, request.mayLoad); bytes && disk == storage::Disk::avoid) {
    fetched.pending = Pending::disk;
    fetched.loadingBytes = *bytes;
    return fetched;
  }
  Result<storage::LogSlice> slice =
      log_->read(std::max(request.from, localStart()), request.bytesMax, upTo, request.firstBatchWhole, disk);
  if (!slice) {
    fetched.error = errorForReader(slice.errorCode(), replicas_, repair_);
    return fetched;
  }
  if (request.isolation == Isolation::readCommitted && slice->file) {
    auto aborted = abortedIn(*slice, upTo, disk);
    fetched.error = aborted.errorCode();
    if (!aborted) return fetched;  // without the list, aborted records would pass for committed ones
    fetched.aborted = std::move(*aborted);
  }
  if (takePending(request, *slice, fetched)) return fetched;
  if (request.isCounted) countBytesOut(slice->length);
  fetched.file = std::move(slice->file);
  fetched.position = slice->position;
  fetched.length = slice->length;
  fetched.hasMore = slice->end < upTo && (slice->length > 0 || !request.firstBatchWhole);
  return fetched;
}

// Whether the slice stands for records that are not ready.
bool Partition::takePending(const Fetch& request, storage::LogSlice& slice, Fetched& fetched) {
  if (!slice.isReady()) fetched.pending = Pending::disk;
  if (!slice.cold.file)
    coldReads_.finish(request.from);
  else if (request.mayLoad)
    fetched.loadingBytes = coldReads_.start(request.from, std::move(slice.cold), request.readAheadBytes);
  else
    coldReads_.noteCold(request.from);
  return fetched.isPending();
}

Co<Fetched> Partition::fetchWhenReady(Fetch request, Instant deadline) {
  constexpr Duration kStopNoticedWithin = 200ms;
  const auto self = shared_from_this();
  for (;;) {
    Fetched fetched = fetch(request);
    if (!fetched.isPending() || shard_.now() >= deadline) co_return std::move(fetched);
    std::erase_if(readyWaits_, [](auto& wait) { return !wait->isWaiting(); });
    auto ready = kj::newPromiseAndFulfiller<void>();
    readyWaits_.push_back(kj::mv(ready.fulfiller));
    co_await ready.promise.exclusiveJoin(shard_.after(std::min<Duration>(deadline - shard_.now(), kStopNoticedWithin)));
  }
}

void Partition::noteReady() {
  for (auto& wait : std::exchange(readyWaits_, {})) wait->fulfill();
}

void Partition::noteLoaded() {
  noteReady();
  if (!stopped_) watcher_.loaded(*this);
}

void Partition::readable() {
  noteReady();
  watcher_.changed(*this);
}

void Partition::countBytesOut(uint64_t bytes) {
  traffic_.sent(bytes, shard_.now());
  noteActive();
}

Result<std::vector<AbortedTransaction>> Partition::abortedIn(storage::LogSlice& slice, Offset upTo,
                                                             storage::Disk disk) {
  Result<std::vector<storage::AbortedTransaction>> found =
      log_->abortedTransactions(slice.base, std::min(upTo, slice.end), disk == storage::Disk::avoid ? &slice : nullptr);
  std::vector<AbortedTransaction> aborted;
  if (!found) return found.failure();
  if (found->empty() || !slice.isReady()) return aborted;
  // Exactly those that overlap the bytes, no more: some clients take an entry whose marker they never see for one that
  // still waits, and then drop a later transaction of the same producer. Walk the headers to learn where the bytes end.
  Offset end = slice.base;
  try {
    storage::HeaderWalk walk(*slice.file, slice.position, slice.position + slice.length);
    while (auto header = walk.current()) {
      end = std::max(end, header->nextOffset());
      walk.next(*header);
    }
    if (walk.broken()) end = upTo;
  } catch (const kj::Exception& reason) {
    shard_.log().error("read-failed", "{} at offset {}: {}", name_, slice.base, describe(reason));
    return Error::kafkaStorageError;
  }
  for (const storage::AbortedTransaction& transaction : *found) {
    if (transaction.first < end) aborted.push_back({transaction.producer, transaction.first});
  }
  return aborted;
}

// What an earlier leader has shown may still be above our high watermark (KIP-207).
Failure Partition::notYet() const {
  return failure(Error::offsetNotAvailable,
                 "{}: the high watermark {} has not reached {}, where the leader epoch began", name_, highWatermark_,
                 asLeader_.epochStart());
}

kj::Promise<Result<FoundOffset>> Partition::findOffset(int64_t timestamp, Isolation isolation,
                                                       LeaderEpoch currentLeaderEpoch) {
  if (hasLostTierSeed(*this, remote_)) return Result<FoundOffset>(Error::kafkaStorageError);
  if (Error error = unserved(currentLeaderEpoch); error != Error::none) return Result<FoundOffset>(error);
  if (timestamp == static_cast<int64_t>(Position::latest)) {
    if (highWatermark_ < asLeader_.epochStart()) return Result<FoundOffset>(notYet());
    // The next records of a copy have lower epochs than its leader, and clients order positions by their epochs.
    const Offset end = readableEnd(isolation);
    const LeaderEpoch epoch = asLink_.isCopy() ? storage::epochAt(log_->epochs(), end) : leaderEpoch_;
    return Result<FoundOffset>(FoundOffset{end, kNoTimestamp, epoch});
  }
  auto run = [](std::shared_ptr<Partition> self, int64_t timestamp, Isolation isolation) -> Co<Result<FoundOffset>> {
    Result<storage::TimestampedOffset> found = co_await self->offsetForTime(timestamp);
    if (self->stopped_) co_return *self->stopped_;
    if (!found)
      co_return Failure(errorForReader(found.errorCode(), self->replicas_, self->repair_), found.failure().message);
    // Nobody may learn of records that nobody may read yet.
    bool special = timestamp == static_cast<int64_t>(Position::earliest) ||
                   timestamp == static_cast<int64_t>(Position::earliestLocal) ||
                   (timestamp == static_cast<int64_t>(Position::earliestPendingUpload) && found->offset.value() >= 0);
    if (found->offset.value() < 0 || (!special && found->offset >= self->readableEnd(isolation))) {
      if (!special && self->highWatermark_ < self->asLeader_.epochStart()) co_return self->notYet();
      co_return FoundOffset{};
    }
    co_return FoundOffset{found->offset, found->timestamp, found->epoch};
  };
  return orFailure<FoundOffset>(run(shared_from_this(), timestamp, isolation));
}

kj::Promise<Result<FoundOffset>> Partition::findReplicaOffset(int64_t timestamp, LeaderEpoch currentLeaderEpoch) {
  if (Error error = unservedAsReplica(currentLeaderEpoch); error != Error::none) return Result<FoundOffset>(error);
  if (timestamp == static_cast<int64_t>(Position::latest))
    return Result<FoundOffset>(FoundOffset{log_->end(), kNoTimestamp, leaderEpoch_});
  return kj::evalNow([&] { return offsetForTime(timestamp); })
      .then(
          [](const Result<storage::TimestampedOffset>& found) -> Result<FoundOffset> {
            if (!found) return found.failure();
            return FoundOffset{found->offset, found->timestamp, found->epoch};
          },
          [](const kj::Exception& exception) -> Result<FoundOffset> {
            return storageFailure(exception.getDescription().cStr());
          })
      .attach(shared_from_this());
}

Result<ReadableOffsets> Partition::readableOffsets() const {
  if (Error error = unserved(kNoLeaderEpoch); error != Error::none) return error;
  if (highWatermark_ < asLeader_.epochStart()) return notYet();
  return ReadableOffsets{logStart(), lastStableOffset(), highWatermark_};
}

Partition::EpochEnd Partition::boundaryOf(LeaderEpoch epoch) const {
  if (epoch == leaderEpoch_) return EpochEnd{epoch, log_->end()};
  storage::EpochBoundary end = log_->epochEnd(epoch);
  // An epoch behind the last one of which there are records, that has left none here.
  if (end.end.value() < 0 && epoch < leaderEpoch_ && log_->lastEpoch() != kNoLeaderEpoch && epoch > log_->lastEpoch())
    return EpochEnd{log_->lastEpoch(), log_->end()};
  return EpochEnd{end.epoch, end.end};
}

kj::Promise<Result<Offset>> Partition::deleteRecords(Offset before, std::optional<Duration> patience) {
  if (hasLostTierSeed(*this, remote_)) {
    const Offset end = tierHead()->end;
    if (before == end || before.value() == -1) return orFailure<Offset>(deleteTieredRecords(end));
    return Result<Offset>(failure(Error::offsetOutOfRange, "{} can be trimmed only to its tiered end {}", name_, end));
  }
  if (Error error = unserved(kNoLeaderEpoch); error != Error::none) return Result<Offset>(error);
  if (Result<void> may = asLink_.admitsDeletion(); !may) return Result<Offset>(may.failure());
  if (!settings_.cleanup.deletes && tierHead()->isEmpty()) {  // see Tier::moveStart()
    return Result<Offset>(failure(Error::policyViolation,
                                  "{}: records of a topic without cleanup.policy=delete cannot be deleted", name_));
  }
  Offset target = before.value() == -1 ? highWatermark_ : before;
  if (target.value() < 0 || target > highWatermark_) {
    return Result<Offset>(failure(Error::offsetOutOfRange, "{}: {} is not between 0 and the high watermark {}", name_,
                                  before, highWatermark_));
  }
  auto run = [](std::shared_ptr<Partition> self, Offset target,
                std::optional<Duration> patience) -> Co<Result<Offset>> {
    const uint64_t reign = self->asLeader_.reign();
    const Result<Offset> removed = co_await self->hideOrRemove(target, patience);
    if (!removed) co_return removed;
    const Offset start = std::max(*removed, *removed > Offset(0) ? self->hidden_.end() : self->logStart());
    co_await self->asLeader_.whenAllBeginAt(*removed);
    if (auto why = self->lost(reign)) co_return *why;
    co_return start;
  };
  return orFailure<Offset>(run(shared_from_this(), target, patience));
}

// As HiddenRecords::trim(). The deletion goes on if the caller stops waiting.
kj::Promise<Result<Offset>> Partition::hideOrRemove(Offset before, std::optional<Duration> patience) {
  if (!patience) return removeRecords(before);
  auto outcome = orFailure<Offset>(hidden_.trim(before, *patience)).fork();
  shard_.spawn(outcome.addBranch().ignoreResult());
  return outcome.addBranch();
}

Co<Result<Offset>> Partition::removeRecords(Offset before) {
  const std::shared_ptr<Partition> self = shared_from_this();
  if (settings_.remoteStorage) co_return co_await deleteTieredRecords(before);
  const Result<Offset> moved = co_await log_->deleteRecordsTo(before);
  if (moved) startStored(*moved);
  co_return moved;
}

Result<std::vector<ActiveProducer>> Partition::producers() {
  if (Error error = isLeader() ? unserved(kNoLeaderEpoch) : unservedAsReplica(kNoLeaderEpoch); error != Error::none)
    return error == Error::kafkaStorageError ? storageError() : error;
  std::vector<ActiveProducer> active;
  for (const storage::ProducerView& view : log_->producers()) {
    active.push_back(
        {view.id, view.epoch, view.lastSequence, view.lastTimestamp, view.coordinatorEpoch, view.transactionStart});
  }
  return active;
}

}  // namespace mq::replica
