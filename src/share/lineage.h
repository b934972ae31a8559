// The lineage of a log says where its leader epochs end. A share state stores that of the log which it describes.
// Two logs that both have an epoch are equal up to the lower of its two ends.
#pragma once
#include <string>
#include <vector>

#include "storage/leader_epochs.h"

namespace mq::share {

using Lineage = std::vector<storage::EpochBoundary>;  // the newest epoch first

// Keeps the newest epochs, ever fewer of the older ones, and the oldest.
std::string encodeLineage(const Lineage& lineage);
Lineage decodeLineage(std::string_view stored);  // stops at invalid bytes

}  // namespace mq::share
