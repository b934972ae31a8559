#include "link/batch_scan.h"

#include <algorithm>

#include "record/batch.h"

namespace mq::link {
namespace {

bool lacksRecords(record::BatchView batch) { return batch.recordCount() <= batch.lastOffsetDelta(); }

bool isOldFormat(Bytes bytes) {
  return bytes.size() > record::Layout::kMagic && bytes[record::Layout::kMagic] < record::kMagic &&
         loadBigEndian<int32_t>(bytes.data() + record::Layout::kBatchLength) > 0;
}

// Empty: none.
std::string_view flawOfBatch(record::BatchView batch, Offset end, bool mayOverlap) {
  if (batch.baseOffset() < Offset(0) || batch.lastOffsetDelta() < 0 || batch.recordCount() < 0 ||
      batch.nextOffset() <= end || (batch.baseOffset() < end && !mayOverlap))
    return "its offsets do not continue the log";
  return {};
}

}  // namespace

BatchScan scanBatches(Bytes records, const ScanRules& rules) {
  BatchScan scan{.end = rules.logEnd};
  for (;;) {
    const Bytes rest = records.subspan(scan.batches.size());
    const record::NextBatch next = record::nextBatch(rest);
    if (next.kind == record::NextBatch::Kind::bad) {
      scan.fault = isOldFormat(rest) ? metadata::StopReason::oldFormat : metadata::StopReason::corruptBatch;
      scan.why = next.reason;
    }
    if (next.kind != record::NextBatch::Kind::whole) return scan;
    const record::BatchView batch(next.batch);
    scan.why = flawOfBatch(batch, scan.end, rules.isLogEmpty && scan.batches.empty());
    // The checksum does not cover the base offset.
    if (batch.baseOffset() > std::max(scan.end, rules.highWatermark)) scan.why = "it lies beyond the high watermark";
    if (rules.checksCrc && !batch.crcOk()) scan.why = "its checksum is wrong";
    if (!scan.why.empty()) {
      scan.fault = metadata::StopReason::corruptBatch;
      return scan;
    }
    if (batch.baseOffset() > scan.end && !rules.acceptsGaps) {
      scan.fault = metadata::StopReason::missingOffsets;
      scan.why = fmt::format("the offsets [{}, {}) are missing, so the log is damaged or was compacted earlier",
                             scan.end, batch.baseOffset());
      return scan;
    }
    scan.isCompacted = scan.isCompacted || batch.baseOffset() > scan.end || lacksRecords(batch);
    scan.batches = records.first(scan.batches.size() + next.sizeBytes);
    scan.end = batch.nextOffset();
    scan.maxEpoch = std::max(scan.maxEpoch, batch.leaderEpoch());
    scan.lastTimestamp = batch.maxTimestamp();
  }
}

bool isSameBatch(Bytes own, Bytes source) {
  const record::BatchView a(own), b(source);
  if (a.nextOffset() != b.nextOffset() || a.leaderEpoch() != b.leaderEpoch() || a.producerId() != b.producerId())
    return false;
  return a.crc() == b.crc() || lacksRecords(a) || lacksRecords(b) || a.hasDeleteHorizon() || b.hasDeleteHorizon();
}

}  // namespace mq::link
