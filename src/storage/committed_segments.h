// The segments of a log as its retention sees them. Bytes above the high watermark may yet be truncated, so they never
// count towards retention.bytes.
#pragma once
#include <vector>

#include "storage/retention.h"

namespace mq::storage {

class Log;

// All segments. In a stalled log, one of them ends at the high watermark.
std::vector<SegmentInfo> committedSegmentsOf(Log& log);

}  // namespace mq::storage
