#include "monitor/groups/lag_curve.h"

#include <algorithm>
#include <ranges>

namespace mq::monitor {
namespace {

constexpr int64_t kCurveSpanMs = 3'600'000;
constexpr int64_t kPointGapMinMs = 1000;
constexpr int64_t kRateWindowMinMs = 5000, kRateWindowMs = 30'000;
constexpr int64_t kPausesInRateWindow = 4;
constexpr double kCatchUpMaxMs = 1e15;

bool isUnchanged(const LagPoint& a, const LagPoint& b) {
  return a.committed == b.committed && a.end == b.end && a.partitions == b.partitions;
}

// False across a reset of the offsets, and across a change of the partitions that are counted.
bool continues(const LagPoint& earlier, const LagPoint& later) {
  return earlier.partitions == later.partitions && earlier.uncommitted == later.uncommitted &&
         earlier.committed <= later.committed && earlier.end <= later.end;
}

}  // namespace

LagPoint LagPoint::of(const admin::Lags& lags, WallMs time) {
  const admin::TotalLag total = admin::totalOf(lags);
  if (total.unknown > 0 && total.records == 0) return {.timeMs = time.value(), .lagMs = -1};  // not known to be zero
  LagPoint point{.timeMs = time.value(), .records = total.records, .lagMs = total.ms.value_or(-1)};
  for (const auto& [partition, lag] : lags) {
    if (!lag.records) continue;
    point.committed += lag.committed.value_or(0);
    point.end += lag.end.value_or(0);
    ++point.partitions;
    if (!lag.committed) ++point.uncommitted;
  }
  return point;
}

std::optional<int64_t> LagRates::catchUpMs(int64_t records) const {
  if (records == 0) return 0;
  if (consumed <= produced) return std::nullopt;
  return static_cast<int64_t>(std::min(1000.0 * static_cast<double>(records) / (consumed - produced), kCatchUpMaxMs));
}

void LagCurve::add(const LagPoint& point, size_t pointsMax) {
  std::erase_if(points_, [&](const LagPoint& old) { return old.timeMs > point.timeMs; });  // the clock went back
  const size_t count = points_.size();
  if (count >= 2 && isUnchanged(points_[count - 2], point) && isUnchanged(points_.back(), point))
    points_.back() = point;
  else if (count == 0 || point.timeMs - points_.back().timeMs >= kPointGapMinMs)
    points_.push_back(point);

  // The last point before the span stays, so that the curve reaches the span's start.
  const auto first = std::ranges::lower_bound(points_, point.timeMs - kCurveSpanMs, {}, &LagPoint::timeMs);
  if (first != points_.begin()) points_.erase(points_.begin(), first - 1);
  if (points_.size() <= pointsMax) return;
  // The point with the closest neighbours goes. The newest quarter stays, because the rates need it.
  size_t closest = 1;
  const auto gapAround = [&](size_t i) { return points_[i + 1].timeMs - points_[i - 1].timeMs; };
  for (size_t i = 2; i <= points_.size() * 3 / 4 && i + 1 < points_.size(); ++i)
    if (gapAround(i) < gapAround(closest)) closest = i;
  points_.erase(points_.begin() + static_cast<std::ptrdiff_t>(closest));
}

std::optional<LagRates> LagCurve::rates(const LagPoint& present, std::optional<int64_t> withinMs) const {
  const int64_t windowMaxMs = withinMs.value_or(std::max(kRateWindowMs, kPausesInRateWindow * usualPauseMs()));
  double produced = 0, consumed = 0;
  int64_t windowMs = 0;
  const LagPoint* later = &present;
  for (const LagPoint& earlier : std::views::reverse(points_)) {
    if (earlier.timeMs >= later->timeMs) continue;
    if (!continues(earlier, *later) || windowMs == windowMaxMs) break;
    const int64_t stepMs = later->timeMs - earlier.timeMs, takenMs = std::min(stepMs, windowMaxMs - windowMs);
    const double share = static_cast<double>(takenMs) / static_cast<double>(stepMs);
    produced += share * static_cast<double>(later->end - earlier.end);
    consumed += share * static_cast<double>(later->committed - earlier.committed);
    windowMs += takenMs;
    later = &earlier;
  }
  if (windowMs < kRateWindowMinMs || present.partitions == 0) return std::nullopt;
  const double seconds = static_cast<double>(windowMs) / 1000;
  return LagRates{.produced = produced / seconds, .consumed = consumed / seconds, .windowMs = windowMs};
}

int64_t LagCurve::usualPauseMs() const {
  int64_t last = 0, beforeLast = 0;
  const LagPoint* waitingSince = nullptr;
  for (size_t i = 0; i + 1 < points_.size(); ++i) {
    if (waitingSince == nullptr && points_[i].records > 0) waitingSince = &points_[i];
    if (points_[i + 1].committed == points_[i].committed) continue;
    beforeLast = std::exchange(last, waitingSince ? points_[i].timeMs - waitingSince->timeMs : 0);
    waitingSince = nullptr;
  }
  return std::min(last, beforeLast);
}

}  // namespace mq::monitor
