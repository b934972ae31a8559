// The log of a deleted topic waits in kept/ until the topic is restored or erased. Pure.
//
//   kept/TOPICID-PARTITION.START.MARK.HIGHWATERMARK.COMPACTED.CLEANED.ACKNOWLEDGED
//
// The name has the offsets that the catalog would store, so one rename moves the files and their offsets together.
// A log that never had a record has that name as a line of kept/empty, which tells it from a log that is lost.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.h"

namespace mq::storage {

inline constexpr std::string_view kKeptDirectory = "kept";

struct KeptFolder {
  TopicIdPartition id;
  Offset start{0};
  Offset mark{0};
  Offset highWatermark{0};
  Offset compactedEverywhere{0};
  Offset cleanedTo{0};
  Offset acknowledged{-1};  // the durable end at the deletion; -1: the log was not open then

  std::string name() const;
  static std::optional<KeptFolder> parse(std::string_view name);
  friend bool operator==(const KeptFolder&, const KeptFolder&) = default;
};

}  // namespace mq::storage
