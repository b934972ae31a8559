// The filters that a search, a page and a tail share.
#pragma once
#include "api/records/topic_reader.h"

namespace mq::api {

inline constexpr Type kPatternType = text(0, 2048);
inline constexpr Field kKeyFilterArgument =
    optional("key", kPatternType, "The whole key matches this glob, or a part of it matches re:RE2.");
inline constexpr Field kHeaderFilterArgument = optional(
    "header", listOf(kPatternType, 0, 8), "The record has each of these headers: NAME, NAME=GLOB or NAME=re:RE2.");
inline constexpr Field kGrepFilterArgument =
    optional("grep", kPatternType, "The value contains a match of this RE2 expression.");
inline constexpr Field kFieldFilterArgument =
    optional("field", listOf(kPatternType, 0, 4),
             "The value is JSON and has each of these fields: PATH=VALUE, as .items[0].id=7. The comparisons == != < "
             "<= > >= with a JSON value work as in jq. With cut_bytes, a bare PATH filters nothing, and adds that "
             "field to matches.");
inline constexpr Field kNotFilterArgument =
    optional("not", boolean(), "Find the records that do not pass all of key, header, grep and field.", "false");
inline constexpr Field kFilterWarningsResult =
    optional("warnings", listOf(text()), "Present if a filter looks like an expression that it does not evaluate.");

bool hasFilter(const Call& call);
void addFilterWarnings(const Call& call, Json& result);
// Checks the filters of the reader's call, and makes its scans apply them in addition to `filter`.
Co<Result<void>> applyFilter(TopicReader& reader, Json filter);

}  // namespace mq::api
