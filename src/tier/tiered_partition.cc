#include "tier/tiered_partition.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "base/check.h"
#include "storage/committed_segments.h"
#include "tier/actions.h"
#include "tier/compaction.h"
#include "tier/lost_commit.h"
#include "tier/read_back.h"
#include "tier/recall.h"
#include "tier/rollback.h"
#include "tier/store_guard.h"
#include "tier/upload.h"

namespace mq::tier {
namespace {

constexpr Duration kWarnAgainAfter = 60s;
constexpr Duration kProbeInterval = 60s;
constexpr int kCommitsPerUpload = 20;  // then the objects themselves may be the cause

ObjectSizes objectSizesOf(const config::BrokerSettings& settings) {
  return {static_cast<uint64_t>(settings.remoteObjectBytes), static_cast<uint32_t>(settings.remoteChunkBytes)};
}

metadata::TierHead headNaming(const Manifest& manifest) {
  WallMs maxTimestamp = kNoTimestamp;
  for (const ObjectEntry& object : manifest.objects) maxTimestamp = std::max(maxTimestamp, object.maxTimestamp);
  return {.sequence = manifest.attempt.sequence,
          .manifest = manifest.key(),
          .start = manifest.start,
          .end = manifest.end(),
          .lastEpoch = manifest.epochs.empty() ? kNoLeaderEpoch : manifest.epochs.back().epoch,
          .bytes = static_cast<int64_t>(manifest.bytes()),
          .maxTimestamp = maxTimestamp,
          .compactedEnd = manifest.compactedEnd};
}

}  // namespace

TieredPartition::TieredPartition(WorkContext& context, std::shared_ptr<replica::Partition> partition)
    : context_(context),
      shard_(context.store.shard()),
      partition_(std::move(partition)),
      local_(context, *partition_),
      tasks_(shard_.log(), "tier-task-failed") {}

Folder TieredPartition::folder() const {
  return {context_.image->clusterId(), partition_->id().topic, partition_->id().partition};
}

bool TieredPartition::isLeading() const {
  return partition_->isLeader() && partition_->leaderEpoch() == epoch_ && partition_->tieredLog() != nullptr;
}

bool TieredPartition::hasManifest() const { return head().manifest == (manifest_ ? manifest_->key() : ""); }

Result<ManifestRef> TieredPartition::loadedManifest() const {
  if (isSeedLost_ && partition_->needsTierSeed() && !head().isEmpty()) return Error::kafkaStorageError;
  return hasManifest() ? manifest_ : nullptr;
}

void TieredPartition::tick() {
  followEpoch();
  if (isLeading() && settings().remoteStorage) applyRetention(*partition_->tieredLog());
  local_.tick();
  watchPredecessors();
  if (head().isEmpty()) patrolProblem_.reset();
  if (isLeading() && !head().isEmpty() && hasManifest() && shard_.now() >= patrolAt_ && !isPatrolling_)
    tasks_.add(patrol());
  if (!isWorking_ && std::exchange(era_, context_.era) != context_.era) {
    isFolderChecked_ = false;
    retryAt_ = shard_.now();
    backoff_ = context_.backoff();
  }
  if (isWorking_ || shard_.now() < retryAt_) return;
  if (!hasWork()) {
    problem_.reset();
    return;
  }
  isWorking_ = true;
  tasks_.add(runJob());
}

void TieredPartition::followEpoch() {
  if (std::exchange(epoch_, partition_->leaderEpoch()) == epoch_) return;
  // A recall does not depend on the epoch, and a second one must not replace the file that the log is taking over.
  if (!isRecalling_) {
    tasks_.cancelAll();
    isWorking_ = isMovingStart_ = false;
  }
  isFolderChecked_ = isTrimFailing_ = isManifestLost_ = isOtherWriterReported_ = false;
  isSeedLost_ = false;
  patrolProblem_.reset();
  patrolAt_ = probeAt_ = shard_.now();
  unproposed_.clear();
  uploaded_.reset();
  adoptionProblem_.clear();
  lostStart_.reset();
  if (!partition_->isLeader()) manifest_ = nullptr;
  sweptSequence_ = -1;
  retryAt_ = shard_.now();
  backoff_ = context_.backoff();
  problem_.reset();
}

// A sweep finds out what a predecessor's start or end means for the adopted objects.
void TieredPartition::watchPredecessors() {
  if (!manifest_ || !isLeading()) return;
  const bool runs = std::ranges::any_of(
      manifest_->adopted, [this](const Folder& adopted) { return context_.adoptions.isRunning(adopted.cluster); });
  if (std::exchange(hasRunningPredecessor_, runs) != runs) sweepAt_ = shard_.now();
}

// The leaders of a shard take turns to read from their manifests. They also read from their oldest objects, which a
// bucket's lifecycle rule would archive or delete first.
Co<void> TieredPartition::patrol() {
  isPatrolling_ = true;
  KJ_DEFER(isPatrolling_ = false);
  const Loan slot = co_await context_.proofs.borrow(1);
  const metadata::TierHead checked = head();
  const ObjectEntry* oldest = manifest_ && hasManifest() ? manifest_->objectAt(checked.start) : nullptr;
  if (oldest == nullptr) co_return;
  if (patrolProblem_ || shard_.now() >= probeAt_) {
    std::vector<ObjectEntry> probed{*oldest};
    const Result<void> seen = co_await readBack(context_.store, std::move(probed));
    if (seen) probeAt_ = shard_.now() + kProbeInterval;
    patrolProblem_.reset();
    if (!seen && head() == checked) patrolProblem_ = seen.failure().message;
  }
  const Result<Buffer> byte = co_await context_.store.get(checked.manifest, 0, 1);
  if (byte.errorCode() == Error::resourceNotFound && head() == checked) sweepAt_ = shard_.now();
  const Duration pause = markInterval(context_.settings);
  patrolAt_ = shard_.now() + pause;
  if (!patrolProblem_) patrolAt_ = context_.lastPatrol = std::max(patrolAt_, context_.lastPatrol + pause);
}

// --- retention

std::span<const ObjectEntry> TieredPartition::objects() const {
  return manifest_ ? std::span(manifest_->objects) : std::span<const ObjectEntry>();
}

OffsetRange TieredPartition::deletable() const {
  return {partition_->logStart(), std::min(partition_->highWatermark(), partition_->retentionKeepFrom())};
}

// A change of the head that the controller has received may still be committed.
kj::Promise<Result<void>> TieredPartition::unlessSettingsChange(kj::Promise<Result<void>> removal) {
  return removal.exclusiveJoin(partition_->whenRemovalEnds().then([this] {
    sweptSequence_ = -1;  // it may have stored objects
    return Result<void>();
  }));
}

storage::RetentionDecision TieredPartition::decideRetention(storage::Log& log, Offset start,
                                                            const config::TopicSettings& limits) const {
  // Without their manifest, the tiered records expire together, when the newest of them does.
  const ObjectEntry whole{.offsets = {head().start, head().end},
                          .bytes = static_cast<uint64_t>(head().bytes),
                          .ageFrom = head().maxTimestamp < WallMs(0) ? context_.wall.now() : head().maxTimestamp};
  const std::span<const ObjectEntry> tiered = hasManifest() ? objects() : std::span(&whole, 1);
  return decideTotalRetention(tiered, storage::committedSegmentsOf(log), {start, deletable().end}, limits,
                              context_.wall.now());
}

Offset TieredPartition::retainedStart() const {
  const Offset start = partition_->storedStart();
  return isLeading() ? decideRetention(*partition_->tieredLog(), start, settings()).start : start;
}

void TieredPartition::hideExpired(storage::Log& log) {
  const Offset start = partition_->logStart();
  const storage::RetentionDecision decision = decideRetention(log, start, settings());
  if (decision.start <= start || (decision.rollsActive && !log.roll())) return;
  const auto reason =
      settings().retentionBytes < 0 ? storage::DeletionRun::Reason::time : storage::DeletionRun::Reason::size;
  partition_->hidden().expire({.at = shard_.wallNow(), .reason = reason, .first = start, .end = decision.start});
}

// The former retention removes records. The present one hides what it leaves.
void TieredPartition::applyRetention(storage::Log& log) {
  if (isMovingStart_ || (!hasManifest() && !problem_)) return;
  std::optional<config::TopicSettings> former;
  if (partition_->hidden().formerRetention()) {
    const metadata::Retention limits = partition_->removingRetention();
    former = settings();
    former->retentionMs = limits.ms;
    former->retentionBytes = limits.bytes;
  }
  const Offset start = partition_->storedStart();
  const storage::RetentionDecision decision = decideRetention(log, start, former ? *former : settings());
  if (decision.start <= start && partition_->hidden().mayHideByRetention()) return hideExpired(log);
  if (decision.start <= start || (decision.rollsActive && !log.roll())) return;
  shard_.log().info("retention", "{}: log start moves from {} to {}", partition_->name(), start, decision.start);
  storage::noteRetention(log, decision.start);
  isMovingStart_ = true;
  HeadProposer::Change change{partition_->id(), epoch_, {.manifest = {}, .start = decision.start}, true};
  tasks_.add(unlessSettingsChange(context_.proposer.propose(std::move(change))).then([this](const Result<void>& moved) {
    isMovingStart_ = false;  // the next tick tries again
    if (!moved) shard_.log().debug("retention", "{}: {}", partition_->name(), moved.failure().message);
  }));
}

// --- what there is to do

std::vector<storage::SegmentInfo> TieredPartition::dueSegments() const {
  const storage::Log& log = *partition_->tieredLog();
  const Offset stable = std::min(partition_->storedLastStable(), log.durableEnd());
  std::vector<storage::SegmentInfo> segments = log.segments();
  if (log.isStalled() && stable < log.sealedEnd()) storage::endSegmentAt(segments, stable);
  const Segments due = dueForUpload(segments, {std::max<Offset>(head().end, partition_->storedStart()), stable},
                                    settings(), context_.wall.now());
  return {due.begin(), due.end()};
}

bool TieredPartition::needsRecall() const {
  return settings().remoteRecall && !head().isEmpty() && partition_->tieredLog() != nullptr &&
         partition_->localStart() > partition_->storedStart() && hiddenEnd() == Offset(0);
}

bool TieredPartition::endsRecall() const {
  if (!isLeading() || !settings().remoteStorage || !settings().remoteRecall || head().manifest.empty()) return false;
  return partition_->isRecalled() && partition_->followers().notRecalled().empty();
}

bool TieredPartition::needsUpload() const {
  if (!isLeading() || !settings().remoteStorage || settings().remoteCopyDisabled || settings().remoteRecall)
    return false;
  return shard_.now() >= readableAt_ && !dueSegments().empty();
}

// A restore takes the log start from the manifest, so every move of the start is written.
bool TieredPartition::needsTrim() const {
  return isLeading() && manifest_ && hasManifest() &&
         (manifest_->start < partition_->storedStart() || manifest_->hiddenEnd != hiddenEnd() || isManifestLost_);
}

Offset TieredPartition::hiddenEnd() const {
  return partition_->logStart() > partition_->storedStart() ? partition_->logStart() : Offset(0);
}

std::optional<Offset> TieredPartition::compactionEnd() const {
  if (!isLeading() || !manifest_ || !hasManifest() || needsTrim() || settings().remoteRecall ||
      !context_.settings.cleanerEnable || context_.settings.cleanerThreads == 0)
    return std::nullopt;
  return dueForCompaction(*manifest_, settings(), context_.wall.now());
}

bool TieredPartition::needsSweep() const {
  const bool isDue = sweptSequence_ != head().sequence || shard_.now() >= sweepAt_;
  return isLeading() && (!isFolderChecked_ || (isDue && context_.store.mayRemove()));
}

bool TieredPartition::hasWork() const {
  return partition_->needsTierSeed() || needsRecall() || (isLeading() && !hasManifest()) || needsSweep() ||
         endsRecall() || needsTrim() || needsUpload() || compactionEnd();
}

// --- the job

Co<void> TieredPartition::runJob() {
  Result<void> outcome;
  while (outcome && !partition_->isStopped() && partition_->leaderEpoch() == epoch_ && era_ == context_.era &&
         hasWork()) {
    try {
      outcome = co_await work();
    } catch (...) {
      outcome = Failure(Error::kafkaStorageError, describe(caughtException()));
    }
    if (!outcome) break;
    if (warnedAt_) shard_.log().info("tier-recovered", "{}: tiered storage works again", partition_->name());
    warnedAt_.reset();
    problem_.reset();
    backoff_ = context_.backoff();
    co_await shard_.after(1ms);  // lets the loop serve requests, also after a step that did not wait
  }
  if (!partition_->isLeader()) manifest_ = nullptr;
  isWorking_ = false;
  if (outcome) co_return;
  noteFailure(outcome.failure());
  retryAt_ = shard_.now() + backoff_.next(shard_.random());
}

void TieredPartition::noteFailure(const Failure& why) {
  if (partition_->isStopped() || partition_->leaderEpoch() != epoch_ || era_ != context_.era) return;
  context_.store.metrics().tierUploadErrors.add();
  problem_ = why.message.empty() ? fmt::format("{}", why.error) : why.message;
  problemError_ = why.error;
  if (warnedAt_ && shard_.now() - *warnedAt_ < kWarnAgainAfter) return;
  warnedAt_ = shard_.now();
  shard_.log().warning("tier-failed", "{}: {}. It is tried again; local records are kept", partition_->name(),
                       *problem_);
}

Co<Result<void>> TieredPartition::work() {
  // A seed takes no slot: the partition may be offline until it is done.
  if (partition_->needsTierSeed()) {
    Result<void> seeded = co_await seed();
    if (!seeded) partition_->followWithoutTierSeed();
    bool isLost = seeded.errorCode() == Error::resourceNotFound || seeded.errorCode() == Error::corruptMessage;
    if (isLost && partition_->isLeader()) {
      // The seed is not lost if this is the wrong store, or if uploads that can be taken back have replaced it.
      Result<void> own = co_await checkIdentity(context_.store, context_.image);
      const Result<ListedKeys> keys = co_await listPartitionKeys(context_.store, manifestPrefix(folder()));
      if (own && !keys) own = keys.failure();
      if (own) {
        own = checkSequence(context_.store.url(), head(), *keys);
        if (!own) own = co_await stopAtOtherWriter(own.failure());
      }
      isLost = own || own.errorCode() == kCannotTakeBack;
      if (!own) seeded = own;
    }
    isSeedLost_ = isLost;
    co_return seeded;
  }
  if (needsRecall()) co_return co_await recall();
  co_return co_await lead();
}

Co<Result<void>> TieredPartition::lead() {
  if (!isFolderChecked_ && !era_.isFirst()) {
    if (Result<void> known = co_await checkLostCommits(); !known || !isLeading()) co_return known;
  }
  Loan slot = co_await context_.transfers.borrow(1);
  if (Result<void> loaded = co_await loadHeadManifest(); !loaded)
    co_return co_await leadWithoutManifest(loaded.failure());
  slot = {};  // a long listing must not hold up the uploads of other partitions
  // After a failed attempt the sweep comes first, because the store may be full.
  if (isLeading() && hasManifest() && (!isFolderChecked_ || !unproposed_.empty())) {
    if (Result<void> swept = co_await sweep(); !swept && !isFolderChecked_) co_return swept;
  }
  slot = co_await context_.transfers.borrow(1);
  if (!hasManifest() || !isFolderChecked_) co_return Result<void>();
  Result<void> changed = co_await changeHead();
  slot = {};
  if (!changed) {
    sweptSequence_ = -1;
    co_return changed;
  }
  // After each upload rather than when none is due, which under a steady load may never happen.
  if (needsSweep() && hasManifest()) changed = co_await sweep();
  if (changed && compactionEnd()) {
    changed = co_await compactInTurn();
    if (!changed) sweptSequence_ = -1;
  }
  // A refused deletion or a damaged old object must not hold back a waiting upload.
  co_return isFolderChecked_&& needsUpload() ? Result<void>() : changed;
}

// The head's manifest cannot be loaded. The partition goes on once no replica needs what that manifest lists.
Co<Result<void>> TieredPartition::leadWithoutManifest(Failure why) {
  if (why.error == Error::kafkaStorageError) co_return why;
  const metadata::TierHead failed = head();
  if (Result<void> may = co_await context_.store.awaitPermit(&StoreAccess::write); !may) co_return may;
  const Result<ListedKeys> keys = co_await listPartitionKeys(context_.store, manifestPrefix(folder()));
  if (!keys) co_return keys.failure();
  if (Result<void> owned = checkSequence(context_.store.url(), failed, *keys); !owned)
    co_return co_await stopAtOtherWriter(owned.failure());
  if (!isLeading() || head().manifest != failed.manifest) co_return Result<void>();
  if (head().isEmpty() || endsRecall()) co_return co_await commitWithoutManifest();
  co_return failure(why.error, "{}. To go on without the tiered offsets below {}, see: mq help tiering", why.message,
                    head().end);
}

Co<Result<void>> TieredPartition::checkLostCommits() {
  const Loan slot = co_await context_.sweeps.borrow(1);
  const Result<ManifestRef> lost = co_await findOnlyCopy(context_, folder(), *partition_);
  if (!lost) co_return lost.failure();
  // An older manifest may be left over from a recall, and list records that were deleted since.
  lostStart_ = *lost && (*lost)->attempt.sequence >= head().sequence ? (*lost)->start : replica::kNothingLost;
  if (!*lost) co_return Result<void>();
  const Result<void> loaded = co_await loadHeadManifest();
  if (loaded.errorCode() == Error::kafkaStorageError) co_return loaded;
  co_return co_await stopAtOtherWriter(lostCommitFailure(context_.store, head(), **lost));
}

// The other writer is a copy of this cluster, or this cluster before a rollback. Taking its uploads back ends the
// epoch.
Co<Result<void>> TieredPartition::stopAtOtherWriter(Failure why) {
  const ManifestRef present = hasManifest() ? manifest_ : nullptr;
  const Result<TakeBack> plan = co_await planTakeBack(context_, folder(), *partition_, present);
  if (!plan) co_return plan.failure();
  if (plan->manifest) {
    HeadProposer::Change change{partition_->id(), epoch_, headNaming(*plan->manifest), false};
    change.head.sequence = plan->sequence;
    shard_.log().info("tier-recovered", "{}: taking back the uploads up to offset {}, which the metadata lacks",
                      partition_->name(), change.head.end);
    co_return co_await context_.proposer.propose(std::move(change));
  }
  if (!isOtherWriterReported_ && context_.store.access().write != Permit::refused)
    isOtherWriterReported_ = (co_await reportOtherWriter(context_, folder())).has_value();
  co_return why;
}

// While the objects of failed attempts cannot be deleted, each further attempt waits twice as long.
Result<void> TieredPartition::admitAttempt() {
  const Duration wait = 2s * (1 << std::min<size_t>(undeletedUploads_, 11));
  if (undeletedUploads_ > 1 && shard_.now() - attemptedAt_ < wait)
    return Failure(Error::kafkaStorageError, problem_.value_or("the objects of failed uploads cannot be deleted"));
  attemptedAt_ = shard_.now();
  return {};
}

Co<Result<void>> TieredPartition::changeHead() {
  if (endsRecall()) co_return co_await commitWithoutManifest();
  Result<void> changed;
  if (needsTrim()) changed = co_await commit(nextManifest());  // before the upload, which may need the space
  isTrimFailing_ = !changed;
  if (!changed) uploaded_.reset();  // the trim takes its sequence, so the sweep may free its objects
  if (changed && needsUpload()) changed = co_await context_.store.awaitPermit(&StoreAccess::write);
  if (changed && needsUpload())
    co_await prepareToPin(*partition_->tieredLog(), dueSegments(),
                          std::max<Offset>(head().end, partition_->storedStart()));
  if (changed && needsUpload() && hasManifest()) changed = co_await upload();
  co_return changed;
}

Co<Result<void>> TieredPartition::loadHeadManifest() {
  while (!hasManifest()) {
    const std::string key = head().manifest;
    if (key.empty()) {
      manifest_ = nullptr;
      break;
    }
    const Result<ManifestRef> loaded = co_await loadManifest(context_.store, key, manifest_);
    // The leader deletes a manifest as soon as the next one is committed.
    if (!loaded && head().manifest == key) co_return loaded.failure();
    if (!loaded) continue;
    manifest_ = *loaded;
    if (!partition_->isLeader()) break;  // a follower could chase the head without end
  }
  co_return Result<void>();
}

Co<Result<void>> TieredPartition::seed() {
  replica::TierSeed seed{.end = head().start, .producers = {}, .epochs = {}, .aborted = {}};
  if (!head().isEmpty()) {
    if (Result<void> loaded = co_await loadHeadManifest(); !loaded) co_return loaded;
    const ManifestRef manifest = manifest_;
    if (!manifest || manifest->objects.empty()) co_return Result<void>();
    Result<Snapshot> snapshot = co_await loadSnapshot(context_.store, manifest);
    if (!snapshot) co_return hasManifest() ? Result<void>(snapshot.failure()) : Result<void>();
    seed = {
        .end = snapshot->end, .producers = std::move(snapshot->producers), .epochs = manifest->epochs, .aborted = {}};
    for (const storage::AbortedTransaction& aborted : snapshot->aborted) seed.aborted.push_back(aborted.producer);
  }
  if (partition_->leaderEpoch() != epoch_) co_return Result<void>();
  co_return co_await partition_->seedFromTier(std::move(seed));
}

Co<Result<void>> TieredPartition::recall() {
  const Loan slot = co_await context_.transfers.borrow(1);
  if (Result<void> loaded = co_await loadHeadManifest(); !loaded) co_return loaded;
  if (!needsRecall() || !manifest_) co_return Result<void>();
  isRecalling_ = true;
  KJ_DEFER(isRecalling_ = false);
  co_return co_await recallObject(context_.store, *partition_, manifest_);
}

Co<Result<void>> TieredPartition::upload() {
  if (!uploaded_ || uploaded_->manifest.attempt.sequence != head().sequence + 1) {
    uploaded_.reset();
    if (Result<void> admitted = admitAttempt(); !admitted) co_return admitted;
    Result<PinnedSegments> pinned =
        pinSegments(*partition_->tieredLog(), dueSegments(), std::max<Offset>(head().end, partition_->storedStart()));
    if (!pinned) co_return pinned.failure();
    const size_t count = pinned->segments.size();
    if (count == 0) {
      readableAt_ = shard_.now() + durationOfMs(context_.settings.remoteTaskMs) / 2;
      co_return Result<void>();
    }
    MQ_CHECK(pinned->segments.back().offsets.end <= partition_->storedLastStable(), partition_->name());
    const int64_t claim = metadata::storeClaimOf(*context_.image).generation;
    Result<Manifest> manifest = co_await uploadSegments(context_.store, *partition_, std::move(*pinned), nextManifest(),
                                                        objectSizesOf(context_.settings));
    if (!manifest) co_return manifest.failure();
    uploaded_ = Uploaded{std::move(*manifest), count, 0, claim};
  }
  Uploaded uploaded = std::move(*uploaded_);
  uploaded_.reset();
  Result<void> committed;
  // A restored backup notices a later upload by the deletion of its head's manifest, and the first one by the claim.
  if (head().isEmpty()) committed = co_await renewClaim(context_, uploaded.claim);
  if (committed.errorCode() == Error::requestTimedOut) {
    uploaded_ = std::move(uploaded);
    co_return committed;
  }
  if (committed) committed = co_await commit(uploaded.manifest);
  if (committed) context_.store.metrics().tierUploadedSegments.add(uploaded.segments);
  if (committed.errorCode() == Error::kafkaStorageError && ++uploaded.commits < kCommitsPerUpload)
    uploaded_ = std::move(uploaded);
  co_return committed;
}

// The compaction of another partition may take hours. This one goes on uploading, and keeps its place in the queue.
Co<Result<void>> TieredPartition::compactInTurn() {
  Loan turn;
  auto taken = context_.compactions.borrow(1).then([&turn](Loan slot) { turn = kj::mv(slot); }).fork();
  for (;;) {
    co_await taken.addBranch().exclusiveJoin(shard_.after(durationOfMs(context_.settings.remoteTaskMs)));
    while (!turn && hasManifest() && (needsTrim() || needsUpload())) {
      const Loan slot = co_await context_.transfers.borrow(1);
      if (Result<void> changed = co_await changeHead(); !changed) co_return changed;
    }
    const std::optional<Offset> end = compactionEnd();
    if (!end || era_ != context_.era) co_return Result<void>();
    if (turn) co_return co_await unlessSettingsChange(compact(*end));
  }
}

Co<Result<void>> TieredPartition::compact(Offset end) {
  if (Result<void> admitted = admitAttempt(); !admitted) co_return admitted;
  const config::BrokerSettings& broker = context_.settings;
  const CompactionRules rules{
      .end = end,
      .now = context_.wall.now(),
      .deleteRetentionMs = context_.wall.extended(settings().deleteRetentionMs),
      .keyMapBytes = static_cast<uint64_t>(broker.cleanerDedupeBytes) / context_.budgets.compactions.limit(),
      .loadFactor = broker.cleanerLoadFactor,
      .sizes = objectSizesOf(broker),
      .mergedBytesMax = settings().cleanup.deletes ? static_cast<uint64_t>(settings().segmentBytes) : UINT64_MAX};
  const uint64_t before = manifest_->bytes();
  Result<Manifest> manifest = co_await compactObjects(context_.store, nextManifest(), rules);
  if (!manifest) co_return manifest.failure();
  if (Result<void> committed = co_await commit(std::move(*manifest)); !committed) co_return committed;
  context_.store.metrics().tierCompactions.add();
  shard_.log().info("tier-compacted", "{}: compacted the store up to offset {}, from {} to {} bytes",
                    partition_->name(), head().compactedEnd, before, head().bytes);
  co_return Result<void>();
}

Co<Result<void>> TieredPartition::sweep() {
  const Loan slot = co_await context_.sweeps.borrow(1);
  const int64_t sequence = head().sequence;
  if (!hasManifest()) co_return Result<void>();
  SweepRules rules{folder(), head(), manifest_, epoch_, unproposed_, isTrimFailing_, era_};
  if (uploaded_) rules.abandoned.erase(uploaded_->manifest.attempt);
  const Result<Swept> swept = co_await sweepFolder(context_, std::move(rules));
  if (!swept) co_return swept.failure();
  isFolderChecked_ = swept->owned.has_value();
  if (!isFolderChecked_) co_return co_await stopAtOtherWriter(swept->owned.failure());
  isManifestLost_ = swept->lacksManifest;
  undeletedUploads_ = swept->isComplete ? 0 : swept->abandonedUploads;
  if (!swept->removed) co_return swept->removed;
  if (std::exchange(adoptionProblem_, swept->adoption.problem).empty() && !adoptionProblem_.empty())
    shard_.log().warning("tier-failed", "{}: {}", partition_->name(), adoptionProblem_);
  sweptSequence_ = sequence;
  isSweepComplete_ = swept->isComplete;
  sweepAt_ = saturatingAdd(shard_.now(), swept->isComplete
                                             ? durationOfMs(context_.settings.remoteSweepMs)
                                             : objectionTime(context_.settings) * (adoptionProblem_.empty() ? 1 : 6));
  // An interrupted attempt may still be committed until the sequence has passed it. An upload will see to that.
  if (!swept->hasOpenAttempt || !context_.store.mayRemove() || head().sequence != sequence || !isLeading() ||
      !settings().remoteStorage)
    co_return Result<void>();
  sweptSequence_ = -1;
  if (needsUpload()) co_return Result<void>();
  co_return co_await (manifest_ ? commit(nextManifest()) : commitWithoutManifest());
}

// --- changes of the head

Manifest TieredPartition::nextManifest() {
  MQ_CHECK(hasManifest(), partition_->name(), head().manifest);
  Manifest next = manifest_ ? *manifest_ : Manifest();
  if (next.folder != folder() || isManifestLost_) next.pages.clear();
  next.folder = folder();
  next.attempt = {head().sequence + 1, epoch_, era_.stamp(shard_.random().next())};
  unproposed_.insert(next.attempt);
  next.topicName = partition_->name().topic;
  if (const metadata::TopicRef topic = context_.image->topic(next.folder.topic))
    next.partitionCount = topic->partitionCount();
  next.written = shard_.wallNow();
  next.nextProducerId = ProducerId(context_.image->nextProducerId());
  dropBelow(next, partition_->storedStart());
  next.hiddenEnd = hiddenEnd();
  return next;
}

Co<Result<ManifestRef>> TieredPartition::putAndReadBack(Manifest manifest) {
  StoreClient& store = context_.store;
  const auto leavesGap = [](const ObjectEntry& a, const ObjectEntry& b) { return a.offsets.end != b.offsets.first; };
  MQ_CHECK(std::ranges::adjacent_find(manifest.objects, leavesGap) == manifest.objects.end(), manifest.key());
  std::vector<ObjectEntry> added;
  std::ranges::copy_if(manifest.objects, std::back_inserter(added),
                       [&](const ObjectEntry& object) { return object.attempt == manifest.attempt; });
  const Result<ManifestRef> stored =
      co_await putManifest(store, std::move(manifest), static_cast<size_t>(context_.settings.remotePageObjects));
  if (!stored) co_return stored;
  // The URL may have come to name another store since the guard's last check.
  if (Result<void> same = co_await checkIdentity(store, context_.image); !same) co_return same.failure();
  kj::Promise<Result<Buffer>> reading = store.get((*stored)->key(), 0, 1);
  if (Result<void> seen = co_await readBack(store, std::move(added)); !seen) co_return seen.failure();
  if (Result<Buffer> seen = co_await reading; !seen) co_return seen.failure();
  co_return stored;
}

Co<Result<void>> TieredPartition::commit(Manifest manifest) {
  MQ_CHECK(isFolderChecked_ && manifest.folder == folder() && manifest.attempt.epoch == epoch_, manifest.key());
  const Result<ManifestRef> stored = co_await putAndReadBack(std::move(manifest));
  if (!stored) co_return stored.failure();
  unproposed_.erase((*stored)->attempt);
  const SweepRules rules{folder(), headNaming(**stored), *stored};
  if (Result<void> committed = co_await commitHead(rules.head); !committed) co_return committed;
  unproposed_.clear();
  undeletedUploads_ = 0;
  isManifestLost_ = false;
  const ManifestRef before = std::exchange(manifest_, *stored);
  Result<Swept> swept = Swept{.isComplete = true};
  if (before) swept = co_await removeReplaced(context_, rules, before);
  if (swept && swept->isComplete && sweptSequence_ == rules.head.sequence - 1)
    ++sweptSequence_;  // else a sweep follows
  co_return Result<void>();
}

Co<Result<void>> TieredPartition::commitWithoutManifest() {
  const Offset start = partition_->storedStart();
  return commitHead({.sequence = head().sequence + 1, .manifest = {}, .start = start, .end = start});
}

// Proposes the same head until its outcome is known. A new attempt would upload everything again.
Co<Result<void>> TieredPartition::commitHead(metadata::TierHead next) {
  if (era_ != context_.era) co_return failure(Error::kafkaStorageError, "the folder must be checked again");
  const HeadProposer::Change change{partition_->id(), epoch_, next, false};
  for (Backoff backoff = context_.backoff();;) {
    const Result<void> outcome = co_await context_.proposer.propose(change);
    if (outcome || (head().sequence == next.sequence && head().manifest == next.manifest)) co_return Result<void>();
    if (outcome.errorCode() != Error::requestTimedOut) co_return outcome;
    noteFailure(outcome.failure());
    co_await shard_.after(backoff.next(shard_.random()));
  }
}

// --- status

// Without a manifest, a first upload may be under way. With one, every later upload begins at its start or above.
bool TieredPartition::hasRemovedBelow(Offset below) const {
  return hasManifest() && (manifest_ ? manifest_->start >= below : !isWorking_) && sweptSequence_ == head().sequence &&
         isSweepComplete_;
}

std::optional<Offset> TieredPartition::lostStart() const {
  return era_.isFirst() || !partition_->isLeader() ? replica::kNothingLost : lostStart_;
}

PartitionStatus TieredPartition::status() const {
  PartitionStatus status{
      .id = partition_->id(),
      .name = partition_->name(),
      .isLeader = partition_->isLeader(),
      .localStart = partition_->localStart(),
      .localEnd = partition_->logEnd(),
      .localBytes = partition_->sizeBytes(),
      .tieredBytes = static_cast<uint64_t>(head().bytes),
      .state = "ok",
      .problem = problem_.value_or(local_.problem().value_or(patrolProblem_.value_or(adoptionProblem_)))};
  status.isFailing = !status.problem.empty();
  status.isDiscardable = problem_ && problemError_ == kCannotTakeBack;
  const std::string ofStore = context_.store.access().problem;  // the broker reports it once for all partitions
  if (status.isLeader && settings().remoteStorage && !settings().remoteRecall && !settings().remoteCopyDisabled) {
    for (const storage::SegmentInfo& segment : partition_->segments())
      if (!segment.isActive && segment.end > std::max<Offset>(head().end, partition_->storedStart()))
        status.lagBytes += segment.bytes;
  }
  // A job that waits for a slot, or whose request is still being repeated, has not failed yet.
  if (!status.isFailing && isWorking_) status.problem = context_.store.problem().value_or("");
  if (status.isFailing) {
    status.state = "failing";
  } else if (!ofStore.empty() && !settings().remoteRecall) {
    status.state = "failing";
    status.problem = ofStore;
  } else if (partition_->needsTierSeed()) {
    status.state = "seeding";
  } else if (settings().remoteRecall) {
    status.state = head().isEmpty() ? "recalled" : "recalling";
    const std::vector<NodeId> waited = partition_->followers().notRecalled();
    if (status.isLeader && !head().isEmpty() && !waited.empty() && status.problem.empty())
      status.problem = fmt::format("waiting for the replicas on the nodes {}", fmt::join(waited, ", "));
  } else if (settings().remoteCopyDisabled) {
    status.state = "copy-disabled";
  } else if (status.lagBytes > 0) {
    status.state = "uploading";
  }
  return status;
}

}  // namespace mq::tier
