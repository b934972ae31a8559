// What is due in a tiered partition: which segments to upload, what retention deletes, and what to compact. Pure.
#pragma once
#include <optional>
#include <span>
#include <vector>

#include "config/topic_settings.h"
#include "metadata/hidden.h"
#include "storage/retention.h"
#include "tier/formats.h"

namespace mq::tier {

using Segments = std::span<const storage::SegmentInfo>;  // all of a local log, oldest first

// local.retention.ms and .bytes, with -2 resolved. Negative: no limit.
int64_t localRetentionMs(const config::TopicSettings& settings);
int64_t localRetentionBytes(const config::TopicSettings& settings);

// The sealed segments that hold the records from pending.first on, end at or below pending.end, and have waited as long
// as remote.copy.lag.* asks.
Segments dueForUpload(Segments segments, OffsetRange pending, const config::TopicSettings& settings, WallMs now);

// Whether the active segment should be sealed although nothing is appended, so that it can be uploaded.
bool isDueForRoll(const storage::SegmentInfo& active, const config::TopicSettings& settings, WallMs now);

// What total retention looks at: the objects that reach above `start`, and the local segments that follow them.
std::vector<storage::SegmentInfo> objectsAndSegments(std::span<const ObjectEntry> objects, Segments segments,
                                                     Offset start);
storage::RetentionRules totalRetentionRules(OffsetRange deletable, const config::TopicSettings& settings, WallMs now);

// retention.ms and retention.bytes over the objects and the local segments that follow them. The result lies in
// `deletable`, which begins at the log start.
storage::RetentionDecision decideTotalRetention(std::span<const ObjectEntry> objects, Segments segments,
                                                OffsetRange deletable, const config::TopicSettings& settings,
                                                WallMs now);

// The end of the objects to compact; nullopt if too little is uncompacted.
std::optional<Offset> dueForCompaction(const Manifest& manifest, const config::TopicSettings& settings, WallMs now);

// Moves the manifest's start, and drops the objects and epochs below it.
void dropBelow(Manifest& manifest, metadata::StoredStart start);

}  // namespace mq::tier
