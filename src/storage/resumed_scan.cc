#include "storage/resumed_scan.h"

#include "base/crc32c.h"
#include "storage/batch_walk.h"
#include "storage/file_names.h"
#include "storage/producer_replay.h"

namespace mq::storage {
namespace {

// Two logs that have one offset in the same leader epoch are equal up to there.
bool endsAsNoted(const File& log, const SegmentFacts& facts, uint64_t from, const std::vector<EpochStart>& epochs) {
  LeaderEpoch last = kNoLeaderEpoch;
  Offset end = facts.base;
  HeaderWalk walk(log, from, facts.size);
  for (; const auto header = walk.current(); walk.next(*header)) {
    if (header->baseOffset() < end || header->maxTimestamp() > facts.maxTimestamp) return false;
    last = header->leaderEpoch();
    end = header->nextOffset();
  }
  const bool isDeleted = !epochs.empty() && epochs.front().start >= facts.end;
  return walk.position() == facts.size && log.size() >= facts.size && end == facts.end &&
         (isDeleted || last == epochAt(epochs, facts.end - 1));
}

template <class Entry>
void replaceEntriesFrom(FileSystem& files, const std::string& path, size_t first, const std::vector<Entry>& entries,
                        Offset base) {
  const FileRef file = files.open(path, OpenMode::create);
  if (!entries.empty()) file->write(first * Entry::kBytes, encodeEntries(entries, base));
  if (const uint64_t size = (first + entries.size()) * Entry::kBytes; file->size() > size) file->truncate(size);
}

}  // namespace

std::optional<ResumedScan> resumeScan(FileSystem& files, const std::string& directory,
                                      const Checksums::OfSnapshot& snapshot, const std::vector<EpochStart>& epochs) {
  const SegmentSummary& segment = snapshot.segment;
  const Offset base = segment.facts.base;
  const std::string path = filePath(directory, segment.facts.end, kSnapshotSuffix);
  if (!segment.indexes || !files.exists(path)) return std::nullopt;
  ProducerState producers;
  const std::string bytes = readSnapshotFile(files, path);
  if (crc32c(asBytes(bytes)) != snapshot.sum || !producers.decodeSnapshot(asBytes(bytes))) return std::nullopt;

  auto aborted = readFirstEntries<AbortedTransaction>(files, filePath(directory, base, kTransactionIndexSuffix),
                                                      segment.aborted, base);
  const std::optional<IndexEnds> ends = matchIndexes(files, directory, base, *segment.indexes);
  if (!aborted || sumOf(*aborted) != segment.abortedSum || !ends) return std::nullopt;
  const FileRef log = files.open(filePath(directory, base, kLogSuffix), OpenMode::read);
  if (!endsAsNoted(*log, segment.facts, ends->position, epochs)) return std::nullopt;
  return ResumedScan{snapshot, std::move(producers), std::move(*aborted), *ends};
}

IndexCounts extendIndexes(FileSystem& files, const std::string& directory, const ResumedScan& from,
                          const SegmentFacts& facts, uint32_t intervalBytes) {
  const SegmentFacts& before = from.snapshot.segment.facts;
  IndexBuilder builder(intervalBytes);
  builder.resume(before.maxTimestamp, before.maxTimestampOffset, from.indexEnds.timestamp,
                 before.size - from.indexEnds.position);
  std::vector<OffsetIndexEntry> offsets;
  std::vector<TimeIndexEntry> times;
  const FileRef log = files.open(filePath(directory, facts.base, kLogSuffix), OpenMode::read);
  for (HeaderWalk walk(*log, before.size, facts.size); const auto header = walk.current(); walk.next(*header)) {
    const auto size = static_cast<uint32_t>(header->sizeBytes());
    if (!builder.add(header->lastOffset(), header->maxTimestamp(), walk.position(), size)) continue;
    offsets.push_back(builder.offsetEntry());
    if (builder.hasTime()) times.push_back(builder.timeEntry());
  }
  if (builder.close()) times.push_back(builder.timeEntry());

  const IndexCounts kept = from.snapshot.segment.indexes.value_or(IndexCounts());
  replaceEntriesFrom(files, filePath(directory, facts.base, kOffsetIndexSuffix), kept.offsetEntries, offsets,
                     facts.base);
  replaceEntriesFrom(files, filePath(directory, facts.base, kTimeIndexSuffix), kept.timeEntries, times, facts.base);
  return {.offsetEntries = kept.offsetEntries + offsets.size(),
          .timeEntries = kept.timeEntries + times.size(),
          .maxTimestamp = facts.maxTimestamp,
          .maxTimestampOffset = facts.maxTimestampOffset,
          .sum = kept.sum + sumOfEntries(offsets, facts.base) + sumOfEntries(times, facts.base)};
}

}  // namespace mq::storage
