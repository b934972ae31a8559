// Records that a node no longer serves, and had no proof to delete. They stay on disk until an operator removes them,
// or a leader confirms that it has them (api/replaced_copies.h):
//
//   quarantine/truncated/<topic>-<partition>/<first offset>-<end>/   records that were cut from a log
//   quarantine/<topic>-<partition>[.N]/ with a file `set-aside`      a replica that was taken from the node
//   quarantine/<topic>-<partition>[.N]/ without it                   a damaged replica, or one of an older release
//   quarantine/replaced                                              the copies that wait for such a confirmation
//
// The files are ordinary segments, so `mq log dump` reads them. All functions block.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "record/batch.h"
#include "runtime/file.h"
#include "storage/leader_epochs.h"

namespace mq::storage {

// Makes a new, empty directory for these offsets and returns its path. The directory is durable.
std::string makeSetAsideDirectory(FileSystem& files, const std::string& dataDirectory, const TopicPartition& name,
                                  OffsetRange offsets);
// Copies the bytes [from, end) of a segment to a new file, durably. Leaves no file behind if it fails.
void copyAside(FileSystem& files, const File& segment, uint64_t from, uint64_t end, const std::string& target);
// Marks a partition directory before its move to quarantine/, unless it has no records. The mark stores `synced`, the
// log start and the recovery point.
void markSetAside(FileSystem& files, const std::string& directory, OffsetRange synced);
OffsetRange readSetAsideMark(FileSystem& files, const std::string& directory);  // zeros if the disk was full
bool holdsRecords(FileSystem& files, const std::string& directory);
// For a log that is offline: moves the segments that end within `offsets` aside, and the last one too if `isAll`.
void moveSegmentsAside(FileSystem& files, const std::string& dataDirectory, const TopicPartition& name,
                       OffsetRange offsets, bool isAll);

struct QuarantineEntry {
  enum class Kind : uint8_t { truncated, unassigned, other };  // other: also a journal or a metadata log
  Kind kind;
  std::string name;       // its path below quarantine/
  std::string partition;  // the name of the directory that it came from
};
std::vector<QuarantineEntry> listQuarantine(FileSystem& files, const std::string& dataDirectory);

// Where the log in a directory of the kind `unassigned` begins and ends. Nullopt: damage leaves that open.
struct SetAsideEnd {
  TopicId topic;
  Offset start;
  EpochBoundary last;
  friend bool operator==(const SetAsideEnd&, const SetAsideEnd&) = default;
};
std::optional<SetAsideEnd> readSetAsideEnd(FileSystem& files, const std::string& directory);

// Consecutive batches of a log, to be compared with those of another log.
struct BatchRun {
  Offset end;
  uint32_t digest = 0;  // of each batch's offset, size, epoch and checksum
  WallMs newest{0};     // of their timestamps; the largest value if one has none
  void add(const record::BatchView& batch);
};
inline constexpr uint32_t kBatchRunBytes = 1_MiB;  // the last batch may exceed it
// The batches of such a directory from `from` on, up to the end of a segment. Empty: there is none, or damage.
std::vector<BatchRun> readSetAsideRuns(FileSystem& files, const std::string& directory, Offset from);

// One line for each partition with truncated or unassigned records, for health reports.
std::vector<std::string> describeSetAside(FileSystem& files, const std::string& dataDirectory);

}  // namespace mq::storage
