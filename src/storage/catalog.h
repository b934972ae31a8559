// Catalog: which partitions a data directory holds, and the offsets that it stores for each of them.
//
// The list and each kind of offset have a file of their own, which is replaced as a whole. In a directory with many
// partitions that would make every change cost as much as all partitions. There, changes are appended to
// `partitions.journal`, and the files are rewritten only when the journal has outgrown them and at a clean stop.
//
//   journal   blocks of lines "KIND NAME PARTITION VALUE\n", each block followed by "crc HEX\n" over its lines
//   KIND      "p" for the list, whose VALUE is a topic id, or the number of a Column
//   VALUE     "-" removes the entry
//
// The files are rewritten with exactly the state that the journal ends in, so replaying the journal over old or new
// files gives the same result. A bad last block is a torn write and was never acknowledged.
//
// The files of the offsets have Kafka's format, without a checksum. So `offsets` has all of them as one block of the
// journal's lines, and is written first. The others count only if it is lost, or if an older release has written one
// of them since. This release writes the number of their lines with a leading zero, which tells the two apart.
//
// The catalog belongs to shard 0. Only the functions of a Write run on a pool.
#pragma once
#include <array>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "runtime/file.h"
#include "runtime/logger.h"
#include "storage/checkpoint.h"

namespace mq::storage {

inline constexpr std::string_view kCatalogJournalFile = "partitions.journal";

class Catalog {
 public:
  // In the order of writing; the list comes last. A cleaner offset that is too high would hide records from compaction
  // after a truncation. A listed partition without its log start would show deleted records. A recovery point that
  // outlived its partition would make the next log of that name look damaged.
  enum Column : uint8_t { cleaned, logStart, recoveryPoint, highWatermark, compactedEverywhere };
  static constexpr size_t kColumns = 6;  // the files of 0.10.0 may have a sixth one, which nothing reads
  using List = std::map<TopicPartition, TopicId>;

  // A directory with at least `journalFrom` partitions uses the journal.
  Catalog(std::string directory, size_t journalFrom) : directory_(std::move(directory)), journalFrom_(journalFrom) {}

  // Blocks. If the list, the log starts or the journal are damaged, `setAside` may remove that file and return true.
  // Otherwise this throws a message for the operator.
  // Without `mayHaveJournal` the files are complete. A journal is then left over from an earlier copy, and is deleted.
  using SetAside = std::function<bool(std::string_view file, bool holdsStarts)>;
  void load(
      FileSystem& files, Logger& log, bool mayHaveJournal,
      const SetAside& setAside = [](std::string_view, bool) { return false; });
  bool lostList() const { return lostList_; }  // offsets are stored, but the list of their partitions is gone
  // A line with a checksum of the list, the log starts and the recovery points.
  std::string fingerprint() const;
  bool hasCheckedOffsets() const { return hasCheckedOffsets_; }  // load() has taken them from `offsets`
  bool needsRewrite() const { return needsRewrite_; }            // one of their two copies is missing or wrong
  bool lostRecoveryPoints() const { return lostRecoveryPoints_; }

  const List& listed() const { return listed_; }
  bool isListed(const TopicPartition& name, const TopicId& topic) const;
  void list(const TopicPartition& name, const TopicId& topic);
  void copyFrom(const Catalog& other, const TopicPartition& name, const TopicId& topic);  // lists it, with all offsets
  void remove(const TopicPartition& name, const TopicId& topic);  // from the list and from every column

  // The last three columns are keyed by topic id, the others by topic name as in Kafka. A missing entry is offset 0.
  Offset get(Column column, const TopicPartition& name, const TopicId& topic) const;
  void set(Column column, const TopicPartition& name, const TopicId& topic, Offset offset);
  void erase(Column column, const TopicPartition& name, const TopicId& topic);

  // Whether a crash could find a log start under this name. That is still so while its removal is not durable.
  bool mayHaveStart(const TopicPartition& name) const;
  bool hasChanges() const { return !pending_.empty(); }

  // One write to disk: append(), then rewrite(). Both block, and both may be repeated after a shortage.
  struct Write {
    std::string journalPath;
    std::string lines;                  // the changes
    std::optional<uint64_t> journalAt;  // where they go in the journal; unset: the journal is not used
    bool rewrites = false;
    std::vector<std::pair<std::string, std::string>> files;  // path and content
    uint32_t fileBits = 0;

    void append(FileSystem& system) const;
    void rewrite(FileSystem& system) const;
  };
  // Takes all changes. One write is under way at a time, and ends with finish(). `isLast`: leave no journal behind.
  Write beginWrite(bool isLast);
  // Returns whether the changes are durable. If they are not, the next write takes them again.
  bool finish(const Write& write, bool isAppended, bool isRewritten);

 private:
  static TopicPartition keyOf(Column column, const TopicPartition& name, const TopicId& topic);
  void note(size_t kind, const TopicPartition& key, std::string_view value);
  void loadOffsets(FileSystem& files, Logger& log, const SetAside& setAside);
  bool loadCheckedOffsets(FileSystem& files, Logger& log);
  std::string encodeCheckedOffsets() const;
  bool replay(std::string_view journal, Logger& log, const SetAside& setAside);
  bool apply(std::string_view line);
  std::string path(std::string_view name) const { return directory_ + "/" + std::string(name); }

  std::string directory_;
  size_t journalFrom_;
  List listed_;
  std::array<Checkpoint, kColumns> columns_;
  std::string pending_;        // lines that no write has taken yet
  uint32_t staleFiles_ = 0;    // one bit for each column whose file is behind, and one for the list
  bool hasJournal_ = false;    // the file may exist
  uint64_t journalBytes_ = 0;  // that this process has synced
  bool lostRecoveryPoints_ = false;
  bool lostList_ = false;
  bool hasCheckedOffsets_ = false;
  bool needsRewrite_ = false;
  uint64_t writes_ = 0;                              // that have begun
  std::map<TopicPartition, uint64_t> erasedStarts_;  // not durably; with the value of `writes_` at the time
};

}  // namespace mq::storage
