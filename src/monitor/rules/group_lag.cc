// Why a group lags: its consumers are absent, hung or slow, or they cannot read.
#include <ranges>
#include <set>

#include "base/escape.h"
#include "monitor/rules/group_evidence.h"

namespace mq::monitor {
namespace {

using coordinator::MemberStatus;

// A consumer that commits every 5 s, as by default, leaves no record uncommitted for this long.
constexpr int64_t kPatienceMinMs = 10'000, kPatienceMaxMs = 300'000;
constexpr size_t kLaggingShown = 3;

// A partition with records that the group has not committed.
struct Lagging {
  const TopicPartition* partition;
  const admin::PartitionLag* lag;
  PartitionOffsets offsets;
  const MemberStatus* owner;  // null: none
  int64_t movedAgoMs;
  int64_t stalledMs;  // for how long an owner could have committed more, and has not
};
using LaggingList = std::vector<const Lagging*>;

std::string laggingName(const TopicPartition& partition) {
  return fmt::format("{}:{}", partition.topic, partition.partition);
}

std::string recordsText(int64_t records) { return counted(static_cast<uint64_t>(records), "record"); }

class LagRules {
 public:
  LagRules(const GroupEvidence& group, std::vector<Finding>& into)
      : group_(group),
        status_(group.status()),
        into_(into),
        present_(LagPoint::of(group.view.lags(), group.view.reading.time)),
        rates_(group.curve.rates(present_)),
        patienceMs_(std::clamp(2 * group.curve.usualPauseMs(), kPatienceMinMs, kPatienceMaxMs)),
        assignedMs_(assignedForMs()) {
    findLagging();
  }

  void apply() {
    const size_t before = into_.size();
    explainUnreadable();
    if (status_.members.empty() && !lagging_.empty() && !commitsWithoutMembers()) return explainAbsent();
    explainStalled();
    explainUncommitted();
    const bool isExplained = std::ranges::any_of(into_ | std::views::drop(before),
                                                 [](const Finding& one) { return one.severity == Severity::problem; });
    if (!isExplained && present_.partitions > 0) explainPace();
  }

 private:
  // A rebalance or a new coordinator gives the members a new start. A classic rebalance stops all of them.
  int64_t assignedForMs() const {
    if (status_.type == "classic" && status_.state != "Stable" && status_.state != "Empty") return 0;
    WallMs since = status_.loadedAt;
    if (!status_.history.empty()) since = std::max({since, status_.history.back().began, status_.history.back().ended});
    return group_.ageOf(since);
  }

  void findLagging() {
    const auto owners = group_.view.owners();
    // Producers set the timestamps, so an old record may have come just now.
    const int64_t behindMs = present_.timeMs - group_.curve.lastCaughtUpMs().value_or(0);
    for (const auto& [partition, position] : group_.view.positions()) {
      const auto& [name, lag] = *group_.view.lags().find(partition);
      const auto first = group_.view.reading.groups.front().firstUnread.find(partition);
      if (lag.records.value_or(0) == 0 || first == group_.view.reading.groups.front().firstUnread.end()) continue;
      if (first->second.time.nothingLeft) continue;
      const int64_t movedAgoMs = group_.ageOf(position->moved);
      lagging_.push_back({.partition = &name,
                          .lag = &lag,
                          .offsets = *group_.view.reading.offsets.at(partition),
                          .owner = owners.contains(partition) ? owners.at(partition) : nullptr,
                          .movedAgoMs = movedAgoMs,
                          .stalledMs = std::min({movedAgoMs, assignedMs_, behindMs, lag.ms.value_or(INT64_MAX)})});
    }
    std::ranges::stable_sort(lagging_, std::greater(), [](const Lagging& one) { return *one.lag->records; });
  }

  // Consumers that assign partitions themselves commit without joining.
  bool commitsWithoutMembers() const {
    const auto hasMoved = [&](const Lagging& one) { return one.movedAgoMs < std::min(patienceMs_, assignedMs_); };
    return rates_ && rates_->consumed > 0 && std::ranges::any_of(lagging_, hasMoved);
  }

  std::string lagText() const {
    const std::string age =
        present_.lagMs >= 0 ? fmt::format(", and the oldest is {} old", spanText(present_.lagMs)) : "";
    return fmt::format("The lag is {}{}.", recordsText(present_.records), age);
  }

  std::vector<std::string> paceEvidence() const {
    std::vector<std::string> evidence = {lagText()};
    if (!rates_) {
      evidence.emplace_back("The coordinator has too few samples for rates yet.");
      return evidence;
    }
    evidence.push_back(fmt::format("In the last {}, {:.1f} records/s were produced and {:.1f} records/s were consumed.",
                                   spanText(rates_->windowMs), rates_->produced, rates_->consumed));
    if (const auto catchUpMs = rates_->catchUpMs(present_.records); !catchUpMs)
      evidence.emplace_back("At these rates the group never catches up.");
    else if (*catchUpMs > 0)
      evidence.push_back(fmt::format("At these rates the group catches up in {}.", spanText(*catchUpMs)));
    return evidence;
  }

  static void addPartitions(const LaggingList& partitions, std::vector<std::string>& evidence) {
    for (const Lagging* one : partitions | std::views::take(kLaggingShown))
      evidence.push_back(fmt::format("{} lags by {}; its committed offset {} last moved {} ago.",
                                     laggingName(*one->partition), recordsText(*one->lag->records),
                                     *one->lag->committed, spanText(one->movedAgoMs)));
    if (partitions.size() > kLaggingShown)
      evidence.push_back(fmt::format(
          "{} too.", counted(partitions.size() - kLaggingShown, "more partition lags", "more partitions lag")));
  }

  std::vector<std::string> evidenceFor(const LaggingList& partitions) const {
    std::vector<std::string> evidence;
    addPartitions(partitions, evidence);
    std::ranges::move(paceEvidence(), std::back_inserter(evidence));
    return evidence;
  }

  LaggingList allLagging() const {
    LaggingList all;
    all.reserve(lagging_.size());
    for (const Lagging& one : lagging_) all.push_back(&one);
    return all;
  }

  static std::string partitionCommand(const TopicPartition& partition) {
    return fmt::format("mq explain partition {}", operandWords({laggingName(partition)}));
  }

  void explainUnreadable() {
    std::vector<const TopicPartition*> unavailable;
    std::vector<std::string> outOfRange;
    for (const auto& [partition, lag] : group_.view.lags()) {
      const std::optional<PartitionOffsets>& offsets = group_.view.reading.offsets.at(partition);
      if (!offsets) unavailable.push_back(&partition);
      if (!offsets || !lag.committed || outOfRange.size() == kLaggingShown) continue;
      if (*lag.committed < offsets->start || *lag.committed > offsets->highWatermark)
        outOfRange.push_back(
            fmt::format("The committed offset of {} is {}, but the partition starts at {} and ends at {}.",
                        laggingName(partition), *lag.committed, offsets->start, offsets->highWatermark));
    }
    if (!unavailable.empty())
      into_.push_back({.cause = "partitions-unavailable",
                       .severity = Severity::problem,
                       .summary = fmt::format("The group cannot read {}.", counted(unavailable.size(), "partition")),
                       .evidence = {fmt::format("{} has no leader, or its leader did not answer.",
                                                laggingName(*unavailable.front()))},
                       .next = partitionCommand(*unavailable.front())});
    if (!outOfRange.empty())
      into_.push_back(
          {.cause = "offset-out-of-range",
           .severity = Severity::warning,
           .summary =
               "A committed offset is outside its partition, so auto.offset.reset decides where the group goes on.",
           .evidence = std::move(outOfRange),
           .next = lagCommand(group_)});
  }

  void explainAbsent() {
    std::vector<std::string> evidence = evidenceFor(allLagging());
    if (!group_.history.departures.empty()) {
      const coordinator::Departure& last = group_.history.departures.back();
      evidence.insert(evidence.begin(), fmt::format("{}, {} ago.", sentenceOf(last), spanText(group_.ageOf(last.at))));
    }
    into_.push_back(
        {.cause = "consumer-absent",
         .severity = Severity::problem,
         .summary = fmt::format("The group has no members, and {} for a consumer.",
                                counted(static_cast<uint64_t>(present_.records), "record waits", "records wait")),
         .evidence = std::move(evidence),
         .next = lagCommand(group_)});
  }

  void explainStalled() {
    LaggingList blocked, unowned;
    std::map<std::string, LaggingList> byMember;
    // A member that works through the backlog of one partition may leave its other partitions waiting. It is slow.
    std::set<const MemberStatus*> busy;
    for (const Lagging& one : lagging_)
      if (one.movedAgoMs < patienceMs_ && one.lag->ms.value_or(0) >= patienceMs_) busy.insert(one.owner);
    for (const Lagging& one : lagging_) {
      if (one.stalledMs < patienceMs_) continue;
      if (*one.lag->committed >= one.offsets.lastStable)
        blocked.push_back(&one);
      else if (one.owner == nullptr)
        unowned.push_back(&one);
      else if (!busy.contains(one.owner))
        byMember[one.owner->id].push_back(&one);
    }
    for (const auto& entry : byMember | std::views::take(kLaggingShown)) explainHung(entry.second);
    if (!blocked.empty())
      into_.push_back(
          {.cause = "blocked-by-transaction",
           .severity = Severity::problem,
           .summary = fmt::format("The group has reached the last stable offset of {}, where a transaction is open.",
                                  laggingName(*blocked.front()->partition)),
           .evidence = evidenceFor(blocked),
           .next = partitionCommand(*blocked.front()->partition)});
    // During a rebalance, a partition may be on its way to a member.
    if (!unowned.empty() && (status_.state == "Stable" || status_.state == "Empty"))
      into_.push_back({.cause = "partitions-unassigned",
                       .severity = Severity::warning,
                       .summary = fmt::format("No member reads {} for which the group has offsets.",
                                              counted(unowned.size(), "partition")),
                       .evidence = evidenceFor(unowned),
                       .next = lagCommand(group_)});
  }

  std::string heartbeatText(const MemberStatus& member) const {
    if (member.silentFor / 1ms < kPatienceMinMs)
      return fmt::format("Its last heartbeat came {} ago, so its process still runs.", spanText(member.silentFor));
    return fmt::format(
        "It has sent no heartbeat for {}, so its process is paused, dead or cut off. Its session ends in {}.",
        spanText(member.silentFor), spanText(member.sessionTimeout - member.silentFor));
  }

  void explainHung(const LaggingList& partitions) {
    const MemberStatus& member = *partitions.front()->owner;
    std::vector<std::string> evidence = evidenceFor(partitions);
    evidence.insert(evidence.begin(), heartbeatText(member));
    if (member.silentFor / 1ms < kPatienceMinMs && partitions.front()->stalledMs < member.rebalanceTimeout / 1ms)
      evidence.push_back(fmt::format(
          "A slow consumer looks the same until it has processed one poll. Its max.poll.interval.ms allows {}.",
          spanText(member.rebalanceTimeout)));
    into_.push_back({.cause = "consumer-hung",
                     .severity = Severity::problem,
                     .summary = fmt::format("Member {} has made no progress on {} for {}, although records wait.",
                                            shortNameOf(member), counted(partitions.size(), "partition"),
                                            spanText(partitions.front()->stalledMs)),
                     .evidence = std::move(evidence),
                     .next = kickCommand(group_, member)});
  }

  // Without a committed offset there is no lag, but a member may hang before its first commit.
  void explainUncommitted() {
    const std::vector<TopicPartition> partitions = group_.uncommitted();
    if (partitions.empty()) return;
    const auto owners = group_.view.owners();
    std::set<const MemberStatus*> committing;
    for (const auto& [partition, owner] : owners)
      if (group_.view.lags().at(partition).committed) committing.insert(owner);
    const auto idle =
        std::ranges::find_if(partitions, [&](const auto& one) { return !committing.contains(owners.at(one)); });
    const TopicPartition& shown = idle == partitions.end() ? partitions.front() : *idle;
    const MemberStatus& member = *owners.at(shown);
    const bool isLate = idle != partitions.end() && assignedMs_ >= patienceMs_;
    std::vector<std::string> evidence = {fmt::format("The lag of {} with records is unknown, such as that of {}.",
                                                     counted(partitions.size(), "partition"), laggingName(shown)),
                                         heartbeatText(member)};
    if (isLate)
      evidence.emplace_back("A consumer that began at the end, or that stores its offsets elsewhere, looks the same.");
    into_.push_back(
        {.cause = "no-commits",
         .severity = isLate ? Severity::warning : Severity::info,
         .summary = isLate ? fmt::format("Member {} has committed nothing in {}, so it may hang on its first records.",
                                         shortNameOf(member), spanText(assignedMs_))
                           : fmt::format("Member {} has not committed an offset for {} yet.", shortNameOf(member),
                                         laggingName(shown)),
         .evidence = std::move(evidence),
         .next = lagCommand(group_)});
  }

  void explainPace() {
    const bool isOld = !lagging_.empty() && (present_.lagMs < 0 || present_.lagMs >= patienceMs_);
    const bool hasPace = rates_ && rates_->consumed > 0;
    // The second test keeps old timestamps alone from making a group slow.
    const bool isBehind =
        isOld && hasPace &&
        1000.0 * static_cast<double>(present_.records) / rates_->consumed >= static_cast<double>(patienceMs_);
    if (isBehind) return explainSlow();
    if (!lagging_.empty() && !hasPace) {
      std::vector<std::string> evidence = paceEvidence();
      evidence.push_back(
          fmt::format("A verdict needs 5 s of samples with commits, or {} without a commit.", spanText(patienceMs_)));
      into_.push_back({.cause = "too-little-evidence",
                       .severity = Severity::info,
                       .summary = "It is too early to tell whether the group keeps up. Ask again in a few seconds.",
                       .evidence = std::move(evidence),
                       .next = lagCommand(group_)});
      return;
    }
    into_.push_back({.cause = "group-keeps-up",
                     .severity = Severity::info,
                     .summary = lagging_.empty()
                                    ? "The group has committed every record."
                                    : fmt::format("The group is less than {} of work behind.", spanText(patienceMs_)),
                     .evidence = lagging_.empty() && !rates_ ? std::vector{lagText()} : paceEvidence(),
                     .next = lagCommand(group_)});
  }

  void explainSlow() {
    std::vector<std::string> evidence = paceEvidence();
    addPartitions(allLagging(), evidence);
    if (const MemberStatus* owner = lagging_.front().owner) {
      evidence.push_back(fmt::format("Member {} owns the partition with the most lag.", shortNameOf(*owner)));
      const size_t partitions = group_.view.owners().size();
      evidence.push_back(fmt::format(
          "The group has {} for {}, so {}.", counted(status_.members.size(), "member"),
          counted(partitions, "partition"),
          status_.members.size() < partitions ? "more members would share the work" : "more members would not help"));
    }
    const std::optional<int64_t> catchUpMs = rates_->catchUpMs(present_.records);
    into_.push_back(
        {.cause = "consumer-slow",
         .severity = catchUpMs ? Severity::warning : Severity::problem,
         .summary = catchUpMs ? fmt::format("The group is {} behind and needs {} to catch up.",
                                            recordsText(present_.records), spanText(*catchUpMs))
                              : "The group consumes no faster than records are produced, so it does not catch up.",
         .evidence = std::move(evidence),
         .next = lagCommand(group_)});
  }

  const GroupEvidence& group_;
  const coordinator::GroupStatus& status_;
  std::vector<Finding>& into_;
  const LagPoint present_;
  const std::optional<LagRates> rates_;
  const int64_t patienceMs_;  // for how long a record may stay uncommitted in a healthy group
  const int64_t assignedMs_;
  std::vector<Lagging> lagging_;  // the most records first
};

}  // namespace

void explainLag(const GroupEvidence& group, std::vector<Finding>& into) { LagRules(group, into).apply(); }

}  // namespace mq::monitor
