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
Bytes batchesBelow(Bytes batches, Offset end) {
  size_t bytes = 0;
  for (;;) {
    const record::NextBatch next = record::nextBatch(batches.subspan(bytes));
    if (next.kind != record::NextBatch::Kind::whole || record::BatchView(next.batch).baseOffset() >= end) break;
    bytes += next.sizeBytes;
  }
  return batches.first(bytes);
}

Co<Result<void>> downloadSegment(StoreClient& store, ObjectEntry object, DiskIndex disk, std::string path,
                                 storage::OlderSegment& segment) {
  const Result<ObjectMeta> meta = co_await loadMeta(store, object);
  if (!meta) co_return meta.failure();
  const Offset end = segment.offsets.end;
  std::ranges::copy_if(meta->aborted, std::back_inserter(segment.aborted),
                       [&](const storage::AbortedTransaction& aborted) { return aborted.last < end; });
  std::ranges::sort(segment.aborted, {}, &storage::AbortedTransaction::last);

  auto create = [&files = store.shard().files(), path] {
    if (files.exists(path)) files.remove(path);
    return files.open(path, OpenMode::createNew);
  };
  const FileRef file = co_await store.shard().run(Pool::background, std::move(create), disk);
  for (const Chunk& chunk : meta->chunks) {
    Result<Buffer> bytes = co_await loadChunk(store, object.logKey(), chunk);
    if (!bytes) co_return bytes.failure();
    auto write = [file, position = chunk.position, batches = std::move(*bytes), end] {
      const Bytes wanted = batchesBelow(batches, end);
      file->write(position, wanted);
      return wanted.size();
    };
    const size_t written = co_await store.shard().run(Pool::background, std::move(write), disk);
    co_await writeBackInSteps(store.shard(), DiskWork::copy, file, chunk.position, chunk.position + written);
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
    if (log->shortage() != storage::DiskShortage::none)
      co_return failure(Error::kafkaStorageError, "the disk is too full to recall more records; free some space");
    segment.offsets.first = object->offsets.first;
    segment.lastAppend = object->ageFrom;
    const std::string path = storage::olderSegmentPath(log->directory(), segment.offsets.first);
    const Result<void> downloaded = co_await downloadSegment(store, *object, log->disk(), path, segment);
    if (!downloaded) co_return downloaded;
    log = partition.tieredLog();
    if (log == nullptr) co_return cannotRecallNow(partition);
  }
  segment.start = std::max(segment.offsets.first, partition.logStart());
  const Result<void> added = co_await log->prepend(std::move(segment));
  partition.localStartLowered();
  co_return added;
}

}  // namespace mq::tier
