// Compares a leader epoch checkpoint with the batches of its log. It blocks.
#pragma once
#include <span>

#include "runtime/file.h"
#include "storage/leader_epochs.h"

namespace mq::storage {

// `bases` are those of the log's first segments. Batches below `start` do not count.
bool epochsAgree(FileSystem& files, const std::string& directory, const std::vector<EpochStart>& epochs,
                 std::span<const Offset> bases, Offset start);

}  // namespace mq::storage
