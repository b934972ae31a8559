// LastRuns: what deletion and compaction last did to one log, and why. Kept in memory, for `mq explain`.
#pragma once
#include <optional>
#include <span>
#include <string>

#include "base/types.h"
#include "storage/retention.h"

namespace mq::storage {

class Log;

struct DeletionRun {
  // `request` is DeleteRecords or a retention policy. On a follower it is also the start offset of the leader.
  enum class Reason : uint8_t { time, size, fullDisk, request };

  WallMs at;
  Reason reason = Reason::request;
  Offset first, end;
  // Of the newest deleted segment, for `time` and `size`.
  WallMs maxTimestamp = kNoTimestamp, lastAppend = kNoTimestamp;
};

struct CompactionRun {
  WallMs at;
  uint64_t recordsRead = 0, recordsKept = 0;
  uint32_t fruitlessRuns = 0;  // in a row up to this one; each removed less than 1 % of the new records
};

struct LastRuns {
  std::optional<DeletionRun> deletion;
  Offset retentionEnd{0};  // retention has removed the records below it, hidden ones too
  std::optional<CompactionRun> compaction;
  std::string compactionFailure;  // why compaction has stopped; empty: it has not

  void addCompaction(WallMs at, uint64_t recordsRead, uint64_t recordsKept) {
    const CompactionRun before = compaction.value_or(CompactionRun());
    const uint64_t added = recordsRead > before.recordsKept ? recordsRead - before.recordsKept : 0;
    const bool isFruitless = (recordsRead - recordsKept) * 100 < added;
    compaction = CompactionRun{at, recordsRead, recordsKept, isFruitless ? before.fruitlessRuns + 1 : 0};
    compactionFailure.clear();
  }
};

const LastRuns& lastRunsOf(Log& log);
void noteDeletion(Log& log, const std::optional<DeletionRun>& run);  // that has only hidden records, or was taken back
void noteRetention(Log& log, Offset end);                            // of tiered records
// `start` is the end of one of the segments.
DeletionRun retentionRunOf(std::span<const SegmentInfo> segments, RetentionRules rules, Offset start);

}  // namespace mq::storage
