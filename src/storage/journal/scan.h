// Reads the journal that a crash left behind, and finds its live entries. Blocks, and changes nothing.
//
// Frames are written one at a time, so only the highest can be torn. It was never acknowledged and is dropped. Any
// other missing frame, and a missing head or file, is damage.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "runtime/file.h"
#include "storage/journal/format.h"

namespace mq::storage {

struct LiveEntry {
  Offset segment;
  Offset end;
  uint32_t position;  // in the segment
  uint32_t bytes;
  const File* file;  // where the data is
  uint64_t from;
};

struct LiveLog {
  std::string topic;  // empty unless an entry names it
  std::vector<LiveEntry> entries;
};

struct ScannedJournal {
  std::vector<FileRef> files;
  std::map<TopicIdPartition, LiveLog> logs;  // entries in the order of writing; of a damaged journal, what is readable
  std::optional<std::string> damage;
};

ScannedJournal scanJournal(FileSystem& system, const std::string& directory, const Uuid& id);

}  // namespace mq::storage
