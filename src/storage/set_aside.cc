#include "storage/set_aside.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "storage/directory_files.h"
#include "storage/file_names.h"
#include "storage/text_lines.h"

namespace mq::storage {
namespace {

constexpr uint64_t kAsideCopyBytes = 1_MiB;

std::string setAsideRoot(const std::string& dataDirectory) { return dataDirectory + "/quarantine/truncated"; }

void listTruncated(FileSystem& files, const std::string& root, std::vector<QuarantineEntry>& entries) {
  for (const DirectoryEntry& partition : files.list(root)) {
    if (!partition.isDirectory) continue;
    const std::string directory = root + "/" + partition.name;
    for (const DirectoryEntry& range : files.list(directory)) {
      if (!range.isDirectory || files.list(directory + "/" + range.name).empty()) continue;
      entries.push_back({QuarantineEntry::Kind::truncated, fmt::format("truncated/{}/{}", partition.name, range.name),
                         partition.name});
    }
  }
}

// "t-0.2" is the third directory of t-0.
std::string withoutCopyNumber(const std::string& name) {
  const size_t dot = name.rfind('.');
  return dot != std::string::npos && parseNumber(name.substr(dot + 1), INT32_MAX) ? name.substr(0, dot) : name;
}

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

void markSetAside(FileSystem& files, const std::string& directory) {
  auto hasRecords = [](const DirectoryEntry& entry) {
    return entry.size > 0 && parseFileName(entry.name) && entry.name.ends_with(kLogSuffix);
  };
  if (!files.exists(directory) || std::ranges::none_of(files.list(directory), hasRecords)) return;
  for (const DirectoryEntry& entry : files.list(directory))  // the journal no longer covers them
    if (hasRecords(entry)) files.open(directory + "/" + entry.name, OpenMode::read)->sync();
  files.open(fmt::format("{}/{}", directory, kSetAsideFile), OpenMode::create);
  files.syncDirectory(directory);
}

std::vector<QuarantineEntry> listQuarantine(FileSystem& files, const std::string& dataDirectory) {
  using Kind = QuarantineEntry::Kind;
  std::vector<QuarantineEntry> entries;
  const std::string root = fmt::format("{}/{}", dataDirectory, kQuarantineDirectory);
  if (!files.exists(root)) return entries;
  for (const DirectoryEntry& entry : files.list(root)) {
    if (!entry.isDirectory) continue;
    const std::string path = root + "/" + entry.name;
    if (path == setAsideRoot(dataDirectory)) {
      listTruncated(files, path, entries);
    } else {
      const bool isMarked = files.exists(fmt::format("{}/{}", path, kSetAsideFile));
      entries.push_back({isMarked ? Kind::unassigned : Kind::replaced, entry.name, withoutCopyNumber(entry.name)});
    }
  }
  return entries;
}

std::vector<std::string> describeSetAside(FileSystem& files, const std::string& dataDirectory) {
  std::vector<std::string> lines;
  std::string described;
  for (const auto& [kind, name, partition] : listQuarantine(files, dataDirectory)) {
    if (kind == QuarantineEntry::Kind::unassigned) {
      lines.push_back(fmt::format("{}: records that the cluster may lack are kept in {}/{}/{}", partition,
                                  dataDirectory, kQuarantineDirectory, name));
    } else if (kind == QuarantineEntry::Kind::truncated && std::exchange(described, partition) != partition) {
      lines.push_back(fmt::format("{0}: committed records at offsets {1} were truncated and are kept in {2}/{0}",
                                  partition, name.substr(name.rfind('/') + 1), setAsideRoot(dataDirectory)));
    }
  }
  return lines;
}

}  // namespace mq::storage
