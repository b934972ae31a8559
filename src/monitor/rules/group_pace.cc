// Whether a group that commits keeps up with its producers.
#include "monitor/rules/group_backlog.h"

namespace mq::monitor {
namespace {

constexpr int64_t kLatestRatesMs = 5000;
constexpr double kUnevenLoad = 3;

// Of the lag, and of its topic's new records.
bool takesMost(const Backlog& backlog, const Lagging& one) {
  double own = 0, next = -1;
  for (const auto& [partition, progress] : backlog.group.progress) {
    double& most = partition == *one.partition ? own : next;
    if (partition.topic == one.partition->topic) most = std::max(most, progress.arrivals);
  }
  return next >= 0 && own > kUnevenLoad * next + 1 && 4 * one.records > 3 * backlog.present.records;
}

void explainSlow(const Backlog& backlog, std::vector<Finding>& into) {
  std::vector<std::string> evidence = backlog.evidenceFor(backlog.lagging);
  const TopicPartition& worst = *backlog.lagging.front().partition;
  const std::optional<int64_t> catchUpMs = backlog.rates->catchUpMs(backlog.present.records);
  const bool isUneven = !backlog.isShare() && !catchUpMs && takesMost(backlog, backlog.lagging.front());
  const bool isReplay = backlog.replay && 2 * backlog.replay->records >= backlog.present.records;
  if (isReplay) {
    evidence.push_back(
        fmt::format("{} of the lag were consumed before the reset.", recordsText(backlog.replay->records)));
    std::erase_if(into, [](const Finding& one) { return one.cause == "offsets-rewound"; });
    into.push_back(findingOfReplay(backlog.group, *backlog.replay));
    into.back().severity = catchUpMs ? Severity::warning : Severity::problem;
  } else if (const MemberStatus* owner = backlog.lagging.front().owner; owner != nullptr && !backlog.isShare()) {
    evidence.push_back(fmt::format("Member {} owns the partition with the most lag.", shortNameOf(*owner)));
    evidence.push_back(fmt::format("The group has {} for {}.", counted(backlog.status.members.size(), "member"),
                                   counted(backlog.owners.size(), "partition")));
  }
  into.push_back(
      {.cause = "consumer-slow",
       .severity = catchUpMs ? Severity::warning : Severity::problem,
       .summary = catchUpMs
                      ? fmt::format("Group {} is {} behind and needs {} to catch up.", backlog.group.name(),
                                    recordsText(backlog.present.records), spanText(*catchUpMs))
                      : fmt::format("Group {} consumes no faster than records are produced, so it does not catch up.",
                                    backlog.group.name()),
       .evidence = std::move(evidence),
       .next = backlog.group.command("mq group describe")});
  if (!isUneven || isReplay) return;
  into.back().summary =
      fmt::format("Group {} does not catch up on {}, which gets far more records than the other partitions.",
                  backlog.group.name(), partitionName(worst));
  into.back().next = partitionCommand(worst);
}

}  // namespace

void explainPace(const Backlog& backlog, std::vector<Finding>& into) {
  int64_t records = 0, waitingMs = 0, patienceMs = 0, pausedMs = kPatienceMaxMs;
  for (const Lagging& one : backlog.lagging) {
    records += one.records;
    waitingMs = std::max(waitingMs, one.waitingMs);
    // The lag that builds up while nobody fetches says nothing about the consumer's speed.
    pausedMs = std::min(pausedMs, backlog.readers.at(one.owner).isFetching || backlog.isShare() ? 0 : one.stalledMs);
    patienceMs = std::max(patienceMs, backlog.patienceMsOf(one.owner));
  }
  const auto keepsUp = [&](std::string_view predicate) {
    for (const Finding& one : into)
      if (one.cause == "partitions-unassigned" || (one.cause == "records-skipped" && records > 0)) return;
    into.push_back({.cause = "group-keeps-up",
                    .summary = fmt::format("Group {} {}.", backlog.group.name(), predicate),
                    .evidence = backlog.present.records ? std::vector{backlog.lagText()} : backlog.evidenceFor({})});
  };
  if (backlog.lagging.empty() && backlog.status.members.empty() && !backlog.neverCommitted().empty()) {
    into.push_back({.cause = "no-commits",
                    .severity = Severity::info,
                    .summary = fmt::format("Group {} has no committed offset for partitions that hold records.",
                                           backlog.group.name()),
                    .evidence = {backlog.lagText()}});
    return backlog.adviseOnNeverCommitted(into.back());
  }
  if (backlog.lagging.empty())
    return keepsUp(backlog.present.records == 0 ? "has no lag" : "has no new record that it can read");
  if (!backlog.rates || backlog.rates->consumed == 0) {
    into.push_back(
        {.cause = "too-little-evidence",
         .summary = fmt::format("It is too early to tell whether group {} keeps up. Ask again after its next commit.",
                                backlog.group.name()),
         .evidence = {backlog.lagText(),
                      fmt::format("A verdict needs 5 s of samples with commits, or {} without a commit.",
                                  spanText(patienceMs))}});
    return;
  }
  // The second test keeps old timestamps alone from making a group slow.
  if (waitingMs < patienceMs ||
      1000.0 * static_cast<double>(records) / backlog.rates->consumed < static_cast<double>(patienceMs + pausedMs))
    return keepsUp(fmt::format("is less than {} behind", spanText(patienceMs)));
  LagRates latest = backlog.group.curve.rates(backlog.present, kLatestRatesMs).value_or(*backlog.rates);
  latest.consumed = std::max(latest.consumed, backlog.rates->consumed);
  if (const auto leftMs = latest.catchUpMs(records); leftMs && std::max(*leftMs, waitingMs) < kBurstMs)
    return keepsUp(fmt::format("works off a burst, and needs about {} more", spanText(*leftMs)));
  explainSlow(backlog, into);
}

}  // namespace mq::monitor
