// The retention decision: which leading segments of a log may be deleted. Pure.
#pragma once
#include <cstdint>
#include <span>

#include "base/types.h"

namespace mq::storage {

struct SegmentInfo {
  Offset base;
  Offset end;  // the base of the next segment, so it includes gaps that compaction left
  uint64_t bytes = 0;
  WallMs maxTimestamp = kNoTimestamp;
  WallMs ageFrom = kNoTimestamp;      // the earlier of maxTimestamp and the time of the last append
  WallMs firstAppend = kNoTimestamp;  // by this broker's clock
  bool isActive = false;
  WallMs lastAppend = kNoTimestamp;  // by this broker's clock
  bool isPart = false;               // of endSegmentAt(); the size and the times are those of the whole segment
};

struct RetentionRules {
  int64_t ms = -1;  // negative: unlimited
  int64_t bytes = -1;
  WallMs now;
  Offset start;                // of the log
  Offset keepFrom{INT64_MAX};  // a segment that reaches above this offset stays
};

struct RetentionDecision {
  Offset start;              // never below RetentionRules::start
  bool rollsActive = false;  // the active segment has expired too, so the log needs a new one first
};

// Makes the segment that holds this offset count as one that was sealed there. For a log that is stalled.
void endSegmentAt(std::span<SegmentInfo> segments, Offset offset);

// `segments` are all segments of the log, oldest first.
RetentionDecision decideRetention(std::span<const SegmentInfo> segments, const RetentionRules& rules);

}  // namespace mq::storage
