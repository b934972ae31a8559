// Reads a small file whose reader checks the content, and can do without a damaged one.
#pragma once
#include <optional>
#include <string>

#include "runtime/file.h"
#include "runtime/logger.h"

namespace mq {

// nullopt: the file is missing. If the disk cannot read it, that is logged, and the result is a zero byte, which fails
// every check. Other errors are thrown. Blocks.
std::optional<std::string> readStoredFile(FileSystem& files, Logger& log, const std::string& path);

}  // namespace mq
