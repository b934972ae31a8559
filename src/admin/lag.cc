#include "admin/lag.h"

#include <algorithm>

#include "record/batch.h"

namespace mq::admin {

std::optional<int64_t> countUnread(PartitionLag& lag, int64_t logStart) {
  if (!lag.end) return std::nullopt;
  if (lag.committed > lag.end) {
    lag.problem = fmt::format(
        "committed offset {} is beyond the end offset {}; the topic may have been deleted and created again",
        *lag.committed, *lag.end);
    return std::nullopt;
  }
  const int64_t from = std::max(lag.committed.value_or(0), logStart);
  lag.records = std::max<int64_t>(*lag.end - from - lag.finished, 0);
  if (from != *lag.end) return from;
  lag.ms = 0;
  return std::nullopt;
}

TotalLag totalOf(const Lags& lags) {
  TotalLag total;
  for (const auto& [at, lag] : lags) {
    if (lag.records)
      total.records += *lag.records;
    else
      ++total.unknown;
    if (lag.ms) total.ms = std::max(total.ms.value_or(0), *lag.ms);
  }
  return total;
}

FirstTime timeOfFirst(Bytes batches, int64_t offset, int64_t end) {
  for (;;) {
    record::NextBatch next = record::peekBatch(batches);
    if (next.kind != record::NextBatch::Kind::whole) return {};
    record::BatchView batch(next.batch);
    bool isRecord = !batch.isControl() && batch.recordCount() > 0 && batch.lastOffset().value() >= offset;
    if (isRecord)
      return {.ms = batch.maxTimestamp().value() < 0 ? std::nullopt : std::optional(batch.maxTimestamp().value())};
    if (batch.nextOffset().value() >= end) return {.nothingLeft = true};
    if (next.sizeBytes > batches.size()) return {};
    batches = batches.subspan(next.sizeBytes);
  }
}

}  // namespace mq::admin
