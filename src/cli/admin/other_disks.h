// For the commands that work on the directories of a node, one disk at a time.
#pragma once
#include <span>
#include <string>

#include "runtime/file.h"

namespace mq::cli {

// If one of the paths is the data.dir of a node with several disks, names the disks that the paths leave out.
void warnOfOtherDisks(FileSystem& files, std::span<const std::string> paths, bool evenWithoutReplicas = false);

}  // namespace mq::cli
