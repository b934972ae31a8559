// Describes a disk that is at its limit: which limit, who uses the disk, and what would help. Pure.
#pragma once
#include "monitor/resources/holders.h"
#include "runtime/disk_work.h"

namespace mq::monitor {

// `path` is empty for a broker's only disk. `writers` are topics with their bytes per second, the largest first.
// The result has only the evidence, and a clause as its summary.
Finding describeDiskLimit(NodeId broker, const std::string& path, const DiskFigures& disk,
                          const std::vector<Holder>& writers);

}  // namespace mq::monitor
