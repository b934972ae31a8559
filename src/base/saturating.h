// Time arithmetic that cannot overflow. Duration counts nanoseconds in 64 bits and ends at 292 years, but a setting or
// a request may name up to 2^63 milliseconds. Convert every such number with these functions, never with `n * 1ms`.
#pragma once
#include <algorithm>
#include <cstdint>
#include <limits>

#include "base/types.h"

namespace mq {

// The longest Duration that these functions return. The present plus twice this value still fits into an Instant.
inline constexpr Duration kForever = std::chrono::hours(24 * 365 * 100);

// For plain numbers, such as wall clock milliseconds and byte counts. The result stops at the limits of int64_t.
constexpr int64_t saturatingAdd(int64_t a, int64_t b) {
  int64_t sum = 0;
  if (!__builtin_add_overflow(a, b, &sum)) return sum;
  return b > 0 ? std::numeric_limits<int64_t>::max() : std::numeric_limits<int64_t>::min();
}
constexpr int64_t saturatingSub(int64_t a, int64_t b) {
  int64_t difference = 0;
  if (!__builtin_sub_overflow(a, b, &difference)) return difference;
  return b < 0 ? std::numeric_limits<int64_t>::max() : std::numeric_limits<int64_t>::min();
}
constexpr int64_t saturatingMul(int64_t a, int64_t b) {
  int64_t product = 0;
  if (!__builtin_mul_overflow(a, b, &product)) return product;
  return (a < 0) == (b < 0) ? std::numeric_limits<int64_t>::max() : std::numeric_limits<int64_t>::min();
}

// `count` times `unit`, limited to [0, kForever]: durationOf(minutes, 1min), durationOf(3, timeout).
constexpr Duration durationOf(int64_t count, Duration unit) {
  return Duration(std::clamp<int64_t>(saturatingMul(count, unit.count()), 0, kForever.count()));
}
// A negative number gives zero.
constexpr Duration durationOfMs(int64_t ms) { return durationOf(ms, std::chrono::milliseconds(1)); }
// A negative number means "never" and gives kForever.
constexpr Duration durationOfMsOrForever(int64_t ms) { return ms < 0 ? kForever : durationOfMs(ms); }

// The sum, limited to [0, kForever].
constexpr Duration saturatingAdd(Duration a, Duration b) {
  return durationOf(saturatingAdd(a.count(), b.count()), Duration(1));
}
// Stops at Instant::max().
constexpr Instant saturatingAdd(Instant at, Duration wait) {
  return Instant(Duration(saturatingAdd(at.time_since_epoch().count(), wait.count())));
}

}  // namespace mq
