#include "storage/producer_replay.h"

#include <map>

#include "storage/append_time.h"
#include "storage/damage.h"
#include "storage/file_names.h"
#include "storage/producer_memory.h"
#include "storage/resumed_scan.h"

namespace mq::storage {

using record::BatchView;

namespace {

// Visits the good batches that begin within `offsets`.
void replayRange(FileSystem& files, const std::string& directory, const SegmentFacts& segment, OffsetRange offsets,
                 LastDamaged& damaged, const std::function<void(const BatchView&)>& visit) {
  const FileRef log = files.open(filePath(directory, segment.base, kLogSuffix), OpenMode::read);
  const auto visitWithin = [&](const BatchView& batch, uint64_t) {
    if (batch.baseOffset() >= offsets.first && batch.baseOffset() < offsets.end) visit(batch);
  };
  SegmentPlace at = placeAt(*log, segment.base, positionBefore(files, directory, *log, segment, offsets.first));
  while (at.position < segment.size && at.offset < offsets.end) {
    const CheckedPiece piece = checkPiece(files, directory, *log, segment, at, 4_MiB, {}, visitWithin);
    for (const Damage& damage : piece.damage) {
      const Offset last = std::max(damage.offsets.first, damage.offsets.end - 1);
      if (damage.offsets.first < offsets.end && last >= offsets.first) damaged = std::min(last, offsets.end - 1);
    }
    at = piece.next;
  }
}

}  // namespace

std::optional<AbortedTransaction> ProducerReplay::add(const BatchView& batch) {
  if (!batch.hasProducerId()) return std::nullopt;
  // Not the batch's timestamp: an early one would let the producer expire, and its retry pass for a new batch.
  const WallMs appended = modified_;
  if (auto data = producerBatchOf(batch)) {
    if (!batch.isLogAppendTime()) data->timestamp = appended;
    data->client = clientOfEarlierBatch(batch.maxTimestamp(), appended);
    producers_.apply(*data);
    return std::nullopt;
  }
  auto marker = batch.isWhole() ? markerOf(batch, workspace_) : std::nullopt;
  if (!marker) return std::nullopt;
  marker->timestamp = appended;
  std::optional<AbortedTransaction> aborted;
  producers_.apply(*marker, &aborted);
  return aborted;
}

WallMs modifiedTimeOf(const DirectoryEntry& entry, WallMs now) {
  return entry.modified >= kCredibleFrom && entry.modified <= now ? entry.modified : now;
}

std::string readSnapshotFile(FileSystem& files, const std::string& path) {
  FileRef file = files.open(path, OpenMode::read);
  uint8_t header[ProducerState::kSnapshotHeaderBytes] = {};
  file->read(0, header);
  const uint64_t size = file->size();
  if (size > ProducerState::snapshotBytesMax(Bytes(header))) return {};
  std::string content(size, '\0');
  content.resize(file->read(0, {reinterpret_cast<uint8_t*>(content.data()), content.size()}));
  return content;
}

std::vector<AbortedTransaction> findAborted(FileSystem& files, const std::string& directory,
                                            const std::vector<SegmentFacts>& earlier, const SegmentFacts& segment,
                                            WallMs now, LastDamaged& damaged) {
  ProducerState producers = rebuildProducers(files, directory, earlier, segment.base, now, damaged);
  std::vector<AbortedTransaction> aborted;
  ProducerReplay replay(producers, now);
  replayRange(files, directory, segment, {segment.base, segment.end}, damaged, [&](const BatchView& batch) {
    if (auto entry = replay.add(batch)) aborted.push_back(*entry);
  });
  return aborted;
}

ProducerState rebuildProducers(FileSystem& files, const std::string& directory,
                               const std::vector<SegmentFacts>& segments, Offset end, WallMs now,
                               LastDamaged& damaged) {
  ProducerState producers;
  if (segments.empty() && end.value() == 0) return producers;
  std::vector<Offset> snapshots;
  std::map<Offset, WallMs> modified;
  for (const DirectoryEntry& entry : files.list(directory)) {
    auto name = parseFileName(entry.name);
    if (name && name->suffix == kLogSuffix) modified[name->base] = modifiedTimeOf(entry, now);
    if (name && name->suffix == kSnapshotSuffix && name->base <= end) snapshots.push_back(name->base);
  }
  Offset from = segments.empty() ? end : segments.front().base;
  for (size_t i = snapshots.size(); i-- > 0;) {
    // An older one knows nothing of what was deleted since: it would hold transactions open whose markers are gone.
    if (snapshots[i] < from) break;
    std::string bytes = readSnapshotFile(files, filePath(directory, snapshots[i], kSnapshotSuffix));
    if (!producers.decodeSnapshot(asBytes(bytes))) continue;
    from = snapshots[i];
    break;
  }
  for (const SegmentFacts& segment : segments) {
    if (segment.end <= from || segment.size == 0 || segment.base >= end) continue;
    ProducerReplay replay(producers, modified.contains(segment.base) ? modified.at(segment.base) : now);
    replayRange(files, directory, segment, {from, end}, damaged, [&](const BatchView& batch) { replay.add(batch); });
  }
  return producers;
}

}  // namespace mq::storage
