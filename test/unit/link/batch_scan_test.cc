#include "link/batch_scan.h"

#include <doctest/doctest.h>

#include "record/builder.h"

namespace mq::link {
namespace {

using metadata::StopReason;

// A batch that spans [first, end), without its last `missing` records.
Buffer batchAt(int64_t first, int64_t end, int32_t epoch = 0, int64_t missing = 0, std::string_view value = "v") {
  record::BatchBuilder builder({.baseOffset = Offset(first), .leaderEpoch = LeaderEpoch(epoch)});
  for (int64_t offset = first; offset < end - missing; ++offset)
    builder.add({.timestamp = WallMs(1000 + offset), .value = asBytes(value)});
  builder.setLastOffset(Offset(end - 1));
  record::Workspace workspace;
  return builder.build(workspace);
}

Buffer operator+(Buffer left, const Buffer& right) {
  left.insert(left.end(), right.begin(), right.end());
  return left;
}

TEST_CASE("scanBatches: whole batches continue the log, wherever the response is cut") {
  const Buffer first = batchAt(10, 13, 4), both = first + batchAt(13, 15, 6);
  for (size_t size = 0; size <= both.size(); ++size) {
    CAPTURE(size);
    const BatchScan scan = scanBatches(Bytes(both).first(size), {.logEnd = Offset(10), .checksCrc = true});
    CHECK((scan.fault == StopReason::none));
    CHECK_FALSE(scan.isCompacted);
    CHECK(scan.end.value() == (size == both.size() ? 15 : size >= first.size() ? 13 : 10));
    CHECK(scan.batches.size() == (size == both.size() ? size : size >= first.size() ? first.size() : 0));
  }
  const BatchScan scan = scanBatches(both, {.logEnd = Offset(10)});
  CHECK(scan.maxEpoch.value() == 6);
  CHECK(scan.lastTimestamp.value() == 1014);
}

TEST_CASE("scanBatches: a gap stops the copy unless gaps are accepted") {
  const Buffer records = batchAt(0, 2) + batchAt(5, 6);
  const BatchScan strict = scanBatches(records, {.logEnd = Offset(0)});
  CHECK((strict.fault == StopReason::missingOffsets));
  CHECK(strict.end.value() == 2);
  CHECK(strict.why.contains("[2, 5)"));

  const BatchScan lenient = scanBatches(records, {.logEnd = Offset(0), .acceptsGaps = true});
  CHECK((lenient.fault == StopReason::none));
  CHECK(lenient.end.value() == 6);
  CHECK(lenient.isCompacted);

  CHECK(scanBatches(batchAt(0, 3, 0, 1), {.logEnd = Offset(0)}).isCompacted);
  const Buffer far = batchAt(1LL << 32, (1LL << 32) + 1);
  CHECK((scanBatches(far, {.logEnd = Offset(0), .acceptsGaps = true}).fault == StopReason::none));
  const ScanRules ofShortLog{.logEnd = Offset(0), .acceptsGaps = true, .highWatermark = Offset(100)};
  CHECK((scanBatches(far, ofShortLog).fault == StopReason::corruptBatch));
}

TEST_CASE("scanBatches: only the first batch of an empty log may begin below its end") {
  const Buffer records = batchAt(3, 8) + batchAt(7, 9);
  const BatchScan empty = scanBatches(records, {.logEnd = Offset(5), .isLogEmpty = true});
  CHECK(empty.end.value() == 8);
  CHECK((empty.fault == StopReason::corruptBatch));

  const BatchScan filled = scanBatches(records, {.logEnd = Offset(5)});
  CHECK(filled.batches.empty());
  CHECK((filled.fault == StopReason::corruptBatch));
  CHECK(scanBatches(records, {.logEnd = Offset(8), .isLogEmpty = true}).batches.empty());
}

TEST_CASE("scanBatches: the batches before a damaged or an old one are kept") {
  Buffer damaged = batchAt(2, 4), old = batchAt(2, 4);
  damaged.back() ^= 1;
  old[record::Layout::kMagic] = 1;
  const Buffer withDamaged = batchAt(0, 2) + damaged, withOld = batchAt(0, 2) + old;

  const BatchScan checked = scanBatches(withDamaged, {.logEnd = Offset(0), .checksCrc = true});
  CHECK((checked.fault == StopReason::corruptBatch));
  CHECK(checked.end.value() == 2);
  CHECK(scanBatches(withDamaged, {.logEnd = Offset(0)}).end.value() == 4);

  const BatchScan stopped = scanBatches(withOld, {.logEnd = Offset(0)});
  CHECK((stopped.fault == StopReason::oldFormat));
  CHECK(stopped.end.value() == 2);
}

TEST_CASE("isSameBatch: compaction changes no batch's identity, but other content, offsets or epochs do") {
  const Buffer own = batchAt(0, 3, 1);
  CHECK(isSameBatch(own, own));
  CHECK(isSameBatch(own, batchAt(0, 3, 1, 2)));
  CHECK(isSameBatch(batchAt(0, 3, 1, 2), own));
  CHECK_FALSE(isSameBatch(own, batchAt(0, 3, 1, 0, "other")));
  CHECK_FALSE(isSameBatch(own, batchAt(0, 4, 1, 1)));
  CHECK_FALSE(isSameBatch(own, batchAt(0, 3, 2)));
}

}  // namespace
}  // namespace mq::link
