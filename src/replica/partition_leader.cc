// LeaderRole: the leader and its followers.
#include "base/check.h"
#include "replica/partition.h"

namespace mq::replica {

storage::Log& LeaderRole::log() const { return *replica_.log_; }
bool LeaderRole::isActive() const { return !replica_.stopped_ && replica_.isLeader(); }
bool LeaderRole::hasEligibleToDrop() const { return followers_.hasEligibleToDrop(replica_.inSyncNeeded()); }

bool LeaderRole::setEligible(const metadata::Partition& assignment) {
  followers_.setEligible(assignment.eligibleLeaders);
  diverged_ = assignment.diverged;
  const std::vector<NodeId> wereEligible = std::exchange(verifiedEligible_, assignment.eligibleLeaders);
  std::erase_if(verifiedEligible_, [&](NodeId node) { return assignment.unverified.contains(node); });
  auto leaves = [&](NodeId node) {
    return std::ranges::count(assignment.isr, node) + std::ranges::count(verifiedEligible_, node) == 0;
  };
  return std::ranges::any_of(followers_.inSync(), leaves) || std::ranges::any_of(wereEligible, leaves);
}

void LeaderRole::lead(const metadata::Partition& assignment, bool isNewEpoch) {
  if (isNewEpoch) {
    beginEpoch(assignment.isr, assignment.partitionEpoch);
    replica_.compareWithTier();
  } else {
    const Instant now = shard_.now();
    if (assignment.partitionEpoch > followers_.partitionEpoch()) proposeAfter_ = now;
    followers_.commit(assignment.replicas, assignment.isr, assignment.partitionEpoch, now);
  }
  releaseDeletions();
  advanceHighWatermark();
  lookAtFollowers(true);
  advanceCompacted();
  // The high watermark stands still now, so the stored one decides what is readable after a crash.
  if (followers_.inSync().size() < replica_.inSyncNeeded()) log().storeOffsetsSoon();
}

void LeaderRole::beginEpoch(std::vector<NodeId> isr, int32_t partitionEpoch) {
  MQ_CHECK(isActive(), replica_.name_);
  epochStart_ = log().end();
  log().setCompactedEverywhere(std::min(log().compactedEverywhere(), epochStart_));
  proposeAfter_ = shard_.now();
  followers_.begin(replica_.replicas_, isr, partitionEpoch, epochStart_, proposeAfter_);
}

void LeaderRole::advanceHighWatermark(NodeId reporter) {
  KJ_DEFER(if (isHandingOver()) successors_.release(replica_.highWatermark_, shard_.now()));
  if (!isActive() || replica_.needsTierSeed_) return;
  if (hasEligibleToDrop()) lookAtFollowers(true);
  if (!followers_.mayCommit(replica_.inSyncNeeded())) return;
  const Offset next = followers_.durableEnd(log().durableEnd());
  if (next > replica_.highWatermark_) replica_.setHighWatermark(next, reporter);
}

void LeaderRole::written(Offset end) {
  if (!replica_.isLeader() || followers_.isAlone()) return;
  followers_.grown(end, shard_.now());
  lookAtFollowers(false);
  replica_.watcher_.written(replica_);
}

Followed LeaderRole::follow(const FollowerId& who, const FollowPlace& place, bool isNew, uint32_t bytesMax,
                            bool firstBatchWhole, storage::Disk disk) {
  Followed news{.id = replica_.id_, .leaderEpoch = replica_.leaderEpoch_};
  news.error = replica_.unservedToFollowers(place.leaderEpoch);
  if (news.error != Error::none) return news;
  if (!followers_.isReplica(who.node)) {  // it is being added, and we have not heard of that yet
    news.error = Error::unknownLeaderEpoch;
    return news;
  }
  isReadElsewhere_ |= place.hasConsumers;
  news.highWatermark = replica_.highWatermark_;
  news.logStart = replica_.storedStart();
  // Where the follower's last epoch ended earlier here, or never was, it has records that are not ours (KIP-101,
  // KIP-279). Only then is an end behind ours out of range: both say so together.
  bool isForeign = false;
  const bool continuesTier = !replica_.tierHead()->isEmpty() && place.from == replica_.tierHead()->end &&
                             place.lastEpoch == replica_.tierHead()->lastEpoch;
  if (place.lastEpoch != kNoLeaderEpoch && !continuesTier) {
    const auto end = replica_.boundaryOf(place.lastEpoch);
    if (end.end.value() >= 0 && (end.epoch < place.lastEpoch || end.end < place.from)) {
      news.diverging = {end.epoch, end.end};
      return news;
    }
    // Epochs are forgotten with their records. A log that ends where ours starts, in an epoch of which we know nothing,
    // may have held other records, and would remember their producers: it begins anew, as a shorter one does.
    const bool isKnown = end.end > log().start() || place.lastEpoch == log().lastEpoch();
    isForeign = !isKnown && place.from == log().start() && !followers_.isInSync(who.node);
  } else if (place.lastEpoch == kNoLeaderEpoch && std::ranges::count(diverged_, who.node) > 0) {
    // An emptied log has deleted other records than those that got its offsets after an unclean election.
    isForeign = place.from > std::max(log().start(), replica_.tierHead()->end) && !followers_.isInSync(who.node);
  }
  // A disk that was copied before a recall lacks records that have left the store. As leader it would delete them.
  const bool missedRecall =
      mayHaveMissedRecall(who.node) && place.logStart > std::max(news.logStart, replica_.tierHead()->end);
  if (isForeign || missedRecall || place.from < log().start() || place.from > log().end()) {
    news.error = Error::offsetOutOfRange;
    return news;
  }
  if (isNew && followers_.placed(who, place.from, {place.logStart, place.durable}, shard_.now())) {
    followers_.setRecalled(who.node, place.isRecalled);
    heardFrom(who.node, place.compacted, place.hiddenVersion);
    news.highWatermark = replica_.highWatermark_;
  }
  news.compactedEverywhere = log().compactedEverywhere();
  news.compacted = log().compactionDone();
  news.hiddenEnd = replica_.hidden_.committedEnd();
  news.hiddenVersion = replica_.hidden_.version();
  news.segmentBase = log().segmentBaseOf(place.from);
  if (place.from >= log().end() || (bytesMax == 0 && !firstBatchWhole)) return news;
  Result<storage::LogSlice> slice = log().read(place.from, bytesMax, log().end(), firstBatchWhole, disk);
  if (!slice) {
    news.error = slice.errorCode();
    return news;
  }
  if (slice->length > 0) followers_.setCaughtUp(who.node, slice->end >= news.highWatermark);
  if (slice->base > place.from) news.segmentBase = log().segmentBaseOf(slice->base);  // behind a gap
  news.file = std::move(slice->file);
  news.position = slice->position;
  news.length = slice->length;
  news.cold = std::move(slice->cold);
  return news;
}

// A replica that the controller may elect without a comparison must never restart its log.
bool LeaderRole::mayHaveMissedRecall(NodeId node) const {
  return replica_.tierHead()->sequence > 0 && !followers_.isInSync(node) &&
         std::ranges::count(verifiedEligible_, node) == 0;
}

bool LeaderRole::mayHaveBeenReplaced() const {
  constexpr Duration kReconnectsWithin = 3s;
  bool hasSuccessor = false;
  for (const NodeId node : replica_.replicas_) {
    const bool isCandidate = followers_.counts(node) || std::ranges::count(followers_.eligible(), node) > 0;
    if (node == replica_.self_ || (!isCandidate && !replica_.settings_.uncleanLeaderElection)) continue;
    if (isCandidate && followers_.wasConnectedSince(node, shard_.now() - kReconnectsWithin)) return false;
    hasSuccessor = true;
  }
  return hasSuccessor;
}

void LeaderRole::report(const FollowerId& who, const DurableReport& report) {
  if (!isActive() || report.leaderEpoch != replica_.leaderEpoch_) return;
  if (followers_.reported(who, {report.logStart, report.durable}, shard_.now()))
    heardFrom(who.node, report.compacted, report.hiddenVersion);
  if (report.evictBelow > Offset(0)) replica_.hidden_.evictWithoutController(report.evictBelow);
}

void LeaderRole::heardFrom(NodeId node, Offset compacted, int64_t hiddenVersion) {
  followers_.setHiddenVersion(node, hiddenVersion);
  followers_.setCompacted(node, compacted);
  replica_.alignStartsAfterDiscard();
  advanceCompacted();
  if (!followers_.isInSync(node) && replica_.watcher_.mayHold(node) &&
      followers_.beginsAwaiting(node, replica_.highWatermark_, shard_.now())) {
    auto giveUp = [weak = replica_.weak_from_this(), end = shard_.now() + Followers::kAwaitedFor] {
      const std::shared_ptr<Partition> self = weak.lock();
      if (self == nullptr) return;
      self->asLeader_.followers_.stopAwaiting(end);  // a timer may fire a little before the clock says so
      self->asLeader_.advanceHighWatermark();
    };
    shard_.spawn(shard_.after(Followers::kAwaitedFor).then(std::move(giveUp)));
  }
  advanceHighWatermark(node);
  releaseDeletions();
  lookAtFollowers(true);
}

// Once every replica has compacted past a tombstone or a marker, none holds the records that it cancels.
void LeaderRole::advanceCompacted() {
  // The local start of a tiered log says nothing about the records before it, which a recall brings back.
  if (!replica_.settings_.cleanup.compacts || replica_.settings_.remoteStorage) return;
  const Offset end = followers_.compactedEnd(log().compactedEnd());
  if (end <= log().compactedEverywhere()) return;
  log().setCompactedEverywhere(end);
  replica_.watcher_.startMoved(replica_);  // wakes the followers' sessions
}

void LeaderRole::followerGone(const FollowerId& who) {
  if (!isActive()) return;
  followers_.gone(who, shard_.now());
  advanceHighWatermark();
  lookAtFollowers(false);
}

NodeId LeaderRole::redirect(const std::string& rack, Offset from) {
  if (rack.empty() || !replica_.isLeader() || replica_.watcher_.isInRack(replica_.self_, rack)) return kNoNode;
  for (NodeId node : followers_.inSync()) {
    if (!replica_.watcher_.isInRack(node, rack) || !followers_.serves(node, from)) continue;
    isReadElsewhere_ = true;
    return node;
  }
  return kNoNode;
}

// --- a planned change of the leader

kj::Promise<void> LeaderRole::prepareHandOver(NodeId successor) {
  if (!isActive() || replica_.offlineReason()) return kj::READY_NOW;
  const Offset end = successors_.add(successor, log().end(), shard_.now());
  shard_.spawn(shard_.after(Successors::kExpectedFor + 1s).then([weak = replica_.weak_from_this()] {
    if (const std::shared_ptr<Partition> self = weak.lock()) self->asLeader_.advanceHighWatermark();
  }));
  return whenCopied(end, successor);
}

kj::Promise<void> LeaderRole::whenCopied(Offset end, NodeId by) {
  kj::Promise<void> copied = successors_.whenCopied(end, by);
  successors_.release(replica_.highWatermark_, shard_.now());
  return copied;
}

// --- deletions: acknowledged when no in-sync replica would show the records again if it led

kj::Promise<void> LeaderRole::whenAllBeginAt(Offset start) {
  if (!isActive()) return kj::READY_NOW;
  auto promise = kj::newPromiseAndFulfiller<void>();
  deletions_.push_back({start, replica_.hidden_.awaitedVersion(), kj::mv(promise.fulfiller)});
  releaseDeletions();
  return kj::mv(promise.promise);
}

void LeaderRole::releaseDeletions() {
  if (!followers_.mayCommit(replica_.inSyncNeeded())) return;  // an eligible replica may lead next
  std::erase_if(deletions_, [&](Deletion& waiting) {
    if (!followers_.beginAt(waiting.end, waiting.hiddenVersion)) return false;
    waiting.passed->fulfill();
    return true;
  });
}

void LeaderRole::endWaits() {
  successors_.clear();
  for (Deletion& deletion : deletions_) deletion.passed->fulfill();
  deletions_.clear();
}

// --- the in-sync replicas

void LeaderRole::lookAtFollowers(bool mayEnter) {
  // Also a candidate that cannot be proposed just now: it may never say anything again.
  if (!isWatched_ && isInSyncWatched()) replica_.watcher_.lags(replica_);
  if (mayEnter && followers_.mayPropose() && shard_.now() >= proposeAfter_ &&
      (hasEligibleToDrop() || followers_.someoneMayEnter(wantedOfFollowers()))) {
    isWatched_ = true;
    replica_.watcher_.hasCandidate(replica_);
  }
}

// All that was committed, all that an earlier leader may have shown, and nothing that was deleted.
OffsetRange LeaderRole::wantedOfFollowers() const {
  return {replica_.storedStart(), std::max(replica_.highWatermark_, epochStart_)};
}

bool LeaderRole::isInSyncWatched() {
  isWatched_ = isActive() && (followers_.isUndecided() || followers_.someoneLags() || hasEligibleToDrop() ||
                              followers_.someoneMayEnter(wantedOfFollowers()));
  return isWatched_;
}

std::optional<std::vector<NodeId>> LeaderRole::wantedInSync(
    Duration lagMax, const std::function<bool(NodeId, const Uuid&)>& mayEnter) const {
  const Instant now = shard_.now();
  if (!isActive() || !followers_.mayPropose() || now < proposeAfter_) return std::nullopt;
  // The followers only seem to lag while this replica serves nothing, and one of them may have to take over.
  if (replica_.offlineReason() || replica_.needsTierSeed_) return std::nullopt;
  // A restarted follower is in the ISR at first, so it may catch up before a fetch finds that it has missed a recall.
  auto isWelcome = [&](NodeId node, const Uuid& incarnation) {
    if (!mayEnter(node, incarnation) || followers_.isProposedAndLags(node, now, lagMax)) return false;
    if (!mayHaveMissedRecall(node)) return true;
    const Offset start = std::max<Offset>(replica_.storedStart(), replica_.tierHead()->end);
    return followers_.serves(node, std::min(start, wantedOfFollowers().end));
  };
  auto wanted = followers_.wanted(now, lagMax, wantedOfFollowers(), isWelcome);
  // A hand-over does not wait long for one replica while others can take over.
  if (constexpr Duration kSuccessorLagMax = 2s; isHandingOver() && kSuccessorLagMax < lagMax) {
    auto quick = followers_.wanted(now, kSuccessorLagMax, wantedOfFollowers(), isWelcome);
    if (quick.size() >= std::max<size_t>(2, replica_.inSyncNeeded())) wanted = std::move(quick);
  }
  // With a proposal of which nobody knows, any other one brings the partition epoch that settles it.
  if (wanted == followers_.inSync() && !followers_.isUndecided() && !hasEligibleToDrop()) return std::nullopt;
  return wanted;
}

void LeaderRole::inSyncAnswered(LeaderEpoch leaderEpoch, int32_t partitionEpoch, Followers::Outcome outcome,
                                Duration backoff) {
  if (!isActive() || leaderEpoch != replica_.leaderEpoch_ || partitionEpoch != followers_.partitionEpoch()) return;
  followers_.answered(partitionEpoch, outcome);
  proposeAfter_ = shard_.now() + backoff;
  advanceHighWatermark();
  lookAtFollowers(false);
}

}  // namespace mq::replica
