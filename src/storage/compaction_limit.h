// CompactionLimit: what a leader's compaction has removed, and so what its followers may remove.
#pragma once
#include <cstdint>

#include "base/types.h"

namespace mq::storage {

// The default sets no limit.
struct CompactionLimit {
  Offset end{INT64_MAX};             // only records below it supersede others
  Offset tombstonesFrom{INT64_MAX};  // no tombstone from here on expires
  // Nor does one of these. They lie before the others, and got their expiry from a longer delete.retention.ms.
  OffsetRange longKept{Offset(0), Offset(0)};
  friend bool operator==(const CompactionLimit&, const CompactionLimit&) = default;
};
inline constexpr CompactionLimit kNothingCompacted{.end = Offset(0), .tombstonesFrom = Offset(0)};

}  // namespace mq::storage
