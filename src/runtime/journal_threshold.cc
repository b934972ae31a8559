#include "runtime/journal_threshold.h"

#include <algorithm>
#include <cmath>

namespace mq {
namespace {

constexpr double kLeaveFrom = 0.97, kHasRoom = 0.75;  // of the highest rate
constexpr uint64_t kBypassFromMax = 128_KiB;          // the journal saves such commits no operations
// Leaving the journal gains nothing unless the disk has so many times the operations that the journal takes.
constexpr double kOperationsToLeave = 1.7;
constexpr double kSmallOperationBytes = 64_KiB;  // larger ones are few because of their size
constexpr Duration kLeaveAgainAfter = 300s;

}  // namespace

// Near both limits it moves in small steps, to stay there. Only the logs' own bytes count: a backfill or a
// checkpoint takes whatever they leave, so it fills every disk.
void JournalThreshold::move(const DiskReading& reading, Instant now) {
  const auto& [periods, isLimited, limit, load, logBytesPerSecond, highest, journal] = reading;
  if (limit != DiskLimit::none && !journal.hasAnyLeft) operationsInJournal_ = load.operations;
  if (now < staysInJournalUntil_) return;
  if (limit == DiskLimit::bytes && load.logBytes >= kHasRoom * highest) {
    // Syncs that take all operations only put the journal's write-back off, so that keeps its share of them.
    const double spare = operationsMax_ > 0 ? kHasRoom - load.operations / operationsMax_ : 1;
    if (spare < 0 && isLowered()) bytes_ = std::min(scaledBytes(bytes_, 1 - spare / 4), kBypassFromMax);
    if ((spare < 0 && isLowered()) || journal.largestCommit == 0 || load.logBytes < kLeaveFrom * highest) return;
    const uint64_t lower = scaledBytes(std::min(bytes_, journal.largestCommit), 1 - std::clamp(spare / 4, 0.015, 0.12));
    bytes_ = std::clamp(lower, bytesMin_, kBypassFromMax);
    return;
  }
  const bool hasRoom = limit == DiskLimit::bytes || (!isLimited && logBytesPerSecond < kHasRoom * highest);
  if (hasRoom) operationsMax_ = 0;
  if (!isLowered() || (limit == DiskLimit::none && !hasRoom)) return;
  const bool hasCapDropped = load.neededBytes < highest / 2;
  if (!hasRoom) operationsMax_ = std::max(load.operations, hasCapDropped ? 0 : 0.98 * operationsMax_);
  const bool areOperationsSmall = load.bytes < load.operations * kSmallOperationBytes;
  if (!hasRoom && areOperationsSmall && operationsMax_ < kOperationsToLeave * operationsInJournal_) {
    bytes_ = UINT64_MAX;
    staysInJournalUntil_ = now + kLeaveAgainAfter;
    return;
  }
  const double step = hasRoom ? 0.04 : std::min((1 - load.neededBytes / highest) / 4, 0.12);
  const uint64_t higher = scaledBytes(bytes_, std::pow(1 + step, std::min(periods, 100.0))) + 1;
  bytes_ = !journal.hasAnyLeft ? UINT64_MAX : hasRoom ? higher : std::min(higher, kBypassFromMax);
}

}  // namespace mq
