// The file `broker-incarnation` in the data directory: "running ID" or "stopped ID", with the incarnation that the
// broker registered last. A clean stop of the registered incarnation proves that the directory is not an older copy
// (KIP-966). The file is overwritten in place, so it needs no free space; a torn or missing file proves nothing.
// Both functions block.
#pragma once
#include <string>

#include "base/types.h"
#include "runtime/file.h"
#include "runtime/logger.h"

namespace mq::broker {

// Zero unless the file says "stopped".
Uuid readStoppedIncarnation(FileSystem& files, Logger& log, const std::string& dataDirectory);
void writeIncarnation(FileSystem& files, const std::string& dataDirectory, const Uuid& incarnation, bool isStopped);

}  // namespace mq::broker
