// The segments of a log as its retention sees them. Bytes above the high watermark may yet be truncated, so they never
// count towards retention.bytes.
#pragma once
#include <optional>
#include <vector>

#include "storage/retention.h"

namespace mq::storage {

class Log;

struct CommittedSegments {
  std::vector<SegmentInfo> segments;  // all; in a stalled log, one ends at the high watermark
  // retention.bytes normally leaves at least that many bytes. If an operator lowers it during a stall, it leaves at
  // most that many, or full followers might get no space. This is then the size of the newest segments that fit.
  std::optional<int64_t> loweredBytes = {};
};

CommittedSegments committedSegmentsOf(Log& log);

}  // namespace mq::storage
