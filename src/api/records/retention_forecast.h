// What retention deletes next, when, and by which rule. Pure.
//
// It asks storage::decideRetention(), with the rules that apply and with variations of them. So it cannot disagree with
// what retention does.
#pragma once
#include <optional>
#include <span>

#include "storage/retention.h"

namespace mq::api {

struct RetentionForecast {
  enum class State : uint8_t {
    due,        // the next check deletes it
    held,       // it is due, but RetentionRules::keepFrom protects it
    scheduled,  // it is within the limits
    never,      // there is no limit, or no record
  };
  State state = State::never;
  bool isBySize = false;
  OffsetRange offsets = {};
  uint64_t bytes = 0;
  std::optional<WallMs> at = std::nullopt;           // if scheduled; by size it is an estimate, and may be unknown
  std::optional<int64_t> bytesUntil = std::nullopt;  // if scheduled: the growth that reaches the limit of size
};

RetentionForecast forecastRetention(std::span<const storage::SegmentInfo> segments,
                                    const storage::RetentionRules& rules, int64_t bytesPerSecond);

// The first moment at which a segment is too old.
std::optional<WallMs> expiryOf(WallMs ageFrom, int64_t retentionMs);

}  // namespace mq::api
