#include "storage/journal/replay.h"

#include <algorithm>
#include <set>

#include "runtime/shortage.h"
#include "runtime/tasks.h"
#include "storage/directory_files.h"
#include "storage/file_names.h"
#include "storage/journal/scan.h"
#include "storage/partition_metadata.h"
#include "storage/segment_scan.h"
#include "storage/text_lines.h"

namespace mq::storage {
namespace {

constexpr size_t kReplayOpenFilesMax = 16;  // are written, and then synced together

std::string journalPath(const std::string& directory) { return fmt::format("{}/{}", directory, kJournalDirectory); }

class JournalReplay {
 public:
  JournalReplay(FileSystem& files, Logger& log, const Catalog& catalog, const std::string& directory,
                const ScannedJournal& journal)
      : files_(files), log_(log), catalog_(catalog), directory_(directory), journal_(journal) {}

  Replayed run() {
    std::map<TopicIdPartition, std::string> listed;
    for (const auto& [name, topic] : catalog_.listed()) listed[{topic, name.partition}] = name.topic;
    auto hasNoName = [&](const auto& row) { return row.second.topic.empty() && !listed.contains(row.first); };
    if (std::ranges::any_of(journal_.logs, hasNoName)) listed.merge(namesOfDirectories());
    for (const auto& [id, live] : journal_.logs) {
      const auto known = listed.find(id);
      const TopicPartition name{known != listed.end() ? known->second : live.topic, id.partition};
      if (!name.topic.empty()) replayLog(name, id.topic, live);
    }
    syncFiles();
    for (const std::string& path : directories_) files_.syncDirectory(path);
    files_.syncDirectory(directory_);
    replayed_.damage = journal_.damage;
    return replayed_;
  }

 private:
  // The list of partitions may be lost or older than the directories. Their logs are adopted, and need their entries.
  std::map<TopicIdPartition, std::string> namesOfDirectories() {
    std::map<TopicIdPartition, std::string> names;
    for (const DirectoryEntry& entry : files_.list(directory_)) {
      const size_t dash = entry.name.rfind('-');
      if (!entry.isDirectory || dash == std::string::npos) continue;
      const auto partition = parseNumber(std::string_view(entry.name).substr(dash + 1), INT32_MAX);
      if (!partition) continue;
      if (const auto topic = decodePartitionMetadata(readPartitionMetadata(files_, directory_ + "/" + entry.name)))
        names.try_emplace({*topic, static_cast<int32_t>(*partition)}, entry.name.substr(0, dash));
    }
    return names;
  }

  void replayLog(const TopicPartition& name, const TopicId& topic, const LiveLog& live) {
    const std::string path = fmt::format("{}/{}", directory_, name);
    const LiveEntry& first = live.entries.front();
    if (!claimDirectory(path, topic, !live.topic.empty() && first.segment == Offset(0) && first.position == 0)) return;
    directories_.push_back(path);
    const uint64_t before = replayed_.bytes;
    for (auto from = live.entries.begin(); from != live.entries.end();) {
      const auto to = std::find_if(from, live.entries.end(),
                                   [&](const LiveEntry& entry) { return entry.segment != from->segment; });
      if (journal_.damage) {
        extendSegment(path, {from, to}, catalog_.get(Catalog::recoveryPoint, name, topic));
      } else {
        replayed_.tails[name] = replaySegment(path, {from, to});
      }
      from = to;
    }
    if (replayed_.bytes > before) ++replayed_.logs;
  }

  // Whether the directory is this log's. Only the first write of a log may make it: a directory that has gone missing
  // later must be reported as missing, which the opening of the log does.
  bool claimDirectory(const std::string& path, const TopicId& topic, bool isFirstWrite) {
    if (const std::string text = readPartitionMetadata(files_, path); namesOtherTopic(text, topic)) {
      log_.warning("journal-skipped", "{} belongs to topic id {}: journal entries of topic id {} are not replayed",
                   path, *decodePartitionMetadata(text), topic);
      return false;
    }
    if (!isFirstWrite) return files_.exists(path);
    files_.makeDirectory(path);
    FileRef file = files_.open(fmt::format("{}/{}", path, kPartitionMetadataFile), OpenMode::create);
    file->write(0, asBytes(encodePartitionMetadata(topic)));
    syncLater(std::move(file));
    return true;
  }

  // Bytes that look right are written too: after a failed sync, the page cache shows what the disk does not have.
  // An entry behind a hole follows a write that bypassed the journal and was not synced, so it was not acknowledged.
  ReplayedTail replaySegment(const std::string& path, std::span<const LiveEntry> entries) {
    const std::string segment = filePath(path, entries.front().segment, kLogSuffix);
    if (entries.front().position > 0 && !files_.exists(segment)) return {};
    FileRef file = files_.open(segment, OpenMode::create);
    uint64_t size = file->size();
    uint64_t from = 0, end = 0;  // of the last entries that follow each other without a gap
    for (const LiveEntry& entry : entries) {
      if (entry.position > size) break;
      write(*file, entry.position, load(entry));
      if (entry.position != end) from = entry.position;
      end = uint64_t{entry.position} + entry.bytes;
      size = std::max(size, end);
    }
    syncLater(std::move(file));
    return end == size ? ReplayedTail{entries.front().segment, from} : ReplayedTail();
  }

  // A lost frame may have made any entry void. So no good batch is overwritten, and offsets must continue.
  void extendSegment(const std::string& path, std::span<const LiveEntry> entries, Offset recoveryPoint) {
    const Offset base = entries.front().segment;
    std::set<Offset> bases;
    for (const DirectoryEntry& entry : files_.list(path)) {
      if (const auto name = parseFileName(entry.name); name && name->suffix == kLogSuffix) bases.insert(name->base);
    }
    auto scan = [&](Offset segment) {
      return scanSegment(*files_.open(filePath(path, segment, kLogSuffix), OpenMode::read), segment,
                         {.nextOffset = segment});
    };
    const auto later = bases.upper_bound(base);
    ScanResult good{.nextOffset = base};
    if (bases.contains(base)) {
      good = scan(base);
    } else if (!bases.empty() && (later == bases.begin() || scan(*std::prev(later)).nextOffset != base)) {
      return;
    }
    FileRef file;
    for (const LiveEntry& entry : entries) {
      if (entry.position != good.validEnd || entry.end <= recoveryPoint) continue;
      const Bytes data = load(entry);
      if (ByteReader(data).int64() != good.nextOffset.value() || (later != bases.end() && entry.end > *later)) continue;
      if (file == nullptr) file = files_.open(filePath(path, base, kLogSuffix), OpenMode::create);
      write(*file, entry.position, data);
      good.validEnd += entry.bytes;
      good.nextOffset = entry.end;
    }
    if (file != nullptr) syncLater(std::move(file));
  }

  Bytes load(const LiveEntry& entry) {
    if (buffer_.size() < entry.bytes) buffer_.resize(entry.bytes);
    const MutableBytes data = MutableBytes(buffer_).first(entry.bytes);
    if (entry.file->read(entry.from, data) < data.size()) refuseDirectory("{} has shrunk", entry.file->path());
    return data;
  }

  void write(File& file, uint64_t position, Bytes data) {
    file.write(position, data);
    replayed_.bytes += data.size();
  }

  void syncLater(FileRef file) {
    file->startSync();
    unsynced_.push_back(std::move(file));
    if (unsynced_.size() >= kReplayOpenFilesMax) syncFiles();
  }

  void syncFiles() {
    for (const FileRef& file : std::exchange(unsynced_, {})) file->sync();
  }

  FileSystem& files_;
  Logger& log_;
  const Catalog& catalog_;
  const std::string& directory_;
  const ScannedJournal& journal_;
  Buffer buffer_;
  std::vector<FileRef> unsynced_;
  std::vector<std::string> directories_;
  Replayed replayed_;
};

uint64_t spaceNeededFor(const ScannedJournal& journal) {
  constexpr uint64_t kBytesPerLog = 16_KiB;  // its directory, partition.metadata, and partly filled blocks
  uint64_t bytes = journal.logs.size() * kBytesPerLog;
  for (const auto& [id, live] : journal.logs) {
    for (const LiveEntry& entry : live.entries) bytes += entry.bytes;
  }
  return bytes;
}

// A second attempt writes every byte again, so it does not rely on a sync of the first.
Replayed writeSegments(FileSystem& files, Logger& log, const Catalog& catalog, const std::string& directory,
                       const ScannedJournal& journal) {
  for (const std::string reserve = fmt::format("{}/{}", directory, kReserveFile);; halveReserveFile(files, reserve)) {
    try {
      return JournalReplay(files, log, catalog, directory, journal).run();
    } catch (const kj::Exception& reason) {
      if (!isNoSpace(reason) || isShortage(reason)) throw;
      if (!files.exists(reserve)) {
        refuseDirectory(
            "the disk is full, and replaying the journal needs up to {} more bytes. Free that much in {} ({})",
            spaceNeededFor(journal), directory, describe(reason));
      }
      log.warning("disk-full", "{} is full: shortening the reserve file to replay the journal", directory);
    }
  }
}

}  // namespace

Replayed replayJournal(FileSystem& files, Logger& log, IdentityFile& identity, const Catalog& catalog,
                       const std::string& directory, const std::function<JournalDamage()>& onDamage) {
  const Uuid id = identity.read().journalId;
  if (files.isLink(journalPath(directory))) {
    refuseDirectory("{} is a symbolic link, but the journal must lie in the data directory. {}", journalPath(directory),
                    id.isZero() ? "Remove the link" : "Replace the link by a copy of the directory behind it");
  }
  if (id.isZero()) {
    if (files.exists(journalPath(directory))) removeJournal(files, identity, directory);
    return {};
  }
  ScannedJournal journal = scanJournal(files, journalPath(directory), id);
  if (journal.damage && onDamage() == JournalDamage::refuse) {
    refuseDirectory(
        "the journal is damaged: {}. It may hold acknowledged records. Nothing was changed. To continue "
        "without those that no other replica has: mq log replay --accept-loss {}",
        *journal.damage, directory);
  }
  Replayed replayed = writeSegments(files, log, catalog, directory, journal);
  journal.files.clear();  // an open file keeps its space
  if (journal.damage && !moveToQuarantine(files, directory, kJournalDirectory).empty()) {
    files.syncDirectory(fmt::format("{}/{}", directory, kQuarantineDirectory));
  }
  removeJournal(files, identity, directory);
  return replayed;
}

// The frames go first. That needs no free space, and makes room for the new identity file on a full disk.
void removeJournal(FileSystem& files, IdentityFile& identity, const std::string& directory) {
  const Uuid id = identity.read().journalId;
  const std::string head = fmt::format("{}/{}", journalPath(directory), kJournalHeadFile);
  if (!id.isZero() && files.exists(head)) {
    const FileRef file = files.open(head, OpenMode::readWrite);
    file->write(0, asBytes(JournalHead{.id = id, .first = INT64_MAX}.encode()));
    file->sync();
    for (const DirectoryEntry& entry : files.list(journalPath(directory))) {
      if (parseNumber(entry.name, INT32_MAX)) files.remove(journalPath(directory) + "/" + entry.name);
    }
  }
  identity.endJournals();
  if (files.exists(journalPath(directory))) removeOwnDirectory(files, journalPath(directory), isJournalFile);
}

Replayed replayDirectory(FileSystem& files, Logger& log, const std::string& directory, JournalDamage onDamage) {
  IdentityFile identity(files, directory);
  if (!identity.exists()) refuseDirectory("{} is not a data directory of mq: it has no {}", directory, kIdentityFile);
  identity.read();
  const std::unique_ptr<FileLock> lock = identity.lockDirectory();
  Catalog catalog(directory, SIZE_MAX);
  catalog.load(files, log, identity.read().mayHaveJournals());
  Replayed replayed = replayJournal(files, log, identity, catalog, directory, [onDamage] { return onDamage; });
  const Catalog::Write write = catalog.beginWrite(true);
  if (write.journalAt) {
    write.append(files);
    write.rewrite(files);
  }
  identity.endJournals();
  return replayed;
}

}  // namespace mq::storage
