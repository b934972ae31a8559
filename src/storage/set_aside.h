// Committed records that a truncation removed from a log. They stay on disk until an operator removes them:
//
//   <data>/quarantine/truncated/<topic>-<partition>/<first offset>-<high watermark>/<base offset>.log
//
// The files are ordinary segments, so `mq log dump` reads them. All functions block.
#pragma once
#include <string>
#include <vector>

#include "runtime/file.h"

namespace mq::storage {

// Makes a new, empty directory for these offsets and returns its path. The directory is durable.
std::string makeSetAsideDirectory(FileSystem& files, const std::string& dataDirectory, const TopicPartition& name,
                                  OffsetRange offsets);
// Copies the bytes [from, end) of a segment to a new file, durably. Leaves no file behind if it fails.
void copyAside(FileSystem& files, const File& segment, uint64_t from, uint64_t end, const std::string& target);
// One line for each partition that has such files, for health reports.
std::vector<std::string> describeSetAside(FileSystem& files, const std::string& dataDirectory);

}  // namespace mq::storage
