// CompactionLimit: what a leader's compaction has removed, and so what its followers may remove.
#pragma once
#include <cstdint>

#include "base/types.h"

namespace mq::storage {

// The default sets no limit.
struct CompactionLimit {
  Offset end{INT64_MAX};             // only records below it supersede others
  Offset tombstonesFrom{INT64_MAX};  // no tombstone from here on expires
  friend bool operator==(const CompactionLimit&, const CompactionLimit&) = default;
};
inline constexpr CompactionLimit kNothingCompacted{Offset(0), Offset(0)};

}  // namespace mq::storage
