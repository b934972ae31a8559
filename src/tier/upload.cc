#include "tier/upload.h"

#include <algorithm>

#include <kj/vector.h>

#include "runtime/disk_scheduler.h"
#include "runtime/slots.h"
#include "storage/segment_scan.h"

namespace mq::tier {
namespace {

// One change of the head commits at most this much, unless a single segment is larger.
constexpr size_t kSegmentsPerUpload = 8;
constexpr uint64_t kBytesPerUpload = 128_MiB;
constexpr size_t kPutsAtOnce = 4;  // half of the upload threads, so a slow partition leaves some to the others

struct CutSegment {
  struct Object {
    ObjectMeta meta;
    uint64_t position = 0;  // in the segment's file
  };
  std::vector<Object> objects;
  std::string problem;  // empty: all batches are valid
  Offset validEnd;
  uint64_t position = 0;  // of the batch that begins there
};

// Reads about so many more bytes of the slice, on a pool. False: there are no more.
bool cutNextPiece(CutSegment& cut, const PinnedSegments::Segment& segment, ObjectSizes sizes, uint64_t bytes) {
  const storage::LogSlice& slice = segment.slice;
  const uint64_t end = slice.position + slice.length, until = std::min(cut.position + bytes, end);
  auto add = [&](const record::BatchView& batch, uint64_t position) {
    ObjectMeta& last = cut.objects.back().meta;
    const bool endsHidden =
        last.bytes() > 0 && last.chunks.back().end <= segment.hiddenEnd && batch.nextOffset() > segment.hiddenEnd;
    if (endsHidden || (last.bytes() > 0 && last.bytes() + batch.sizeBytes() > sizes.object)) {
      last.offsets.end = last.chunks.back().end;
      const OffsetRange rest{last.offsets.end, segment.offsets.end};
      cut.objects.push_back({{.offsets = rest, .chunks = {}, .aborted = {}}, position});
    }
    cut.objects.back().meta.addBatch(batch.whole(), sizes.chunk);
  };
  const storage::ScanResult scan = storage::scanSegment(*slice.file, slice.base,
                                                        {.from = cut.position,
                                                         .nextOffset = cut.validEnd,
                                                         .sizeMax = end,
                                                         .dense = segment.rules.dense,
                                                         .until = until,
                                                         .epochs = segment.rules.epochs},
                                                        add);
  cut.validEnd = scan.nextOffset;
  cut.problem = scan.nextOffset > segment.offsets.end ? "a batch reaches beyond its segment" : scan.problem;
  if (cut.problem.empty() && scan.validEnd < until) cut.problem = "the file has become shorter";
  cut.position = scan.validEnd;
  return cut.problem.empty() && cut.position >= until && cut.position < end;
}

// This also brings the segment into the page cache, from where the store reads it.
Co<CutSegment> cutIntoObjects(Shard& shard, PinnedSegments::Segment segment, ObjectSizes sizes) {
  const storage::LogSlice& slice = segment.slice;
  const auto cut =
      std::make_shared<CutSegment>(CutSegment{.validEnd = segment.offsets.first, .position = slice.position});
  cut->objects.push_back({{.offsets = segment.offsets, .chunks = {}, .aborted = {}}, slice.position});
  for (bool hasMore = slice.file != nullptr; hasMore;) {
    const DiskIndex disk = slice.file->disk();
    DiskTurnRef turn =
        co_await shard.scheduler(disk).turn(shard, DiskWork::upload, slice.position + slice.length - cut->position);
    auto read = [cut, segment, sizes, bytes = turn->bytes()] { return cutNextPiece(*cut, segment, sizes, bytes); };
    hasMore = co_await runStep(shard, Pool::background, std::move(turn), std::move(read), disk);
  }
  co_return std::move(*cut);
}

// All batches of the segment from `from` on. nullopt: the segment cannot be read yet.
Result<std::optional<storage::LogSlice>> sliceOf(storage::Log& log, const storage::SegmentInfo& segment, Offset from) {
  if (segment.bytes == 0) return std::optional(storage::LogSlice{.base = from, .end = from});
  // Up to the log end, because only a batch of a later segment proves that compaction has removed the rest of this one.
  Result<storage::LogSlice> slice = log.findUnchecked(from, segment.isPart ? segment.end : log.end());
  if (!slice) return slice.failure();
  if (!slice->file || (segment.isPart && slice->end != segment.end)) return std::optional<storage::LogSlice>();
  if (slice->base >= segment.end) return std::optional(storage::LogSlice{.base = from, .end = from});
  if (!segment.isPart && slice->position + slice->length != segment.bytes) {
    return failure(Error::corruptMessage, "the local segment {} is damaged after offset {}; see: mq help recovery",
                   segment.base, slice->end);
  }
  return std::optional(std::move(*slice));
}

std::vector<storage::AbortedTransaction> overlapping(std::vector<storage::AbortedTransaction> aborted,
                                                     OffsetRange offsets) {
  std::erase_if(aborted, [&](const auto& transaction) { return !transaction.overlaps(offsets.first, offsets.end); });
  return aborted;
}

void appendEpochs(Manifest& manifest, const std::vector<storage::EpochStart>& local, OffsetRange added) {
  storage::LeaderEpochs epochs;
  for (const storage::EpochStart& entry : manifest.epochs) epochs.assign(entry.epoch, entry.start);
  for (const storage::EpochStart& entry : local)
    if (entry.start < added.end) epochs.assign(entry.epoch, std::max(entry.start, added.first));
  manifest.epochs = epochs.entries();
}

template <class... Content>
Co<Result<void>> putInTurn(StoreClient& store, Slots& turns, std::string key, Content... content) {
  const kj::Own<Slots::Slot> turn = co_await turns.take();
  co_return co_await store.put(std::move(key), std::move(content)...);
}

}  // namespace

kj::Promise<void> prepareToPin(storage::Log& log, Segments segments, Offset from) {
  kj::Vector<kj::Promise<void>> reads;
  for (const storage::SegmentInfo& segment : segments.first(std::min(segments.size(), kSegmentsPerUpload)))
    reads.add(log.prepareRead({std::max(from, segment.base), segment.end}, 1));
  return kj::joinPromises(reads.releaseAsArray());
}

Result<PinnedSegments> pinSegments(storage::Log& log, Segments segments, Offset from) {
  PinnedSegments pinned;
  uint64_t bytes = 0;
  for (const storage::SegmentInfo& segment : segments.first(std::min(segments.size(), kSegmentsPerUpload))) {
    bytes += segment.bytes;
    if (bytes > kBytesPerUpload && !pinned.segments.empty()) break;
    const Offset first = std::max(from, segment.base);
    Result<std::optional<storage::LogSlice>> slice = sliceOf(log, segment, first);
    if (!slice && pinned.segments.empty()) return slice.failure();
    if (!slice || !*slice) break;
    // DeleteRecords may have put the log start inside a batch. A base below the segment's is damage: the scan finds it.
    const OffsetRange offsets{std::clamp((*slice)->base, segment.base, first), segment.end};
    pinned.segments.push_back(
        {offsets, segment.ageFrom, std::move(**slice), {!log.mayBeCompactedAbove(segment.base), log.epochsToCheck()}});
  }
  if (pinned.segments.empty()) return pinned;
  const Offset end = pinned.segments.back().offsets.end;
  Result<std::vector<storage::AbortedTransaction>> aborted = log.abortedTransactions(from, end);
  if (!aborted) return aborted.failure();
  pinned.aborted = std::move(*aborted);
  pinned.epochs = log.epochs();
  pinned.producers = log.producerSnapshotAt(end);
  return pinned;
}

Co<Result<Manifest>> uploadSegments(StoreClient& store, replica::Partition& partition, PinnedSegments pinned,
                                    Manifest manifest, ObjectSizes sizes) {
  const OffsetRange added{pinned.segments.front().offsets.first, pinned.segments.back().offsets.end};
  if (!manifest.objects.empty() && manifest.end() != added.first) {
    co_return failure(Error::corruptMessage, "the store ends at offset {}, but the next local batch starts at {}",
                      manifest.end(), added.first);
  }
  if (manifest.objects.empty()) manifest.epochs.clear();
  Result<Buffer> producers = co_await pinned.producers;
  if (!producers) co_return producers.failure();

  Slots turns(kPutsAtOnce);
  std::vector<kj::Promise<Result<void>>> puts;
  for (PinnedSegments::Segment& segment : pinned.segments) {
    segment.hiddenEnd = manifest.hiddenEnd;
    CutSegment cut = co_await cutIntoObjects(store.shard(), segment, sizes);
    if (!cut.problem.empty()) {
      partition.suspect(cut.validEnd);
      co_return failure(Error::corruptMessage,
                        "{} is damaged at offset {} and is not uploaded: {}; see: mq help recovery",
                        segment.slice.file->path(), cut.validEnd, cut.problem);
    }
    for (auto& [meta, position] : cut.objects) {
      meta.aborted = overlapping(pinned.aborted, meta.offsets);
      const ObjectEntry& object = manifest.objects.emplace_back(manifest.folder, manifest.attempt, meta.offsets,
                                                                meta.bytes(), meta.maxTimestamp(), segment.ageFrom);
      if (object.bytes > 0)
        puts.push_back(putInTurn(store, turns, object.logKey(), segment.slice.file, position, object.bytes));
      puts.push_back(putInTurn(store, turns, object.metaKey(), encodeMeta(meta)));
    }
  }
  appendEpochs(manifest, pinned.epochs, added);
  manifest.snapshotFolder = manifest.folder;
  manifest.snapshotAttempt = manifest.attempt;
  const Snapshot snapshot{added.end, std::move(*producers), overlapping(pinned.aborted, {added.end, added.end})};
  puts.push_back(putInTurn(store, turns, manifest.snapshotKey(), encodeSnapshot(snapshot)));

  for (kj::Promise<Result<void>>& put : puts) {
    const Result<void> stored = co_await put;
    if (!stored) co_return stored.failure();
  }
  co_return manifest;
}

}  // namespace mq::tier
