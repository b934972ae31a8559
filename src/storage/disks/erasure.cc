// Disks: the places besides segments and kept/ in which erased records can remain.
#include <algorithm>

#include "storage/directory_files.h"
#include "storage/disks/state.h"
#include "storage/file_names.h"
#include "storage/partition_directories.h"
#include "storage/set_aside.h"
#include "storage/shard_logs.h"

namespace mq::storage {
namespace {

constexpr Duration kLeftoversCheckedEvery = 50ms;

// The name of a .cut file begins with the offset of its first batch.
void addCutFiles(FileSystem& files, const std::string& directory, Offset below, std::vector<Leftover>& found) {
  for (const DirectoryEntry& entry : files.list(directory))
    if (entry.name.ends_with(kCutSuffix) && entry.size > 0 && entry.name < fileName(below, ""))
      found.push_back({Leftover::Kind::cutFile, fmt::format("{}/{}", directory, entry.name)});
}

// Neither a journal nor a deleted folder that is a link shows the name of its topic.
bool mayHaveErased(FileSystem& files, const std::string& path, const std::string& folder, const ErasedTopic& topic) {
  if (folder == kJournalDirectory) return true;
  if (isDeletedName(folder)) return holdsRecords(files, path);
  if (!looksLikePartition(folder)) return false;
  const auto [name, partition] = partitionNamed(folder);
  if (topic.deletedNames.contains(name)) return !files.list(path).empty();
  if ((name != topic.name && !topic.formerNames.contains(name)) || !topic.ends.contains(partition)) return false;
  const std::string end = fileName(topic.ends.at(partition), "");
  return std::ranges::any_of(files.list(path), [&](const DirectoryEntry& entry) {
    return entry.name.ends_with(kLogSuffix) && entry.name < end;
  });
}

std::vector<Leftover> findLeftovers(FileSystem& files, const std::string& root, const ErasedTopic& topic) {
  std::vector<Leftover> found;
  for (const DirectoryEntry& entry : files.list(root)) {
    const std::string path = fmt::format("{}/{}", root, entry.name);
    if (isDeletedName(entry.name)) found.push_back({Leftover::Kind::deletedFolder, path});
    if (!entry.isDirectory || !looksLikePartition(entry.name) || partitionNamed(entry.name).topic != topic.name)
      continue;
    if (const auto end = topic.ends.find(partitionNamed(entry.name).partition); end != topic.ends.end())
      addCutFiles(files, path, end->second, found);
  }
  for (const QuarantineEntry& entry : listQuarantine(files, root)) {
    const std::string path = fmt::format("{}/{}/{}", root, kQuarantineDirectory, entry.name);
    if (mayHaveErased(files, path, entry.partition, topic)) found.push_back({Leftover::Kind::quarantine, path});
  }
  return found;
}

Co<std::vector<Leftover>> finishErasureOn(LogDirectory::State& directory, ErasedTopic topic, Duration patience) {
  Shard& shard = directory.shard;
  const Instant deadline = shard.now() + patience;
  const std::shared_ptr<Journal> journal = directory.journal;
  if (journal) journal->eraseAtNextCheckpoint();
  while (journal && journal->isErasing() && shard.now() < deadline) {
    directory.isCheckpointDue = true;
    directory.wakeJournal();
    co_await shard.after(kLeftoversCheckedEvery);
  }
  const auto find = [&files = shard.files(), root = directory.options.path, topic] {
    return findLeftovers(files, root, topic);
  };
  std::vector<Leftover> found = co_await directory.runRetrying(Pool::read, find);
  while (std::ranges::count(found, Leftover::Kind::deletedFolder, &Leftover::kind) > 0 && shard.now() < deadline) {
    co_await shard.after(kLeftoversCheckedEvery);
    found = co_await directory.runRetrying(Pool::read, find);
  }
  if (journal && journal->isErasing()) found.push_back({Leftover::Kind::journal, directory.path(kJournalDirectory)});
  co_return found;
}

Co<std::vector<Leftover>> finishErasureOnAll(Disks::State& disks, ErasedTopic topic, Duration patience) {
  std::vector<kj::Promise<std::vector<Leftover>>> pending;
  for (const auto& disk : disks.disks) {
    if (!disk->isOnline() || !disk->isLoaded) continue;
    LogDirectory::State& directory = *disk->directory;
    pending.push_back(directory.failureSignal.unlessRaised(
        detached<std::vector<Leftover>>(directory.tasks, finishErasureOn(directory, topic, patience))));
  }
  std::vector<Leftover> all;
  for (auto& finishing : pending) {
    const std::vector<Leftover> found = co_await finishing;
    all.insert(all.end(), found.begin(), found.end());
  }
  co_return all;
}

}  // namespace

kj::Promise<std::vector<Leftover>> Disks::finishErasure(ErasedTopic topic, Duration patience) {
  return finishErasureOnAll(*state_, std::move(topic), patience);
}

}  // namespace mq::storage
