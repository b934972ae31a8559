#include "link/copy_progress.h"

#include <algorithm>

#include "base/saturating.h"

namespace mq::link {

void CopyProgress::heard(Offset sourceEnd, Instant now, WallMs wall) {
  if (sourceEnd_ && sourceEnd > *sourceEnd_) sourceRecords_.add(static_cast<uint64_t>(sourceEnd - *sourceEnd_), now);
  sourceEnd_ = sourceEnd;
  contact_ = now;
  heardAt_ = wall;
  if (!goal_) goal_ = Goal{sourceEnd, wall};
}

void CopyProgress::appended(OffsetRange offsets, uint64_t bytes, WallMs lastTimestamp, Instant now) {
  uncommitted_.push_back({offsets.end, bytes, lastTimestamp, now});
  uncommittedBytes_ += bytes;
  bytes_.add(bytes, now);
  records_.add(static_cast<uint64_t>(offsets.end - offsets.first), now);
}

void CopyProgress::committed(Offset highWatermark) {
  auto append = uncommitted_.begin();
  for (; append != uncommitted_.end() && append->end <= highWatermark; ++append) {
    uncommittedBytes_ -= append->bytes;
    committedTimestamp_ = append->timestamp;
  }
  uncommitted_.erase(uncommitted_.begin(), append);
  if (!goal_ || highWatermark < goal_->end) return;
  caughtUpAt_ = highWatermark >= sourceEnd_ ? heardAt_ : goal_->at;
  goal_.reset();
}

void CopyProgress::noteDeleteRetention(int64_t ms, WallMs now) {
  if (ms > retentionMs_) {
    formerMs_ = tombstonesKeptMs(caughtUpAt_);
    raisedAt_ = now;
  }
  retentionMs_ = ms;
}

void CopyProgress::tookCompacted(int64_t behindMs, Instant now) {
  if (behindMs < behindAtCompactedMs(now)) return;
  behindAtCompactedMs_ = behindMs;
  tookCompactedAt_ = now;
}

int64_t CopyProgress::behindAtCompactedMs(Instant now) const {
  constexpr Duration kSettingsArriveWithin = 600s;
  return now - tookCompactedAt_ <= kSettingsArriveWithin ? behindAtCompactedMs_ : 0;
}

void CopyProgress::describe(PartitionStatus& status, bool isCopying, Instant now, WallMs wall) const {
  constexpr Duration kLagKnownFor = 6s;
  status.bytesPerSecond = bytes_.perSecond(now);
  status.recordsPerSecond = records_.perSecond(now);
  status.sourceRecordsPerSecond = sourceRecords_.perSecond(now);
  if (!sourceEnd_) return;
  status.sourceEnd = sourceEnd_;
  status.sinceContact = now - contact_;
  if (!isCopying || now - contact_ > kLagKnownFor || *sourceEnd_ < status.highWatermark) return;
  status.lagRecords = *sourceEnd_ - status.highWatermark;
  // A backlog has never caught up, so only its timestamps tell its age.
  const WallMs reached = std::max(caughtUpAt_, committedTimestamp_ <= wall ? committedTimestamp_ : kNoTimestamp);
  if (status.lagRecords == 0)
    status.lagTime = 0s;
  else if (reached > WallMs(0))
    status.lagTime = durationOfMs(std::max<int64_t>(wall - reached, 1));
}

}  // namespace mq::link
