// Why no consumer reads: the group has no members, or they keep leaving at one offset.
#include "admin/group_members.h"
#include "monitor/rules/group_backlog.h"

namespace mq::monitor {
namespace {

// A group whose members had run for so long is a service, and a deployment of it ends within the second time.
constexpr int64_t kServiceRunMs = 600'000, kDeploymentMs = 120'000;
constexpr int64_t kMissedRunMs = 30'000;         // after a run was overdue
constexpr int64_t kCrashLoopRecentMs = 600'000;  // twice the longest back-off of Kubernetes
constexpr size_t kDeparturesForCrashLoop = 3;

// Consumers that assign partitions themselves commit without joining.
bool commitsWithoutMembers(const Backlog& backlog) {
  const Reader& reader = backlog.readers.at(nullptr);
  const auto isInTime = [&](const Lagging& one) { return one.stalledMs < backlog.patienceMsOf(nullptr); };
  if (reader.isFetching) return std::ranges::any_of(backlog.lagging, isInTime);
  return backlog.rates && backlog.rates->consumed > 0 &&
         reader.movedAgoMs < std::min(backlog.patienceMs, backlog.assignedMs);
}

// The members that have left while the first uncommitted record of this partition waited. The newest comes first.
Departures departuresAt(const Backlog& backlog, const Lagging& one) {
  Departures departures;
  for (const coordinator::Departure& departure : std::views::reverse(backlog.group.history.departures)) {
    if (backlog.group.ageOf(departure.at) >= std::min(one.movedAgoMs, one.waitingMs)) break;
    if (departure.reason != admin::kKickReason && !isPollTimeout(departure)) departures.push_back(&departure);
  }
  return departures;
}

// A group that commits only on other topics has probably given up this one.
bool isStillRead(const Backlog& backlog, const Lagging& one, WallMs since) {
  if (!backlog.owners.empty()) return one.owner != nullptr;
  bool hasMoved = false;
  for (const auto& [partition, position] : backlog.positions) {
    if (position->moved < since) continue;
    if (partition.topic == one.partition->topic) return true;
    hasMoved = true;
  }
  return !hasMoved;
}

Finding crashLoopFinding(const Backlog& backlog, const Lagging& one, const Departures& departures) {
  const TopicPartition& partition = *one.partition;
  const int64_t offset = *one.lag->committed;
  std::vector<std::string> evidence = {departureText(backlog.group, *departures.front())};
  addPartitions(backlog.lagging, evidence);
  return {.cause = "consumer-crash-loop",
          .summary =
              fmt::format("Group {} is stuck at offset {} of {}: {} left or died without getting past it.",
                          backlog.group.name(), offset, partitionName(partition), counted(departures.size(), "member")),
          .evidence = std::move(evidence),
          .next = fmt::format("mq consume -p {} -o {} -n 1 -e -J {}", partition.partition, offset,
                              operandWords({partition.topic}))};
}

bool explainCrashLoop(const Backlog& backlog, std::vector<Finding>& into) {
  const auto& all = backlog.group.history.departures;
  if (all.size() < kDeparturesForCrashLoop || backlog.group.ageOf(all.back().at) > kCrashLoopRecentMs) return false;
  // Of each topic, only the partition that has stood still longest is a candidate.
  LaggingList stuck = backlog.lagging;
  std::erase_if(stuck, [](const Lagging& one) { return !one.lag->committed || one.movedAgoMs < kPatienceMinMs; });
  std::ranges::stable_sort(stuck, std::greater(),
                           [](const Lagging& one) { return std::min(one.movedAgoMs, one.waitingMs); });
  std::set<std::string_view> topics;
  for (const Lagging& one : stuck) {
    if (!topics.insert(one.partition->topic).second) continue;
    const auto departures = departuresAt(backlog, one);
    if (departures.size() < kDeparturesForCrashLoop) return false;
    if (!hasTurnover(departures) || !isStillRead(backlog, one, departures.back()->at)) continue;
    into.push_back(crashLoopFinding(backlog, one, departures));
    return true;
  }
  return false;
}

// How unusual it is for this group to have no members, and why.
std::pair<Severity, std::string> judgeAbsence(const Backlog& backlog) {
  const GroupHabit habit(backlog.group.history);
  const auto* last = backlog.group.history.departures.empty() ? nullptr : &backlog.group.history.departures.back();
  if (last != nullptr && !isCleanDeparture(*last)) return {Severity::problem, ""};
  // Consumers that assign partitions themselves never join, so only their commits show their runs.
  const int64_t usualMs = last != nullptr ? habit.usualAbsenceMs().value_or(0) : backlog.group.curve.usualPauseMs();
  const int64_t absentMs =
      last != nullptr ? backlog.group.ageOf(last->at) : backlog.readers.at(nullptr).movedAgoMs.value_or(INT64_MAX);
  if (usualMs == 0) {
    if (last == nullptr || (habit.lastRunMs() >= kServiceRunMs && absentMs >= kDeploymentMs))
      return {Severity::problem, ""};
    return {Severity::warning, "It was stopped cleanly, and has no regular runs on record."};
  }
  const std::string usual = fmt::format("It usually pauses for up to {} between runs", spanText(usualMs));
  const int64_t dueMs = 2 * usualMs + kPatienceMinMs;
  if (absentMs > dueMs)
    return {absentMs > dueMs + kMissedRunMs ? Severity::problem : Severity::warning,
            fmt::format("{}, but has not run for {}.", usual, spanText(absentMs))};
  if (std::ranges::max(backlog.lagging, {}, &Lagging::waitingMs).waitingMs > absentMs + habit.lastRunMs() + dueMs)
    return {Severity::warning, usual + ", but its runs leave older records unread."};
  return {Severity::info, usual + ", so the next one is not overdue."};
}

void explainAbsent(const Backlog& backlog, std::vector<Finding>& into) {
  const auto [severity, habit] = judgeAbsence(backlog);
  std::vector<std::string> evidence;
  if (!habit.empty()) evidence.push_back(habit);
  const auto& departures = backlog.group.history.departures;
  if (!departures.empty()) evidence.push_back(departureText(backlog.group, departures.back()));
  addPartitions(backlog.lagging, evidence);
  evidence.push_back(backlog.lagText());
  into.push_back(
      {.cause = "consumer-absent",
       .severity = severity,
       .summary = fmt::format("Group {} {}, and {} for a consumer.", backlog.group.name(),
                              severity == Severity::info ? "is between two runs" : "has no members",
                              counted(static_cast<uint64_t>(backlog.present.records), "record waits", "records wait")),
       .evidence = std::move(evidence),
       .next = departures.empty() ? backlog.group.command("mq group lag") : backlog.group.command("mq group history")});
  backlog.adviseOnNeverCommitted(into.back());
  if (!backlog.replay) return;
  // A reset needs a stopped group, so this is the moment to take it back.
  const Finding replay = findingOfReplay(backlog.group, *backlog.replay);
  Finding& absent = into.back();
  absent.evidence.insert(absent.evidence.end(), {replay.summary, replay.evidence.front()});
  absent.change = replay.change;
  absent.undo = replay.undo;
  absent.next = replay.next;
}

void explainEmptyAssignment(const Backlog& backlog, std::vector<Finding>& into) {
  if (backlog.status.state != GroupState::stable || !backlog.owners.empty() || backlog.assignedMs < kPatienceMinMs)
    return;
  const auto member =
      std::ranges::find_if(backlog.status.members, [](const MemberStatus& one) { return !one.subscribed.empty(); });
  if (member == backlog.status.members.end()) return;
  into.push_back({.cause = "nothing-assigned",
                  .summary = fmt::format("No member of group {} has a partition.", backlog.group.name()),
                  .evidence = {fmt::format("Member {} subscribes to {}.", shortNameOf(*member),
                                           quoteShort(*member->subscribed.begin()))},
                  .next = "mq topic list"});
}

}  // namespace

bool explainAbsence(const Backlog& backlog, std::vector<Finding>& into) {
  explainEmptyAssignment(backlog, into);
  if (!backlog.isShare() && explainCrashLoop(backlog, into)) return true;
  if (!backlog.status.members.empty() || backlog.lagging.empty() || commitsWithoutMembers(backlog)) return false;
  explainAbsent(backlog, into);
  return true;
}

}  // namespace mq::monitor
