// The file `checksums` of a partition. It vouches for the files beside the segments, whose formats are Kafka's and have
// no checksum.
//
//   gaps OFFSET                         what the file `compacted` says
//   epochs CRC                          of leader-epoch-checkpoint
//   segment BASE BYTES TIMESTAMP SUM    its largest timestamp, and the sum of its aborted transactions
//   crc HEX                             of the lines above
//
// The file is not synced, and older releases do not update it. So it may be missing or out of date, and a difference
// only makes the recovery read the segment, which decides.
#pragma once
#include <map>
#include <optional>
#include <string>

#include "storage/segment_scan.h"

namespace mq::storage {

struct Checksums {
  struct OfSegment {
    uint64_t bytes = 0;
    WallMs maxTimestamp = kNoTimestamp;
    uint32_t aborted = 0;  // see sumOf()
    bool operator==(const OfSegment&) const = default;
  };
  Offset gapsEnd{0};
  std::optional<uint32_t> epochs;
  std::map<Offset, OfSegment> segments;  // by base

  void add(const SegmentFacts& facts, uint32_t abortedSum);
  const OfSegment* find(const SegmentFacts& facts) const;  // null unless it was noted with this size
  bool operator==(const Checksums&) const = default;
};

Checksums readChecksums(FileSystem& files, const std::string& directory);  // empty if the file is missing or damaged
// Takes `gapsEnd` from its own file. Without space or descriptors it does nothing.
void writeChecksums(FileSystem& files, const std::string& directory, const Checksums& checksums);

}  // namespace mq::storage
