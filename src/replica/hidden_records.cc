#include "replica/hidden_records.h"

#include <algorithm>
#include <ranges>

#include "planner/keeping.h"
#include "replica/partition.h"
#include "storage/committed_segments.h"
#include "storage/erasure.h"

namespace mq::replica {
namespace {

using HidingCause = metadata::HidingStep::Cause;

constexpr Duration kStoreCheckedWithin = 1s;

// The share of `bytes` that the offsets `part` have among the offsets `whole`.
uint64_t bytesOfPart(uint64_t bytes, OffsetRange whole, OffsetRange part) {
  const int64_t shared = std::min(whole.end, part.end) - std::max(whole.first, part.first);
  if (shared <= 0) return 0;
  return static_cast<uint64_t>(static_cast<double>(bytes) * static_cast<double>(shared) /
                               static_cast<double>(whole.end - whole.first));
}

// Of the records of this epoch and of earlier ones.
Offset endOfEpoch(const storage::Log& log, LeaderEpoch epoch) {
  const auto later = std::ranges::upper_bound(log.epochs(), epoch, {}, &storage::EpochStart::epoch);
  return later == log.epochs().end() ? log.end() : later->start;
}

// 0 if the log has no record of that epoch.
Offset endInLog(const storage::Log& log, const metadata::HiddenEpoch& records) {
  if (!std::ranges::binary_search(log.epochs(), records.epoch, {}, &storage::EpochStart::epoch)) return Offset(0);
  return std::min(records.to, endOfEpoch(log, records.epoch));
}

// The first and the last epoch always count, because a follower may lack those that were removed or compacted away.
std::vector<metadata::HiddenEpoch> epochsBelow(const storage::Log& log, Offset to) {
  std::vector<metadata::HiddenEpoch> found;
  for (const storage::EpochStart& each : log.epochs())
    if (each.start < to || found.empty() || each.epoch == log.epochs().back().epoch)
      found.push_back({each.epoch, std::min(to, endOfEpoch(log, each.epoch))});
  if (found.size() > metadata::kHiddenEpochsMax) found.erase(found.begin(), found.end() - metadata::kHiddenEpochsMax);
  return found;
}

storage::RetentionRules presentRules(const storage::Log& log, const config::TopicSettings& settings) {
  storage::RetentionRules rules = log.retentionRules();
  rules.ms = settings.retentionMs;
  rules.bytes = settings.retentionBytes;
  return rules;
}

}  // namespace

// --- what is hidden

Offset HiddenRecords::sharedEnd() const {
  Offset end(0);
  if (record_ == nullptr) return end;
  for (const metadata::HiddenEpoch& records : record_->epochs | std::views::reverse) {
    end = std::max(end, endInLog(*replica_.log_, records));
    if (end >= record_->start) break;
  }
  return end;
}

// Where either log knows no epoch, it had no local record to compare.
Offset HiddenRecords::epochEnd() const {
  if (record_ == nullptr || replica_.log_ == nullptr) return Offset(0);
  const Offset end = endOfEpoch(*replica_.log_, record_->epoch);
  const std::vector<storage::EpochStart>& own = replica_.log_->epochs();
  if (own.empty() || record_->epochs.empty() || record_->epochs.back().to < record_->start) return end;
  return std::min(end, std::max(own.front().start, sharedEnd()));
}

Offset HiddenRecords::cutEnd() const {
  Offset highest(0);
  if (replica_.log_ == nullptr) return highest;
  for (const metadata::CutHidden& cut : cuts_)
    if (const Offset end = endInLog(*replica_.log_, cut.records); end > cut.from) highest = std::max(highest, end);
  return highest;
}

Offset HiddenRecords::committedEnd() const {
  return std::max(record_ ? std::min(record_->start, epochEnd()) : Offset(0), cutEnd());
}

Offset HiddenRecords::deletedEnd() const { return std::max(sharedEnd(), cutEnd()); }

Offset HiddenRecords::knownEnd() const {
  return std::min(std::max(committedEnd(), leadersEnd_), replica_.highWatermark_);
}

bool HiddenRecords::leads() const { return replica_.isLeader() && replica_.tieredLog() != nullptr; }

bool HiddenRecords::isNearlyFull() const {
  return replica_.log_->shortage() != DiskShortage::none || replica_.watcher_.isNearlyFull(replica_.disk());
}

// A recall would fill the disks with hidden records, so such a partition keeps none.
bool HiddenRecords::isRecalling() const { return replica_.settings_.remoteStorage && replica_.settings_.remoteRecall; }

void HiddenRecords::setRecord(metadata::HiddenRef record, int64_t metadataOffset) {
  if (replica_.isStopped()) return;
  const Offset before = end(), committed = committedEnd();
  record_ = std::move(record);
  replica_.log_->setHiddenEnd(record_ ? record_->start : Offset(0));
  forgetReportedRemoval();
  if (committedEnd() != committed) version_ = metadataOffset;
  if (expiry_ && end() >= expiry_->run.end) storage::noteDeletion(*replica_.log_, std::exchange(expiry_, {})->run);
  if (end() < before && replica_.storedStart() < before) storage::noteDeletion(*replica_.log_, std::nullopt);
  replica_.watcher_.startMoved(replica_);
  answers_.notify();
  if (replica_.isLeader()) replica_.watcher_.hides(replica_);
}

void HiddenRecords::setFormerRetention(const metadata::FormerRetention* former) {
  former_ = former != nullptr ? std::optional(former->limits) : std::nullopt;
  replica_.limitRemovals();
  if (former_ && replica_.isLeader()) replica_.watcher_.hides(replica_);
}

// The metadata of the new epoch has all that an earlier leader has told.
void HiddenRecords::beginEpoch() {
  leadersEnd_ = removedBelow_ = Offset(0);
  leadersVersion_ = 0;
  expiry_.reset();
  if (!replica_.isLeader()) return unreported_.reset();
  if (mayHideByRetention() || unreported_ || cutEnd() > Offset(0)) replica_.watcher_.hides(replica_);
}

void HiddenRecords::followLeader(const Followed& news) {
  if (news.hiddenEnd == leadersEnd_ && news.hiddenVersion == leadersVersion_) return;
  leadersEnd_ = news.hiddenEnd;
  leadersVersion_ = news.hiddenVersion;
  replica_.watcher_.startMoved(replica_);
  replica_.watcher_.durableHere(replica_);
}

// --- sizes

uint64_t HiddenRecords::localBytes() const {
  const OffsetRange hidden{replica_.localStart(), end()};
  if (hidden.first >= hidden.end) return 0;
  uint64_t bytes = 0;
  for (const storage::SegmentInfo& segment : replica_.segments())
    bytes += bytesOfPart(segment.bytes, {segment.base, segment.end}, hidden);
  return bytes;
}

HiddenStatus HiddenRecords::status() const {
  const metadata::TierHead& head = *replica_.tierHead();
  const metadata::StoredStart stored = replica_.storedStart();
  const metadata::Retention removing = replica_.removingRetention();
  const uint64_t bytes = std::max(replica_.sizeBytes(), static_cast<uint64_t>(head.bytes));
  const bool isAtSizeLimit =
      replica_.settings_.cleanup.deletes && removing.bytes >= 0 && std::cmp_greater_equal(bytes, removing.bytes);
  HiddenStatus status{
      .storedStart = stored,
      .visibleStart = replica_.logStart(),
      .retainedFrom = stored,
      .localBytes = localBytes(),
      .tieredBytes = bytesOfPart(static_cast<uint64_t>(head.bytes), {head.start, head.end}, {stored, end()}),
      .hasUnreported = reportableEnd() > Offset(0),
      .isStartByRetention =
          isAtSizeLimit || (replica_.log_ && storage::lastRunsOf(*replica_.log_).retentionEnd >= stored),
      .isRetentionLowered =
          removing != planner::retentionOf(replica_.settings_) || !replica_.settings_.retentionPolicy.empty()};
  if (!leads() || !replica_.settings_.cleanup.deletes || stored >= status.visibleStart) return status;
  storage::Log& log = *replica_.log_;
  if (!replica_.settings_.retentionPolicy.empty()) {
    status.retainedFrom = status.visibleStart;  // the plugin may remove them at once, and for good
  } else if (!replica_.settings_.remoteStorage) {
    status.retainedFrom =
        storage::decideRetention(storage::committedSegmentsOf(log), presentRules(log, replica_.settings_)).start;
  } else if (replica_.tier_ != nullptr) {
    status.retainedFrom = replica_.tier_->retainedStart(replica_);
  }
  return status;
}

std::vector<HiddenSegment> HiddenRecords::segments() const {
  std::vector<HiddenSegment> found;
  if (record_ == nullptr || !record_->isKept() || replica_.log_ == nullptr) return found;
  // Local retention deletes the copies of tiered records, which costs no restore anything. That needs the store.
  const Offset uploaded = isNearlyFull() ? Offset(0) : replica_.tieredEnd();
  const Offset from = std::max({record_->removeBelow, replica_.localStart(), uploaded}), below = committedEnd();
  size_t step = 0;
  for (const storage::SegmentInfo& segment : replica_.segments()) {
    if (segment.end <= from || segment.end > below || segment.bytes == 0) continue;
    while (record_->endOf(step) < segment.end) ++step;
    found.push_back({replica_.id_, replica_.disk(), segment.end, segment.bytes, record_->steps[step].first});
  }
  return found;
}

bool HiddenRecords::eraseBelow(Offset below) {
  storage::Log* log = replica_.tieredLog();
  return log != nullptr && replica_.storedStart() >= below && storage::eraseBelow(*log, below);
}

// --- trims

// A trim is the way to give up damaged records, so that one is real.
bool HiddenRecords::keepsTrim(Offset before) const {
  const auto isGivenUp = [before](OffsetRange damage) { return damage.first < before; };
  return before > replica_.storedStart() && replica_.settings_.cleanup.deletes && !isNearlyFull() && !isRecalling() &&
         !replica_.isUnreadable() && std::ranges::none_of(replica_.damage(), isGivenUp) &&
         replica_.watcher_.keptFor(replica_) > 0s;
}

Co<Result<Offset>> HiddenRecords::trim(Offset before, Duration patience) {
  const std::shared_ptr<Partition> self = replica_.shared_from_this();
  const uint64_t reign = replica_.asLeader_.reign();
  bool keeps = keepsTrim(before);
  if (keeps && replica_.tier_ != nullptr && !replica_.tierHead()->isEmpty()) {
    auto unknown = shard_.after(std::min(kStoreCheckedWithin, patience / 2)).then([] { return false; });
    const bool isRepair = co_await replica_.tier_->hasLostRecords(replica_, before).exclusiveJoin(kj::mv(unknown));
    keeps = !isRepair;
  }
  // A hidden offset counts only up to the log's end, so a power cut must not take the records below it.
  if (keeps && !replica_.lost(reign) && replica_.settings_.durability != config::Durability::fsync)
    co_await replica_.log_->syncTo(before).catch_([](kj::Exception&&) {}).exclusiveJoin(shard_.after(patience / 2));
  if (keeps) co_await hideBelow(before, reign, shard_.now() + patience);
  if (const std::optional<Failure> lost = replica_.lost(reign)) co_return *lost;
  const Offset visible = replica_.logStart();
  if (keeps && visible >= before) co_return Offset(0);
  if (keeps) {
    shard_.log().warning(
        "records-not-kept",
        "{}: the controller has not recorded the deletion of the offsets [{}, {}), so they are removed "
        "and cannot be restored",
        replica_.name_, visible, before);
  }
  if (before > replica_.storedStart() && replica_.settings_.cleanup.deletes)
    noteRemoval({visible, before}, HidingCause::trim);
  const Result<Offset> removed = co_await replica_.removeRecords(before);
  if (unreported_ && leads()) replica_.watcher_.hides(replica_);
  co_return removed;
}

// Also ends when the controller refuses, at the deadline, and with the reign.
Co<void> HiddenRecords::hideBelow(Offset before, uint64_t reign, Instant deadline) {
  const uint64_t refusals = refusals_;
  const Offset from = replica_.logStart();
  const auto waiting = trims_.insert(before);
  KJ_DEFER(trims_.erase(waiting));
  while (!replica_.lost(reign) && replica_.logStart() < before && refusals_ == refusals && shard_.now() < deadline) {
    replica_.watcher_.hides(replica_);
    co_await answers_.wait().exclusiveJoin(shard_.after(deadline - shard_.now()));
  }
  if (from >= before || end() < before) co_return;
  storage::Log& log = *replica_.log_;
  storage::noteDeletion(log, storage::DeletionRun{.at = shard_.wallNow(), .first = from, .end = before});
  // Later records get a segment of their own, so that an erasure can free this one. A queue would roll at each trim.
  if (leads() && before >= log.end() && record_ && record_->steps.size() < metadata::kTrimsKept)
    std::ignore = log.roll();  // the log reports a failure
}

void HiddenRecords::noteRemoval(OffsetRange offsets, HidingCause cause) {
  if (!leads() || replica_.watcher_.keptFor(replica_) == 0s) return;
  if (unreported_) offsets = {unreported_->offsets.first, std::max(offsets.end, unreported_->offsets.end)};
  unreported_ = {offsets, cause};
  replica_.watcher_.hides(replica_);
}

// The removal may be under way, or have failed. A report of more than is gone would order the rest removed.
Offset HiddenRecords::reportableEnd() const {
  if (!unreported_) return Offset(0);
  const auto [first, end] = unreported_->offsets;
  const Offset gone = std::min<Offset>(end, replica_.storedStart());
  const Offset reported = record_ ? std::min(record_->removeBelow, epochEnd()) : Offset(0);
  return gone > reported && (gone > first || gone == end) ? gone : Offset(0);
}

void HiddenRecords::forgetReportedRemoval() {
  if (unreported_ && record_ && std::min(record_->removeBelow, epochEnd()) >= unreported_->offsets.end)
    unreported_.reset();
}

// --- retention

// The former retention removes. The present one judges only what is left and visible.
void HiddenRecords::applyRetention() {
  storage::Log& log = *replica_.log_;
  if (replica_.settings_.remoteStorage || !replica_.settings_.cleanup.deletes) return;  // tier/ calls expire()
  log.enforceRetention();
  const Offset start = replica_.logStart();
  // As after a real trim, later records get a segment of their own. The log reports a failure.
  if (start > log.start() && start >= log.end()) std::ignore = log.roll();
  std::vector<storage::SegmentInfo> visible = storage::committedSegmentsOf(log);
  std::erase_if(visible, [start](const storage::SegmentInfo& segment) { return segment.end <= start; });
  storage::RetentionRules rules = presentRules(log, replica_.settings_);
  rules.start = start;
  const storage::RetentionDecision decision = storage::decideRetention(visible, rules);
  if (decision.start <= start) return;
  if (decision.rollsActive) std::ignore = log.roll();
  if (leads()) expire(storage::retentionRunOf(visible, rules, decision.start));
}

void HiddenRecords::expire(const storage::DeletionRun& run) {
  if (isNearlyFull() || isRecalling() || replica_.watcher_.keptFor(replica_) == 0s) return removeExpired(run);
  if (expiry_ && expiry_->run.end == run.end) return;
  shard_.log().info("retention", "{}: log start moves from {} to {}; the records are kept for a restore",
                    replica_.name_, run.first, run.end);
  expiry_ = {run, replica_.partitionEpoch()};
  replica_.watcher_.hides(replica_);
}

void HiddenRecords::removeExpired(const storage::DeletionRun& run) {
  isRetentionDue_ = isRemoving_;
  if (isRemoving_) return;
  shard_.log().info("retention", "{}: log start moves from {} to {}", replica_.name_, run.first, run.end);
  shard_.spawn(remove(run.end, HidingCause::retention));
  storage::noteDeletion(*replica_.log_, run);
}

// --- removal

Offset HiddenRecords::removalGoal() const {
  if (record_ == nullptr) return Offset(0);
  const Offset goal = replica_.storedStart() >= record_->start ? record_->start : record_->removeBelow;
  return std::min({goal, epochEnd(), replica_.highWatermark_});
}

// `unkept`: the controller has not ordered the removal, and must hear of it.
Co<void> HiddenRecords::remove(Offset before, std::optional<HidingCause> unkept) {
  const std::shared_ptr<Partition> self = replica_.shared_from_this();
  const LeaderEpoch epoch = replica_.leaderEpoch_;
  if (unkept) noteRemoval({replica_.logStart(), before}, *unkept);
  isRemoving_ = true;
  Result<Offset> removed = before;
  if (!replica_.settings_.remoteStorage || before > replica_.storedStart())
    removed = co_await Partition::orStorageError<Offset>(replica_.removeRecords(before));
  isRemoving_ = false;
  if (!removed) {  // the next check tries again
    shard_.log().debug("retention", "{}: {}", replica_.name_, removed.failure().message);
    co_return;
  }
  if (!leads() || replica_.leaderEpoch_ != epoch) co_return;
  removedBelow_ = std::max(removedBelow_, before);
  replica_.watcher_.hides(replica_);
}

// If the controller cannot be reached, or its disk is full, this one must still not fill with deleted records.
void HiddenRecords::evictionAnswered(Offset below) {
  if (record_ == nullptr || record_->removeBelow >= below) return;
  if (replica_.isStopped() || !isNearlyFull()) return;
  if (!replica_.isFollower()) return evictWithoutController(below);
  wantedEviction_ = below;
  replica_.watcher_.durableHere(replica_);
}

void HiddenRecords::evictWithoutController(Offset below) {
  if (!leads() || replica_.isCutOff_ || isRemoving_ || below > end() || below <= replica_.storedStart()) return;
  shard_.log().warning("records-not-kept", "{}: the deleted records below offset {} are removed for lack of space",
                       replica_.name_, below);
  shard_.spawn(remove(below, HidingCause::trim));
}

// The hidden records below this offset cannot stay. Damaged ones that no other replica can repair would fail the
// health check and stop a move.
Offset HiddenRecords::unkeptEnd() const {
  if (isRecalling()) return end();
  Offset below = std::min(cutEnd(), replica_.highWatermark_);
  if (replica_.replicationFactor() > 1 || replica_.settings_.remoteStorage) return below;
  for (const OffsetRange damage : replica_.damage())
    if (damage.end <= end()) below = std::max(below, damage.end);
  return below;
}

bool HiddenRecords::check(bool checksRetention) {
  if (replica_.isStopped() || !replica_.isLeader()) return false;
  forgetReportedRemoval();
  if (unreported_ && replica_.watcher_.keptFor(replica_) == 0s) unreported_.reset();
  if (leads() && !replica_.isCutOff_) {
    if (const Offset goal = removalGoal(); goal > removedBelow_ && !isRemoving_)
      shard_.spawn(remove(goal, std::nullopt));
    if (const Offset below = unkeptEnd(); leads() && !isRemoving_ && below > replica_.storedStart()) {
      shard_.log().warning("records-not-kept", "{}: the deleted records below offset {} are removed, because of {}",
                           replica_.name_, below,
                           isRecalling()       ? "the recall"
                           : below <= cutEnd() ? "an unclean election"
                                               : "damage");
      shard_.spawn(remove(below, HidingCause::trim));
    }
    const bool isDue = std::exchange(isRetentionDue_, false) || checksRetention;
    if (leads() && mayHideByRetention() && (isDue || (former_ && isNearlyFull()))) applyRetention();
  }
  return mayHideByRetention() || unreported_ || expiry_ || !trims_.empty() || cutEnd() > replica_.storedStart();
}

// --- proposals

std::optional<HiddenRecords::Proposal> HiddenRecords::proposal() const {
  if (!leads()) return std::nullopt;
  Proposal next{.id = replica_.id_,
                .leaderEpoch = replica_.leaderEpoch_,
                .partitionEpoch = replica_.partitionEpoch(),
                .epochEnd = epochEnd(),
                .from = replica_.logStart()};
  if (reportableEnd() > Offset(0)) {
    next.from = unreported_->offsets.first;
    next.to = reportableEnd();
    next.cause = unreported_->cause;
    next.isRemoved = true;
  } else if (!trims_.empty() && *trims_.rbegin() > next.from) {
    next.to = *trims_.rbegin();
  } else if (expiry_ && expiry_->run.end > next.from) {
    next.to = expiry_->run.end;
    next.cause = HidingCause::retention;
    next.partitionEpoch = expiry_->partitionEpoch;
  }
  if (next.to > Offset(0)) next.epochs = epochsBelow(*replica_.log_, next.to);
  const Followers& followers = replica_.followers();
  if (record_ != nullptr && std::min(removedBelow_, record_->start) > record_->removedBelow &&
      followers.mayCommit(replica_.inSyncNeeded()) && followers.beginAt(removedBelow_))
    next.removedBelow = removedBelow_;
  const bool corrects = record_ != nullptr && record_->epoch < next.leaderEpoch && next.epochEnd < record_->start;
  return next.to > Offset(0) || next.removedBelow > Offset(0) || corrects ? std::optional(next) : std::nullopt;
}

void HiddenRecords::answered(const Proposal& proposal, Error error) {
  if (!leads()) return;
  const bool isRefused = error == Error::policyViolation || error == Error::kafkaStorageError;
  if (proposal.isRemoved) {
    if (error == Error::policyViolation) unreported_.reset();
  } else if (proposal.cause == HidingCause::retention) {
    if (!expiry_ || expiry_->run.end != proposal.to || error == Error::requestTimedOut) return;
    const storage::DeletionRun run = std::exchange(expiry_, {})->run;
    isRetentionDue_ = error != Error::none;
    if (isRefused) removeExpired(run);
  } else if (isRefused && proposal.to > Offset(0)) {
    ++refusals_;
  }
  answers_.notify();
}

}  // namespace mq::replica
