// Damage within a segment: finding it, and whether another replica's batches can take its place. Blocking, for a pool;
// nothing is written here.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "runtime/file.h"
#include "storage/segment_scan.h"

namespace mq::storage {

struct Damage {
  uint64_t position = 0;  // of the first bad batch
  OffsetRange offsets;    // up to the next batch or, where that cannot be found, to the end of the segment
  std::string problem;
  uint64_t endPosition = 0;  // of the next good batch, or the segment's size
};

struct CheckedPiece {
  SegmentPlace next;
  std::vector<Damage> damage;
  // Two batches in a row have lower epochs than earlier ones. One fault cannot cause that, so they were stored like
  // this.
  bool epochsFall = false;
};

// Checks whole batches from `from` on, about `bytes` of them. `visit` gets the good ones, without their records.
CheckedPiece checkPiece(FileSystem& files, const std::string& directory, const File& log, const SegmentFacts& facts,
                        SegmentPlace from, uint64_t bytes, const BatchRules& rules, const BatchVisitor& visit = {});

// The next good batch. After a damaged header, that is the next one that the offset index in `directory` names.
SegmentPlace behindDamage(FileSystem& files, const std::string& directory, const File& log, const SegmentFacts& facts,
                          SegmentPlace bad);

// Where a batch with a wrong checksum ends, if it cannot have been part of a transaction. One fault does not both hide
// the flag of that and damage another field, except by zeros, which reach the count of records.
std::optional<SegmentPlace> endOfPlainBatch(const File& log, uint64_t position);

// The batches at the beginning of `copy` that fill the damage exactly: behind them the segment goes on with a good
// batch at the next offset, or ends. Replicas hold the same bytes unless compaction has treated them differently.
struct Patch {
  size_t bytes = 0;
  Offset end;
};
std::optional<Patch> fitPatch(const File& log, const SegmentFacts& facts, const Damage& damage, Bytes copy,
                              std::span<const EpochStart> epochs);

}  // namespace mq::storage
