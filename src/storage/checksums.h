// The file `checksums` of a partition. It vouches for the files beside the segments, whose formats are Kafka's and have
// no checksum. It also describes the segments, so that a start need not read them.
//
//   gaps OFFSET            what the file `compacted` says
//   epochs CRC             of leader-epoch-checkpoint
//   epoch EPOCH START      the epochs of the active segment, which the checkpoint may still lack
//   unconfirmed FIRST END EPOCH CRC    the last batch, until the leader has confirmed it
//   epochs-fall            a batch was stored with a lower leader epoch than an earlier one, so epochs are not checked
//   scrub NUMBER OFFSET    where the scrubber was; on a shard, the log with the highest number tells
//   damaged OFFSET         of known damage; a start checks that whole segment
//   segment SUMMARY
//   snapshot CRC SUMMARY   a producer snapshot, and its segment as it was then
//   crc HEX                of the lines above
//
// A SUMMARY has the base and end offsets, the size, the largest timestamp and its offset, the time of the file, the
// count and sum of the aborted transactions and, if known, the counts of offset and time index entries and their sum.
//
// The file is synced only for damage and aborted transactions, and older releases do not update it. So it may be
// missing or out of date, and a difference only makes the recovery read the segment, which decides.
#pragma once
#include <map>
#include <optional>
#include <string>

#include "storage/segment_scan.h"

namespace mq::storage {

struct ScrubPosition {
  int64_t number = 0;  // 0: none
  Offset after{-1};    // the base of the segment that was done
};

struct Checksums {
  struct OfSnapshot {
    uint32_t sum = 0;
    SegmentSummary segment;
  };
  Offset gapsEnd{0};
  std::optional<uint32_t> epochs;
  std::vector<EpochStart> activeEpochs = {};
  std::optional<LastBatch> unconfirmed = {};
  bool epochsFall = false;
  ScrubPosition scrub = {};
  std::vector<Offset> damaged = {};
  std::vector<OfSnapshot> snapshots = {};          // the newest last
  std::map<Offset, SegmentSummary> segments = {};  // by base

  void add(const SegmentSummary& segment);
  const SegmentSummary* find(Offset base, uint64_t size) const;  // null unless it was noted with this size
  std::string encode() const;
  static Checksums decode(std::string_view text);  // empty if the text is damaged
};

Checksums readChecksums(FileSystem& files, const std::string& directory);
// Takes `gapsEnd` from its own file. Without space or descriptors it does nothing.
void writeChecksums(FileSystem& files, const std::string& directory, Checksums checksums);

}  // namespace mq::storage
