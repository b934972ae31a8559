// Checks the indexes of a segment against their checksums, and rebuilds those that are wrong or unreadable. Blocking;
// for a pool.
#pragma once
#include "storage/checksums.h"
#include "storage/segment_scan.h"

namespace mq::storage {

struct SegmentCheck {
  std::string directory;
  SegmentSummary segment;
  uint32_t indexIntervalBytes = 0;
  bool hasBadIndex = false;                // a look-up has found a wrong entry
  bool checksAborted = false;              // the transaction index too
  std::vector<SegmentFacts> earlier = {};  // for that
  Offset start{0};                         // of the log
  WallMs now = kNoTimestamp;
};

struct SegmentFindings {
  IndexCounts indexes;
  std::optional<std::vector<AbortedTransaction>> rebuiltAborted;
};

SegmentFindings checkSegment(FileSystem& files, const SegmentCheck& check);

// The last of the counted entries of the two indexes.
struct IndexEnds {
  uint64_t position = 0;
  WallMs timestamp = kNoTimestamp;
};
// nullopt: the files do not begin with the entries that `counts` describes. It reads nothing of the `.log` file.
std::optional<IndexEnds> matchIndexes(FileSystem& files, const std::string& directory, Offset base,
                                      const IndexCounts& counts);

// What `checksums` says of a segment with known damage, whose own headers may give a wrong end. Null for any other
// segment, and if its indexes differ: compaction may have replaced it with one of the same size.
const SegmentSummary* notedIfDamaged(FileSystem& files, const std::string& directory, const Checksums& checksums,
                                     Offset base, uint64_t size);

}  // namespace mq::storage
