// TopicReader: a position in each partition of a topic, or in one, on the broker that answers the client.
//
// The leaders keep no state between its calls, so a read survives their changes and ends when its reader is dropped.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "api/records/leaders.h"

namespace mq::api {

// Where a partition without a position begins.
struct ReadStart {
  enum class Kind : uint8_t { offset, time, end } kind = Kind::offset;
  int64_t value = 0;
};

inline constexpr int64_t kNoPosition = -1;  // the partition's leader has not answered yet

struct InputPartition {
  int32_t partition = 0;
  int64_t position = kNoPosition;
  int64_t start = 0, end = 0;                          // of the readable records, as of the last locate()
  int64_t deleted = 0, unstable = 0;                   // the offsets that it found missing before and after those
  std::optional<Failure> failure = std::nullopt;       // of the last locate(), or of a later scan()
  std::optional<Instant> pendingSince = std::nullopt;  // its scans have not advanced, because records are not ready

  int64_t unread() const { return failure || position == kNoPosition ? 0 : std::max<int64_t>(end - position, 0); }
};

struct ScanRange {
  size_t input = 0;
  int64_t from = 0, to = 0;
  size_t limit = 0;  // of records
};

struct FoundRecord {
  size_t input = 0;
  int64_t offset = 0, timestamp = 0;
  std::string text;  // JSON
};
size_t bytesOf(const std::vector<FoundRecord>& records);

struct Scanned {
  int64_t next = 0;  // where the rest of the range begins
  std::vector<FoundRecord> records = {};
};

class TopicReader {
 public:
  // The caller has authorized the principal. The leaders do so again.
  TopicReader(Call& call, metadata::TopicRef topic, std::optional<int32_t> partition, bool isCommittedOnly,
              ReadStart start = {});

  Call& call() { return call_; }
  const metadata::TopicRef& topic() const { return topic_; }
  bool isCommittedOnly() const { return isCommittedOnly_; }
  std::vector<InputPartition>& inputs() { return inputs_; }
  void addNewPartitions(const metadata::Topic& current);  // they are read from their start
  void fixEndAt(WallMs time);  // an input that should begin at its end, but is located later, begins here

  std::vector<int64_t> positions() const;
  std::string cursorAt(const std::vector<int64_t>& positions) const;
  Result<std::vector<int64_t>> positionsIn(std::string_view cursor) const;
  Result<void> resume(std::string_view cursor);

  // Learns the bounds of the inputs, and the positions that are unknown.
  Co<void> locate();
  // After locate(): lowers the ends to those that the call names by `end_offset`, `end_ms` or `end`.
  Co<Result<void>> applyEnd();
  // The same as locate() for some inputs, once one of them has more to read, or after a few seconds.
  Co<void> awaitRecords(std::vector<size_t> inputs);

  Json scanArguments = Json::object();  // the optional ones of kScanRoute
  Duration patience = kLeaderPatience;
  // One result for each range, which may cover only its beginning or nothing. It moves no position. An input whose
  // leader asks for a pause fails with THROTTLING_QUOTA_EXCEEDED.
  Co<std::vector<Scanned>> scan(std::vector<ScanRange> ranges);
  uint64_t scannedBytes() const { return scannedBytes_; }
  uint64_t scannedRecords() const { return scannedRecords_; }
  uint64_t undecodedRecords() const { return undecodedRecords_; }
  int64_t deletedOffsets() const { return deletedOffsets_; }
  int64_t unstableOffsets() const;
  Duration throttle() const { return throttle_; }  // the pause that the last scan() was asked for

  void addUnavailableLeaders(std::vector<NodeId>& brokers) const;  // of the inputs that have failed
  Json errors() const;                                             // for kPartitionErrorsResult
  // Why a result without records would mislead: all inputs have failed, or the principal must wait.
  std::optional<Failure> overallFailure() const;

 private:
  Co<void> askBounds(std::vector<size_t> inputs, bool waits);
  Co<std::vector<int64_t>> offsetsAt(int64_t timeMs);
  Scanned takeScanned(const ScanRange& range, Result<Json>& answer);

  Call& call_;
  const metadata::TopicRef topic_;
  const std::optional<int32_t> partition_;
  const bool isCommittedOnly_;
  const std::string cursorPrefix_;
  ReadStart start_;
  std::vector<InputPartition> inputs_;
  uint64_t scannedBytes_ = 0, scannedRecords_ = 0, undecodedRecords_ = 0;
  int64_t deletedOffsets_ = 0;
  Duration throttle_{0};
};

inline constexpr Field kReadPartitionArgument =
    optional("partition", integer(0, INT32_MAX), "Read only this partition.");
inline constexpr Field kReadOffsetArgument =
    optional("offset", integer(0), "Begin at this offset in each partition, or at the log start if that is later.");
inline constexpr Field kEndOffsetArgument =
    optional("end_offset", integer(0), "End before this offset in each partition.");
inline constexpr Field kEndTimeArgument =
    optional("end_ms", integer(0), "End before the first record of each partition that is not older than this time.");
inline constexpr Field kReadCursorArgument =
    optional("cursor", text(), "Continue at the cursor of an earlier result. It takes precedence over other starts.");
inline constexpr Field kDeletedResult = field(
    "deleted_offsets", integer(0), "How many offsets from `offset` or `cursor` on were deleted before they were read.");
inline constexpr Field kUnstableResult = field(
    "unstable_offsets", integer(0), "How many offsets at the end cannot be read yet, because a transaction is open.");
inline constexpr Field kIsolationArgument = optional(
    "isolation", oneOf("read_committed|read_uncommitted"),
    "With read_uncommitted, the records of open and aborted transactions are read too.", R"("read_committed")");

// A reader for the arguments above, `topic`, `time_ms`, `decode` and `cut_bytes`. Needs Read on the topic.
Result<TopicReader> openReader(Call& call, ReadStart defaultStart);

// After locate(), the unread offsets of its inputs are those of the records that were written lately.
inline constexpr Duration kRecentTime = 15min;
TopicReader readerOfRecent(Call& call, metadata::TopicRef topic, std::optional<int32_t> partition);

}  // namespace mq::api
