// Where to begin and where to stop, as people write it:
//
//   RANGE := POINT | [POINT] ":" [POINT]
//   POINT := start | beginning | earliest | end | latest | stored | N | -N | +N | @TIME | s@MS | e@MS
//   TIME  := epoch seconds (10 digits) | epoch ms (13) | RFC 3339 | DATE | -DUR | +DUR
//
// -N counts back from the end, +N on from the start. The longest TIME wins. An upper bound is exclusive and pinned when
// the command starts; without one the reader follows. A date or time without a zone is local. "stored", what a group
// has committed, belongs to members of one, and is where they begin when nothing else is said.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "admin/plans/offsets.h"
#include "cli/client/client.h"
#include "formats/time_text.h"

namespace mq::cli {

using admin::OffsetPoint;

struct OffsetRange {
  OffsetPoint from;
  std::optional<OffsetPoint> to;
};

// The message says which part is not understood. `nowMs` is the wall clock, for -DUR and +DUR.
enum class OffsetsOf { log, group };
Result<OffsetRange> parseOffsetRange(std::string_view text, int64_t nowMs, OffsetsOf whose = OffsetsOf::log);

// One point, as of now; anything else is a usage error that names `where`.
OffsetPoint pointOf(const std::string& text, std::string_view where);
// The same for a group that is moved. It may also be "stored", "stored+N" or "stored-N".
OffsetPoint groupPointOf(const std::string& text, std::string_view where);

enum class Read { committed, uncommitted };

struct PartitionBounds {
  int64_t from = 0;
  std::optional<int64_t> to;                          // exclusive
  int64_t logEnd = INT64_MAX;                         // when the bounds were resolved
  std::optional<int64_t> deletedFrom = std::nullopt;  // where the range begins, if that offset is deleted
};

// Bounds of each partition, resolved now. `untilEnd`: an upper bound that is not given is the present end (-e).
// "stored" is as good as the start here: only the group knows better.
std::map<int32_t, PartitionBounds> resolveBounds(Client& client, const std::string& topic,
                                                 const std::vector<int32_t>& partitions, const OffsetRange& range,
                                                 bool untilEnd, Read read);

// What the leaders know about `point` in these partitions. Errors are handled as by listOffsets().
admin::LogRanges logRanges(Client& client, const std::string& topic, const std::vector<int32_t>& partitions,
                           const OffsetPoint& point, Read read = Read::uncommitted);

// Offsets for one timestamp (or special one, such as -1 latest, -2 earliest, -3 largest timestamp) of each partition;
// -1 where there is none. Waits for a failover within the request timeout, and ends the command on other errors.
std::map<int32_t, int64_t> listOffsets(Client& client, const std::string& topic, const std::vector<int32_t>& partitions,
                                       int64_t timestamp, Read read);
// The same without waiting, for a caller that has its own retry loop.
std::map<int32_t, int64_t> listOffsetsOnce(Client& client, const std::string& topic,
                                           const std::vector<int32_t>& partitions, int64_t timestamp, Read read);

// Partition numbers of a topic that is there; ends the command with 5 and the create command otherwise.
std::vector<int32_t> partitionsOf(Client& client, const std::string& topic);

}  // namespace mq::cli
