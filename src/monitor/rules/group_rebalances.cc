// Why a group rebalances, and which member a rebalance waits for.
#include <ranges>

#include "admin/group_members.h"
#include "base/escape.h"
#include "monitor/rules/group_evidence.h"

namespace mq::monitor {
namespace {

using coordinator::Departure;
using coordinator::MemberStatus;
using coordinator::Rebalance;
using Awaited = MemberStatus::Awaited;

// A member learns of a rebalance by its next heartbeat: every 3 s in the classic protocol, and every 5 s in the other.
constexpr Duration kClassicStuckAfter = 5s, kConsumerStuckAfter = 7s;
constexpr int64_t kRecentMs = 300'000;
constexpr int64_t kAutoCommitMs = 5000;  // the default of auto.commit.interval.ms
constexpr size_t kTimeoutsForLoop = 2, kDeparturesForChurn = 3, kRebalancesForStorm = 5;
constexpr size_t kEventsShown = 3;

// --- a rebalance that does not end

std::string_view awaitedText(Awaited awaited) {
  switch (awaited) {
    case Awaited::nothing: break;
    case Awaited::join: return "to rejoin, which a consumer does in its next poll";
    case Awaited::sync: return "to send SyncGroup";
    case Awaited::revocation: return "to revoke partitions, which a consumer does in its next poll";
    case Awaited::heartbeat: return "to send a heartbeat";
    case Awaited::restart: return "to restart, because it is a static member that has left";
  }
  return "";
}

void addAwaitedEvidence(const MemberStatus& member, std::vector<std::string>& into) {
  into.push_back(fmt::format("The group has waited {} for member {} {}.", spanText(member.awaitedFor),
                             shortNameOf(member), awaitedText(member.awaited)));
  const bool isAlive = member.silentFor < member.awaitedFor;
  into.push_back(fmt::format("Its last heartbeat came {} ago.", spanText(member.silentFor)));
  const Duration sessionLeft = member.sessionTimeout - member.silentFor;
  into.push_back(fmt::format("The coordinator removes it in {} if nothing changes.",
                             spanText(isAlive ? member.removedIn : std::min(member.removedIn, sessionLeft))));
}

void explainRunningRebalance(const GroupEvidence& group, std::vector<Finding>& into) {
  const coordinator::GroupStatus& status = group.status();
  if (status.isSettled()) return;
  if (status.state == GroupState::notReady) {
    into.push_back(
        {.cause = "nothing-assigned",
         .summary = fmt::format("Group {} assigns no tasks, because its topics do not fit its topology.", group.name()),
         .evidence = {status.notReady.reason, "The application logs the details."},
         .next = "mq topic list"});
    return;
  }
  std::vector<const MemberStatus*> awaited;
  for (const MemberStatus& member : status.members)
    if (member.awaited != Awaited::nothing) awaited.push_back(&member);
  std::ranges::stable_sort(awaited, std::greater(), &MemberStatus::awaitedFor);

  std::vector<std::string> evidence = {fmt::format("The group's state is {}.", kafkaName(status.state))};
  if (!status.history.empty() && status.history.back().ended == kNoTimestamp)
    evidence.push_back(fmt::format("The rebalance began {} ago: {}.",
                                   spanText(group.ageOf(status.history.back().began)),
                                   escapeText(status.history.back().reason)));
  for (const MemberStatus* member : awaited | std::views::take(kEventsShown)) addAwaitedEvidence(*member, evidence);
  const Duration stuckAfter = status.type == GroupType::classic ? kClassicStuckAfter : kConsumerStuckAfter;
  if (awaited.empty() && !status.pending.empty() && status.pending.front().awaitedFor >= stuckAfter) {
    const MemberStatus& last = *std::ranges::max_element(status.pending, {}, &MemberStatus::removedIn);
    evidence.push_back(fmt::format("The id begins with its client's id. The group goes on without it in {}.",
                                   spanText(last.removedIn)));
    return into.push_back(
        {.cause = "rebalance-stuck",
         .summary = fmt::format("The rebalance of group {} waits for the member id {}, which has never joined.",
                                group.name(), quoteShort(last.id)),
         .evidence = std::move(evidence)});
  }
  if (awaited.empty() || awaited.front()->awaitedFor < stuckAfter) {
    into.push_back({.cause = "rebalance-running",
                    .summary = fmt::format("Group {} is rebalancing, and no member is late yet.", group.name()),
                    .evidence = std::move(evidence)});
    return;
  }
  const std::string others = awaited.size() > 1 ? " and " + counted(awaited.size() - 1, "other") : "";
  into.push_back({.cause = "rebalance-stuck",
                  .summary = fmt::format("The rebalance of group {} is stuck on member {}{}.", group.name(),
                                         shortNameOf(*awaited.front()), others),
                  .evidence = std::move(evidence),
                  .next = kickCommand(group, *awaited.front())});
}

// --- members that left

// For how long the member had neither joined nor committed. Nullopt: this coordinator saw neither.
std::optional<int64_t> quietMs(const Departure& departure) {
  const WallMs last = std::max(departure.member.activity.joined, departure.member.activity.committed);
  if (last == kNoTimestamp) return std::nullopt;
  return departure.at.value() - last.value();
}

// Java names the poll timeout. A member that misses a rebalance while its heartbeats go on has not polled either.
bool isSurePollTimeout(const Departure& departure) {
  return departure.cause == Departure::Cause::missedJoin || departure.cause == Departure::Cause::missedRevocation ||
         isPollTimeoutReported(departure);
}

// Other clients leave without a reason. Their last commit may come up to one commit interval after their last poll.
bool isLikelyPollTimeout(const Departure& departure) {
  if (departure.cause != Departure::Cause::left || !departure.reason.empty()) return false;
  const int64_t intervalMs = departure.member.rebalanceTimeout / 1ms;
  const bool stayed = departure.at.value() - departure.member.activity.joined.value() >= intervalMs;
  return stayed && quietMs(departure).value_or(-1) >= std::max(intervalMs - kAutoCommitMs, intervalMs / 10);
}

bool hasUnreadRecordsBefore(const GroupEvidence& group, WallMs time) {
  const int64_t ageMs = std::max<int64_t>(group.view.reading.time - time, 0);
  return std::ranges::any_of(group.view.lags() | std::views::values, [&](const admin::PartitionLag& lag) {
    return lag.committed ? lag.ms > ageMs : lag.records > 0;
  });
}

struct RecentDepartures {
  Departures pollTimeouts, sessionTimeouts, others;
};

RecentDepartures recentDepartures(const GroupEvidence& group) {
  RecentDepartures recent;
  // A consumer without work neither commits nor exceeds its interval. Between two rounds of a loop, a group that has
  // never committed has no partitions to look at, so only the repetition tells.
  Departures likely;
  for (const Departure& departure : std::views::reverse(group.history.departures))
    if (isLikelyPollTimeout(departure)) likely.push_back(&departure);
  const bool hasWork = group.view.lags().empty() ? likely.size() >= kTimeoutsForLoop
                                                 : !likely.empty() && hasUnreadRecordsBefore(group, likely.front()->at);
  for (const Departure& departure : std::views::reverse(group.history.departures)) {
    const int64_t ageMs = group.ageOf(departure.at);
    if (isSurePollTimeout(departure) || (hasWork && isLikelyPollTimeout(departure))) {
      // One round of the loop takes at least the interval.
      if (ageMs < kRecentMs + 2 * (departure.member.rebalanceTimeout / 1ms)) recent.pollTimeouts.push_back(&departure);
    } else if (ageMs < kRecentMs && departure.reason != admin::kKickReason) {
      (departure.cause == Departure::Cause::sessionTimeout ? recent.sessionTimeouts : recent.others)
          .push_back(&departure);
    }
  }
  return recent;
}

// Ends the summary with how often it happened, and begins the evidence with the departures.
Finding withDepartures(Finding finding, const GroupEvidence& group, const Departures& departures) {
  if (departures.size() < kTimeoutsForLoop) finding.severity = Severity::warning;
  finding.summary += fmt::format(" {} in the last {}.", counted(departures.size(), "time"),
                                 spanText(group.ageOf(departures.back()->at)));
  for (const Departure* one : departures | std::views::take(kEventsShown) | std::views::reverse)
    finding.evidence.insert(finding.evidence.begin(), departureText(group, *one));
  return finding;
}

Finding pollIntervalFinding(const GroupEvidence& group, const Departures& departures) {
  const bool isSure = std::ranges::any_of(departures, [](const Departure* one) { return isSurePollTimeout(*one); });
  Finding finding{.cause = "poll-interval-exceeded",
                  .summary = fmt::format("A member of group {} {} its max.poll.interval.ms of {} and {},", group.name(),
                                         isSure ? "exceeded" : "committed nothing for about",
                                         spanText(departures.front()->member.rebalanceTimeout),
                                         isSure ? "lost its partitions" : "left without a reason")};
  return withDepartures(std::move(finding), group, departures);
}

Finding sessionTimeoutFinding(const GroupEvidence& group, const Departures& departures) {
  Finding finding{
      .cause = "session-timed-out",
      .summary = fmt::format("A member of group {} sent no heartbeat for its session timeout of {} and was removed,",
                             group.name(), spanText(departures.front()->member.sessionTimeout))};
  return withDepartures(std::move(finding), group, departures);
}

Finding churnFinding(const GroupEvidence& group, const Departures& departures) {
  return withDepartures({.cause = "members-come-and-go",
                         .summary = fmt::format("Members keep joining and leaving group {}: one left", group.name())},
                        group, departures);
}

// --- rebalances

// Newest first.
std::vector<const Rebalance*> endedRebalances(const GroupEvidence& group, int64_t withinMs) {
  std::vector<const Rebalance*> ended;
  for (const Rebalance& rebalance : std::views::reverse(group.history.rebalances))
    if (rebalance.ended != kNoTimestamp && group.ageOf(rebalance.ended) < withinMs) ended.push_back(&rebalance);
  return ended;
}

// The rebalances after which the group had more members than before.
size_t growthCount(const std::vector<const Rebalance*>& newestFirst) {
  size_t count = 0, membersBefore = 0;
  for (const Rebalance* rebalance : std::views::reverse(newestFirst))
    if (rebalance->members > std::exchange(membersBefore, rebalance->members)) ++count;
  return count;
}

std::vector<std::string> rebalanceEvidence(const GroupEvidence& group,
                                           const std::vector<const Rebalance*>& rebalances) {
  std::vector<std::string> evidence;
  for (const Rebalance* rebalance : rebalances | std::views::take(kEventsShown))
    evidence.push_back(fmt::format("A rebalance {} ago took {} and left {}: {}.",
                                   spanText(group.ageOf(rebalance->ended)),
                                   spanText(rebalance->ended.value() - rebalance->began.value()),
                                   counted(rebalance->members, "member"), escapeText(rebalance->reason)));
  return evidence;
}

}  // namespace

bool hasTurnover(const Departures& departures) {
  const auto cameLater = [&](const Departure* one) { return one->member.activity.joined >= departures.back()->at; };
  return std::cmp_greater_equal(std::ranges::count_if(departures, cameLater) + 1, kDeparturesForChurn);
}

std::string departureText(const GroupEvidence& group, const Departure& departure) {
  const std::optional<int64_t> quiet = quietMs(departure);
  return fmt::format("{}, {} ago{}.", sentenceOf(departure), spanText(group.ageOf(departure.at)),
                     quiet ? fmt::format(" and {} after it last joined or committed", spanText(*quiet)) : "");
}

bool isPollTimeout(const Departure& departure) {
  return isSurePollTimeout(departure) || isLikelyPollTimeout(departure);
}

void explainRebalances(const GroupEvidence& group, std::vector<Finding>& into) {
  explainRunningRebalance(group, into);
  const size_t before = into.size();
  const RecentDepartures left = recentDepartures(group);
  if (!left.sessionTimeouts.empty()) into.push_back(sessionTimeoutFinding(group, left.sessionTimeouts));
  // The members of a share group have no poll interval, and come and go without stopping the others.
  if (group.status().type == GroupType::share) return;
  if (!left.pollTimeouts.empty()) into.push_back(pollIntervalFinding(group, left.pollTimeouts));
  Departures restless = left.others;
  const GroupHabit habit(group.history);
  std::erase_if(restless, [&](const Departure* one) { return habit.endsRun(*one); });
  if (hasTurnover(restless)) into.push_back(churnFinding(group, restless));
  if (into.size() > before) return;

  // With a cooperative assignor, each member that comes or goes may cause two rebalances.
  const auto recent = endedRebalances(group, kRecentMs);
  if (recent.size() >= kRebalancesForStorm + 2 * (growthCount(recent) + left.others.size())) {
    into.push_back({.cause = "rebalances-frequent",
                    .summary = fmt::format("Group {} rebalanced {} times in the last {}, although its members stay.",
                                           group.name(), recent.size(), spanText(group.ageOf(recent.back()->began))),
                    .evidence = rebalanceEvidence(group, recent)});
  } else if (const auto all = endedRebalances(group, INT64_MAX); !all.empty()) {
    into.push_back({.cause = "last-rebalance",
                    .summary = fmt::format("Group {} last rebalanced {} ago.", group.name(),
                                           spanText(group.ageOf(all.front()->ended))),
                    .evidence = rebalanceEvidence(group, all)});
  }
}

}  // namespace mq::monitor
