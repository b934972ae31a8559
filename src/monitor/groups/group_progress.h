// GroupProgress: what the samples show about each partition of a group. Its times come from the coordinator's clock,
// because producers choose the timestamps of records. Pure.
#pragma once
#include <array>

#include "monitor/groups/lag_reading.h"

namespace mq::monitor {

struct PartitionProgress {
  std::optional<int64_t> committed;
  int64_t start = 0, end = 0;
  double arrivals = 0;                       // new records; each sample makes the earlier ones count less
  int64_t firstEnd = 0;                      // at the first sample; a consumer without a commit may have begun there
  int64_t caughtUpMs = 0;                    // the last sample without a readable record that waited; 0: none
  int64_t movedMs = 0;                       // the last sample with a new committed offset; 0: none
  std::array<int64_t, 2> commitGapsMs = {};  // between the last three such samples

  // An upper bound of the consumer's commit interval. Nullopt: too few commits were seen.
  std::optional<int64_t> commitIntervalMs() const;
};

// Records that a group passed after its committed offset had been deleted.
struct SkippedRecords {
  TopicPartition partition;
  int64_t from = 0, logStart = 0, to = 0;
  WallMs at;
};

using GroupProgress = std::map<TopicPartition, PartitionProgress>;

std::vector<SkippedRecords> addSample(GroupProgress& progress, const admin::Lags& lags, const LagReading& reading);

// Whether an open transaction keeps a read_committed consumer at this offset.
bool waitsForTransaction(int64_t offset, const PartitionOffsets& offsets);

}  // namespace mq::monitor
