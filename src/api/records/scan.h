// The leader's side of reading: the internal routes that TopicReader calls. Both follow the convention of leaders.h.
#pragma once
#include "api/route.h"
#include "formats/field_filter.h"
#include "formats/record_matcher.h"
#include "runtime/shard.h"

namespace mq::api {

// Needs Describe on the topic. Arguments: committed, time_ms (optional), and wait. An item may have a position. With
// `wait` the answer comes when a partition is readable beyond its position, or after two seconds.
// Items of the result: start, end, unstable (the offsets after `end`, if any), and `at`, the offset of time_ms.
inline constexpr std::string_view kBoundsRoute = "records.bounds";

// Needs Read on the topic. Reads for a short time, so the caller repeats it. Arguments: committed, and optionally
// cut_bytes, decode, as_stored, filter, markers, bytes_max and records_max. Items: from, to, and limit, which is the
// most records to return. Items of the result: next, records, scanned_bytes, scanned_records, undecoded_records,
// deleted_offsets and throttle_ms. `records` has three values for each record: its offset, its timestamp, and its JSON
// as a string.
inline constexpr std::string_view kScanRoute = "records.scan";

struct RecordFilter {
  RecordMatcher matcher;
  RecordMatcher shown;  // the tests whose matches a record shows
  std::vector<FieldFilter> numberComparisons;
  uint64_t keyInstructions = 0, headerInstructions = 0, valueInstructions = 0;  // of the patterns
  bool parsesJson = false;

  bool mayTakeTooLong(const PrintedRecord& record) const;
};
// The filter has the arguments of a search: key, header, grep, field, not, time_ms and until_ms. Runs in a pool.
kj::Promise<Result<RecordFilter>> compileFilter(Shard& shard, Json filter);

}  // namespace mq::api
