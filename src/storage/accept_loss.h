// Gives up the damaged batches of a log that no node has open, and keeps its other records. Blocking.
//
// A batch without records takes the place of each damaged range, as after a compaction, so all offsets stay.
// Transaction markers among them are written again. The damaged bytes are kept beside the log as <offset>.cut. After a
// crash each segment is either the old or the new one.
#pragma once
#include <string>
#include <vector>

#include "base/types.h"
#include "runtime/file.h"

namespace mq::storage {

// Returns the offsets that are lost. It changes nothing and throws a message for the operator if a node uses the
// directory or has left a journal, or if the files do not tell what the damaged batches stood for.
std::vector<OffsetRange> acceptLoss(FileSystem& files, const std::string& directory);

}  // namespace mq::storage
