#include "storage/log_offsets.h"

#include <algorithm>

#include "storage/shard_logs.h"

namespace mq::storage {

LogOffsets::LogOffsets(LogParts& log, const RecoveredLog& recovered)
    : log_(log),
      highWatermark_(std::min(recovered.stored.highWatermark, recovered.end)),
      compactedEverywhere_(recovered.stored.compactedEverywhere),
      sent_(recovered.stored) {}

void LogOffsets::setHighWatermark(Offset highWatermark) {
  highWatermark_ = highWatermark;
  log_.appender.producers().onHighWatermark(highWatermark);
  if (highWatermark != sent_.highWatermark) log_.home->touch(log_);
}

void LogOffsets::setCompactedEverywhere(Offset offset) {
  limitsExpiry_ = true;
  if (std::exchange(compactedEverywhere_, offset) != offset) log_.home->touch(log_);
}

Offset LogOffsets::lastStable(Offset highWatermark) const {
  auto unstable = log_.appender.producers().firstUnstable();
  // The beginning of an open transaction may have been deleted.
  return unstable ? std::min(std::max(*unstable, log_.start.offset()), highWatermark) : highWatermark;
}

// What the directory may promise to the next start: synced, with the derived files and epochs of sealed segments.
std::optional<Offset> LogOffsets::durableMark() const {
  if (!log_.durability.isListed() || log_.isRemoved() || log_.offline())
    return std::nullopt;  // what is damaged keeps the mark that showed it
  Offset mark = log_.durability.syncedEnd();
  if (auto pending = log_.derived.firstPending()) mark = std::min(mark, *pending);
  if (cutTo_) mark = std::min(mark, *cutTo_);
  return mark;
}

// During a truncation the stored high watermark stays. If the process ends halfway, the next start still knows that
// the remaining records were committed.
std::optional<StoredOffsets> LogOffsets::current() const {
  const std::optional<Offset> mark = durableMark();
  if (!mark) return std::nullopt;
  return StoredOffsets{*mark, cutTo_ ? sent_.highWatermark : highWatermark_, compactedEverywhere_};
}

std::optional<StoredOffsets> LogOffsets::take() {
  const std::optional<StoredOffsets> now = current();
  if (now) noteSent(*now);
  return now;
}

std::optional<StoredOffsets> LogOffsets::takeMoved() {
  const StoredOffsets before = sent_;
  const std::optional<StoredOffsets> now = take();
  return now == before ? std::nullopt : now;
}

void LogOffsets::truncateTo(Offset end) {
  highWatermark_ = std::min(highWatermark_, end);
  compactedEverywhere_ = std::min(compactedEverywhere_, end);
}

void LogOffsets::restartAt(Offset offset) {
  highWatermark_ = offset;
  compactedEverywhere_ = Offset(0);
}

bool LogOffsets::areStoredTooHigh() const {
  return sent_.highWatermark > highWatermark_ || sent_.compactedEverywhere > compactedEverywhere_;
}

}  // namespace mq::storage
