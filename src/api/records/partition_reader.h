// PartitionReader: reads the partitions that this broker leads, for one call and within a budget.
//
// It fetches as a consumer does, so it reads tiered records too, and it charges the fetch quota. A pool reads the
// files, decompresses the batches and runs the visitor.
#pragma once
#include <memory>
#include <optional>
#include <span>

#include "admin/context.h"
#include "api/route.h"
#include "formats/record_json.h"
#include "record/records.h"

namespace mq::api {

// Its functions run on a pool thread, one at a time.
class RecordVisitor {
 public:
  virtual ~RecordVisitor() = default;
  virtual bool isFull() const = 0;
  // `record` has at most kHeadersMax of the headers of `stored`. A failure ends the read before this record.
  virtual Result<void> visit(const PrintedRecord& record, const record::RecordView& stored) = 0;
};
inline constexpr size_t kHeadersMax = 100'000;

struct ReadOptions {
  bool isCommittedOnly = true;
  bool withMarkers = false;  // of transactions
  bool decodes = false;      // with the plugins, before the visitor sees a record
  Pool pool = Pool::browse;
  uint64_t bytesMax = 0;  // as stored
  Duration timeMax{0};
};

struct ReadProgress {
  Offset next;  // every record before it was visited
  uint64_t bytes = 0, records = 0;
  std::optional<Failure> failure = std::nullopt;  // why nothing can be read from `next` on
  uint64_t undecoded = 0;                         // the records that a decoder has failed on
  int64_t deleted = 0;                            // the offsets that were deleted before they could be read
  bool isPending = false;                         // the records from `next` on were not ready in time
};

struct PartitionRead {
  int32_t partition = 0;
  OffsetRange range;
  std::shared_ptr<RecordVisitor> visitor;
  ReadProgress progress = {.next = range.first};
  uint32_t sliceBytes = 32_KiB;  // slices grow, because a page often needs only a few records of a partition
  bool isAtReadableEnd = false;

  bool isDone() const;
};

Failure notReadyFailure(std::string_view topic, int32_t partition);

struct SliceDecoder;

class PartitionReader {
 public:
  PartitionReader(Call& call, metadata::TopicRef topic, ReadOptions options);
  ~PartitionReader() noexcept(false);
  KJ_DISALLOW_COPY(PartitionReader);

  // Reads the partitions in order, each until its visitor is full, and updates their progress. Ends early if the budget
  // is spent, or the principal has exceeded its quota.
  Co<void> read(std::span<PartitionRead> reads);
  Duration throttle() const { return throttle_; }  // how long the principal must wait before it reads again

 private:
  bool isSpent() const;
  Co<void> readSlices(std::vector<PartitionRead*> reads);
  kj::Promise<replica::Fetched> fetch(const PartitionRead& read);
  void skipEmptySlice(PartitionRead& read, const replica::Fetched& slice) const;
  void charge(int32_t partition, uint64_t bytes);

  Call& call_;
  const metadata::TopicRef topic_;
  const ReadOptions options_;
  const Instant waitsUntil_;  // for pending records; the rest of the time is for those that are ready
  const std::shared_ptr<SliceDecoder> decoder_;  // a running job shares it
  uint64_t bytesRead_ = 0;
  Duration throttle_;
  kj::Promise<void> timer_;  // interrupts the running job at the deadline
};

}  // namespace mq::api
