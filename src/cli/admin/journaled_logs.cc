#include "cli/admin/journaled_logs.h"

#include <sys/file.h>

#include <algorithm>
#include <filesystem>

#include "cli/output.h"
#include "storage/file_names.h"
#include "storage/identity_file.h"
#include "storage/partition_directories.h"
#include "storage/partition_metadata.h"

namespace mq::cli {

bool hasRunningNode(FileSystem& files, const std::string& directory) {
  const std::string lock = directory + "/.lock";
  return files.exists(lock) && ::flock(files.open(lock, OpenMode::read)->descriptor(), LOCK_SH | LOCK_NB) != 0;
}

bool needsReplay(FileSystem& files, const std::string& directory) {
  try {
    if (storage::IdentityFile(files, directory).read().journalId.isZero()) return false;
    return !hasRunningNode(files, directory);
  } catch (const kj::Exception&) {
    return false;  // not a data directory of mq
  }
}

// Null unless a replay would write to this log.
const storage::LiveLog* JournaledLogs::liveLogOf(const std::string& partitionDirectory) {
  const std::filesystem::path path = absolutePath(partitionDirectory);
  const std::string root = path.parent_path(), name = path.filename();
  const auto [journal, isNew] = journals_.try_emplace(root);
  if (isNew && needsReplay(files_, root)) {
    journal->second = storage::scanJournal(files_, fmt::format("{}/{}", root, storage::kJournalDirectory),
                                           storage::IdentityFile(files_, root).read().journalId);
  }
  const std::string metadata = path / storage::kPartitionMetadataFile;
  if (journal->second.damage || !storage::looksLikePartition(name) || !files_.exists(metadata)) return nullptr;
  const auto topic = storage::decodePartitionMetadata(files_.readFile(metadata, 64_KiB));
  if (!topic) return nullptr;
  const auto live = journal->second.logs.find({*topic, storage::partitionNamed(name).partition});
  return live == journal->second.logs.end() || live->second.entries.empty() ? nullptr : &live->second;
}

bool JournaledLogs::completes(const std::string& partitionDirectory, const storage::LogProblem& problem) try {
  const storage::LiveLog* live = liveLogOf(partitionDirectory);
  if (live == nullptr) return false;
  const auto name = storage::parseFileName(problem.file);
  if (name && name->suffix == storage::kLogSuffix) {
    return std::ranges::any_of(live->entries, [&](const storage::LiveEntry& entry) {
      return entry.segment == name->base && entry.position <= problem.position &&
             problem.position < uint64_t{entry.position} + entry.bytes;
    });
  }
  // Derived files may describe batches that are only in the journal.
  const bool lacksBatches = std::ranges::any_of(live->entries, [&](const storage::LiveEntry& entry) {
    if (&entry != &live->entries.back() && entry.segment == (&entry + 1)->segment) return false;
    const std::string segment = storage::filePath(partitionDirectory, entry.segment, storage::kLogSuffix);
    return !files_.exists(segment) ||
           files_.open(segment, OpenMode::read)->size() < uint64_t{entry.position} + entry.bytes;
  });
  return lacksBatches &&
         (name ? name->base >= live->entries.front().segment : problem.file == storage::kLeaderEpochFile);
} catch (const kj::Exception&) {
  return false;  // the problem stands
}

}  // namespace mq::cli
