#include "tier/rollback.h"

#include <algorithm>

#include "record/batch.h"
#include "tier/actions.h"
#include "tier/lost_commit.h"
#include "tier/store_guard.h"
#include "tier/sweep.h"

namespace mq::tier {
namespace {

// Whether the log and the manifest have the same batch at `offset`, and so the same history up to there. Leader epochs
// cannot tell, because a cluster that was restored from backups uses them again.
Co<Result<bool>> hasSameBatch(StoreClient& store, replica::Partition& leader, ManifestRef manifest, Offset offset) {
  const ObjectEntry* object = manifest->objectAt(offset);
  if (object == nullptr) co_return false;
  const Result<ObjectMeta> meta = co_await loadMeta(store, *object);
  if (meta.errorCode() == Error::kafkaStorageError) co_return meta.failure();
  if (!meta || meta->chunks.empty()) co_return false;
  if (offset + 1 == manifest->end()) offset = meta->chunks.back().end - 1;  // compaction may have left a gap
  const auto chunk = std::ranges::upper_bound(meta->chunks, offset, {}, &Chunk::end);
  if (chunk == meta->chunks.end()) co_return false;
  Result<Buffer> stored = co_await loadChunk(store, object->logKey(), *chunk);
  if (stored.errorCode() == Error::kafkaStorageError) co_return stored.failure();
  if (storage::Log* cold = leader.tieredLog()) co_await cold->prepareRead({offset, cold->end()}, 1);
  storage::Log* log = leader.tieredLog();
  const Result<storage::LogSlice> slice = log != nullptr ? log->read(offset, 1, log->end(), true) : storage::LogSlice();
  if (!stored || !slice) co_return false;
  if (!slice->file) co_return failure(Error::kafkaStorageError, "the local offset {} cannot be read yet", offset);
  auto compare = [local = *slice, batches = std::move(*stored)] {
    Buffer batch(local.length);
    batch.resize(local.file->read(local.position, batch));
    for (Bytes rest = batches;;) {
      const record::NextBatch next = record::nextBatch(rest);
      if (next.kind != record::NextBatch::Kind::whole) return false;
      if (std::ranges::equal(next.batch, batch)) return true;
      rest = rest.subspan(next.sizeBytes);
    }
  };
  co_return co_await store.shard().run(Pool::background, std::move(compare), slice->file->disk());
}

Failure cannotTakeBack(std::string_view why) {
  return failure(kCannotTakeBack,
                 "the uploads that a rollback has lost cannot be taken back: {}. Nothing is uploaded or deleted; see: "
                 "mq help tiering",
                 why);
}

Result<void> checkContinuesHead(const Manifest& manifest, const metadata::TierHead& head, const Manifest* present) {
  const bool hasLastObject = present == nullptr || present->objects.empty() || present->end() <= manifest.start ||
                             std::ranges::count(manifest.objects, present->objects.back()) > 0;
  if (manifest.end() < head.end || !hasLastObject) return cannotTakeBack("they do not continue the tiered records");
  if (manifest.attempt.sequence < head.sequence) return cannotTakeBack("they may be left over from a recall");
  if (head.discardedEnd > std::max(head.start, manifest.start))
    return cannotTakeBack("they include records that were deleted when tiering was turned off");
  return {};
}

// With the manifest as its head, the partition must lose no local record and must not mix two histories.
Co<Result<void>> checkFitsLog(WorkContext& context, replica::Partition& leader, ManifestRef manifest) {
  const metadata::TierHead head = *leader.tierHead();
  const Offset known = std::max(manifest->start, head.manifest.empty() ? Offset(0) : head.end);
  const Offset shared = std::min(leader.logEnd(), manifest->end());
  if (manifest->start > std::max(head.start, leader.localStart()))
    co_return cannotTakeBack(fmt::format("that would delete the local records below offset {}", manifest->start));
  if (shared > std::max(known, leader.localStart())) {
    const Result<bool> isSame = co_await hasSameBatch(context.store, leader, manifest, shared - 1);
    if (!isSame) co_return isSame.failure();
    if (!*isSame || shared != std::min(leader.logEnd(), manifest->end()))
      co_return cannotTakeBack(fmt::format("a new record or a compaction makes them differ at offset {}", shared - 1));
  } else if (head.start > known || leader.localStart() > manifest->end()) {
    co_return cannotTakeBack("the partition's start has moved since");
  }
  const bool skipsIds = context.era.isRecoveredSince(manifest->attempt) &&
                        leader.leaderEpoch() > manifest->attempt.epoch &&
                        context.image->nextProducerId() > manifest->nextProducerId.value();
  if (shared < manifest->end() && !skipsIds)
    co_return cannotTakeBack("until its quorum is rebuilt, the cluster reuses their leader epochs and producer ids");
  co_return Result<void>();
}

Co<Result<void>> checkSoleOwner(WorkContext& context) {
  if (Result<void> same = co_await checkIdentity(context.store, context.image); !same) co_return same;
  const Result<bool> isOwner = co_await isUndisputed(context);
  if (!isOwner) co_return isOwner.failure();
  if (*isOwner) co_return Result<void>();
  co_return failure(Error::kafkaStorageError,
                    "another cluster may need the uploads that the metadata lacks; see: mq help tiering");
}

// The lost uploads have deleted the head's manifest and snapshot. The next upload stores a snapshot again.
Co<Result<void>> rebuildManifest(StoreClient& store, metadata::TierHead head, std::string newest) {
  const Result<ManifestRef> later = co_await loadManifest(store, std::move(newest));
  if (later.errorCode() == Error::kafkaStorageError) co_return later.failure();
  Manifest own = later ? **later : Manifest();
  own.attempt = parseKey(head.manifest).value_or(ParsedKey()).attempt;
  own.pages.clear();
  own.start = head.start;
  std::erase_if(own.objects, [&](const ObjectEntry& object) {
    return object.attempt.sequence > head.sequence && object.folder == own.folder;
  });
  std::erase_if(own.epochs, [&](const storage::EpochStart& epoch) { return epoch.start >= head.end; });
  const bool descends = own.end() == head.end && std::ranges::any_of(own.objects, [&](const ObjectEntry& object) {
                          return object.attempt == own.attempt || object.maxTimestamp == head.maxTimestamp;
                        });
  const Offset listedFrom = descends ? own.objects.front().offsets.first : head.end;
  if (listedFrom > head.start) {
    co_return failure(Error::policyViolation,
                      "the lost uploads have deleted or replaced the offsets below {}, and may have the only copy. "
                      "To keep those records, first restore and recall the topic in another cluster. Then trim them "
                      "here and repeat this command; see: mq help tiering",
                      listedFrom);
  }
  const Result<ManifestRef> stored = co_await putManifest(store, std::move(own), SIZE_MAX);
  co_return stored ? Result<void>() : stored.failure();
}

}  // namespace

Co<Result<ManifestRef>> findOnlyCopy(WorkContext& context, Folder folder, replica::Partition& leader) {
  const metadata::TierHead head = *leader.tierHead();
  const auto lost = co_await findLostCommits(context.store, context.image, folder, head);
  if (!lost) co_return lost.failure();
  for (const ManifestRef& manifest : *lost) {
    const OffsetRange offsets = offsetsBeyond(head, *manifest);
    if (std::max(offsets.first, head.start) < leader.localStart() || offsets.end > leader.logEnd()) co_return manifest;
    const Result<bool> isSame = co_await hasSameBatch(context.store, leader, manifest, offsets.end - 1);
    if (!isSame) co_return isSame.failure();
    if (!*isSame) co_return manifest;
  }
  co_return ManifestRef();
}

Co<Result<TakeBack>> planTakeBack(WorkContext& context, Folder folder, replica::Partition& leader,
                                  ManifestRef present) {
  if (context.era.takeOver == 0) co_return TakeBack();
  StoreClient& store = context.store;
  const metadata::TierHead head = *leader.tierHead();
  const Result<ListedKeys> keys = co_await listPartitionKeys(store, folderPrefix(folder));
  if (!keys) co_return keys.failure();
  TakeBack plan{.sequence = head.sequence + 2};  // the controller answers a gap with a new leader epoch
  std::vector<std::string> manifests;
  for (const auto& [name, key] : *keys) {
    if (!isBeyond(head, key.attempt)) continue;
    if (!context.era.isClaimedSince(key.attempt)) co_return TakeBack();
    plan.sequence = std::max(plan.sequence, key.attempt.sequence);
    if (key.kind == KeyKind::manifest) manifests.push_back(name);
  }
  if (!leader.settings().remoteStorage) {
    co_return failure(Error::kafkaStorageError,
                      "the store has uploads that the metadata lacks. To take them back or discard them, set "
                      "remote.storage.enable=true; see: mq help tiering");
  }
  for (const std::string& key : manifests) {
    const Result<ManifestRef> manifest = co_await loadManifest(store, key, plan.manifest);
    if (manifest.errorCode() == Error::kafkaStorageError) co_return manifest.failure();
    if (!manifest) co_return cannotTakeBack(manifest.failure().message);
    if (!plan.manifest || (*manifest)->end() >= plan.manifest->end()) plan.manifest = *manifest;
  }
  if (!plan.manifest) co_return cannotTakeBack("they have no manifest");
  const std::set<std::string> needed = plan.manifest->keys();
  const std::string prefix = folderPrefix(folder);
  for (const std::string& key : needed) {
    if (key.starts_with(prefix) && !std::ranges::binary_search(*keys, key, {}, &ListedKey::key))
      co_return cannotTakeBack(key + " is missing");
  }
  Result<void> fits = checkContinuesHead(*plan.manifest, head, present.get());
  if (fits) fits = co_await checkSoleOwner(context);
  if (fits) fits = co_await checkFitsLog(context, leader, plan.manifest);
  if (!fits) co_return fits.failure();
  co_return head == *leader.tierHead() ? plan : TakeBack();
}

Co<Result<void>> discardLostUploads(WorkContext& context, TopicIdPartition id) {
  StoreClient& store = context.store;
  if (Result<void> owned = co_await checkSoleOwner(context); !owned) co_return owned;
  // The gate learns of a claim only at the guard's next check.
  if (store.access().remove == Permit::refused) co_await store.shard().after(objectionTime(context.settings));
  if (Result<void> may = co_await store.awaitPermit(&StoreAccess::remove); !may) co_return may;
  const Folder folder{context.image->clusterId(), id.topic, id.partition};
  Result<ListedKeys> keys = co_await listPartitionKeys(store, folderPrefix(folder));
  if (!keys) co_return keys.failure();
  if (Result<void> owned = co_await checkSoleOwner(context); !owned) co_return owned;
  const metadata::TierHead head = *context.image->tierHead(id);
  const bool lacksManifest = !head.isEmpty() && std::ranges::count(*keys, head.manifest, &ListedKey::key) == 0;
  std::erase_if(*keys, [&](const ListedKey& key) {
    return !isBeyond(head, key.parsed.attempt) || !context.era.isClaimedSince(key.parsed.attempt);
  });
  std::string newest;
  for (const ListedKey& key : *keys)
    if (key.parsed.kind == KeyKind::manifest) newest = key.key;
  if (lacksManifest && !newest.empty()) {
    if (Result<void> rebuilt = co_await rebuildManifest(store, head, newest); !rebuilt) co_return rebuilt;
  }
  co_return co_await removeKeys(store, std::move(*keys));
}

}  // namespace mq::tier
