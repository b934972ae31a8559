#include "storage/segment.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include <fmt/format.h>

#include <kj/debug.h>

#include "base/check.h"
#include "record/records.h"
#include "storage/batch_walk.h"
#include "storage/checked_bytes.h"
#include "storage/file_names.h"

namespace mq::storage {

using record::BatchView;

namespace {

constexpr uint64_t kReserveFrom = 1_MiB;       // smaller segments: not worth a call
constexpr uint64_t kReserveBytesMax = 16_MiB;  // at a time
constexpr uint64_t kLoadBytesMax = 8_MiB;      // on a guess, before the slice is known
constexpr uint64_t kWalkBytes = 64_KiB;        // that the search for its ends reads beside it

Failure brokenAt(const File& log, uint64_t position) {
  return failure(Error::corruptMessage, "{}: expected a batch header at position {}", log.path(), position);
}

Failure damagedAt(const File& log, uint64_t position, std::string_view what) {
  return failure(Error::corruptMessage, "{}: the batch at position {} is damaged: {}", log.path(), position, what);
}

// Places the walk at the index entry, if that is what it says; else at the first batch.
bool startAt(HeaderWalk& walk, const std::optional<OffsetIndexEntry>& entry) {
  if (!entry) {
    walk.moveTo(0);
    return true;
  }
  walk.moveTo(entry->position);
  auto header = walk.current();
  if (header && header->lastOffset() == entry->offset) return true;
  walk.moveTo(0);
  return false;
}

// The one read algorithm, over any source of index entries: floorOffset(offset) is the last entry at or below an
// offset, floorPosition(position) the last at or below a position.
template <class FloorOffset, class FloorPosition>
Result<Slice> readSlice(const File& log, const SegmentFacts& facts, const ReadWish& wish,
                        std::optional<SegmentPlace> hint, FloorOffset floorOffset, FloorPosition floorPosition,
                        bool* badIndex) {
  Slice slice;
  slice.end = facts.end;
  Offset upper = std::min(wish.upper, facts.end);
  HeaderWalk walk(log, 0, facts.size);
  if (hint)
    walk.moveTo(hint->position);
  else if (const auto entry = floorOffset(wish.offset);
           entry && entry->position >= wish.positionMin && !startAt(walk, entry))
    *badIndex = true;
  if (walk.position() < wish.positionMin) walk.moveTo(wish.positionMin);

  auto header = walk.current();
  uint64_t passedBytes = 0;
  Offset passedEnd = facts.base;
  if (hint && hint->position == walk.position())
    passedEnd = hint->offset;
  else if (header && walk.position() > 0)
    passedEnd = std::max(header->baseOffset(), facts.base);
  bool hasOverlapped = false;
  while (header && header->lastOffset() < wish.offset) {
    hasOverlapped = header->baseOffset() < passedEnd;
    passedEnd = header->nextOffset();
    passedBytes = header->sizeBytes();
    walk.next(*header);
    header = walk.current();
  }
  // A gap is believed only behind a sound batch: a damaged one may hold more offsets than it says.
  if (passedBytes > 0 && wish.offset < upper && (!header || header->baseOffset() > wish.offset)) {
    const uint64_t passed = walk.position() - passedBytes;
    if (hasOverlapped) return damagedAt(log, passed, "its offsets overlap earlier ones");
    if (Buffer batch; !loadBatch(log, passed, passedBytes, batch))
      return damagedAt(log, passed, "the checksum is wrong");
  }
  if (!header) {
    if (walk.broken()) return brokenAt(log, walk.position());
    return slice;  // compaction took what there was
  }
  if (header->baseOffset() < passedEnd) return damagedAt(log, walk.position(), "its offsets overlap earlier ones");
  slice.position = walk.position();
  slice.base = header->baseOffset();
  slice.endBefore = passedEnd;
  slice.firstBatchBytes = header->sizeBytes();
  slice.end = header->baseOffset();
  if (header->lastOffset() >= upper) return slice;

  uint64_t bytesLeft = facts.size - slice.position;
  if (upper == facts.end && bytesLeft <= wish.bytesMax) {
    slice.length = bytesLeft;
    slice.end = slice.endOfLast = facts.end;
    return slice;
  }
  if (slice.firstBatchBytes > wish.bytesMax) {
    if (!wish.atLeastOneBatch) return slice;
    slice.length = slice.firstBatchBytes;
    slice.endOfLast = header->nextOffset();
    walk.next(*header);
  } else {
    // On to the last batch boundary that is neither too far nor behind `upper`: by the index first, then by headers.
    uint64_t positionMax = bytesLeft <= wish.bytesMax ? facts.size : slice.position + wish.bytesMax;
    auto entry = floorPosition(positionMax);
    if (entry && entry->offset >= upper) entry = floorOffset(upper - 1);
    if (entry && entry->position > slice.position) {
      uint64_t back = walk.position();
      if (!startAt(walk, entry)) {
        *badIndex = true;
        walk.moveTo(back);
      }
    }
    while ((header = walk.current())) {
      if (header->lastOffset() >= upper || walk.position() + header->sizeBytes() > positionMax) break;
      slice.endOfLast = header->nextOffset();
      walk.next(*header);
    }
    slice.length = walk.position() - slice.position;
  }
  if (slice.length == 0) return brokenAt(log, walk.position());
  header = walk.current();
  // Behind a damaged header nothing is known; what comes before it may be read.
  slice.end = header ? std::max(header->baseOffset(), slice.endOfLast) : walk.broken() ? slice.endOfLast : facts.end;
  if (slice.endOfLast.value() < 0) slice.endOfLast = slice.end;
  return slice;
}

}  // namespace

// --- SegmentView

// An index that the disk refuses is passed over, like a wrong one.
template <class Entry, class Before>
std::optional<Entry> SegmentView::lastWhere(const FileRef& index, size_t count, Before before) try {
  return FileEntries<Entry>(index.get(), count, facts_.base).lastWhere(before);
} catch (const kj::Exception&) {
  badIndex_ = true;
  return std::nullopt;
}

std::optional<OffsetIndexEntry> SegmentView::floorOffset(Offset offset) {
  return lastWhere<OffsetIndexEntry>(offsetIndex_, offsetEntries_,
                                     [&](const auto& entry) { return entry.offset <= offset; });
}

Result<Slice> SegmentView::read(const ReadWish& wish) {
  auto slice = readSlice(
      *log_, facts_, wish, std::nullopt, [&](Offset offset) { return floorOffset(offset); },
      [&](uint64_t position) {
        return lastWhere<OffsetIndexEntry>(offsetIndex_, offsetEntries_,
                                           [&](const auto& entry) { return entry.position <= position; });
      },
      &badIndex_);
  if (slice && slice->firstBatchBytes > 0) slice->file = log_;
  return slice;
}

void SegmentView::loadForTruncation(Offset offset) {
  for (const FileRef& index : {offsetIndex_, timeIndex_})
    if (index != nullptr) loadNow({index, 0, index->size()});
  // Damage shows again when the truncation reads it.
  if (offset > facts_.base) std::ignore = read({.offset = offset - 1, .upper = facts_.end});
  std::ignore = read({.offset = offset, .upper = facts_.end, .bytesMax = 1, .atLeastOneBatch = true});
}

namespace {

// Opens the batch at `position` and calls take(record) for its records until that answers false.
template <class Take>
Result<void> forEachRecord(const File& log, uint64_t position, const BatchView& batch, record::Workspace& workspace,
                           Take take) {
  auto records = record::openRecords(batch, workspace);
  if (!records) return damagedAt(log, position, records.failure().message);
  record::RecordView record;
  while (records->next(record)) {
    if (!take(record)) return {};
  }
  if (!records->ok()) return damagedAt(log, position, records->problem());
  return {};
}

}  // namespace

BatchReader SegmentView::readerAt(uint64_t position, Offset upper) const {
  return BatchReader(*log_, facts_.base,
                     {.from = position,
                      .nextOffset = placeAt(*log_, facts_.base, position).offset,
                      .sizeMax = facts_.size,
                      .dense = rules_.dense,
                      .untilOffset = upper,
                      .epochs = rules_.epochs});
}

Result<std::optional<TimestampOffset>> SegmentView::unlessDamaged(const BatchReader& reader,
                                                                  std::optional<TimestampOffset> found) const {
  const ScanResult& scan = reader.result();
  if (scan.stop != ScanStop::end)
    return failure(Error::corruptMessage, "{}: a batch is damaged {}", log_->path(), scan.problem);
  if (scan.fileSize < facts_.size && scan.validEnd >= scan.fileSize) return brokenAt(*log_, scan.validEnd);
  if (reader.overlapsNext(facts_.end)) return damagedAt(*log_, reader.position(), "its offsets overlap later ones");
  return found;
}

Result<std::optional<TimestampOffset>> SegmentView::findTimestamp(WallMs time, Offset from, Offset upper,
                                                                  uint64_t positionMin) {
  // No record before the entry's batch is as late as its timestamp, which is before `time`.
  auto before =
      lastWhere<TimeIndexEntry>(timeIndex_, timeEntries_, [&](const auto& entry) { return entry.timestamp < time; });
  HeaderWalk walk(*log_, 0, facts_.size);
  if (!startAt(walk, floorOffset(before ? before->offset : facts_.base))) badIndex_ = true;
  if (before) {
    auto header = walk.current();
    while (header && header->lastOffset() < before->offset) {
      walk.next(*header);
      header = walk.current();
    }
    if (!header || header->lastOffset() != before->offset || header->maxTimestamp() != before->timestamp) {
      badIndex_ = true;
      walk.moveTo(0);
    }
  }
  if (from > facts_.base) {
    auto entry = floorOffset(from);
    if (entry && entry->position > walk.position()) {
      uint64_t back = walk.position();
      if (!startAt(walk, entry)) {
        badIndex_ = true;
        walk.moveTo(back);
      }
    }
  }

  BatchReader reader = readerAt(std::max(walk.position(), positionMin), upper);
  record::Workspace workspace;
  std::optional<TimestampOffset> found;
  while (!found) {
    const auto batch = reader.next();
    if (!batch) break;
    if (batch->lastOffset() < from || batch->maxTimestamp() < time) continue;
    auto read = forEachRecord(*log_, reader.position(), *batch, workspace, [&](const record::RecordView& record) {
      if (record.timestamp < time || record.offset < from || record.offset >= upper) return true;
      found = TimestampOffset{record.timestamp, record.offset, batch->leaderEpoch()};
      return false;
    });
    if (!read) return read.failure();
  }
  return unlessDamaged(reader, found);
}

Result<std::optional<TimestampOffset>> SegmentView::findMaxTimestamp(Offset from, Offset upper, uint64_t positionMin) {
  record::Workspace workspace;
  const auto search = [&](uint64_t position, Offset until) -> Result<std::optional<TimestampOffset>> {
    BatchReader reader = readerAt(position, until);
    std::optional<TimestampOffset> best;
    while (const auto batch = reader.next()) {
      // A batch's largest timestamp may be that of a record that compaction removed, so each promising one is opened.
      const bool promising = batch->recordCount() > 0 && (!best || batch->maxTimestamp() > best->timestamp);
      if (batch->lastOffset() < from || !promising) continue;
      auto read = forEachRecord(*log_, reader.position(), *batch, workspace, [&](const record::RecordView& record) {
        if (record.offset >= from && record.offset < upper && (!best || record.timestamp > best->timestamp))
          best = TimestampOffset{record.timestamp, record.offset, batch->leaderEpoch()};
        return true;
      });
      if (!read) return read.failure();
    }
    return unlessDamaged(reader, best);
  };

  if (from <= facts_.base && upper >= facts_.end && facts_.maxTimestamp != kNoTimestamp) {
    HeaderWalk walk(*log_, 0, facts_.size);
    if (!startAt(walk, floorOffset(facts_.maxTimestampOffset))) badIndex_ = true;
    const auto best = search(walk.position(), facts_.maxTimestampOffset + 1);
    if (!best || (*best && (*best)->timestamp == facts_.maxTimestamp)) return best;
  }
  return search(positionMin, upper);
}

// --- Segment

Segment::Segment(SegmentContext& context, const SegmentFacts& facts)
    : context_(context),
      facts_(facts),
      offsetIndex_(facts.base),
      timeIndex_(facts.base),
      transactionIndex_(facts.base),
      builder_(context.indexIntervalBytes) {
  MQ_CHECK(facts.end >= facts.base, facts.base, facts.end);
  if (facts.size == 0) indexesChecked_ = transactionsChecked_ = true;
}

Segment::~Segment() = default;

std::unique_ptr<Segment> Segment::create(SegmentContext& context, Offset base) {
  auto segment =
      std::make_unique<Segment>(context, SegmentFacts{.base = base, .end = base, .maxTimestampOffset = base});
  context.files.get().use(segment->logSlot_, OpenMode::createNew, [&] { return segment->path(); });
  return segment;
}

std::string Segment::path() const { return filePath(context_.directory, facts_.base, kLogSuffix); }

FileRef Segment::logFile() {
  if (tail_) return tail_;
  return context_.files.get().use(logSlot_, OpenMode::readWrite, [&] { return path(); });
}

FileRef Segment::indexFile(FileCache::Slot& slot, std::string_view suffix, size_t written) {
  if (written == 0) return nullptr;
  return context_.files.get().use(slot, OpenMode::create,
                                  [&] { return filePath(context_.directory, facts_.base, suffix); });
}

void Segment::resumeIndexes() {
  if (resumed_) return;
  MQ_CHECK(indexesChecked_, facts_.base);
  FileRef times = indexFile(timeSlot_, kTimeIndexSuffix, timeIndex_.written());
  FileRef offsets = indexFile(offsetSlot_, kOffsetIndexSuffix, offsetIndex_.written());
  try {
    auto lastTime = timeIndex_.last(times.get());
    auto lastOffset = offsetIndex_.last(offsets.get());
    builder_.resume(facts_.maxTimestamp, facts_.maxTimestampOffset, lastTime ? lastTime->timestamp : kNoTimestamp,
                    facts_.size - (lastOffset ? lastOffset->position : 0));
    resumed_ = true;
  } catch (const kj::Exception&) {
    forgetIndexes();  // their check meets the error too, and reports it
  }
}

template <class Entry>
void Segment::addEntry(IndexFile<Entry>& index, const Entry& entry) {
  index.append(entry);
  indexSum_ += sumOfEntry(entry, facts_.base);
}

// A write to a part of a page reads that page first.
std::vector<ColdRange> Segment::coldEnds(bool maySeal) {
  std::vector<ColdRange> cold;
  const auto probe = [&](const FileRef& file, uint64_t size) {
    uint8_t byte[1];
    const uint64_t length = std::min<uint64_t>(size, TimeIndexEntry::kBytes);
    if (size > 0 && file->readCached(size - 1, byte) == 0) cold.push_back({file, size - length, length});
  };
  if (unsynced_ == nullptr && facts_.size > 0) probe(logFile(), facts_.size);
  const bool isFlushNear = offsetIndex_.pending() + 8 >= OffsetIndex::kPendingMax;
  if (resumed_ && !isFlushNear && !maySeal) return cold;
  probe(indexFile(offsetSlot_, kOffsetIndexSuffix, offsetIndex_.written()),
        offsetIndex_.written() * OffsetIndexEntry::kBytes);
  probe(indexFile(timeSlot_, kTimeIndexSuffix, timeIndex_.written()), timeIndex_.written() * TimeIndexEntry::kBytes);
  return cold;
}

bool Segment::fits(uint64_t bytes, Offset last) const {
  return facts_.size + bytes <= INT32_MAX && last - facts_.base <= INT32_MAX;
}

// Fresh blocks, allocated a page at a time, are a fourth of what a write costs. A segment that shows that it grows gets
// them in advance: a fourth of its size or one tail, so that many partitions do not fill a disk with unused blocks.
bool Segment::reserve(uint64_t bytes) {
  const uint64_t end = facts_.size + bytes;
  if (end > reserved_ && facts_.size >= reservesFrom_ && context_.reservesAhead) {
    const uint64_t ahead = std::clamp(facts_.size / 4, TailFile::kBytesMin, kReserveBytesMax);
    if (logFile()->reserve(end + ahead))
      reserved_ = end + ahead;
    else
      reservesFrom_ = end + TailFile::kBytesMin;
  }
  return end <= reserved_;
}

bool Segment::beginTail(uint64_t capacity, std::shared_ptr<TailMemory> memory) {
  MQ_CHECK(tail_ == nullptr, facts_.base);
  if (!reserve(capacity)) return false;
  tail_ = std::make_shared<TailFile>(logFile(), facts_.size, capacity, std::move(memory));
  return true;
}

void Segment::endTail() {
  if (tail_ == nullptr) return;
  tail_->writeOut();
  if (unsynced_ != nullptr) unsynced_ = tail_->file();
  tail_ = nullptr;
}

void Segment::append(std::span<const Bytes> pieces, std::span<const BatchMark> batches) {
  if (indexesChecked_) resumeIndexes();
  builder_.setInterval(context_.indexIntervalBytes);
  uint64_t bytes = 0, marked = 0;
  for (Bytes piece : pieces) bytes += piece.size();
  Offset last = facts_.end - 1;
  for (const BatchMark& batch : batches) {
    MQ_CHECK(batch.last > last, facts_.base, batch.last, last);
    last = batch.last;
    marked += batch.size;
  }
  MQ_CHECK(bytes == marked, bytes, marked);
  MQ_CHECK(fits(bytes, last), facts_.base, facts_.size, bytes, last);

  FileRef file = logFile();
  unsynced_ = file;
  facts_.modified = kNoTimestamp;
  if (facts_.size >= kReserveFrom) reserve(bytes);
  try {
    file->write(facts_.size, pieces);
  } catch (...) {
    // Whatever came through is not ours. If even this fails the next append overwrites it, and recovery would cut it.
    try {
      reserved_ = 0;
      file->truncate(facts_.size);
    } catch (const kj::Exception&) {
    }
    throw;
  }
  for (const BatchMark& batch : batches) {
    if (indexesChecked_ && builder_.add(batch.last, batch.maxTimestamp, facts_.size, batch.size)) {
      addEntry(offsetIndex_, builder_.offsetEntry());
      if (builder_.hasTime()) addEntry(timeIndex_, builder_.timeEntry());
    }
    if (batch.maxTimestamp > facts_.maxTimestamp) {
      facts_.maxTimestamp = batch.maxTimestamp;
      facts_.maxTimestampOffset = batch.last;
    }
    facts_.size += batch.size;
    facts_.end = batch.last + 1;
  }
  if (!offsetIndex_.shouldFlush()) return;
  try {
    flushIndexes();
  } catch (const kj::Exception& reason) {
    if (!isNoSpace(reason)) throw;  // else the batches are written, and the entries wait for the next flush
  }
}

void Segment::noteAborted(const AbortedTransaction& aborted) {
  MQ_CHECK(transactionsChecked_, facts_.base);
  transactionIndex_.append(aborted);
  abortedSum_ += sumOf({aborted});
}

void Segment::flushIndexes() {
  auto flush = [&](auto& index, FileCache::Slot& slot, std::string_view suffix) {
    if (index.pending() > 0) index.flush(*indexFile(slot, suffix, index.count()));
  };
  flush(offsetIndex_, offsetSlot_, kOffsetIndexSuffix);
  flush(timeIndex_, timeSlot_, kTimeIndexSuffix);
  flush(transactionIndex_, transactionSlot_, kTransactionIndexSuffix);
}

void Segment::seal() {
  endTail();
  if (indexesChecked_) resumeIndexes();
  if (indexesChecked_ && builder_.close()) addEntry(timeIndex_, builder_.timeEntry());
  flushIndexes();
  // There also without entries: Kafka's tools open both indexes of a segment together, and a missing transaction index
  // means that somebody took it away.
  indexFile(offsetSlot_, kOffsetIndexSuffix, 1);
  indexFile(timeSlot_, kTimeIndexSuffix, 1);
  indexFile(transactionSlot_, kTransactionIndexSuffix, 1);
  FileRef file = logFile();
  // Only if there is something to give back: cutting changes the file's time, from which its age is told.
  if (reserved_ > facts_.size || file->size() > facts_.size) file->truncate(facts_.size);
  reserved_ = 0;
  facts_.modified = file->modified();
  close();
}

void Segment::truncate(uint64_t position, Offset end) {
  MQ_CHECK(position <= facts_.size && end >= facts_.base && end <= facts_.end, position, facts_.size, end, facts_.end);
  endTail();
  // Every file is opened first, so that a shortage of descriptors changes nothing.
  FileRef file = logFile();
  FileRef transactions = indexFile(transactionSlot_, kTransactionIndexSuffix, transactionIndex_.written());
  FileRef offsets = indexFile(offsetSlot_, kOffsetIndexSuffix, offsetIndex_.written());
  FileRef times = indexFile(timeSlot_, kTimeIndexSuffix, timeIndex_.written());
  unsynced_ = file;
  file->truncate(position);
  reserved_ = reservesFrom_ = 0;
  facts_.size = position;
  facts_.end = end;
  facts_.modified = kNoTimestamp;
  forgetReaders();
  if (transactionsChecked_) {
    const auto stays = [&](const AbortedTransaction& entry) { return entry.last < end; };
    abortedSum_ -= transactionIndex_.truncate(transactions.get(), stays);
  }
  if (!indexesChecked_) {
    facts_.maxTimestamp = kNoTimestamp;
    return;
  }
  indexSum_ -=
      offsetIndex_.truncate(offsets.get(), [&](const OffsetIndexEntry& entry) { return entry.position < position; });
  indexSum_ -= timeIndex_.truncate(times.get(), [&](const TimeIndexEntry& entry) { return entry.offset < end; });
  auto lastOffset = offsetIndex_.last(offsets.get());
  auto lastTime = timeIndex_.last(times.get());

  // Entries cover all up to the last offset entry; what came behind it is found by its headers.
  facts_.maxTimestamp = lastTime ? lastTime->timestamp : kNoTimestamp;
  facts_.maxTimestampOffset = lastTime ? lastTime->offset : facts_.base;
  HeaderWalk walk(*file, lastOffset ? lastOffset->position : 0, facts_.size);
  while (auto header = walk.current()) {
    if (header->maxTimestamp() > facts_.maxTimestamp) {
      facts_.maxTimestamp = header->maxTimestamp();
      facts_.maxTimestampOffset = header->lastOffset();
    }
    walk.next(*header);
  }
  resumed_ = false;
  resumeIndexes();
}

void Segment::synced(uint64_t size) {
  if (size == facts_.size) unsynced_ = nullptr;
}

// --- reading

Result<Slice> Segment::read(const ReadWish& wish, Disk disk) {
  try {
    return find(wish, disk);
  } catch (ColdRange& cold) {
    return Slice{.cold = std::move(cold)};
  }
}

Result<Slice> Segment::find(const ReadWish& wish, Disk disk) {
  std::optional<SegmentPlace> hint;
  if (wish.offset <= facts_.base) hint = {0, facts_.base};
  for (const Hint& known : hints_) {
    if (wish.offset >= known.first && wish.offset <= known.last) hint = {known.position, known.first};
  }
  FileRef log = logFile();
  const CachedFile cached(log, facts_.size, 0, std::min(wish.bytesMax, kLoadBytesMax) + kWalkBytes);
  SegmentFacts sound = facts_;
  if (wish.damage) {
    sound.size = wish.damage->position;
    sound.end = wish.damage->offset;
  }
  bool badIndex = false;
  KJ_DEFER(if (badIndex) forgetIndexes());
  FileRef index;  // opened when a look-up needs it
  auto lastWhere = [&](auto isWanted) -> std::optional<OffsetIndexEntry> {
    const auto before = [&](const OffsetIndexEntry& entry) {
      return (!wish.damage || entry.position < sound.size) && isWanted(entry);
    };
    try {
      if (index == nullptr) index = indexFile(offsetSlot_, kOffsetIndexSuffix, offsetIndex_.written());
      if (index == nullptr || disk == Disk::await) return offsetIndex_.lastWhere(index.get(), before);
      const uint64_t bytes = offsetIndex_.written() * OffsetIndexEntry::kBytes;
      const CachedFile cachedIndex(index, bytes, bytes, bytes);
      return offsetIndex_.lastWhere(&cachedIndex, before);
    } catch (const kj::Exception& reason) {
      if (isNoSpace(reason)) throw;
      badIndex = true;  // its check meets the error too, and reports it
      return std::nullopt;
    }
  };
  // The batches up to there are read anyway, so their headers cost less than the load of an index.
  auto floorPosition = [&](uint64_t position) -> std::optional<OffsetIndexEntry> {
    try {
      return lastWhere([&](const auto& entry) { return entry.position <= position; });
    } catch (const ColdRange&) {
      if (wish.bytesMax > kLoadBytesMax) throw;
      return std::nullopt;
    }
  };
  auto slice = readSlice(
      disk == Disk::avoid ? cached : std::as_const(*log), sound, wish, hint,
      [&](Offset offset) { return lastWhere([&](const auto& entry) { return entry.offset <= offset; }); },
      floorPosition, &badIndex);
  if (!slice) return slice;
  if (disk == Disk::avoid) cached.probe(slice->position, slice->length);
  // A slow reader of older bytes must not hold the tail's memory.
  if (tail_ && tail_->frontOf(slice->position, slice->length).onDisk == slice->length) log = tail_->file();
  if (slice->firstBatchBytes > 0) slice->file = std::move(log);
  return slice;
}

void Segment::noteServed(const Slice& checked) {
  hints_[nextHint_] = {checked.endOfLast, checked.end, checked.position + checked.length};
  nextHint_ = (nextHint_ + 1) % hints_.size();
}

void Segment::forgetReaders() {
  hints_ = {};
  version_ = ++context_.lastVersion;
}

Result<uint64_t> Segment::positionOf(Offset offset) {
  if (offset >= facts_.end) return facts_.size;
  auto slice = read({.offset = offset, .upper = offset});
  if (!slice) return slice.failure();
  return slice->firstBatchBytes > 0 ? slice->position : facts_.size;
}

SegmentView Segment::view(BatchRules rules) {
  flushIndexes();
  SegmentView view;
  view.rules_ = std::move(rules);
  view.facts_ = facts_;
  view.log_ = logFile();
  if (!indexesChecked_) {
    view.facts_.maxTimestamp = kNoTimestamp;  // perhaps not of all batches
  } else {
    view.offsetIndex_ = indexFile(offsetSlot_, kOffsetIndexSuffix, offsetIndex_.written());
    view.timeIndex_ = indexFile(timeSlot_, kTimeIndexSuffix, timeIndex_.written());
    view.offsetEntries_ = offsetIndex_.written();
    view.timeEntries_ = timeIndex_.written();
  }
  return view;
}

bool Segment::collectAborted(Offset first, Offset end, std::vector<AbortedTransaction>& into, Disk disk, Instant now) {
  MQ_CHECK(transactionsChecked_, facts_.base);
  bool complete = false;
  if (transactionIndex_.count() == 0) return false;
  FileRef file = indexFile(transactionSlot_, kTransactionIndexSuffix, transactionIndex_.written());
  const uint64_t bytes = transactionIndex_.written() * AbortedTransaction::kBytes;
  const CachedFile cached(file, bytes, bytes, bytes);
  const File* source = disk == Disk::avoid ? static_cast<const File*>(&cached) : file.get();
  // Only a large file is believed for a while. If a read below finds it evicted, that ends here.
  Instant checkedUntil = std::exchange(abortedCheckedUntil_, Instant());
  if (file && (bytes <= kDirectAlignment || disk == Disk::await || now >= checkedUntil || file->size() < bytes)) {
    if (transactionIndex_.sum(*source) != abortedSum_)
      throw KJ_EXCEPTION(FAILED, kj::str(file->path().c_str(), " does not match its checksum, and is rebuilt"));
    checkedUntil = now + CheckedBytes::kBelievedFor;
  }
  transactionIndex_.visitAfter(
      source, [&](const AbortedTransaction& entry) { return entry.last < first; },
      [&](const AbortedTransaction& entry) {
        if (entry.overlaps(first, end)) into.push_back(entry);
        complete = entry.lastStable >= end;
        return !complete;
      });
  abortedCheckedUntil_ = checkedUntil;
  return complete;
}

// --- derived files

SegmentSummary Segment::summary() const {
  SegmentSummary summary{facts_, abortedCount(), abortedSum_};
  if (indexesChecked_)
    summary.indexes = IndexCounts{
        offsetIndex_.count(), timeIndex_.count(), facts_.maxTimestamp, facts_.maxTimestampOffset, {}, indexSum_};
  return summary;
}

void Segment::adoptIndexes(const IndexCounts& counts) {
  indexSum_ = counts.sum;
  offsetSlot_.close();
  timeSlot_.close();
  offsetIndex_ = OffsetIndex(facts_.base, counts.offsetEntries);
  timeIndex_ = TimeIndex(facts_.base, counts.timeEntries);
  // What was appended while the files were checked may be later.
  if (counts.maxTimestamp >= facts_.maxTimestamp) {
    facts_.maxTimestamp = counts.maxTimestamp;
    facts_.maxTimestampOffset = counts.maxTimestampOffset;
  }
  indexesChecked_ = true;
  badIndex_ = resumed_ = false;
}

void Segment::adoptTransactions(size_t count, uint32_t sum) {
  abortedSum_ = sum;
  transactionSlot_.close();
  transactionIndex_ = TransactionIndex(facts_.base, count);
  transactionsChecked_ = true;
}

// The files are not believed any more; look-ups walk until checkIndexes() made them good.
void Segment::forgetIndexes() {
  offsetIndex_ = OffsetIndex(facts_.base);
  timeIndex_ = TimeIndex(facts_.base);
  indexesChecked_ = resumed_ = false;
  badIndex_ = true;
}

// --- the end

void Segment::close() {
  logSlot_.close();
  offsetSlot_.close();
  timeSlot_.close();
  transactionSlot_.close();
}

void Segment::dropFiles() {
  close();
  forgetReaders();
  unsynced_ = tail_ = nullptr;
  reserved_ = 0;
}

void Segment::markDeleted() {
  close();
  markFilesDeleted(context_.files.get().fileSystem(), context_.directory, facts_.base);
}

}  // namespace mq::storage
