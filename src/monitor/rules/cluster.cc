#include "monitor/rules/cluster.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "base/wording.h"
#include "monitor/history/reasons.h"

namespace mq::monitor {
namespace {

constexpr int64_t kElectionsWithinMs = 600'000;
constexpr int64_t kSpareElectionsMax = 4;
constexpr int64_t kCrashesWithinMs = 1'800'000;
constexpr size_t kCrashesForLoop = 3;

bool isNewToDoctor(const Finding& finding) {
  if (finding.cause == "controller-unstable" || finding.cause == "reassignment-slow") return true;
  if (finding.cause == "broker-crash-loop" || finding.cause == "limit-exceeded") return true;
  if (finding.cause == "transaction-open") return true;  // the sweep lists it in place of the groups that it blocks
  return finding.severity == Severity::problem && finding.subject && finding.subject->kind >= Subject::Kind::topic;
}

}  // namespace

bool canSweep(const admin::Facts& facts) {
  return !facts.noQuorum && std::ranges::none_of(facts.nodes, [](const admin::NodeFacts& node) {
    return node.unreachable && !node.isFenced;
  });
}

void addSweep(const std::vector<Finding>& sweep, std::string_view flags, std::vector<Finding>& into) {
  std::map<std::string, std::vector<std::string>> byCause;
  for (const Finding& finding : sweep)
    if (isNewToDoctor(finding))
      byCause[finding.cause].push_back(
          fmt::format("{}: {}", finding.subject.value_or(Subject()).toString(), finding.summary));
  for (auto& [cause, items] : byCause) {
    std::string what = fmt::format("{} the cause {}", counted(items.size(), "finding has", "findings have"), cause);
    into.push_back({.cause = cause,
                    .severity = Severity::warning,
                    .summary = std::move(what),
                    .evidence = std::move(items),
                    .advice = fmt::format("read the evidence: mq explain{}{}", flags.empty() ? "" : " ", flags)});
  }
}

EventQuery electionsQuery(WallMs now) {
  return {.kinds = {"controller-elected", "broker-started"}, .since = now - kElectionsWithinMs};
}

std::vector<Finding> explainElections(const std::vector<Event>& events) {
  const int64_t elections = std::ranges::count(events, "controller-elected", &Event::kind);
  const int64_t starts = std::ssize(events) - elections;  // each may have caused an election
  if (elections - starts <= kSpareElectionsMax) return {};
  return {{.cause = "controller-unstable",
           .summary = fmt::format("A controller was elected {} times in the last {}.", elections,
                                  humanDuration(kElectionsWithinMs)),
           .evidence = {fmt::format("In that time, brokers started {}.", counted(starts, "time"))},
           .next = "mq cluster events --kind controller",
           .subject = Subject()}};
}

EventQuery startsQuery(WallMs now) {
  return {.kinds = {"broker-started"}, .since = now - kCrashesWithinMs, .limit = 1000};
}

std::vector<Finding> explainCrashes(const std::vector<Event>& starts, WallMs now) {
  std::map<NodeId, std::vector<std::string>> ages;
  for (const Event& start : starts)
    if (reasonIn(start) == "died") ages[nodeIn(start, "broker")].push_back(spanText(now - start.time) + " ago");
  std::vector<Finding> findings;
  for (const auto& [broker, all] : ages) {
    if (all.size() < kCrashesForLoop) continue;
    findings.push_back(
        {.cause = "broker-crash-loop",
         .summary = fmt::format("Broker {} restarted {} times in the last {} minutes without a recorded shutdown.",
                                broker, all.size(), kCrashesWithinMs / 60'000),
         .evidence = {fmt::format("It started {}.", someOf(all))},
         .next = "mq cluster events --kind broker",
         .subject = Subject::broker(broker)});
  }
  return findings;
}

std::vector<Finding> explainLimits(const Subject& subject, const std::vector<std::string>& violations) {
  if (violations.empty()) return {};
  std::string summary = fmt::format("{}.", fmt::join(violations, "; "));
  summary.front() = 'T';
  return {{.cause = "limit-exceeded",
           .summary = std::move(summary),
           .evidence = {"Limits refuse only changes that go further. Change the topics or the limit."},
           .next = "mq help teams",
           .subject = subject}};
}

}  // namespace mq::monitor
