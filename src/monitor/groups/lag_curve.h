// LagCurve: a group's total lag over the last hour, and the rates that follow from it.
#pragma once
#include <cstdint>
#include <optional>
#include <vector>

#include "admin/lag.h"

namespace mq::monitor {

struct LagPoint {
  int64_t timeMs = 0;
  int64_t records = 0;
  int64_t lagMs = -1;  // -1: unknown
  // The sums of the committed offsets and of the end offsets, over the partitions whose lag is known.
  int64_t committed = 0, end = 0;
  uint32_t partitions = 0, uncommitted = 0;

  static LagPoint of(const admin::Lags& lags, WallMs time);
};

struct LagRates {
  double produced = 0, consumed = 0;  // records per second
  int64_t windowMs = 0;

  std::optional<int64_t> catchUpMs(int64_t records) const;  // nullopt: the lag does not shrink
};

class LagCurve {
 public:
  // Above `pointsMax`, which is at least 4, the older points are thinned out.
  void add(const LagPoint& point, size_t pointsMax);
  const std::vector<LagPoint>& points() const { return points_; }  // oldest first

  // Over up to 30 s before `present`, or over several pauses of a group that commits rarely. Nullopt: less than 5 s can
  // be compared with it.
  std::optional<LagRates> rates(const LagPoint& present, std::optional<int64_t> withinMs = std::nullopt) const;
  // For how long the group usually commits nothing although records wait. 0 until that has happened twice.
  int64_t usualPauseMs() const;

 private:
  std::vector<LagPoint> points_;
};

}  // namespace mq::monitor
