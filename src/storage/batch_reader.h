// BatchReader: the one reader that checks the batches of a `.log` file. Fetches, starts, truncations, compaction,
// uploads, searches and the scrubber take facts only from batches that it has passed. It blocks, and runs on any
// thread.
//
// A batch's checksum covers neither its base offset nor its leader epoch. So the reader compares the offsets with those
// of the batch before, and the epoch with what the log knows.
//
// A batch that is larger than a piece is loaded whole only after its checksum has proved good. So memory is bounded by
// the largest good batch, whatever a length field says.
#pragma once
#include <array>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "storage/batch_walk.h"
#include "storage/leader_epochs.h"

namespace mq::storage {

enum class ScanStop : uint8_t {
  end,        // every byte up to the end belongs to a good batch
  tornTail,   // the last batch is longer than the file: its length field claims bytes that are not there
  zeros,      // the header's place holds zeros: preallocated or never written
  badLength,  // a length below that of an empty batch
  badMagic,   // not a version 2 batch
  badCrc,
  badHeader,         // counts, deltas or attributes contradict each other
  offsetsBackwards,  // the base offset is below the end of the batch before it
  offsetGap,         // `dense` was asked and the base offset is above the end of the batch before it
  offsetOutOfRange,  // the offset does not fit into a segment of this base
  badEpoch,
};
std::string_view nameOf(ScanStop stop);  // "torn-tail"

// Where a batch begins in its segment, and the least base offset that it may have.
struct SegmentPlace {
  uint64_t position = 0;
  Offset offset;
};
// For a position whose batch something else has confirmed, such as an index entry.
SegmentPlace placeAt(const File& log, Offset base, uint64_t position);

// What a log knows of the batches of one segment.
struct BatchRules {
  bool dense = false;
  std::vector<EpochStart> epochs = {};
};

struct ScanOptions {
  uint64_t from = 0;  // position of the first batch
  Offset nextOffset;  // least base offset it may have: the segment's base, or the end of what lies before `from`
  uint64_t sizeMax = UINT64_MAX;  // nothing behind this position is looked at
  bool withRecords = true;        // false saves a copy: of any but a control batch, the caller gets only the header
  bool dense = false;             // no gaps between batches: true for a log that was never compacted
  uint64_t until = UINT64_MAX;    // no batch is begun at or behind this position
  Offset untilOffset{INT64_MAX};  // nor once this offset is reached
  std::span<const EpochStart> epochs = {};  // a batch below the first entry may have any epoch
};

struct ScanResult {
  uint64_t validEnd = 0;  // position behind the last good batch: the first bad one if stop != end
  Offset nextOffset;      // behind the last good batch
  ScanStop stop = ScanStop::end;
  std::string problem;                 // for people: what is wrong at validEnd, with numbers; empty at the end
  uint64_t batches = 0;                // good ones seen
  uint64_t fileSize = 0;               // as it was when the scan began
  WallMs maxTimestamp = kNoTimestamp;  // over the batches seen, and the last offset of the first batch that has it
  Offset maxTimestampOffset;
};

// The epoch that the batch must have; -1: any.
LeaderEpoch expectedEpoch(const record::BatchView& batch, std::span<const EpochStart> epochs);
bool hasExpectedEpoch(const record::BatchView& batch, std::span<const EpochStart> epochs);

class BatchReader {
 public:
  // A caller that names the size of the reads paces the disk itself, so nothing is read ahead for it.
  BatchReader(const File& log, Offset base, const ScanOptions& options, size_t pieceBytes = 0);

  // The view lives until the next call. nullopt: result() tells whether that is the end or a bad batch.
  std::optional<record::BatchView> next();
  uint64_t position() const { return position_; }  // of the last good batch
  const ScanResult& result() const { return result_; }
  // A base offset that is too high looks like a gap, until the batch overlaps the next one or the segment's end.
  bool overlapsNext(Offset segmentEnd) const;

 private:
  size_t bytesAhead(uint64_t position, uint64_t wantedEnd) const;
  std::optional<Bytes> load(Bytes header);

  const File& log_;
  const Offset base_;
  const ScanOptions options_;
  ScanResult result_;
  const uint64_t end_;
  FileWindow window_;
  uint64_t position_ = 0;
  std::array<uint8_t, record::Layout::kHeaderBytes> header_{};
  Buffer large_;
};

// Called with each good batch and its position, in order.
using BatchVisitor = std::function<void(const record::BatchView& batch, uint64_t position)>;

ScanResult scanSegment(const File& log, Offset base, const ScanOptions& options, const BatchVisitor& visit = {});

}  // namespace mq::storage
