#include "storage/set_aside.h"

#include <algorithm>

#include <fmt/format.h>

namespace mq::storage {
namespace {

constexpr uint64_t kAsideCopyBytes = 1_MiB;

std::string setAsideRoot(const std::string& dataDirectory) { return dataDirectory + "/quarantine/truncated"; }

}  // namespace

std::string makeSetAsideDirectory(FileSystem& files, const std::string& dataDirectory, const TopicPartition& name,
                                  OffsetRange offsets) {
  const std::string partition = fmt::format("{}/{}", setAsideRoot(dataDirectory), name);
  const std::string first = fmt::format("{}/{}-{}", partition, offsets.first, offsets.end);
  std::string directory = first;
  for (int n = 1; files.exists(directory) && !files.list(directory).empty(); ++n) {
    directory = fmt::format("{}.{}", first, n);
  }
  files.makeDirectory(directory);
  for (std::string parent = directory; parent.size() > dataDirectory.size();) {
    parent.resize(parent.rfind('/'));
    files.syncDirectory(parent);
  }
  return directory;
}

void copyAside(FileSystem& files, const File& segment, uint64_t from, uint64_t end, const std::string& target) {
  try {
    FileRef copy = files.open(target, OpenMode::create);
    Buffer piece;
    for (uint64_t at = from; at < end; at += piece.size()) {
      piece.resize(std::min(end - at, kAsideCopyBytes));
      piece.resize(segment.read(at, piece));
      if (piece.empty()) break;
      copy->write(at - from, Bytes(piece));
    }
    copy->sync();
    files.syncDirectory(target.substr(0, target.rfind('/')));
  } catch (...) {
    if (files.exists(target)) files.remove(target);
    throw;
  }
}

std::vector<std::string> describeSetAside(FileSystem& files, const std::string& dataDirectory) {
  std::vector<std::string> lines;
  const std::string root = setAsideRoot(dataDirectory);
  if (!files.exists(root)) return lines;
  for (const DirectoryEntry& partition : files.list(root)) {
    if (!partition.isDirectory) continue;
    const std::string directory = root + "/" + partition.name;
    for (const DirectoryEntry& range : files.list(directory)) {
      if (!range.isDirectory || files.list(directory + "/" + range.name).empty()) continue;
      lines.push_back(fmt::format("{}: committed records at offsets {} were truncated and are kept in {}",
                                  partition.name, range.name, directory));
      break;
    }
  }
  return lines;
}

}  // namespace mq::storage
