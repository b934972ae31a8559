// Describes a disk that is at its limit: which limit, who uses the disk, and what would help. Pure.
#pragma once
#include <string>
#include <vector>

#include "monitor/resources/holders.h"
#include "runtime/disk_work.h"

namespace mq::monitor {

struct DiskLimitText {
  std::string headline;  // such as "the disk of broker 1 is at its limit of throughput"
  std::vector<std::string> evidence;
};

// `path` is empty for a broker's only disk. `writers` are topics with their bytes per second, the largest first.
DiskLimitText describeDiskLimit(NodeId broker, const std::string& path, const DiskFigures& disk,
                                const std::vector<Holder>& writers);

}  // namespace mq::monitor
