#include "storage/directory_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "runtime/shortage.h"
#include "storage/file_names.h"
#include "storage/journal/format.h"
#include "storage/text_lines.h"

namespace mq::storage {

bool isPartitionFile(std::string_view name) {
  constexpr std::string_view kTemporarySuffix = ".tmp";
  constexpr std::array kNames = {kLeaderEpochFile, kPartitionMetadataFile, kCompactedFile, kChecksumsFile,
                                 kSetAsideFile};
  constexpr std::array kSuffixes = {kLogSuffix,      kOffsetIndexSuffix, kTimeIndexSuffix, kTransactionIndexSuffix,
                                    kSnapshotSuffix, kCutSuffix,         kDeletedSuffix,   kCleanedSuffix,
                                    kSwapSuffix};
  if (name.ends_with(kTemporarySuffix)) name.remove_suffix(kTemporarySuffix.size());
  if (!parseFileName(name)) return std::ranges::count(kNames, name) > 0;
  return std::ranges::any_of(kSuffixes, [&](std::string_view suffix) { return name.ends_with(suffix); });
}

bool isJournalFile(std::string_view name) {
  return name == kJournalHeadFile || parseNumber(name, INT32_MAX).has_value();
}

void removeUnlessGone(FileSystem& files, const std::string& path) try {
  if (files.exists(path)) files.remove(path);
} catch (const kj::Exception&) {
  if (files.exists(path)) throw;
}

FileRef openUnlessGone(FileSystem& files, const std::string& path, OpenMode mode) try {
  return files.exists(path) ? files.open(path, mode) : nullptr;
} catch (const kj::Exception&) {
  if (files.exists(path)) throw;
  return nullptr;
}

void shortenReserveFile(FileSystem& files, const std::string& path, uint64_t bytes) {
  try {
    const FileRef file = files.open(path, OpenMode::readWrite);
    if (file->size() > bytes) return file->truncate(file->size() - bytes);
  } catch (const kj::Exception& reason) {
    if (!isNoSpace(reason) || isShortage(reason)) throw;  // with copy-on-write, a truncation needs space too
  }
  files.remove(path);
}

void halveReserveFile(FileSystem& files, const std::string& path) {
  const uint64_t size = files.open(path, OpenMode::read)->size();
  shortenReserveFile(files, path, std::max<uint64_t>(size / 2, 64_KiB));
}

bool removeOwnFiles(FileSystem& files, const std::string& path, IsOwnFile isOwn) {
  if (files.isLink(path)) return false;
  bool isEmptied = true;
  for (const DirectoryEntry& entry : files.list(path)) {
    if (!entry.isDirectory && isOwn(entry.name))
      files.remove(path + "/" + entry.name);
    else
      isEmptied = false;
  }
  return isEmptied;
}

bool removeOwnDirectory(FileSystem& files, const std::string& path, IsOwnFile isOwn) {
  const bool isEmptied = removeOwnFiles(files, path, isOwn);
  if (isEmptied) files.removeDirectory(path);
  return isEmptied;
}

std::string moveToQuarantine(FileSystem& files, const std::string& directory, std::string_view name,
                             std::string_view as) {
  constexpr size_t kStemMax = 240;  // leaves room for the number in a file name of 255 bytes
  const std::string from = fmt::format("{}/{}", directory, name);
  if (!files.exists(from)) return {};
  const std::string aside = fmt::format("{}/{}", directory, kQuarantineDirectory);
  files.makeDirectory(aside);
  if (as.empty()) as = name;
  std::string target = fmt::format("{}/{}", aside, as);
  for (int n = 1; files.exists(target); ++n) target = fmt::format("{}/{}.{}", aside, as.substr(0, kStemMax), n);
  files.rename(from, target);
  return target;
}

}  // namespace mq::storage
