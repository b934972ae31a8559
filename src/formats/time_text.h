// Points in time as people write them.
#pragma once
#include <cstdint>
#include <optional>
#include <string_view>

namespace mq {

// Milliseconds since 1970. It takes RFC 3339, a date, 10 or 13 digits, and a distance from now such as -1h30m.
std::optional<int64_t> parseTimeMs(std::string_view text, int64_t nowMs);

bool wholeNumber(std::string_view text, int64_t* value);

}  // namespace mq
