#include "storage/segment_scan.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/check.h"
#include "base/crc32c.h"
#include "record/records.h"
#include "storage/batch_walk.h"
#include "storage/file_names.h"

namespace mq::storage {

using record::BatchView;

namespace {

constexpr size_t kScanPiece = 256 << 10;
constexpr size_t kIndexFileBytesMax = 64 << 20;  // more than a segment of 2 GiB can need, Kafka's padding included
constexpr size_t kTransactionIndexBytesMax = 64 << 20;
constexpr size_t kZerosKept = 4096;

FileRef openIfThere(FileSystem& system, const std::string& path) {
  return system.exists(path) ? system.open(path, OpenMode::read) : nullptr;
}

template <class Entry>
std::optional<Entry> lastEntryOf(FileSystem& system, const std::string& directory, Offset base,
                                 std::string_view suffix) {
  FileRef file = openIfThere(system, filePath(directory, base, suffix));
  if (file == nullptr || file->size() < Entry::kBytes || file->size() % Entry::kBytes != 0) return std::nullopt;
  return FileEntries<Entry>(file.get(), file->size() / Entry::kBytes, base).at(file->size() / Entry::kBytes - 1);
}

// The whole file; empty if it is missing or larger than any good one.
Buffer readDerived(FileSystem& system, const std::string& path, size_t sizeMax, std::string* problem) {
  FileRef file = openIfThere(system, path);
  if (file == nullptr) return {};
  uint64_t size = file->size();
  if (size > sizeMax) {
    *problem = fmt::format("the file is too large: {} bytes", size);
    return {};
  }
  Buffer bytes(size);
  bytes.resize(file->read(0, bytes));
  return bytes;
}

void writeDerived(FileSystem& system, const std::string& path, Bytes bytes) {
  if (bytes.empty() && !system.exists(path)) return;
  FileRef file = system.open(path, OpenMode::create);
  if (!bytes.empty()) file->write(0, bytes);
  // Not emptied first: ext4 takes that for a file being replaced, and writes it out at close.
  if (file->size() > bytes.size()) file->truncate(bytes.size());
}

// Is `entry` what it says: the batch at its position ends with its offset?
bool agrees(const File& log, const OffsetIndexEntry& entry, uint64_t size) {
  HeaderWalk walk(log, entry.position, size);
  auto header = walk.current();
  return header && header->lastOffset() == entry.offset;
}

// Is there a batch that ends with the entry's offset and has its timestamp? `from` is at or before it.
bool agrees(const File& log, const TimeIndexEntry& entry, uint64_t from, uint64_t size) {
  HeaderWalk walk(log, from, size);
  while (auto header = walk.current()) {
    if (header->lastOffset() >= entry.offset)
      return header->lastOffset() == entry.offset && header->maxTimestamp() == entry.timestamp;
    walk.next(*header);
  }
  return false;
}

uint64_t floorPosition(const std::vector<OffsetIndexEntry>& entries, Offset offset) {
  auto behind = std::ranges::upper_bound(entries, offset, {}, &OffsetIndexEntry::offset);
  return behind == entries.begin() ? 0 : (behind - 1)->position;
}

template <class Entries, class Agrees>
bool sampleAgrees(const Entries& entries, Agrees agrees) {
  return entries.empty() || (agrees(entries.front()) && agrees(entries.back()));
}

struct Entries {
  std::vector<OffsetIndexEntry> offsets;
  std::vector<TimeIndexEntry> times;
};

// Goes on from the entries that are kept: walks the headers from the last of both on, and closes the time index.
IndexCounts complete(FileSystem& system, const std::string& directory, const SegmentFacts& facts,
                     uint32_t intervalBytes, Entries kept, Entries onDisk, std::string problem) {
  IndexBuilder builder(intervalBytes);
  uint64_t from = 0;
  // Every time entry but the closing one was made together with an offset entry: what lies behind the last of those is
  // found again.
  Offset lastIndexed = kept.offsets.empty() ? facts.base - 1 : kept.offsets.back().offset;
  TimeIndexEntry closing{kNoTimestamp, facts.base};
  while (!kept.times.empty() && kept.times.back().offset > lastIndexed) {
    closing = kept.times.back();
    kept.times.pop_back();
  }
  TimeIndexEntry lastTime = kept.times.empty() ? TimeIndexEntry{kNoTimestamp, facts.base} : kept.times.back();
  if (!kept.offsets.empty()) {
    // A time index that is short is seen only by looking at what it may have left out.
    from = floorPosition(kept.offsets, lastTime.timestamp == kNoTimestamp ? facts.base - 1 : lastTime.offset);
  }
  uint64_t resumeAt = kept.offsets.empty() ? 0 : kept.offsets.back().position;
  builder.resume(lastTime.timestamp, lastTime.offset, lastTime.timestamp, 0);

  FileRef log = system.open(filePath(directory, facts.base, kLogSuffix), OpenMode::read);
  HeaderWalk walk(*log, from, facts.size);
  bool timesShort = false;
  while (auto header = walk.current()) {
    if (walk.position() < resumeAt) {
      // Under the entries that are kept: only the largest timestamp is of interest.
      timesShort |= header->maxTimestamp() > builder.maxTimestamp();
      if (timesShort) break;
    } else if (builder.add(header->lastOffset(), header->maxTimestamp(), walk.position(),
                           static_cast<uint32_t>(header->sizeBytes()))) {
      kept.offsets.push_back(builder.offsetEntry());
      if (builder.hasTime()) kept.times.push_back(builder.timeEntry());
    }
    walk.next(*header);
  }
  if (timesShort) {
    if (problem.empty()) problem = "the time index is short";
    return complete(system, directory, facts, intervalBytes, {}, std::move(onDisk), std::move(problem));
  }
  if (walk.broken())
    problem += fmt::format("{}no batch header at {}, entries end there", problem.empty() ? "" : "; ", walk.position());
  // Only damage hides the batch of the closing entry. Retention and look-ups by time still need its timestamp.
  if (closing.timestamp > builder.maxTimestamp())
    builder.resume(closing.timestamp, closing.offset, lastTime.timestamp, 0);
  if (builder.close()) kept.times.push_back(builder.timeEntry());

  IndexCounts counts{kept.offsets.size(), kept.times.size(), builder.maxTimestamp(), builder.maxTimestampOffset(), {}};
  if (problem.empty() && kept.offsets != onDisk.offsets) problem = "the offset index is short";
  if (problem.empty() && kept.times != onDisk.times) problem = "the time index is short";
  if (!problem.empty()) {
    writeDerived(system, filePath(directory, facts.base, kOffsetIndexSuffix), encodeIndex(kept.offsets, facts.base));
    writeDerived(system, filePath(directory, facts.base, kTimeIndexSuffix), encodeIndex(kept.times, facts.base));
  }
  counts.mended = std::move(problem);
  counts.sum = sumOfEntries(kept.offsets, facts.base) + sumOfEntries(kept.times, facts.base);
  return counts;
}

}  // namespace

bool isWhole(FileSystem& system, const std::string& directory, const SegmentFacts& facts) {
  const FileRef log = system.open(filePath(directory, facts.base, kLogSuffix), OpenMode::read);
  const ScanResult scan =
      scanSegment(*log, facts.base, {.nextOffset = facts.base, .sizeMax = facts.size, .withRecords = false});
  return scan.validEnd == facts.size && scan.nextOffset <= facts.end;
}

SegmentFacts inspectSegment(FileSystem& system, const std::string& directory, Offset base, std::string* problem,
                            ScanStop* stop) {
  FileRef log = system.open(filePath(directory, base, kLogSuffix), OpenMode::read);
  uint64_t size = log->size();
  SegmentFacts facts{base, base, 0, kNoTimestamp, base, log->modified()};
  ScanOptions options{.from = 0, .nextOffset = base, .withRecords = false};

  // Only the last entries are looked at: opening thousands of partitions reads a few blocks of each.
  auto lastOffset = lastEntryOf<OffsetIndexEntry>(system, directory, base, kOffsetIndexSuffix);
  auto lastTime = lastEntryOf<TimeIndexEntry>(system, directory, base, kTimeIndexSuffix);
  if (lastOffset && lastTime && lastOffset->position > 0 && lastOffset->position < size && lastOffset->offset > base &&
      lastTime->timestamp >= WallMs(0) && lastTime->offset >= base && agrees(*log, *lastOffset, size)) {
    FileRef index = system.open(filePath(directory, base, kOffsetIndexSuffix), OpenMode::read);
    auto floor = FileEntries<OffsetIndexEntry>(index.get(), index->size() / OffsetIndexEntry::kBytes, base)
                     .lastWhere([&](const OffsetIndexEntry& entry) { return entry.offset <= lastTime->offset; });
    if (agrees(*log, *lastTime, floor ? floor->position : 0, size)) {
      options.from = lastOffset->position;
      options.nextOffset = placeAt(*log, base, options.from).offset;
      facts.maxTimestamp = lastTime->timestamp;
      facts.maxTimestampOffset = lastTime->offset;
    }
  }
  ScanResult scan = scanSegment(*log, base, options);
  facts.end = scan.nextOffset;
  facts.size = scan.validEnd;
  if (scan.maxTimestamp > facts.maxTimestamp) {
    facts.maxTimestamp = scan.maxTimestamp;
    facts.maxTimestampOffset = scan.maxTimestampOffset;
  }
  *problem = std::move(scan.problem);
  if (stop != nullptr) *stop = scan.stop;
  return facts;
}

uint64_t positionBefore(FileSystem& system, const std::string& directory, const File& log, const SegmentFacts& facts,
                        Offset offset) {
  if (offset <= facts.base) return 0;
  const FileRef index = openIfThere(system, filePath(directory, facts.base, kOffsetIndexSuffix));
  if (index == nullptr) return 0;
  const auto floor = FileEntries<OffsetIndexEntry>(index.get(), index->size() / OffsetIndexEntry::kBytes, facts.base)
                         .lastWhere([&](const OffsetIndexEntry& entry) { return entry.offset <= offset; });
  return floor && agrees(log, *floor, facts.size) ? floor->position : 0;
}

bool indexesReachFurther(FileSystem& system, const std::string& directory, const SegmentFacts& facts) {
  const auto isBehind = [&](const auto& entry) { return entry && entry->offset >= facts.end; };
  return isBehind(lastEntryOf<OffsetIndexEntry>(system, directory, facts.base, kOffsetIndexSuffix)) ||
         isBehind(lastEntryOf<TimeIndexEntry>(system, directory, facts.base, kTimeIndexSuffix));
}

bool IndexBuilder::add(Offset lastOffset, WallMs maxTimestamp, uint64_t position, uint32_t size) {
  if (maxTimestamp > maxTimestamp_) {
    maxTimestamp_ = maxTimestamp;
    maxTimestampOffset_ = lastOffset;
  }
  bool makes = bytesSinceEntry_ > intervalBytes_;
  if (makes) {
    offset_ = {lastOffset, position};
    hasTime_ = close();
    bytesSinceEntry_ = 0;
  }
  bytesSinceEntry_ += size;
  return makes;
}

bool IndexBuilder::close() {
  if (maxTimestamp_ <= lastTimeEntry_) return false;
  time_ = {maxTimestamp_, maxTimestampOffset_};
  lastTimeEntry_ = maxTimestamp_;
  return true;
}

void IndexBuilder::resume(WallMs maxTimestamp, Offset maxTimestampOffset, WallMs lastTimeEntry,
                          uint64_t bytesSinceEntry) {
  maxTimestamp_ = maxTimestamp;
  maxTimestampOffset_ = maxTimestampOffset;
  lastTimeEntry_ = lastTimeEntry;
  bytesSinceEntry_ = bytesSinceEntry;
}

IndexCounts checkIndexes(FileSystem& system, const std::string& directory, const SegmentFacts& facts,
                         uint32_t intervalBytes) {
  FileRef log = system.open(filePath(directory, facts.base, kLogSuffix), OpenMode::read);
  std::string problem;
  Buffer offsetBytes =
      readDerived(system, filePath(directory, facts.base, kOffsetIndexSuffix), kIndexFileBytesMax, &problem);
  Buffer timeBytes =
      readDerived(system, filePath(directory, facts.base, kTimeIndexSuffix), kIndexFileBytesMax, &problem);
  auto offsets = decodeOffsetIndex(offsetBytes, facts.base, facts.end, facts.size);
  auto times = decodeTimeIndex(timeBytes, facts.base, facts.end);

  Entries kept;
  if (!problem.empty()) return rebuildIndexes(system, directory, facts, intervalBytes);
  if (!offsets.problem.empty()) problem = "offset index: " + offsets.problem;
  if (!times.problem.empty()) problem += (problem.empty() ? "time index: " : "; time index: ") + times.problem;
  if (problem.empty() && (offsets.zeroPadded || times.zeroPadded)) problem = "zeros after the entries";
  kept.offsets = offsets.entries;
  kept.times = times.entries;
  const bool offsetsAgree =
      sampleAgrees(kept.offsets, [&](const auto& entry) { return agrees(*log, entry, facts.size); });
  const bool timesAgree = sampleAgrees(kept.times, [&](const auto& entry) {
    return agrees(*log, entry, floorPosition(kept.offsets, entry.offset), facts.size);
  });
  // One wrong entry discredits both files, unless a header is damaged: only the entries lead to the batches behind it.
  if (!(offsetsAgree && timesAgree) && isWhole(system, directory, facts)) {
    problem = fmt::format("{} index: entries do not match their batches", offsetsAgree ? "time" : "offset");
    kept = {};
  }
  IndexCounts counts = complete(system, directory, facts, intervalBytes, std::move(kept),
                                {std::move(offsets.entries), std::move(times.entries)}, std::move(problem));
  counts.hadMismatch = !(offsetsAgree && timesAgree);
  return counts;
}

IndexCounts rebuildIndexes(FileSystem& system, const std::string& directory, const SegmentFacts& facts,
                           uint32_t intervalBytes) {
  return complete(system, directory, facts, intervalBytes, {}, {}, "rebuilt");
}

std::optional<size_t> checkTransactionIndex(FileSystem& system, const std::string& directory, const SegmentFacts& facts,
                                            uint32_t* sum) {
  std::string problem;
  Buffer bytes = readDerived(system, filePath(directory, facts.base, kTransactionIndexSuffix),
                             kTransactionIndexBytesMax, &problem);
  if (!problem.empty()) return std::nullopt;
  auto decoded = decodeTransactionIndex(bytes, facts.base, facts.end);
  if (!decoded.problem.empty() || decoded.zeroPadded) return std::nullopt;
  if (sum != nullptr) *sum = sumOf(decoded.entries);
  return decoded.entries.size();
}

std::optional<ProducerMarker> markerOf(const BatchView& batch, record::Workspace& workspace) {
  if (!batch.isControl() || !batch.hasProducerId()) return std::nullopt;
  auto control = record::readControlRecord(batch, workspace);
  if (!control) return std::nullopt;
  if (control->type != record::ControlType::abort && control->type != record::ControlType::commit) return std::nullopt;
  return ProducerMarker{.producer = batch.producerId(),
                        .epoch = batch.producerEpoch(),
                        .coordinatorEpoch = control->coordinatorEpoch,
                        .aborted = control->type == record::ControlType::abort,
                        .offset = batch.lastOffset(),
                        .timestamp = batch.maxTimestamp()};
}

std::optional<ProducerBatch> producerBatchOf(const BatchView& batch) {
  if (batch.isControl() || !batch.hasProducerId()) return std::nullopt;
  return ProducerBatch{.producer = batch.producerId(),
                       .epoch = batch.producerEpoch(),
                       .firstSequence = batch.baseSequence(),
                       .lastSequence = batch.lastSequence(),
                       .firstOffset = batch.baseOffset(),
                       .lastOffset = batch.lastOffset(),
                       .timestamp = batch.maxTimestamp(),
                       .transactional = batch.isTransactional()};
}

void replay(ProducerState& producers, const BatchView& batch, record::Workspace& workspace,
            std::optional<AbortedTransaction>* aborted) {
  if (auto data = producerBatchOf(batch))
    producers.apply(*data);
  else if (auto marker = markerOf(batch, workspace))
    producers.apply(*marker, aborted);
}

std::string keepCutTail(FileSystem& system, const std::string& directory, Offset base, uint64_t from, Offset offset) {
  FileRef log = system.open(filePath(directory, base, kLogSuffix), OpenMode::read);
  Buffer piece(kScanPiece);
  uint64_t end = log->size();
  // Preallocated pages tell nothing; a few zeros may be the end of a record.
  while (end > from) {
    size_t count = std::min<uint64_t>(piece.size(), end - from);
    count = log->read(end - count, MutableBytes(piece.data(), count));
    auto last =
        std::find_if(piece.rbegin() + (piece.size() - count), piece.rend(), [](uint8_t byte) { return byte != 0; });
    size_t zeros = last - (piece.rbegin() + (piece.size() - count));
    end -= zeros;
    if (zeros < count || count == 0) break;
  }
  if (end <= from) return {};
  end = std::min(end + kZerosKept, log->size());

  std::string path = filePath(directory, offset, kCutSuffix);
  for (int n = 1; system.exists(path); ++n) path = filePath(directory, offset, fmt::format("-{}{}", n, kCutSuffix));
  FileRef cut = system.open(path, OpenMode::createNew);
  try {
    for (uint64_t at = from; at < end;) {
      size_t count = log->read(at, MutableBytes(piece.data(), std::min<uint64_t>(piece.size(), end - at)));
      if (count == 0) break;
      cut->write(at - from, Bytes(piece.data(), count));
      at += count;
    }
  } catch (const kj::Exception& reason) {
    if (isNoSpace(reason)) system.remove(path);  // the log still has these bytes, and the disk needs the space
    throw;
  }
  cut->sync();
  system.syncDirectory(directory);
  return path;
}

namespace {
// The log goes last: so an index without its log tells recovery of a loss.
constexpr std::array kSegmentSuffixes = {kOffsetIndexSuffix, kTimeIndexSuffix, kTransactionIndexSuffix, kLogSuffix};
}  // namespace

void markFilesDeleted(FileSystem& system, const std::string& directory, Offset base) {
  for (std::string_view suffix : kSegmentSuffixes) {
    std::string path = filePath(directory, base, suffix);
    try {
      if (system.exists(path)) system.rename(path, path + std::string(kDeletedSuffix));
    } catch (const kj::Exception& reason) {
      if (!isNoSpace(reason)) throw;
      system.remove(path);  // the directory has no room for the longer name
    }
  }
}

void removeFiles(FileSystem& system, const std::string& directory, Offset base, std::string_view suffix) {
  for (std::string_view kind : kSegmentSuffixes) {
    std::string path = filePath(directory, base, kind) + std::string(suffix);
    if (system.exists(path)) system.remove(path);
  }
}

}  // namespace mq::storage
