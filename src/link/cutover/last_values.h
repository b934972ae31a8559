// LastValues: finds a key of a compacted partition whose last value differs between the two clusters.
//
// It notes a hash and two offsets for each key. Those that do not fit in memory go to an unlinked file as sorted runs,
// and the comparison merges the runs. Only one thread may use it at a time.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.h"
#include "runtime/file.h"

namespace mq::link {

class LastValues {
 public:
  struct Options {
    std::string directory, fileName;
    uint64_t freeBytesMin = 0;  // that the file leaves on its disk
    size_t keysMax = 800'000;   // in memory: about 32 MB while they are sorted
  };
  struct Comparison {
    size_t keys = 0;
    std::optional<Offset> difference = std::nullopt;  // the later one of a key's last values
  };
  static constexpr Offset kNoValue{-1};

  LastValues(FileSystem& files, Options options) : files_(files), options_(std::move(options)) {}

  // Each side's records must come in the order of their offsets. `value` is kNoValue for a tombstone.
  void add(bool isLocal, std::string_view key, Offset value);
  bool isFull() const { return keys_.size() >= options_.keysMax; }
  bool isEmpty() const { return keys_.empty() && runs_.empty(); }
  // The disk had no room for a run, so the comparison proves nothing.
  bool hasLostKeys() const { return hasLostKeys_; }

  // These three block.
  void makeRoom();
  // After the last add(): compares some keys and removes them. Differences below `start` do not count.
  Comparison compareNext(Offset start);
  void clear();

 private:
  static constexpr Offset kNoRecord{-2};
  struct Key {
    uint64_t hash = 0;
    Offset local = kNoRecord, source = kNoRecord;
  };
  struct Run {
    uint64_t next = 0, end = 0;  // in the file, counted in keys
  };

  void sortAndCombine();
  void writeRun();
  void readLowestHashes();

  FileSystem& files_;
  const Options options_;
  std::vector<Key> keys_;  // of two entries with one hash, the later one is newer
  std::vector<Run> runs_;  // the oldest first; each has a hash at most once
  FileRef file_;
  bool hasLostKeys_ = false;
};

}  // namespace mq::link
