// Partition: the leader and its followers.
#include "replica/partition.h"

namespace mq::replica {
namespace {

// Whether a follower's own retention can have moved its log start this far. Its segments end at other offsets.
bool retentionExplains(Offset start, const std::vector<storage::SegmentInfo>& segments,
                       const config::TopicSettings& settings, WallMs now) {
  if (!settings.cleanup.deletes || !settings.retentionPolicy.empty()) return false;  // the leader applies a policy
  uint64_t bytesKept = 0;
  bool isExpired = settings.retentionMs >= 0;
  for (const storage::SegmentInfo& segment : segments) {
    if (segment.end > start) {
      bytesKept += segment.bytes;
    } else if (segment.bytes > 0 && now - segment.ageFrom <= settings.retentionMs) {
      isExpired = false;
    }
  }
  return isExpired || (settings.retentionBytes >= 0 && bytesKept >= static_cast<uint64_t>(settings.retentionBytes));
}

// The highest log start that retention can explain, and at least `least`.
Offset latestExplainedStart(Offset least, const std::vector<storage::SegmentInfo>& segments,
                            const config::TopicSettings& settings, WallMs now) {
  const auto unexplained = std::ranges::partition_point(segments, [&](const storage::SegmentInfo& segment) {
    return retentionExplains(segment.base, segments, settings, now);
  });
  if (unexplained == segments.begin()) return least;
  const Offset end = std::prev(unexplained)->end;
  return std::max(least, retentionExplains(end, segments, settings, now) ? end : end - 1);
}

}  // namespace

Followed Partition::follow(const FollowerId& who, const FollowPlace& place, bool isNew, uint32_t bytesMax,
                           bool firstBatchWhole, storage::Disk disk) {
  Followed news{.id = id_, .leaderEpoch = leaderEpoch_};
  news.error = unserved(place.leaderEpoch);
  if (news.error != Error::none) return news;
  if (!followers_.isReplica(who.node)) {  // it is being added, and we have not heard of that yet
    news.error = Error::unknownLeaderEpoch;
    return news;
  }
  news.highWatermark = highWatermark_;
  news.logStart = logStart();
  // Where the follower's last epoch ended earlier here, or never was, it has records that are not ours (KIP-101,
  // KIP-279). Only then is an end behind ours out of range: both say so together.
  bool isForeign = false;
  const bool continuesTier =
      !tierHead()->isEmpty() && place.from == tierHead()->end && place.lastEpoch == tierHead()->lastEpoch;
  if (place.lastEpoch != kNoLeaderEpoch && !continuesTier) {
    EpochEnd end = boundaryOf(place.lastEpoch);
    if (end.end.value() >= 0 && (end.epoch < place.lastEpoch || end.end < place.from)) {
      news.diverging = {end.epoch, end.end};
      return news;
    }
    // Epochs are forgotten with their records. A log that ends where ours starts, in an epoch of which we know nothing,
    // may have held other records, and would remember their producers: it begins anew, as a shorter one does.
    const bool isKnown = end.end > log_->start() || place.lastEpoch == log_->lastEpoch();
    isForeign = !isKnown && place.from == log_->start() && !followers_.isInSync(who.node);
  }
  // A disk that was copied before a recall lacks records that have left the store. As leader it would delete them.
  const bool missedRecall = mayHaveMissedRecall(who.node) &&
                            place.logStart > std::max(news.logStart, tierHead()->end) &&
                            !retentionExplains(place.logStart, segments(), settings_, shard_.wallNow());
  if (isForeign || missedRecall || place.from < log_->start() || place.from > log_->end()) {
    news.error = Error::offsetOutOfRange;
    return news;
  }
  if (isNew && followers_.placed(who, place.from, {place.logStart, place.durable}, shard_.now())) {
    followers_.setCompacted(who.node, place.compacted);
    followers_.setRecalled(who.node, place.isRecalled);
    alignStartsAfterDiscard();
    advanceCompacted();
    advanceHighWatermark(who.node);
    releaseDeletions();
    lookAtFollowers(true);
    news.highWatermark = highWatermark_;
  }
  news.compactedEverywhere = log_->compactedEverywhere();
  if (place.from >= log_->end() || (bytesMax == 0 && !firstBatchWhole)) return news;
  Result<storage::LogSlice> slice = log_->read(place.from, bytesMax, log_->end(), firstBatchWhole, disk);
  if (!slice) {
    news.error = slice.errorCode();
    return news;
  }
  news.file = std::move(slice->file);
  news.position = slice->position;
  news.length = slice->length;
  news.cold = std::move(slice->cold);
  return news;
}

// A replica that the controller may elect without a comparison must never restart its log.
bool Partition::mayHaveMissedRecall(NodeId node) const {
  return tierHead()->sequence > 0 && !followers_.isInSync(node) && std::ranges::count(verifiedEligible_, node) == 0;
}

void Partition::report(const FollowerId& who, const DurableReport& report) {
  if (!isLeader() || stopped_ || report.leaderEpoch != leaderEpoch_) return;
  if (!followers_.reported(who, {report.logStart, report.durable}, shard_.now())) return;
  followers_.setCompacted(who.node, report.compacted);
  alignStartsAfterDiscard();
  advanceCompacted();
  advanceHighWatermark(who.node);
  releaseDeletions();
  lookAtFollowers(true);
}

// Once every replica has compacted past a tombstone or a marker, none holds the records that it cancels.
void Partition::advanceCompacted() {
  if (!settings_.cleanup.compacts) return;
  const Offset end = followers_.compactedEnd(log_->compactedEnd());
  if (end <= log_->compactedEverywhere()) return;
  log_->setCompactedEverywhere(end);
  watcher_.startMoved(*this);  // wakes the followers' sessions
}

void Partition::followerGone(const FollowerId& who) {
  if (!isLeader() || stopped_) return;
  followers_.gone(who, shard_.now());
  lookAtFollowers(false);
}

// One that is in sync never is: acknowledgements would wait.
bool Partition::isThrottled(NodeId replica) const {
  if (replica == self_ ? isInSync_ : followers_.isInSync(replica)) return false;
  const auto& listed = replica == self_ ? settings_.followerThrottledReplicas : settings_.leaderThrottledReplicas;
  auto namesUs = [us = fmt::format("{}:{}", name_.partition, self_)](const auto& item) {
    return item == "*" || item == us;
  };
  return std::ranges::count(adding_, replica) > 0 || std::ranges::any_of(listed, namesUs);
}

// KIP-392.
NodeId Partition::nearerReplica(const Fetch& request) const {
  if (request.rack.empty() || !isLeader() || watcher_.isInRack(self_, request.rack)) return kNoNode;
  for (NodeId node : followers_.inSync())
    if (watcher_.isInRack(node, request.rack) && followers_.serves(node, request.from)) return node;
  return kNoNode;
}

// --- deletions: acknowledged when no in-sync replica would show the records again if it led

kj::Promise<void> Partition::whenAllBeginAt(Offset start) {
  if (!isLeader() || stopped_) return kj::READY_NOW;
  auto promise = kj::newPromiseAndFulfiller<void>();
  deletions_.push_back({start, kj::mv(promise.fulfiller)});
  releaseDeletions();
  return kj::mv(promise.promise);
}

void Partition::releaseDeletions() {
  if (followers_.inSync().size() < inSyncNeeded()) return;  // an eligible replica may lead next
  std::erase_if(deletions_, [&](Deletion& waiting) {
    if (!followers_.beginAt(waiting.end)) return false;
    waiting.passed->fulfill();
    return true;
  });
}

// --- the in-sync replicas

void Partition::lookAtFollowers(bool mayEnter) {
  // Also a candidate that cannot be proposed just now: it may never say anything again.
  if (!isWatched_ && isInSyncWatched()) watcher_.lags(*this);
  if (mayEnter && followers_.mayPropose() && shard_.now() >= proposeAfter_ &&
      followers_.someoneMayEnter(wantedOfFollowers())) {
    isWatched_ = true;
    watcher_.hasCandidate(*this);
  }
}

// All that was committed, all that an earlier leader may have shown, and nothing that was deleted.
OffsetRange Partition::wantedOfFollowers() const { return {logStart(), std::max(highWatermark_, epochStart_)}; }

bool Partition::isInSyncWatched() {
  isWatched_ =
      !stopped_ && isLeader() &&
      (followers_.isUndecided() || followers_.someoneLags() || followers_.someoneMayEnter(wantedOfFollowers()));
  return isWatched_;
}

std::optional<std::vector<NodeId>> Partition::wantedInSync(
    Duration lagMax, const std::function<bool(NodeId, const Uuid&)>& mayEnter) const {
  const Instant now = shard_.now();
  if (stopped_ || !isLeader() || !followers_.mayPropose() || now < proposeAfter_) return std::nullopt;
  if (offlineReason()) return std::nullopt;  // they seem to lag since we serve nothing, and one of them is to take over
  if (needsTierSeed_) return std::nullopt;
  // A restarted follower is in the ISR at first, so it may catch up before a fetch finds that it has missed a recall.
  auto isWelcome = [&](NodeId node, const Uuid& incarnation) {
    if (!mayEnter(node, incarnation)) return false;
    if (!mayHaveMissedRecall(node)) return true;
    const Offset start =
        latestExplainedStart(std::max(logStart(), tierHead()->end), segments(), settings_, shard_.wallNow());
    return followers_.serves(node, std::min(start, wantedOfFollowers().end));
  };
  auto wanted = followers_.wanted(now, lagMax, wantedOfFollowers(), isWelcome);
  // With a proposal of which nobody knows, any other one brings the partition epoch that settles it.
  if (wanted == followers_.inSync() && !followers_.isUndecided()) return std::nullopt;
  return wanted;
}

void Partition::proposeInSync(const std::vector<NodeId>& isr) { followers_.propose(isr); }

void Partition::inSyncAnswered(LeaderEpoch leaderEpoch, int32_t partitionEpoch, Followers::Outcome outcome,
                               Duration backoff) {
  if (stopped_ || !isLeader() || leaderEpoch != leaderEpoch_ || partitionEpoch != followers_.partitionEpoch()) return;
  followers_.answered(partitionEpoch, outcome);
  proposeAfter_ = shard_.now() + backoff;
  advanceHighWatermark();
  lookAtFollowers(false);
}

}  // namespace mq::replica
