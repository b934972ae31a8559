// LogReader: reads a job's partition as a consumer does, in this cluster or at the source. A pool decodes the batches.
#pragma once
#include <deque>
#include <optional>

#include "link/cutover/jobs.h"
#include "record/batch.h"

namespace mq::link {

struct LogEntry {
  Offset offset;  // of a batch: its last one
  WallMs timestamp = kNoTimestamp;
  std::optional<std::string> key = {}, value = {};
  std::string headers = {};  // as stored
  int32_t headerCount = 0;
  record::Codec codec = record::Codec::none;
  bool isMarker = false;
  ProducerId producer = kNoProducer;
  int32_t sequence = -1;

  size_t sizeBytes() const {
    return sizeof(LogEntry) + (key ? key->size() : 0) + (value ? value->size() : 0) + headers.size();
  }
  bool hasContentOf(const LogEntry& other) const {
    return key == other.key && value == other.value && headers == other.headers;
  }
};

struct LogSlice;

class LogReader {
 public:
  enum class Side : bool { local, source };
  enum class Unit : uint8_t {
    batches,  // the value of an entry is the SHA-256 of a batch
    committedRecords,
    allRecords,  // with aborted ones and markers
  };
  LogReader(CutoverJob& job, Side side, Unit unit, Offset from) : job_(job), side_(side), unit_(unit), next_(from) {}

  // Fetches once, unless entries are left. It skips deleted records, and fails if many fetches in a row bring nothing.
  Co<Result<void>> fill();
  void seek(Offset offset) {
    next_ = offset;
    entries_.clear();
  }
  std::deque<LogEntry>& entries() { return entries_; }
  Offset next() const { return next_; }  // of the next fetch
  // What was readable at the last fetch.
  Offset start() const { return start_; }
  Offset end() const { return end_; }

 private:
  Co<Result<LogSlice>> fetchLocal();
  Co<Result<LogSlice>> fetchSource();
  Co<Result<LogSlice>> findSourceStart();
  std::string_view where() const { return side_ == Side::local ? "in this cluster" : "at the source"; }

  static constexpr int32_t kFetchBytesMin = 16_KiB, kFetchBytesMax = 1_MiB;

  CutoverJob& job_;
  const Side side_;
  const Unit unit_;
  Offset next_, start_{0}, end_{-1};
  int32_t fetchBytes_ = kFetchBytesMax;
  int emptyFetches_ = 0;
  std::deque<LogEntry> entries_;
};

}  // namespace mq::link
