// Damage within a segment: finding it, and whether another replica's batches can take its place. Blocking, for a pool;
// nothing is written here.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "runtime/file.h"
#include "storage/segment_scan.h"

namespace mq::storage {

// Where a batch begins in its segment, and the least base offset that it may have.
struct SegmentPlace {
  uint64_t position = 0;
  Offset offset;
};

struct Damage {
  uint64_t position = 0;  // of the first bad batch
  OffsetRange offsets;    // up to the next batch or, where that cannot be found, to the end of the segment
  std::string problem;
  uint64_t endPosition = 0;  // of the next good batch, or the segment's size
  bool isPresumed = false;   // the segment had damage from here on, and could not be read since the start
};

struct CheckedPiece {
  SegmentPlace next;
  std::vector<Damage> damage;
};

// Checks whole batches from `from` on, about `bytes` of them. `dense`: a gap between offsets is damage.
// After a damaged header, the check goes on at the next batch that the offset index in `directory` names.
CheckedPiece checkPiece(FileSystem& files, const std::string& directory, const File& log, const SegmentFacts& facts,
                        SegmentPlace from, uint64_t bytes, bool dense);

// The batches at the beginning of `copy` that fill the damage exactly: behind them the segment goes on with a good
// batch at the next offset, or ends. Replicas hold the same bytes unless compaction has treated them differently.
struct Patch {
  size_t bytes = 0;
  Offset end;
};
std::optional<Patch> fitPatch(const File& log, const SegmentFacts& facts, const Damage& damage, Bytes copy);

}  // namespace mq::storage
