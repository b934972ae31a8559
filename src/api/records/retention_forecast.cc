#include "api/records/retention_forecast.h"

#include <algorithm>

#include "base/saturating.h"

namespace mq::api {
namespace {

using SegmentInfos = std::span<const storage::SegmentInfo>;

void setDeletedEnd(RetentionForecast& forecast, SegmentInfos segments, Offset end) {
  forecast.offsets.end = end;
  for (const storage::SegmentInfo& segment : segments)
    if (segment.end > forecast.offsets.first && segment.end <= end) forecast.bytes += segment.bytes;
}

// `oldest` is within the limits now.
void schedule(RetentionForecast& forecast, SegmentInfos segments, const storage::SegmentInfo& oldest,
              const storage::RetentionRules& rules, int64_t bytesPerSecond) {
  forecast.state = RetentionForecast::State::scheduled;
  forecast.at = expiryOf(oldest.ageFrom, rules.ms);
  if (rules.bytes >= 0) {
    int64_t later = 0;
    for (const storage::SegmentInfo& segment : segments)
      if (segment.base >= oldest.end) later += static_cast<int64_t>(segment.bytes);
    forecast.bytesUntil = std::max<int64_t>(rules.bytes - later, 0);
    std::optional<WallMs> full;
    // The active segment must fill up first, and the forecast does not know how large it may get.
    if (bytesPerSecond > 0 && !oldest.isActive)
      full = WallMs(saturatingAdd(rules.now.value(), saturatingMul(*forecast.bytesUntil / bytesPerSecond, 1000)));
    forecast.isBySize = !forecast.at || (full && *full < *forecast.at);
    if (forecast.isBySize) forecast.at = full;
  }
  Offset end = oldest.end;
  if (!forecast.isBySize) {
    const storage::RetentionRules then{.ms = rules.ms, .now = *forecast.at, .start = rules.start};
    end = std::max(end, storage::decideRetention(segments, then).start);
  }
  setDeletedEnd(forecast, segments, end);
}

}  // namespace

std::optional<WallMs> expiryOf(WallMs ageFrom, int64_t retentionMs) {
  if (retentionMs < 0) return std::nullopt;
  return WallMs(saturatingAdd(ageFrom.value(), saturatingAdd(retentionMs, 1)));
}

RetentionForecast forecastRetention(SegmentInfos segments, const storage::RetentionRules& rules,
                                    int64_t bytesPerSecond) {
  RetentionForecast forecast{.offsets = {rules.start, rules.start}};
  const auto oldest = std::ranges::find_if(
      segments, [&](const storage::SegmentInfo& segment) { return segment.bytes > 0 && segment.end > rules.start; });
  if (oldest == segments.end() || (rules.ms < 0 && rules.bytes < 0)) return forecast;

  storage::RetentionRules unprotected = rules;
  unprotected.keepFrom = Offset(INT64_MAX);
  const Offset overdueEnd = storage::decideRetention(segments, unprotected).start;
  if (overdueEnd == rules.start) {
    schedule(forecast, segments, *oldest, rules, bytesPerSecond);
    return forecast;
  }
  const Offset dueEnd = storage::decideRetention(segments, rules).start;
  forecast.state = dueEnd > rules.start ? RetentionForecast::State::due : RetentionForecast::State::held;
  unprotected.bytes = -1;
  forecast.isBySize = storage::decideRetention(segments, unprotected).start == rules.start;
  setDeletedEnd(forecast, segments, dueEnd > rules.start ? dueEnd : overdueEnd);
  return forecast;
}

}  // namespace mq::api
