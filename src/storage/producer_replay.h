// Rebuilds producer state and aborted transactions from snapshots and batches. Every function blocks on the disk.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "record/compression.h"
#include "runtime/file.h"
#include "storage/producer_state.h"
#include "storage/segment_scan.h"

namespace mq::storage {

// The offset of the last marker with a wrong checksum that a replay has met. The outcome of its transaction is unknown.
using DamagedMarker = std::optional<Offset>;

// Replays the batches of one segment, which may have been read as headers alone: a control batch is fetched whole.
class ProducerReplay {
 public:
  ProducerReplay(ProducerState& producers, const File& log, WallMs modified, DamagedMarker* damaged)
      : producers_(producers), log_(log), modified_(modified), damaged_(damaged) {}

  std::optional<AbortedTransaction> add(const record::BatchView& batch, uint64_t position);

 private:
  ProducerState& producers_;
  const File& log_;
  const WallMs modified_;
  DamagedMarker* damaged_;
  record::Workspace workspace_;
};

WallMs modifiedTimeOf(const DirectoryEntry& entry, WallMs now);  // `now`, if the file's time is not credible

// The content of a snapshot file of any size. Empty if the file is larger than its number of producers allows.
std::string readSnapshotFile(FileSystem& files, const std::string& path);

// The transactions whose abort markers are in the segment.
std::vector<AbortedTransaction> findAborted(FileSystem& files, const std::string& directory,
                                            const std::vector<SegmentFacts>& earlier, const SegmentFacts& segment,
                                            WallMs now, DamagedMarker& damaged);

// Producer state at `end`, from the newest snapshot at or below it that is sound and the headers behind that.
ProducerState rebuildProducers(FileSystem& files, const std::string& directory,
                               const std::vector<SegmentFacts>& segments, Offset end, WallMs now,
                               DamagedMarker* damaged = nullptr);

}  // namespace mq::storage
