#include "tier/recall.h"

#include <algorithm>

#include "record/batch.h"
#include "runtime/disk_scheduler.h"

namespace mq::tier {
namespace {

Failure cannotRecallNow(const replica::Partition& partition) {
  return failure(Error::notLeaderOrFollower, "the local log of {} is being truncated or is offline", partition.name());
}

// Replicas roll their segments at different offsets, so the local log may start inside an object.
Buffer batchesToRecall(Bytes batches, Offset end, std::span<const storage::AbortedTransaction> leftOut) {
  Buffer wanted;
  wanted.reserve(batches.size());
  for (record::NextBatch next; (next = record::nextBatch(batches)).kind == record::NextBatch::Kind::whole;) {
    const record::BatchView batch(next.batch);
    if (batch.baseOffset() >= end) break;
    const auto contains = [&](const storage::AbortedTransaction& aborted) {
      return batch.isTransactional() && aborted.producer == batch.producerId() && aborted.first <= batch.lastOffset();
    };
    if (std::ranges::none_of(leftOut, contains)) wanted.insert(wanted.end(), next.batch.begin(), next.batch.end());
    batches = batches.subspan(next.sizeBytes);
  }
  return wanted;
}

// Of these aborted transactions, those whose marker is in the local log, but not their entry in its transaction index.
// Local compaction has removed that entry, so their records would pass for committed ones.
Co<Result<std::vector<storage::AbortedTransaction>>> findForgotten(replica::Partition& partition, Offset end,
                                                                   std::vector<storage::AbortedTransaction> aborted) {
  std::erase_if(aborted, [&](const auto& each) {
    return each.first >= end || each.last < end || each.last >= partition.logEnd();
  });
  if (aborted.empty()) co_return aborted;
  if (storage::Log* log = partition.tieredLog()) co_await log->prepareRead({end, end + 1}, 1);
  storage::Log* log = partition.tieredLog();
  if (log == nullptr) co_return cannotRecallNow(partition);
  const Result<std::vector<storage::AbortedTransaction>> known = log->abortedTransactions(end, end + 1);
  if (!known) co_return known.failure();
  for (const storage::AbortedTransaction& entry : *known)
    std::erase_if(aborted,
                  [&](const auto& each) { return each.producer == entry.producer && each.first >= entry.first; });
  co_return aborted;
}

Co<Result<void>> downloadSegment(StoreClient& store, replica::Partition& partition, ObjectEntry object,
                                 std::string path, storage::OlderSegment& segment) {
  const DiskIndex disk = partition.disk();
  const Result<ObjectMeta> meta = co_await loadMeta(store, object);
  if (!meta) co_return meta.failure();
  const Offset end = segment.offsets.end;
  std::ranges::copy_if(meta->aborted, std::back_inserter(segment.aborted),
                       [&](const storage::AbortedTransaction& aborted) { return aborted.last < end; });
  std::ranges::sort(segment.aborted, {}, &storage::AbortedTransaction::last);
  const Result<std::vector<storage::AbortedTransaction>> forgotten =
      co_await findForgotten(partition, end, meta->aborted);
  if (!forgotten) co_return forgotten.failure();

  auto create = [&files = store.shard().files(), path] {
    if (files.exists(path)) files.remove(path);
    return files.open(path, OpenMode::createNew);
  };
  const FileRef file = co_await store.shard().run(Pool::background, std::move(create), disk);
  uint64_t position = 0;
  for (const Chunk& chunk : meta->chunks) {
    Result<Buffer> bytes = co_await loadChunk(store, object.logKey(), chunk);
    if (!bytes) co_return bytes.failure();
    auto write = [file, position, batches = std::move(*bytes), end, leftOut = *forgotten] {
      const Buffer wanted = batchesToRecall(batches, end, leftOut);
      file->write(position, Bytes(wanted));
      return wanted.size();
    };
    const size_t written = co_await store.shard().run(Pool::background, std::move(write), disk);
    co_await writeBackInSteps(store.shard(), DiskWork::copy, file, position, position + written);
    position += written;
    store.metrics().tierRecalledBytes.add(written);
    if (chunk.end >= end) break;
  }
  co_return Result<void>();
}

}  // namespace

Co<Result<void>> recallObject(StoreClient& store, replica::Partition& partition, ManifestRef manifest) {
  storage::Log* log = partition.tieredLog();
  if (log == nullptr || log->isMoving()) co_return cannotRecallNow(partition);
  const std::vector<storage::SegmentInfo> local = log->segments();
  const Offset end = local.empty() ? log->start() : local.front().base;
  storage::OlderSegment segment{.offsets = {end, end}, .start = {}, .aborted = {}, .epochs = manifest->epochs};

  // If the local start lies inside the first segment, that segment's own records come back first.
  if (end == log->start()) {
    const ObjectEntry* object = manifest->objectAt(end - 1);
    if (object == nullptr) co_return failure(Error::kafkaStorageError, "the store has no record at offset {}", end - 1);
    if (log->shortage() != DiskShortage::none)
      co_return failure(Error::kafkaStorageError, "the disk is too full to recall more records; free some space");
    segment.offsets.first = object->offsets.first;
    segment.lastAppend = object->ageFrom;
    const std::string path = storage::olderSegmentPath(log->directory(), segment.offsets.first);
    const Result<void> downloaded = co_await downloadSegment(store, partition, *object, path, segment);
    if (!downloaded) co_return downloaded;
    log = partition.tieredLog();
    if (log == nullptr) co_return cannotRecallNow(partition);
  }
  segment.start = std::max<Offset>(segment.offsets.first, partition.storedStart());
  const Result<void> added = co_await log->prepend(std::move(segment));
  partition.localStartLowered();
  co_return added;
}

}  // namespace mq::tier
