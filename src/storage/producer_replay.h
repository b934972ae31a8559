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

// The last offset of the last damage that a replay has met. Unless that lies below the log start, its result is
// unknown.
using LastDamaged = std::optional<Offset>;

// Replays the checked batches of one segment. Of any but a control batch it needs only the header.
class ProducerReplay {
 public:
  ProducerReplay(ProducerState& producers, WallMs modified) : producers_(producers), modified_(modified) {}

  std::optional<AbortedTransaction> add(const record::BatchView& batch);

 private:
  ProducerState& producers_;
  const WallMs modified_;
  record::Workspace workspace_;
};

WallMs modifiedTimeOf(const DirectoryEntry& entry, WallMs now);  // `now`, if the file's time is not credible

// The content of a snapshot file of any size. Empty if the file is larger than its number of producers allows.
std::string readSnapshotFile(FileSystem& files, const std::string& path);

// The transactions whose abort markers are in the segment.
std::vector<AbortedTransaction> findAborted(FileSystem& files, const std::string& directory,
                                            const std::vector<SegmentFacts>& earlier, const SegmentFacts& segment,
                                            WallMs now, LastDamaged& damaged);

// Producer state at `end`, from the newest snapshot at or below it that is sound and the batches behind that.
ProducerState rebuildProducers(FileSystem& files, const std::string& directory,
                               const std::vector<SegmentFacts>& segments, Offset end, WallMs now, LastDamaged& damaged);

}  // namespace mq::storage
