// Durations and sizes as people write them, for flags and settings alike. Units are read in any case, and a blank may
// precede them. Negative values are refused: the caller handles sentinels such as -1 first.
// A failure's message is a predicate that follows the quoted value: "'5x' " + "has the unknown unit 'x' (...)".
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "base/error.h"

namespace mq {

// The value is the number of milliseconds.
enum class TimeUnit : int32_t { milliseconds = 1, seconds = 1000, minutes = 60'000, hours = 3'600'000 };

// "500ms", "1.5s", "5m", "2h", "7d", "1w", "1h30m", "10 minutes". A number without a unit counts in `bare`.
// The result must be a whole number of milliseconds.
Result<int64_t> parseMilliseconds(std::string_view text, TimeUnit bare = TimeUnit::milliseconds);

// "100", "512k", "50MB", "1.5G", "1GiB", "2T". Every unit is a power of 1024: k, kB and KiB are the same.
// A number without a unit counts in `bare` bytes. A fraction of a byte is dropped after a unit and refused without one.
Result<int64_t> parseByteSize(std::string_view text, int64_t bare = 1);

// With the largest unit that divides the value, for messages: "2ms", "90s", "7d"; "100B", "64KiB".
// The parsers read the result back.
std::string formatMilliseconds(int64_t ms);
std::string formatByteSize(int64_t bytes);

}  // namespace mq
