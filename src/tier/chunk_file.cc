#include "tier/chunk_file.h"

#include <algorithm>

#include <kj/debug.h>

#include "record/records.h"
#include "storage/batch_walk.h"

namespace mq::tier {
namespace {

constexpr uint32_t kChunkIndexIntervalBytes = 8_KiB;

// The position of the last indexed batch that begins at or below the offset, or of the first batch.
uint64_t indexedAtOffset(const ChunkIndex& index, Offset offset) {
  const auto after = std::ranges::upper_bound(index.entries, offset, {}, &ChunkIndex::Entry::base);
  return after == index.entries.begin() ? 0 : std::prev(after)->position;
}

uint64_t indexedAtPosition(const ChunkIndex& index, uint64_t position) {
  return std::prev(std::ranges::upper_bound(index.entries, position, {}, &ChunkIndex::Entry::position))->position;
}

record::BatchView chunkHeaderAt(storage::HeaderWalk& walk, const File& file) {
  const auto header = walk.current();
  KJ_REQUIRE(header.has_value(), "a cached chunk is damaged", file.path().c_str());
  return *header;
}

storage::LogSlice sliceOfChunk(const File& file, const ChunkIndex& index, OffsetRange wanted, uint32_t bytesMax,
                               bool atLeastOne) {
  storage::HeaderWalk walk(file, indexedAtOffset(index, wanted.first), index.bytes);
  while (chunkHeaderAt(walk, file).nextOffset() <= wanted.first) walk.next(chunkHeaderAt(walk, file));
  const record::BatchView first = chunkHeaderAt(walk, file);
  storage::LogSlice slice{.position = walk.position(), .base = first.baseOffset(), .end = first.baseOffset()};
  const uint64_t limit = slice.position + std::max<uint64_t>(bytesMax, atLeastOne ? first.sizeBytes() : 0);

  // The batch at this index entry may not fit, and then the walk does not see the last one that does. So it begins
  // one entry earlier.
  const uint64_t far = std::min(indexedAtPosition(index, limit), indexedAtOffset(index, wanted.end));
  if (far > slice.position) walk.moveTo(std::max(slice.position, indexedAtPosition(index, far - 1)));
  while (!walk.atEnd()) {
    const record::BatchView batch = chunkHeaderAt(walk, file);
    if (batch.nextOffset() > wanted.end || walk.position() + batch.sizeBytes() > limit) break;
    slice.end = batch.nextOffset();
    walk.next(batch);
  }
  slice.length = static_cast<uint32_t>(walk.position() - slice.position);
  return slice;
}

}  // namespace

Result<ChunkIndex> indexChunk(Bytes chunk, Offset end) {
  ChunkIndex index;
  Offset next{0};
  while (index.bytes < chunk.size()) {
    const record::NextBatch found = record::nextBatch(chunk.subspan(index.bytes));
    if (found.kind != record::NextBatch::Kind::whole) return Failure(Error::corruptMessage, std::string(found.reason));
    const record::BatchView batch(found.batch);
    if (batch.baseOffset() < next || batch.nextOffset() <= batch.baseOffset()) {
      return failure(Error::corruptMessage, "the offsets of the batch at offset {} do not ascend", batch.baseOffset());
    }
    if (index.entries.empty() || index.bytes - index.entries.back().position >= kChunkIndexIntervalBytes) {
      index.entries.push_back({batch.baseOffset(), index.bytes});
    }
    next = batch.nextOffset();
    index.bytes += static_cast<uint32_t>(found.sizeBytes);
  }
  if (chunk.empty() || next != end) return failure(Error::corruptMessage, "a chunk ends at {}, not at {}", next, end);
  return index;
}

storage::LogSlice ChunkFile::read(Offset from, uint32_t bytesMax, Offset upTo, bool atLeastOne,
                                  storage::Disk disk) const {
  const storage::CachedFile cached(file, index->bytes, 0, bytesMax);
  const bool avoidsDisk = disk == storage::Disk::avoid;
  try {
    auto slice = sliceOfChunk(avoidsDisk ? cached : std::as_const(*file), *index, {from, upTo}, bytesMax, atLeastOne);
    if (avoidsDisk) cached.probe(slice.position, slice.length);
    if (slice.length > 0) slice.file = file;
    return slice;
  } catch (const storage::ColdRange& cold) {
    return {.base = from, .end = from, .cold = cold};
  }
}

Result<storage::TimestampedOffset> ChunkFile::offsetForTime(int64_t timestamp, OffsetRange range) const {
  const bool wantsLargest = timestamp == storage::kMaxTimestamp;
  storage::TimestampedOffset found;
  const auto isWanted = [&](WallMs time) {
    return wantsLargest ? found.offset.value() < 0 || time > found.timestamp : time.value() >= timestamp;
  };
  Buffer bytes;
  record::Workspace workspace;
  for (storage::HeaderWalk walk(*file, indexedAtOffset(*index, range.first), index->bytes); !walk.atEnd();) {
    const record::BatchView header = chunkHeaderAt(walk, *file);
    const uint64_t position = walk.position();
    const bool isCandidate =
        header.nextOffset() > range.first && header.baseOffset() < range.end && isWanted(header.maxTimestamp());
    walk.next(header);
    if (!isCandidate) continue;
    KJ_REQUIRE(storage::loadBatch(*file, position, walk.position() - position, bytes), "a cached chunk is damaged",
               file->path().c_str());
    const record::BatchView batch(bytes);
    auto records = record::openRecords(batch, workspace);
    if (!records) return records.failure();
    for (record::RecordView record; records->next(record);) {
      if (record.offset < range.first || record.offset >= range.end || !isWanted(record.timestamp)) continue;
      found = {record.offset, record.timestamp, batch.leaderEpoch()};
      if (!wantsLargest) return found;
    }
    if (!records->ok()) return Failure(Error::corruptMessage, std::string(records->problem()));
  }
  return found;
}

}  // namespace mq::tier
