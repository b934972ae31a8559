// Reads a page of records. It merges the partitions by timestamp, and keeps the order of each partition.
#pragma once
#include <vector>

#include "api/records/topic_reader.h"

namespace mq::api {

enum class Direction : uint8_t { forward, backward };

inline constexpr size_t kPageBytesMax = 8_MiB;  // of JSON; the last record may pass it

// The records that follow the positions of the located reader, or those that precede them; oldest first in both cases.
// It moves the positions over them. A page has fewer than `limit` records if it gets too large or takes too long. With
// very large records the order between partitions is approximate, because the merge may not hold one from each.
// It first waits for room in the budget of responses. Afterwards Call::memory counts the page.
Co<std::vector<FoundRecord>> readPage(TopicReader& reader, Direction direction, size_t limit);

}  // namespace mq::api
