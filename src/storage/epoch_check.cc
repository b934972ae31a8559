#include "storage/epoch_check.h"

#include <algorithm>
#include <utility>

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

void ScannedEpochs::add(const record::BatchView& batch, Offset gapFrom) {
  if (runs_.empty() || runs_.back().epoch != batch.leaderEpoch())
    runs_.push_back({batch.leaderEpoch(), gapFrom, batch.baseOffset(), batch.baseOffset()});
  runs_.back().last = batch.baseOffset();
}

// The checkpoint may be older than a truncation. But if it has a batch in the right epoch, it is right about all
// earlier records, also about the epochs that compaction has removed from a gap.
std::vector<Offset> ScannedEpochs::assignTo(LeaderEpochs& epochs, const Checkpoint& checkpoint, bool mayFall) {
  const std::vector<Run> runs = std::exchange(runs_, {});
  const auto notedAt = [&](Offset offset) { return epochAt(checkpoint.entries, offset); };
  const auto takeNoted = [&](Offset first, Offset last) {
    for (const EpochStart& entry : checkpoint.entries)
      if (entry.start >= first && entry.start <= last) epochs.assign(entry.epoch, entry.start);
  };
  Offset confirmedTo(-1);
  for (const Run& run : runs)
    if (checkpoint.matchesChecksum && run.epoch != kNoLeaderEpoch && notedAt(run.last) == run.epoch)
      confirmedTo = run.last;

  std::vector<Offset> suspects;
  for (auto run = runs.begin(); run != runs.end(); ++run) {
    const LeaderEpoch before = epochs.latest().value_or(kNoLeaderEpoch);
    const auto next = std::next(run);
    const bool falls = run->epoch < before && run->epoch != kNoLeaderEpoch;
    const bool sticksOut = run->first == run->last && next != runs.end() && next->epoch != kNoLeaderEpoch &&
                           next->epoch < run->epoch && next->epoch >= before;
    bool isSuspect = false;
    if (run->last <= confirmedTo && notedAt(run->last) != kNoLeaderEpoch) {
      // The checkpoint begins at the log start. A recall may serve the batches before it again.
      if (notedAt(run->first) == kNoLeaderEpoch && notedAt(run->last) == run->epoch)
        epochs.assign(run->epoch, run->first);
      takeNoted(Offset(0), run->last);
      isSuspect = notedAt(run->first) != run->epoch || notedAt(run->last) != run->epoch;
      isSuspect &= run->epoch != kNoLeaderEpoch && notedAt(run->first) != kNoLeaderEpoch;
    } else if (!mayFall && (falls || sticksOut)) {
      if (!epochs.latest()) epochs.assign(next != runs.end() ? next->epoch : LeaderEpoch(0), run->first);
      isSuspect = true;
    } else {
      if (run->gapFrom < run->first && notedAt(run->first) == run->epoch) takeNoted(run->gapFrom, run->first);
      epochs.assign(run->epoch, run->first);
    }
    if (isSuspect && !mayFall) suspects.insert(suspects.end(), {run->first, run->last});
  }
  return suspects;
}

}  // namespace mq::storage
