// Compares a leader epoch checkpoint with the batches of its log, and the epochs of those batches with each other.
#pragma once
#include <span>

#include "record/batch.h"
#include "runtime/file.h"
#include "storage/leader_epochs.h"

namespace mq::storage {

// `bases` are those of the log's first segments. Batches below `start` do not count. It blocks.
bool epochsAgree(FileSystem& files, const std::string& directory, const std::vector<EpochStart>& epochs,
                 std::span<const Offset> bases, Offset start);

// The leader epochs of the batches that a start reads. No checksum covers them, but one fault changes only one batch.
// So an epoch counts unless the checkpoint or the neighbours of its batch contradict it. Pure.
class ScannedEpochs {
 public:
  void add(const record::BatchView& batch, Offset gapFrom);  // `gapFrom`: the end of the batch before it

  struct Checkpoint {
    const std::vector<EpochStart>& entries;
    bool matchesChecksum = false;
  };
  // Continues `epochs`, and forgets the batches. Returns offsets of batches that may be damaged.
  std::vector<Offset> assignTo(LeaderEpochs& epochs, const Checkpoint& checkpoint, bool mayFall);

 private:
  struct Run {  // of batches with one epoch
    LeaderEpoch epoch;
    Offset gapFrom;
    Offset first, last;  // the base offsets of its first and last batches
  };

  std::vector<Run> runs_;
};

}  // namespace mq::storage
