// The segments of a partition that this broker leads, on its disk and in tiered storage, and what is deleted next.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "admin/context.h"
#include "api/records/retention_forecast.h"
#include "api/route.h"
#include "storage/last_runs.h"

namespace mq::api {

struct MappedSegment {
  storage::SegmentInfo info;
  bool isLocal = false, isRemote = false;
  bool isCompacted = false, isDamaged = false;
};

// Of the records, or of their local copies.
struct NextDeletion {
  bool isLocal = false;
  storage::RetentionRules rules;
  RetentionForecast forecast;
};

struct SegmentMap {
  TopicPartition name;
  config::TopicSettings settings;
  Offset start, lastStable, highWatermark, end;
  Offset compactedEnd;
  Offset policyKeepFrom;
  std::string tierProblem = {};              // why nothing is uploaded; empty: nothing is wrong
  std::vector<MappedSegment> segments = {};  // oldest first
  NextDeletion total = {};
  std::optional<NextDeletion> local = std::nullopt;  // of a tiered partition
  storage::LastRuns lastRuns = {};
};

kj::Promise<Result<SegmentMap>> mapSegments(admin::Context& context, TopicIdPartition id);

inline constexpr Field kSegmentFields[] = {
    field("start_offset", integer(0), "The first offset. It may be below the log start."),
    field("end_offset", integer(0), "The offset after the last one."),
    field("bytes", integer(0), "The size, as stored."),
    field("place", oneOf("local|remote|both"), "On the leader's disk, in tiered storage, or in both."),
    field("file", text().orNull(), "The local file, below its log directory."),
    field("active", boolean(), "Whether appends go to this segment."),
    field("compacted", boolean(), "Whether compaction has passed over it."),
    field("damaged", boolean(), "Whether the leader has found damage in it that is not repaired."),
    field("first_append_ms", integer().orNull(), "When the leader began to write it."),
    field("max_timestamp_ms", integer().orNull(), "The largest timestamp of its records."),
    field("expires_ms", integer().orNull(), "When it will be older than retention.ms."),
    field("deleted_next", oneOf("records|local_copy").orNull(), "What retention deletes of it next, if anything."),
};
Json segmentJson(const SegmentMap& map, const MappedSegment& segment);

inline constexpr Field kDeletionFields[] = {
    field("state", oneOf("due|held|scheduled|never"),
          "Due at the next check, due but held back, still within the limits, or without anything to delete."),
    field("rule", oneOf("time|size|policy|compaction|none"), "What decides."),
    field("held_by", oneOf("policy|upload|replication").orNull(), "What holds the deletion back."),
    field("start_offset", integer(0), "The first offset that is deleted."),
    field("end_offset", integer(0), "The offset after the last one that is deleted."),
    field("bytes", integer(0), "The size of the segments that are deleted."),
    field("at_ms", integer().orNull(), "When it is due. By size, this is an estimate from the present rate."),
    field("bytes_until", integer(0).orNull(), "How much the partition must grow before the limit of size applies."),
    field("limit_ms", integer(0).orNull(), "The limit of age."),
    field("limit_bytes", integer(0).orNull(), "The limit of size."),
    field("summary", text(), "All this in one sentence."),
};
Json deletionJson(const SegmentMap& map, const NextDeletion& deletion);

// The internal routes of routes/segments.cc.
// Follows leaders.h, and needs DescribeConfigs. Items: retention, local_retention, compacted_end, tier_problem and
// last_runs.
inline constexpr std::string_view kRetentionRoute = "segments.retention";
// Runs at the leader, and needs Describe. Takes topic, partition and offset. Returns the partition's offsets, and
// `segment`, which is null if none holds the offset.
inline constexpr std::string_view kFindSegmentRoute = "segments.find";

}  // namespace mq::api
