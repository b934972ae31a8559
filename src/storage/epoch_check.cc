#include "storage/epoch_check.h"

#include "storage/batch_walk.h"
#include "storage/file_names.h"

namespace mq::storage {

// Epochs only grow. So a segment is read only up to the first batch that has the epoch of the next segment.
bool epochsAgree(FileSystem& files, const std::string& directory, const std::vector<EpochStart>& epochs,
                 std::span<const Offset> bases, Offset start) {
  std::optional<LeaderEpoch> ofNextSegment;
  for (size_t i = bases.size(); i-- > 0;) {
    const FileRef log = files.open(filePath(directory, bases[i], kLogSuffix), OpenMode::read);
    std::optional<LeaderEpoch> first;
    for (HeaderWalk walk(*log, 0, log->size()); const auto batch = walk.current(); walk.next(*batch)) {
      if (batch->lastOffset() < start) continue;
      if (epochAt(epochs, std::max(batch->baseOffset(), start)) != batch->leaderEpoch()) return false;
      if (!first) first = batch->leaderEpoch();
      if (batch->leaderEpoch() == ofNextSegment) break;
    }
    if (first) ofNextSegment = first;
  }
  return true;
}

}  // namespace mq::storage
