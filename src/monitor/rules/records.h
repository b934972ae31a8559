// The rules about one record: where it is, and whether consumers can read it. Pure.
#pragma once
#include "metadata/image.h"
#include "monitor/finding.h"

namespace mq::monitor {

struct AskedRecord {
  metadata::TopicRef topic;
  int32_t partition = 0;
  int64_t offset = 0;
};

struct SegmentAtOffset {
  int64_t start = 0;
  std::string place;  // "local", "remote" or "both"
  std::optional<std::string> file;
};
struct LogAtOffset {
  NodeId leader;
  int64_t start = 0, lastStable = 0, highWatermark = 0, end = 0;
  std::optional<SegmentAtOffset> segment;
};

struct StoredRecord {
  bool exists = false;   // for read_uncommitted
  bool isShown = false;  // to read_committed
  bool isTombstone = false;
  std::string marker = {};  // its kind; empty: it is a record
};

struct KeySearch {
  std::vector<AskedRecord> newest;  // of each partition that has the key, the latest timestamp first
  bool isComplete = true;           // it has read the other partitions back to their start
  uint64_t scannedRecords = 0;
};

// `stored` is nullopt if the record was not read.
Finding judgeRecord(const AskedRecord& place, const LogAtOffset& log, const std::optional<StoredRecord>& stored);
Finding keyNotFound(const TopicScope& scope, const std::string& key, const KeySearch& search);

}  // namespace mq::monitor
