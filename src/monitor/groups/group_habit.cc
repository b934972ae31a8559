#include "monitor/groups/group_habit.h"

#include <algorithm>
#include <map>
#include <ranges>

#include "admin/group_members.h"

namespace mq::monitor {
namespace {

constexpr int64_t kAbsenceMinMs = 5000;  // a shorter one is a rebalance or a restart
// An absence is a habit only while it recurs: it is forgotten after ten times its length and an hour.
constexpr int64_t kAbsenceMemory = 10, kAbsenceMemoryMinMs = 3'600'000;

}  // namespace

// The Java client reports a poll timeout only in the reason that it gives.
bool isPollTimeoutReported(const coordinator::Departure& departure) {
  return departure.reason.contains("poll timeout");
}

bool isCleanDeparture(const coordinator::Departure& departure) {
  return departure.cause == coordinator::Departure::Cause::left && departure.reason != admin::kKickReason &&
         !isPollTimeoutReported(departure);
}

GroupHabit::GroupHabit(const GroupHistory& history) {
  if (history.departures.empty()) return;
  for (const coordinator::Rebalance& rebalance : history.rebalances)
    if (rebalance.ended != kNoTimestamp && rebalance.members > 0) presences_.push_back(rebalance.ended);
  std::ranges::sort(presences_);

  const coordinator::Departure& last = history.departures.back();
  WallMs runBegan = presences_.empty() ? last.member.activity.joined : presences_.front();
  std::map<WallMs, int64_t> absences;  // by their end, so that members that leave together count once
  for (const coordinator::Departure& departure : history.departures) {
    const std::optional<WallMs> back = nextPresence(departure.at);
    if (!back || *back > last.at || !endsRun(departure)) continue;
    runBegan = *back;
    const int64_t absenceMs = *back - departure.at;
    if (last.at - *back < kAbsenceMemory * absenceMs + kAbsenceMemoryMinMs) absences[*back] = absenceMs;
  }
  lastRunMs_ = last.at - runBegan;

  // The second longest, so that one outage sets no standard.
  std::vector<int64_t> lengths(std::views::values(absences).begin(), std::views::values(absences).end());
  std::ranges::sort(lengths, std::greater());
  if (lengths.size() >= 2) usualAbsenceMs_ = lengths[1];
}

std::optional<WallMs> GroupHabit::nextPresence(WallMs time) const {
  const auto next = std::ranges::upper_bound(presences_, time);
  return next == presences_.end() ? std::nullopt : std::optional(*next);
}

bool GroupHabit::endsRun(const coordinator::Departure& departure) const {
  if (!isCleanDeparture(departure) || departure.member.activity.committed == kNoTimestamp) return false;
  const std::optional<WallMs> back = nextPresence(departure.at);
  return !back || *back - departure.at >= kAbsenceMinMs;
}

}  // namespace mq::monitor
