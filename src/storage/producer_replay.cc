#include "storage/producer_replay.h"

#include <map>

#include "storage/append_time.h"
#include "storage/file_names.h"
#include "storage/producer_memory.h"
#include "storage/resumed_scan.h"

namespace mq::storage {

using record::BatchView;

std::optional<AbortedTransaction> ProducerReplay::add(const BatchView& batch, uint64_t position) {
  constexpr size_t kControlBatchBytesMax = 64_KiB;
  if (!batch.hasProducerId()) return std::nullopt;
  // Not the batch's timestamp: an early one would let the producer expire, and its retry pass for a new batch.
  const WallMs appended = modified_;
  if (auto data = producerBatchOf(batch)) {
    if (!batch.isLogAppendTime()) data->timestamp = appended;
    data->client = clientOfEarlierBatch(batch.maxTimestamp(), appended);
    producers_.apply(*data);
    return std::nullopt;
  }
  if (batch.sizeBytes() > kControlBatchBytesMax) return std::nullopt;
  Buffer whole(batch.sizeBytes());
  if (log_.read(position, whole) < whole.size()) return std::nullopt;
  if (damaged_ != nullptr && !BatchView(whole).crcOk()) *damaged_ = batch.baseOffset();
  auto marker = markerOf(BatchView(whole), workspace_);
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
                                            WallMs now, DamagedMarker& damaged) {
  ProducerState producers = rebuildProducers(files, directory, earlier, segment.base, now, &damaged);
  std::vector<AbortedTransaction> aborted;
  const FileRef log = files.open(filePath(directory, segment.base, kLogSuffix), OpenMode::read);
  ProducerReplay replay(producers, *log, now, &damaged);
  scanSegment(*log, segment.base, {.nextOffset = segment.base, .sizeMax = segment.size, .checkCrc = false},
              [&](const BatchView& batch, uint64_t position) {
                if (auto entry = replay.add(batch, position)) aborted.push_back(*entry);
              });
  return aborted;
}

ProducerState rebuildProducers(FileSystem& files, const std::string& directory,
                               const std::vector<SegmentFacts>& segments, Offset end, WallMs now,
                               DamagedMarker* damaged) {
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
    FileRef log = files.open(filePath(directory, segment.base, kLogSuffix), OpenMode::read);
    ProducerReplay replay(producers, *log, modified.contains(segment.base) ? modified.at(segment.base) : now, damaged);
    const uint64_t position = positionBefore(files, directory, *log, segment, from);
    scanSegment(*log, segment.base,
                {.from = position, .nextOffset = segment.base, .sizeMax = segment.size, .checkCrc = false},
                [&](const BatchView& batch, uint64_t position) {
                  if (batch.baseOffset() >= from && batch.baseOffset() < end) replay.add(batch, position);
                });
  }
  return producers;
}

}  // namespace mq::storage
