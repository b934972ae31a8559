#include "tier/tiered_partition.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "base/saturating.h"
#include "tier/compaction.h"
#include "tier/recall.h"
#include "tier/sweep.h"
#include "tier/upload.h"

namespace mq::tier {
namespace {

constexpr Duration kWarnAgainAfter = 60s;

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

Backoff WorkContext::backoff() const {
  const Duration limit = durationOfMs(settings.remoteBackoffMaxMs);
  return Backoff(std::min(durationOfMs(settings.remoteBackoffMs), limit), limit);
}

TieredPartition::TieredPartition(WorkContext& context, std::shared_ptr<replica::Partition> partition)
    : context_(context),
      shard_(context.store.shard()),
      partition_(std::move(partition)),
      tasks_(shard_.log(), "tier-task-failed") {}

Folder TieredPartition::folder() const {
  return {context_.image->clusterId(), partition_->id().topic, partition_->id().partition};
}

bool TieredPartition::isLeading() const {
  return partition_->isLeader() && partition_->leaderEpoch() == epoch_ && partition_->tieredLog() != nullptr;
}

bool TieredPartition::hasManifest() const { return head().manifest == (manifest_ ? manifest_->key() : ""); }

void TieredPartition::tick() {
  followEpoch();
  if (storage::Log* log = partition_->tieredLog(); log != nullptr && settings().remoteStorage) {
    partition_->limitLocalRetention();
    if (isLeading()) applyRetention(*log);
    applyLocalRetention(*log);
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
  isFolderChecked_ = false;
  if (!partition_->isLeader()) manifest_ = nullptr;
  sweptSequence_ = -1;
  retryAt_ = shard_.now();
  backoff_ = context_.backoff();
  problem_.reset();
}

// --- retention

std::span<const ObjectEntry> TieredPartition::objects() const {
  return manifest_ ? std::span(manifest_->objects) : std::span<const ObjectEntry>();
}

OffsetRange TieredPartition::deletable() const {
  return {partition_->logStart(), std::min(partition_->highWatermark(), partition_->retentionKeepFrom())};
}

storage::RetentionRules TieredPartition::localRetentionRules(const storage::Log& log, Segments segments) const {
  const Offset committed = std::min({partition_->tieredEnd(), partition_->highWatermark(), log.durableEnd()});
  storage::RetentionRules rules{.now = context_.wall.now(),
                                .start = std::max(log.start(), std::min(head().start, committed)),
                                .keepFrom = std::min(committed, segments.back().base)};
  if (settings().remoteRecall) return rules;
  rules.ms = localRetentionMs(settings());
  rules.bytes = localRetentionBytes(settings());
  // Readers are to get the compacted records, which only the store has.
  for (const storage::SegmentInfo& segment : segments.first(segments.size() - 1))
    if (segment.end <= std::min(head().compactedEnd, committed)) rules.start = std::max(rules.start, segment.end);
  return rules;
}

void TieredPartition::applyRetention(storage::Log& log) {
  if (isMovingStart_ || !hasManifest()) return;
  const Offset start = partition_->logStart();
  const storage::RetentionDecision decision =
      decideTotalRetention(objects(), log.segments(), deletable(), settings(), context_.wall.now());
  if (decision.start <= start || (decision.rollsActive && !log.roll())) return;
  shard_.log().info("retention", "{}: log start moves from {} to {}", partition_->name(), start, decision.start);
  isMovingStart_ = true;
  HeadProposer::Change change{partition_->id(), epoch_, {.manifest = {}, .start = decision.start}, true};
  tasks_.add(context_.proposer.propose(std::move(change)).then([this](const Result<void>& moved) {
    isMovingStart_ = false;  // the next tick tries again
    if (!moved) shard_.log().debug("retention", "{}: {}", partition_->name(), moved.failure().message);
  }));
}

void TieredPartition::applyLocalRetention(storage::Log& log) {
  const WallMs now = context_.wall.now();
  std::vector<storage::SegmentInfo> segments = log.segments();
  if (segments.empty()) return;
  if (isDueForRoll(segments.back(), settings(), now)) {
    if (!log.roll()) return;  // the log reports why
    segments = log.segments();
  }
  const Offset start = storage::decideRetention(segments, localRetentionRules(log, segments)).start;
  if (start <= log.start()) return;
  shard_.log().debug("local-retention", "{}: the local start moves from {} to {}", partition_->name(), log.start(),
                     start);
  tasks_.add(log.deleteRecordsTo(start).ignoreResult());  // the log stores it again if that fails
}

// --- what there is to do

Segments TieredPartition::dueSegments(Segments segments) const {
  const Offset stable = std::min(partition_->lastStableOffset(), partition_->tieredLog()->durableEnd());
  return dueForUpload(segments, {std::max(head().end, partition_->logStart()), stable}, settings(),
                      context_.wall.now());
}

bool TieredPartition::needsRecall() const {
  return settings().remoteRecall && !head().isEmpty() && partition_->tieredLog() != nullptr &&
         partition_->localStart() > partition_->logStart();
}

bool TieredPartition::endsRecall() const {
  if (!isLeading() || !settings().remoteStorage || !settings().remoteRecall || head().manifest.empty()) return false;
  return partition_->isRecalled() && partition_->followers().notRecalled().empty();
}

bool TieredPartition::needsUpload() const {
  if (!isLeading() || !settings().remoteStorage || settings().remoteCopyDisabled || settings().remoteRecall)
    return false;
  return shard_.now() >= readableAt_ && !dueSegments(partition_->segments()).empty();
}

// A restore takes the log start from the manifest, so every move of the start is written.
bool TieredPartition::needsTrim() const {
  return isLeading() && manifest_ && hasManifest() && manifest_->start < partition_->logStart();
}

std::optional<Offset> TieredPartition::compactionEnd() const {
  if (!isLeading() || !manifest_ || !hasManifest() || needsTrim() || settings().remoteRecall ||
      !context_.settings.cleanerEnable)
    return std::nullopt;
  return dueForCompaction(*manifest_, settings(), context_.wall.now());
}

bool TieredPartition::needsSweep() const {
  return isLeading() && (sweptSequence_ != head().sequence || shard_.now() >= sweepAt_);
}

bool TieredPartition::hasWork() const {
  return partition_->needsTierSeed() || needsRecall() || (isLeading() && !hasManifest()) || needsSweep() ||
         endsRecall() || needsTrim() || needsUpload() || compactionEnd();
}

// --- the job

Co<void> TieredPartition::runJob() {
  Result<void> outcome;
  while (outcome && !partition_->isStopped() && partition_->leaderEpoch() == epoch_ && hasWork()) {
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
  if (partition_->isStopped() || partition_->leaderEpoch() != epoch_) return;
  context_.store.metrics().tierUploadErrors.add();
  problem_ = why.message.empty() ? fmt::format("{}", why.error) : why.message;
  if (warnedAt_ && shard_.now() - *warnedAt_ < kWarnAgainAfter) return;
  warnedAt_ = shard_.now();
  shard_.log().warning("tier-failed", "{}: {}. It is tried again; local records are kept", partition_->name(),
                       *problem_);
}

Co<Result<void>> TieredPartition::work() {
  // A seed takes no slot: the partition may be offline until it is done.
  if (partition_->needsTierSeed()) {
    const Result<void> seeded = co_await seed();
    if (!seeded) partition_->followWithoutTierSeed();
    co_return seeded;
  }
  if (needsRecall()) co_return co_await recall();
  co_return co_await lead();
}

Co<Result<void>> TieredPartition::lead() {
  kj::Own<Slots::Slot> slot = co_await context_.transfers.take();
  if (Result<void> loaded = co_await loadHeadManifest(); !loaded) co_return loaded;
  if (!isFolderChecked_ && isLeading()) {
    if (Result<void> swept = co_await sweep(); !swept && !isFolderChecked_) co_return swept;
  }
  if (!hasManifest()) co_return Result<void>();
  Result<void> changed;
  if (endsRecall()) {
    changed = co_await commitWithoutManifest();
  } else if (needsUpload()) {
    changed = co_await upload();
  } else if (needsTrim()) {
    changed = co_await commit(nextManifest());
  }
  if (!changed) {
    sweptSequence_ = -1;
    co_return changed;
  }
  // After each upload rather than when none is due, which under a steady load may never happen.
  if (needsSweep() && hasManifest()) changed = co_await sweep();
  if (changed && compactionEnd()) {
    slot = nullptr;
    slot = co_await context_.compactions.take();
    if (const std::optional<Offset> end = compactionEnd()) changed = co_await compact(*end);
    if (!changed) sweptSequence_ = -1;
  }
  // A refused deletion or a damaged old object must not hold back a waiting upload.
  co_return isFolderChecked_&& needsUpload() ? Result<void>() : changed;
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
  const kj::Own<Slots::Slot> slot = co_await context_.transfers.take();
  if (Result<void> loaded = co_await loadHeadManifest(); !loaded) co_return loaded;
  if (!needsRecall() || !manifest_) co_return Result<void>();
  isRecalling_ = true;
  KJ_DEFER(isRecalling_ = false);
  co_return co_await recallObject(context_.store, *partition_, manifest_);
}

Co<Result<void>> TieredPartition::upload() {
  const std::vector<storage::SegmentInfo> segments = partition_->segments();
  Result<PinnedSegments> pinned =
      pinSegments(*partition_->tieredLog(), dueSegments(segments), std::max(head().end, partition_->logStart()));
  if (!pinned) co_return pinned.failure();
  const size_t count = pinned->segments.size();
  if (count == 0) {
    readableAt_ = shard_.now() + durationOfMs(context_.settings.remoteTaskMs) / 2;
    co_return Result<void>();
  }
  Result<Manifest> manifest = co_await uploadSegments(context_.store, *partition_, std::move(*pinned), nextManifest(),
                                                      objectSizesOf(context_.settings));
  if (!manifest) co_return manifest.failure();
  const Result<void> committed = co_await commit(std::move(*manifest));
  if (committed) context_.store.metrics().tierUploadedSegments.add(count);
  co_return committed;
}

Co<Result<void>> TieredPartition::compact(Offset end) {
  const config::BrokerSettings& broker = context_.settings;
  const CompactionRules rules{.end = end,
                              .now = context_.wall.now(),
                              .deleteRetentionMs = settings().deleteRetentionMs,
                              .keyMapBytes = static_cast<uint64_t>(broker.cleanerDedupeBytes) / shard_.count(),
                              .loadFactor = broker.cleanerLoadFactor,
                              .sizes = objectSizesOf(broker)};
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
  const int64_t sequence = head().sequence;
  const Result<Swept> swept = co_await sweepFolder(context_.store, folder(), sequence, manifest_);
  if (!swept) co_return swept.failure();
  isFolderChecked_ = swept->highestSequence <= head().sequence + 1;
  if (!isFolderChecked_) {
    co_return failure(Error::kafkaStorageError,
                      "{} in {} has objects of sequence {}, but this cluster's head is at {}. A copy of this cluster "
                      "writes there too, or the metadata was rolled back. Nothing is uploaded or deleted; see: mq help "
                      "tiering",
                      folderPrefix(folder()), context_.store.url(), swept->highestSequence, head().sequence);
  }
  if (!swept->removed) co_return swept->removed;
  sweptSequence_ = sequence;
  sweepAt_ = saturatingAdd(shard_.now(), durationOfMs(context_.settings.remoteSweepMs));
  // An interrupted attempt may still be committed until the sequence has passed it. An upload will see to that.
  if (swept->highestSequence <= sequence || head().sequence != sequence || !isLeading() || !settings().remoteStorage)
    co_return Result<void>();
  sweptSequence_ = -1;
  if (needsUpload()) co_return Result<void>();
  co_return co_await (manifest_ ? commit(nextManifest()) : commitWithoutManifest());
}

// --- changes of the head

Manifest TieredPartition::nextManifest() const {
  Manifest next = manifest_ ? *manifest_ : Manifest();
  if (next.folder != folder()) next.pages.clear();
  next.folder = folder();
  next.attempt = {head().sequence + 1, epoch_, shard_.random().next()};
  next.topicName = partition_->name().topic;
  if (const metadata::TopicRef topic = context_.image->topic(next.folder.topic))
    next.partitionCount = topic->partitionCount();
  next.written = shard_.wallNow();
  next.nextProducerId = ProducerId(context_.image->nextProducerId());
  dropBelow(next, partition_->logStart());
  return next;
}

Co<Result<void>> TieredPartition::commit(Manifest manifest) {
  const Result<ManifestRef> stored = co_await putManifest(context_.store, std::move(manifest),
                                                          static_cast<size_t>(context_.settings.remotePageObjects));
  if (!stored) co_return stored.failure();
  if (Result<void> committed = co_await commitHead(headNaming(**stored)); !committed) co_return committed;
  const ManifestRef before = std::exchange(manifest_, *stored);
  const int64_t sequence = manifest_->attempt.sequence;
  Result<void> removed;
  if (before) removed = co_await removeReplaced(context_.store, before, manifest_);
  if (removed && sweptSequence_ == sequence - 1) sweptSequence_ = sequence;  // else a sweep follows
  co_return Result<void>();
}

Co<Result<void>> TieredPartition::commitWithoutManifest() {
  const Offset start = partition_->logStart();
  return commitHead({.sequence = head().sequence + 1, .manifest = {}, .start = start, .end = start});
}

// Proposes the same head until its outcome is known. A new attempt would upload everything again.
Co<Result<void>> TieredPartition::commitHead(metadata::TierHead next) {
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

PartitionStatus TieredPartition::status() const {
  PartitionStatus status{.id = partition_->id(),
                         .name = partition_->name(),
                         .isLeader = partition_->isLeader(),
                         .localStart = partition_->localStart(),
                         .localEnd = partition_->logEnd(),
                         .localBytes = partition_->sizeBytes(),
                         .tieredBytes = static_cast<uint64_t>(head().bytes),
                         .state = "ok",
                         .problem = problem_.value_or(""),
                         .isFailing = problem_.has_value()};
  if (status.isLeader && settings().remoteStorage && !settings().remoteRecall && !settings().remoteCopyDisabled) {
    for (const storage::SegmentInfo& segment : partition_->segments())
      if (!segment.isActive && segment.end > std::max(head().end, partition_->logStart()))
        status.lagBytes += segment.bytes;
  }
  // A job that waits for a slot, or whose request is still being repeated, has not failed yet.
  if (!problem_ && isWorking_) status.problem = context_.store.problem().value_or("");
  if (problem_) {
    status.state = "failing";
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
