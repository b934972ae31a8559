// Lag: how far a group is behind the end of what it reads, in records and in time.
//
//   records   end (high watermark) minus the committed offset, or minus the start of the log where retention has taken
//             what the group had not read, or where it has committed nothing
//   time      now minus the append time of the first record that is not committed; 0 when there is none. A topic of
//             LogAppendTime keeps that time; of others the batch's largest time is taken, which its producer gave.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/types.h"

namespace mq::admin {

struct PartitionLag {
  std::optional<int64_t> committed;  // none: nothing is committed
  std::optional<int64_t> end;        // none: the topic or its leader is gone
  std::optional<int64_t> records;    // none: not known
  std::optional<int64_t> ms;
  std::string problem;   // why something is not known, for people
  int64_t finished = 0;  // records beyond `committed` that a share group is done with
};
using Lags = std::map<TopicPartition, PartitionLag>;

// Sets `records` from `committed`, `end` and the log start, or says in `problem` why it cannot. Returns the offset of
// the first unread record, whose time gives `ms`; nothing if there is no such record.
std::optional<int64_t> countUnread(PartitionLag& lag, int64_t logStart);

struct TotalLag {
  int64_t records = 0;
  std::optional<int64_t> ms;  // the largest; none: not known of any
  size_t unknown = 0;         // partitions that are in neither
};
TotalLag totalOf(const Lags& lags);

// The time of the first record from `offset` on in the batches of a fetch; control batches are no records.
struct FirstTime {
  std::optional<int64_t> ms;
  bool nothingLeft = false;  // up to `end` there are only control batches
};
FirstTime timeOfFirst(Bytes batches, int64_t offset, int64_t end);

}  // namespace mq::admin
