#include "storage/segment_check.h"

#include <algorithm>

#include <kj/debug.h>

#include "runtime/shortage.h"
#include "runtime/tasks.h"
#include "storage/cold_range.h"
#include "storage/file_names.h"
#include "storage/producer_replay.h"

namespace mq::storage {
namespace {

IndexCounts checkOrRebuildIndexes(FileSystem& files, const SegmentCheck& check) {
  const SegmentFacts& facts = check.segment.facts;
  const std::optional<IndexCounts>& known = check.segment.indexes;
  if (known && matchIndexes(files, check.directory, facts.base, *known)) return *known;
  // A rebuilt index would end at a damaged header, and the batches behind it could not be read.
  if (!(known || check.hasBadIndex) || !isWhole(files, check.directory, facts))
    return checkIndexes(files, check.directory, facts, check.indexIntervalBytes);
  IndexCounts counts = rebuildIndexes(files, check.directory, facts, check.indexIntervalBytes);
  counts.mended = known ? "they do not match their checksum" : "an entry does not match its batch";
  return counts;
}

SegmentFindings checkOrRebuild(FileSystem& files, const SegmentCheck& check) {
  const SegmentSummary& segment = check.segment;
  SegmentFindings found{checkOrRebuildIndexes(files, check), std::nullopt};
  if (!check.checksAborted) return found;
  uint32_t sum = 0;
  if (checkTransactionIndex(files, check.directory, segment.facts, &sum) == segment.aborted &&
      sum == segment.abortedSum)
    return found;
  // It rightly has fewer entries once compaction has removed the records of an aborted transaction.
  LastDamaged damaged;
  found.rebuiltAborted = findAborted(files, check.directory, check.earlier, segment.facts, check.now, damaged);
  const std::string path = filePath(check.directory, segment.facts.base, kTransactionIndexSuffix);
  KJ_REQUIRE(damaged < check.start, "this index cannot be rebuilt, because a segment is damaged too", path.c_str());
  files.replaceFile(path, asText(encodeIndex(*found.rebuiltAborted)));
  return found;
}

// A new file gets other sectors. False: the disk reads all the indexes.
bool removeUnreadableIndexes(FileSystem& files, const SegmentCheck& check) {
  bool hasRemoved = false;
  for (const std::string_view suffix : {kOffsetIndexSuffix, kTimeIndexSuffix, kTransactionIndexSuffix}) {
    const std::string path = filePath(check.directory, check.segment.facts.base, suffix);
    if ((suffix == kTransactionIndexSuffix && !check.checksAborted) || !files.exists(path)) continue;
    try {
      const FileRef file = files.open(path, OpenMode::read);
      loadNow({file, 0, file->size()});
    } catch (const kj::Exception& reason) {
      if (isShortage(reason)) throw;
      files.remove(path);
      hasRemoved = true;
    }
  }
  return hasRemoved;
}

}  // namespace

std::optional<IndexEnds> matchIndexes(FileSystem& files, const std::string& directory, Offset base,
                                      const IndexCounts& counts) {
  const auto offsets = readFirstEntries<OffsetIndexEntry>(files, filePath(directory, base, kOffsetIndexSuffix),
                                                          counts.offsetEntries, base);
  const auto times =
      readFirstEntries<TimeIndexEntry>(files, filePath(directory, base, kTimeIndexSuffix), counts.timeEntries, base);
  if (!offsets || !times || sumOfEntries(*offsets, base) + sumOfEntries(*times, base) != counts.sum)
    return std::nullopt;
  return IndexEnds{offsets->empty() ? 0 : offsets->back().position,
                   times->empty() ? kNoTimestamp : times->back().timestamp};
}

const SegmentSummary* notedIfDamaged(FileSystem& files, const std::string& directory, const Checksums& checksums,
                                     Offset base, uint64_t size) {
  const SegmentSummary* noted = checksums.find(base, size);
  if (noted == nullptr || !noted->indexes) return nullptr;
  const auto isInside = [&](Offset at) { return at >= base && at < noted->facts.end; };
  const bool isDamaged = std::ranges::any_of(checksums.damaged, isInside);
  return isDamaged && matchIndexes(files, directory, base, *noted->indexes) ? noted : nullptr;
}

SegmentFindings checkSegment(FileSystem& files, const SegmentCheck& check) try {
  return checkOrRebuild(files, check);
} catch (const kj::Exception& reason) {
  if (isNoSpace(reason) || !removeUnreadableIndexes(files, check)) throw;
  SegmentFindings found = checkOrRebuild(files, check);
  found.indexes.mended = describe(reason);
  return found;
}

}  // namespace mq::storage
