#include "storage/set_aside.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include <fmt/format.h>

#include "base/crc32c.h"
#include "storage/batch_reader.h"
#include "storage/directory_files.h"
#include "storage/file_names.h"
#include "storage/log_reader.h"
#include "storage/partition_metadata.h"
#include "storage/text_lines.h"

namespace mq::storage {
namespace {

constexpr uint64_t kAsideCopyBytes = 1_MiB, kTornBytesMax = 16_MiB;

std::string setAsideRoot(const std::string& dataDirectory) { return dataDirectory + "/quarantine/truncated"; }

std::vector<DirectoryEntry> segmentsIn(FileSystem& files, const std::string& directory) {
  if (!files.exists(directory)) return {};
  std::vector<DirectoryEntry> entries = files.list(directory);
  std::erase_if(entries, [](const DirectoryEntry& entry) {
    const auto name = parseFileName(entry.name);
    return !name || name->suffix != kLogSuffix;
  });
  return entries;
}

void listTruncated(FileSystem& files, const std::string& root, std::vector<QuarantineEntry>& entries) {
  for (const DirectoryEntry& partition : files.list(root)) {
    if (!partition.isDirectory) continue;
    const std::string directory = root + "/" + partition.name;
    for (const DirectoryEntry& range : files.list(directory)) {
      if (!range.isDirectory || files.list(directory + "/" + range.name).empty()) continue;
      entries.push_back({QuarantineEntry::Kind::truncated, fmt::format("truncated/{}/{}", partition.name, range.name),
                         partition.name});
    }
  }
}

// "t-0.2" is the third directory of t-0.
std::string withoutCopyNumber(const std::string& name) {
  const size_t dot = name.rfind('.');
  return dot != std::string::npos && parseNumber(name.substr(dot + 1), INT32_MAX) ? name.substr(0, dot) : name;
}

// Visits the batches up to the first damage. False: that is no torn write, because it lies below the
// recovery point, or an intact batch may lie behind it.
template <class Visit>
bool readUntilTorn(FileSystem& files, const std::string& path, Offset base, Offset recoveryPoint, Visit visit) {
  const FileRef log = files.open(path, OpenMode::read);
  BatchReader reader(*log, base, {.nextOffset = base});
  while (const std::optional<record::BatchView> batch = reader.next()) visit(*batch);
  const uint64_t validEnd = reader.result().validEnd;
  if (log->size() == validEnd) return true;
  if (reader.result().nextOffset < recoveryPoint || log->size() - validEnd > kTornBytesMax) return false;
  Buffer tail(log->size() - validEnd);
  tail.resize(log->read(validEnd, tail));
  using record::Layout;
  // The checksum does not cover the length, so a last batch with a wrong one is intact.
  if (tail.size() >= Layout::kHeaderBytes &&
      crc32c(Bytes(tail).subspan(Layout::kCrcFrom)) == record::BatchView(tail).crc())
    return false;
  for (Bytes rest = tail; !rest.empty(); rest = rest.subspan(1)) {
    const record::NextBatch next = record::nextBatch(rest);
    if (next.kind == record::NextBatch::Kind::whole && record::BatchView(next.batch).crcOk()) return false;
  }
  return true;
}

// As a crash leaves a copy that had just begun.
bool hasOnlyTornWrite(FileSystem& files, const std::string& directory, Offset recoveryPoint) {
  const std::vector<DirectoryEntry> segments = segmentsIn(files, directory);
  if (segments.size() != 1 || segments.front().size > kTornBytesMax) return false;
  bool hasBatch = false;
  const auto note = [&hasBatch](const record::BatchView&) { hasBatch = true; };
  const std::string& name = segments.front().name;
  return readUntilTorn(files, directory + "/" + name, parseFileName(name)->base, recoveryPoint, note) && !hasBatch;
}

}  // namespace

std::string makeSetAsideDirectory(FileSystem& files, const std::string& dataDirectory, const TopicPartition& name,
                                  OffsetRange offsets) {
  const std::string partition = fmt::format("{}/{}", setAsideRoot(dataDirectory), name);
  const std::string first = fmt::format("{}/{}-{}", partition, offsets.first, offsets.end);
  std::string directory = first;
  for (int n = 1; files.exists(directory) && !files.list(directory).empty(); ++n) {
    directory = fmt::format("{}.{}", first, n);
  }
  files.makeDirectory(directory);
  for (std::string parent = directory; parent.size() > dataDirectory.size();) {
    parent.resize(parent.rfind('/'));
    files.syncDirectory(parent);
  }
  return directory;
}

void copyAside(FileSystem& files, const File& segment, uint64_t from, uint64_t end, const std::string& target) {
  try {
    FileRef copy = files.open(target, OpenMode::create);
    Buffer piece;
    for (uint64_t at = from; at < end; at += piece.size()) {
      piece.resize(std::min(end - at, kAsideCopyBytes));
      piece.resize(segment.read(at, piece));
      if (piece.empty()) break;
      copy->write(at - from, Bytes(piece));
    }
    copy->sync();
    files.syncDirectory(target.substr(0, target.rfind('/')));
  } catch (...) {
    if (files.exists(target)) files.remove(target);
    throw;
  }
}

bool holdsRecords(FileSystem& files, const std::string& directory) {
  return std::ranges::any_of(segmentsIn(files, directory), [](const DirectoryEntry& entry) { return entry.size > 0; });
}

void markSetAside(FileSystem& files, const std::string& directory, OffsetRange synced) {
  if (!holdsRecords(files, directory) || hasOnlyTornWrite(files, directory, synced.end)) return;
  for (const DirectoryEntry& entry : segmentsIn(files, directory))  // the journal no longer covers them
    files.open(directory + "/" + entry.name, OpenMode::read)->sync();
  const FileRef mark = files.open(fmt::format("{}/{}", directory, kSetAsideFile), OpenMode::create);
  try {
    mark->write(0, asBytes(fmt::format("{} {}", synced.first, synced.end)));
  } catch (const kj::Exception& reason) {
    if (!isNoSpace(reason)) throw;  // an empty file marks the directory as well
  }
  mark->sync();
  files.syncDirectory(directory);
}

OffsetRange readSetAsideMark(FileSystem& files, const std::string& directory) {
  const std::string text = files.readFile(fmt::format("{}/{}", directory, kSetAsideFile), 1_KiB);
  const auto offsetIn = [](std::string_view word) { return Offset(parseNumber(word, INT64_MAX).value_or(0)); };
  const size_t space = text.find(' ');
  return {offsetIn(text.substr(0, space)), space == std::string::npos ? Offset(0) : offsetIn(text.substr(space + 1))};
}

void moveSegmentsAside(FileSystem& files, const std::string& dataDirectory, const TopicPartition& name,
                       OffsetRange offsets, bool isAll) {
  const std::string directory = fmt::format("{}/{}", dataDirectory, name);
  const std::vector<DirectoryEntry> segments = segmentsIn(files, directory);
  std::string aside;
  for (size_t i = 0; i < segments.size(); ++i) {
    if (!isAll && (i + 1 == segments.size() || segments[i + 1].name > fileName(offsets.end, kLogSuffix))) break;
    if (aside.empty()) aside = makeSetAsideDirectory(files, dataDirectory, name, offsets);
    files.rename(directory + "/" + segments[i].name, aside + "/" + segments[i].name);
  }
  if (aside.empty()) return;
  files.syncDirectory(aside);
  files.syncDirectory(directory);
}

std::vector<QuarantineEntry> listQuarantine(FileSystem& files, const std::string& dataDirectory) {
  using Kind = QuarantineEntry::Kind;
  std::vector<QuarantineEntry> entries;
  const std::string root = fmt::format("{}/{}", dataDirectory, kQuarantineDirectory);
  if (!files.exists(root)) return entries;
  for (const DirectoryEntry& entry : files.list(root)) {
    if (!entry.isDirectory) continue;
    const std::string path = root + "/" + entry.name;
    if (path == setAsideRoot(dataDirectory)) {
      listTruncated(files, path, entries);
    } else {
      // A deletion that was interrupted leaves the mark.
      const bool isMarked = files.exists(fmt::format("{}/{}", path, kSetAsideFile)) && holdsRecords(files, path);
      entries.push_back({isMarked ? Kind::unassigned : Kind::other, entry.name, withoutCopyNumber(entry.name)});
    }
  }
  return entries;
}

// The batches are read, because the epochs' file may be older than they are. A torn batch was never acknowledged.
std::optional<SetAsideEnd> readSetAsideEnd(FileSystem& files, const std::string& directory) {
  const Result<TopicId> topic = decodePartitionMetadata(readPartitionMetadata(files, directory));
  LogReader reader(files, directory);
  std::vector<const LogFileName*> segments;
  for (const LogFileName& file : reader.files()) {
    if (file.kind == LogFileKind::cut) return std::nullopt;
    if (file.kind == LogFileKind::log && file.size > 0) segments.push_back(&file);
  }
  if (!topic || segments.empty()) return std::nullopt;
  const OffsetRange synced = readSetAsideMark(files, directory);
  const Offset start = std::max(synced.first, segments.front()->base);
  SetAsideEnd end{*topic, start, {kNoLeaderEpoch, start}};
  const auto note = [&end](const record::BatchView& batch) { end.last = {batch.leaderEpoch(), batch.nextOffset()}; };
  // Only the newest segment can be torn. If all of it is, the end lies in the one before it.
  for (const LogFileName* segment : segments | std::views::reverse | std::views::take(2))
    if (end.last.epoch == kNoLeaderEpoch &&
        !readUntilTorn(files, directory + "/" + segment->name, segment->base, synced.end, note))
      return std::nullopt;
  return end.last.epoch != kNoLeaderEpoch ? std::optional(end) : std::nullopt;
}

void BatchRun::add(const record::BatchView& batch) {
  end = batch.nextOffset();
  digest = crc32c(batch.whole().first(record::Layout::kCrcFrom), digest);
  const WallMs time = batch.maxTimestamp();
  newest = time < WallMs(0) ? WallMs(INT64_MAX) : std::max(newest, time);
}

std::vector<BatchRun> readSetAsideRuns(FileSystem& files, const std::string& directory, Offset from) {
  LogReader reader(files, directory);
  std::vector<const LogFileName*> segments;
  for (const LogFileName& file : reader.files()) {
    if (file.kind != LogFileKind::log) continue;
    if (file.base <= from) segments.clear();
    segments.push_back(&file);
  }
  std::vector<BatchRun> runs;
  size_t bytes = kBatchRunBytes;
  const auto add = [&](const record::BatchView& batch) {
    if (batch.nextOffset() <= from) return;
    if (bytes >= kBatchRunBytes) {
      runs.emplace_back();
      bytes = 0;
    }
    runs.back().add(batch);
    bytes += batch.sizeBytes();
  };
  for (const LogFileName* segment : segments)
    if (runs.empty() && !readUntilTorn(files, directory + "/" + segment->name, segment->base, Offset(0), add))
      return {};
  return runs;
}

std::vector<std::string> describeSetAside(FileSystem& files, const std::string& dataDirectory) {
  std::vector<std::string> lines;
  std::string described;
  for (const auto& [kind, name, partition] : listQuarantine(files, dataDirectory)) {
    if (kind == QuarantineEntry::Kind::unassigned) {
      lines.push_back(fmt::format("{}: records that the cluster may lack are kept in {}/{}/{}", partition,
                                  dataDirectory, kQuarantineDirectory, name));
    } else if (kind == QuarantineEntry::Kind::truncated && std::exchange(described, partition) != partition) {
      lines.push_back(fmt::format("{0}: committed records at offsets {1} were truncated and are kept in {2}/{0}",
                                  partition, name.substr(name.rfind('/') + 1), setAsideRoot(dataDirectory)));
    }
  }
  return lines;
}

}  // namespace mq::storage
