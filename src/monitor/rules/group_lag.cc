// Why a group lags: its consumers are absent, hung, slow or die at one record, or they cannot read.
#include <ranges>
#include <set>

#include "admin/group_members.h"
#include "base/escape.h"
#include "monitor/rules/group_evidence.h"
#include "monitor/rules/group_replay.h"
#include "security/incident_log.h"
#include "share/view.h"

namespace mq::monitor {
namespace {

using coordinator::MemberStatus;

// A consumer that commits every 5 s, as by default, leaves no record uncommitted for this long.
constexpr int64_t kPatienceMinMs = 10'000, kPatienceMaxMs = 300'000;
constexpr int64_t kCommitIntervalMaxMs = 900'000;
constexpr int64_t kBurstMs = 120'000;  // a backlog that is younger, and gone as soon, is no concern
constexpr int64_t kLatestRatesMs = 5000;
constexpr int64_t kRecentSkipMs = 3'600'000;
constexpr size_t kLaggingShown = 3;
// A group whose members had run for so long is a service, and a deployment of it ends within the second time.
constexpr int64_t kServiceRunMs = 600'000, kDeploymentMs = 120'000;
constexpr int64_t kMissedRunMs = 30'000;         // after a run was overdue
constexpr int64_t kCrashLoopRecentMs = 600'000;  // twice the longest back-off of Kubernetes
constexpr size_t kDeparturesForCrashLoop = 3;
constexpr uint64_t kRewindsForConcern = 5;  // a rebalance can cause one
constexpr double kUnevenLoad = 3;

// A member, or all consumers that assign partitions themselves.
struct Reader {
  bool isFetching = false;
  std::optional<int64_t> commitIntervalMs;
  std::optional<int64_t> movedAgoMs;  // since any of its offsets has moved; nullopt: it has none
};

// A partition with records that the group has not committed.
struct Lagging {
  const TopicPartition* partition;
  const admin::PartitionLag* lag;
  const MemberStatus* owner;  // null: none
  int64_t records;            // without those that a consumer may have left out at its start
  int64_t waitingMs;          // of the oldest of them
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
        owners_(group.view.owners()),
        positions_(group.view.positions()),
        present_(LagPoint::of(group.view.lags(), group.view.reading.time)),
        rates_(group.curve.rates(present_)),
        patienceMs_(std::clamp(2 * group.curve.usualPauseMs(), kPatienceMinMs, kPatienceMaxMs)),
        assignedMs_(assignedForMs()),
        replay_(replayOf(group)) {
    findReaders();
    findLagging();
  }

  void apply() {
    if (isShare() && status_.members.empty() && status_.id.ends_with(share::kRedriveSuffix)) return explainRedrive();
    const size_t before = into_.size();
    explainUnreadable();
    if (!isShare()) explainSkips();  // the leaders of a share group know exactly what it has lost
    explainRewind();
    explainEmptyAssignment();
    if (!isShare() && explainCrashLoop()) return;
    if (status_.members.empty() && !lagging_.empty() && !commitsWithoutMembers()) return explainAbsent();
    explainBlocked();
    isShare() ? explainStalledShares() : explainStalled();
    if (!isShare()) explainUncommitted();
    const bool isExplained = std::ranges::any_of(into_ | std::views::drop(before), [](const Finding& one) {
      return one.severity == Severity::problem || (one.isConcern() && one.cause == "no-commits");
    });
    if (!isExplained && present_.partitions > 0) explainPace();
  }

 private:
  bool isShare() const { return status_.type == GroupType::share; }

  // A rebalance or a new coordinator gives the members a new start. A classic rebalance stops all of them.
  int64_t assignedForMs() const {
    if (status_.type == GroupType::classic && !status_.isSettled()) return 0;
    WallMs since = status_.loadedAt;
    if (!status_.history.empty()) since = std::max({since, status_.history.back().began, status_.history.back().ended});
    return group_.ageOf(since);
  }

  const MemberStatus* ownerOf(const TopicPartition& partition) {
    const auto* found = owner_.find(partition);
    return found == nullptr ? nullptr : *found;
  }

  // A Fetch names no group, so the client id has to tell. Any client may be one that assigns partitions itself.
  bool mayFetch(const MemberStatus* member, const std::string& topic) const {
    if (member == nullptr ? !status_.protocolType.empty()
                          : member->silentFor / 1ms > std::max(kPatienceMinMs, member->sessionTimeout / 3ms))
      return false;
    if (!group_.activity.isComplete) return true;
    const auto clients = group_.activity.fetchers.find(topic);
    if (clients == group_.activity.fetchers.end()) return false;
    return member == nullptr || clients->second.contains(member->clientId.substr(0, security::kIncidentNameBytesMax));
  }

  void findReaders() {
    const auto lower = [](std::optional<int64_t>& least, std::optional<int64_t> value) {
      if (value && (!least || value < least)) least = value;
    };
    for (const auto& [partition, lag] : group_.view.lags()) {
      const MemberStatus* owner = ownerOf(partition);
      Reader& reader = readers_[owner];
      reader.isFetching = reader.isFetching || mayFetch(owner, partition.topic);
      if (lag.committed) lower(reader.movedAgoMs, group_.ageOf(position_.at(partition)->moved));
      if (const PartitionProgress* known = progress_.find(partition))
        lower(reader.commitIntervalMs, known->commitIntervalMs());
    }
  }

  // For how long a record may stay uncommitted.
  int64_t patienceMsOf(const MemberStatus* owner) const {
    const Reader& reader = readers_.at(owner);
    if (isShare()) return kBurstMs;  // one locked record holds the offset
    if (!reader.isFetching) return patienceMs_;
    if (!reader.commitIntervalMs) return kPatienceMaxMs;
    return kPatienceMinMs + 2 * std::min(*reader.commitIntervalMs, kCommitIntervalMaxMs);
  }

  // Members subscribe to its topic, but the assignment has left it out.
  bool isPassedOver(const TopicPartition& partition) {
    const auto subscribes = [&](const MemberStatus& member) { return member.subscribed.contains(partition.topic); };
    return status_.isSettled() && ownerOf(partition) == nullptr && std::ranges::any_of(status_.members, subscribes);
  }

  void findLagging() {
    for (const auto& [partition, first] : group_.view.reading.groups.front().firstUnread) {
      if (first.time.nothingLeft) continue;
      const admin::PartitionLag& lag = lags_.at(partition);
      const PartitionOffsets& offsets = *offsets_.at(partition);
      const PartitionProgress* known = progress_.find(partition);
      const PartitionProgress progress =
          known != nullptr ? *known : PartitionProgress{.firstEnd = offsets.highWatermark};
      // Without a commit, the consumer may have begun behind the records that are older than its assignment.
      const bool isFromFuture = first.time.ms > present_.timeMs + kPatienceMinMs;
      const int64_t ageMs = isFromFuture ? INT64_MAX : lag.ms.value_or(INT64_MAX);
      const bool countsAll = lag.committed || ageMs < assignedMs_ || isPassedOver(partition);
      const int64_t position = countsAll ? first.offset : std::max(first.offset, progress.firstEnd);
      if (position >= offsets.highWatermark) continue;
      const bool isBlocked =
          waitsForTransaction(position, offsets) && (!status_.members.empty() || readers_.at(nullptr).isFetching);
      // Producers set the timestamps, so an old record may have come just now.
      const bool hasWaitedSinceAssignment = !lag.committed && countsAll && position < progress.firstEnd;
      const int64_t waitingMs =
          hasWaitedSinceAssignment ? ageMs : std::min(ageMs, present_.timeMs - progress.caughtUpMs);
      const int64_t movedAgoMs = lag.committed ? group_.ageOf(position_.at(partition)->moved) : INT64_MAX;
      (isBlocked ? blocked_ : lagging_)
          .push_back({.partition = &partition,
                      .lag = &lag,
                      .owner = ownerOf(partition),
                      .records = offsets.highWatermark - position,
                      .waitingMs = waitingMs,
                      .movedAgoMs = movedAgoMs,
                      .stalledMs = std::min({movedAgoMs, assignedMs_, waitingMs})});
    }
    std::ranges::stable_sort(lagging_, std::greater(), &Lagging::records);
  }

  // Consumers that assign partitions themselves commit without joining.
  bool commitsWithoutMembers() const {
    const Reader& reader = readers_.at(nullptr);
    const auto isInTime = [&](const Lagging& one) { return one.stalledMs < patienceMsOf(nullptr); };
    if (reader.isFetching) return std::ranges::any_of(lagging_, isInTime);
    return rates_ && rates_->consumed > 0 && reader.movedAgoMs < std::min(patienceMs_, assignedMs_);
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
      evidence.push_back(!one->lag->committed
                             ? fmt::format("{} has {} and no committed offset.", laggingName(*one->partition),
                                           recordsText(*one->lag->records))
                             : fmt::format("{} lags by {}; its committed offset {} last moved {} ago.",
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

  std::string seekToStart(const std::map<std::string, std::vector<int32_t>>& partitions) const {
    std::vector<std::string> words = {status_.id};
    for (const auto& [topic, numbers] : partitions)
      words.push_back(fmt::format("{}:{}=start", topic, fmt::join(numbers, ",")));
    return "mq group seek " + operandWords(words);
  }

  // Its partitions that hold records, but have no committed offset.
  std::map<std::string, std::vector<int32_t>> neverCommitted() const {
    std::map<std::string, std::vector<int32_t>> partitions;
    for (const auto& [partition, lag] : group_.view.lags())
      if (!lag.committed && lag.records > 0) partitions[partition.topic].push_back(partition.partition);
    return partitions;
  }

  // For a group without members.
  void adviseOnNeverCommitted(Finding& finding) const {
    const auto partitions = neverCommitted();
    if (partitions.empty()) return;
    finding.evidence.emplace_back(
        "With auto.offset.reset=latest, consumers skip the records of a partition without a committed offset. To "
        "read them, run the next command before the consumers start.");
    finding.next = seekToStart(partitions);
  }

  void explainUnreadable() {
    std::vector<const TopicPartition*> unavailable;
    std::vector<std::string> outOfRange;
    std::set<Subject> unavailableTopics, outOfRangeTopics;
    std::map<std::string, std::vector<int32_t>> deleted;  // beyond the end, only the user knows the right offset
    for (const auto& [partition, lag] : group_.view.lags()) {
      const std::optional<PartitionOffsets>& offsets = offsets_.at(partition);
      if (!offsets) {
        unavailable.push_back(&partition);
        unavailableTopics.insert({Subject::Kind::topic, partition.topic});
      }
      if (!offsets || !lag.committed) continue;
      if (*lag.committed >= offsets->start && *lag.committed <= offsets->highWatermark) continue;
      // No deletion explains an offset beyond the end.
      outOfRangeTopics.insert(*lag.committed < offsets->start ? Subject{Subject::Kind::topic, partition.topic}
                                                              : Subject());
      if (*lag.committed < offsets->start) deleted[partition.topic].push_back(partition.partition);
      if (outOfRange.size() < kLaggingShown)
        outOfRange.push_back(
            fmt::format("The committed offset of {} is {}, but the partition starts at {} and ends at {}.",
                        laggingName(partition), *lag.committed, offsets->start, offsets->highWatermark));
    }
    if (!unavailable.empty())
      into_.push_back(
          {.cause = "partitions-unavailable",
           .severity = Severity::problem,
           .summary = fmt::format("Group {} cannot read {}.", group_.name(), counted(unavailable.size(), "partition")),
           .evidence = {fmt::format("{} has no leader, or its leader did not answer.",
                                    laggingName(*unavailable.front()))},
           .next = partitionCommand(*unavailable.front()),
           .involves = {unavailableTopics.begin(), unavailableTopics.end()}});
    if (!outOfRange.empty())
      into_.push_back({.cause = "offset-out-of-range",
                       .severity = Severity::warning,
                       .summary = fmt::format("An offset of group {} is outside its partition, so {}.", group_.name(),
                                              isShare() ? "the group misses records"
                                                        : "auto.offset.reset decides where the group goes on"),
                       .evidence = std::move(outOfRange),
                       .next = deleted.empty() || !status_.members.empty() ? lagCommand(group_) : seekToStart(deleted),
                       .involves = {outOfRangeTopics.begin(), outOfRangeTopics.end()}});
  }

  // The members that have left while the first uncommitted record of this partition waited. The newest comes first.
  std::vector<const coordinator::Departure*> departuresAt(const Lagging& one) const {
    std::vector<const coordinator::Departure*> departures;
    for (const coordinator::Departure& departure : std::views::reverse(group_.history.departures)) {
      if (group_.ageOf(departure.at) >= std::min(one.movedAgoMs, one.waitingMs)) break;
      if (departure.reason != admin::kKickReason) departures.push_back(&departure);
    }
    return departures;
  }

  // A shutdown also has departures, but the group does not fill up again.
  size_t returnsSince(WallMs time) const {
    size_t returns = 0, membersBefore = 0;
    for (const coordinator::Rebalance& rebalance : group_.history.rebalances) {
      if (rebalance.ended == kNoTimestamp) continue;
      if (rebalance.ended > time && rebalance.members >= std::max<size_t>(membersBefore, 1)) ++returns;
      membersBefore = rebalance.members;
    }
    return returns;
  }

  // A group that commits only on other topics has probably given up this one.
  bool isStillRead(const Lagging& one, WallMs since) const {
    if (!owners_.empty()) return one.owner != nullptr;
    bool hasMoved = false;
    for (const auto& [partition, position] : positions_) {
      if (position->moved < since) continue;
      if (partition.topic == one.partition->topic) return true;
      hasMoved = true;
    }
    return !hasMoved;
  }

  bool explainCrashLoop() {
    const auto& all = group_.history.departures;
    if (all.size() < kDeparturesForCrashLoop || group_.ageOf(all.back().at) > kCrashLoopRecentMs) return false;
    // Of each topic, only the partition that has stood still longest is a candidate.
    LaggingList stuck = allLagging();
    std::erase_if(stuck, [](const Lagging* one) { return !one->lag->committed || one->movedAgoMs < kPatienceMinMs; });
    std::ranges::stable_sort(stuck, std::greater(),
                             [](const Lagging* one) { return std::min(one->movedAgoMs, one->waitingMs); });
    std::set<std::string_view> topics;
    for (const Lagging* one : stuck) {
      if (!topics.insert(one->partition->topic).second) continue;
      const auto departures = departuresAt(*one);
      if (departures.size() < kDeparturesForCrashLoop) return false;
      const WallMs since = departures.back()->at;
      if (returnsSince(since) + 1 < kDeparturesForCrashLoop || !isStillRead(*one, since)) continue;
      into_.push_back(crashLoopFinding(*one, departures));
      return true;
    }
    return false;
  }

  Finding crashLoopFinding(const Lagging& one, const std::vector<const coordinator::Departure*>& departures) const {
    const TopicPartition& partition = *one.partition;
    const int64_t offset = *one.lag->committed;
    std::vector<std::string> evidence = {
        fmt::format("{}, {} ago.", sentenceOf(*departures.front()), spanText(group_.ageOf(departures.front()->at)))};
    addPartitions(allLagging(), evidence);
    evidence.emplace_back(
        "The consumer probably fails on that record, or on a later one before its next commit. Its log shows which.");
    evidence.push_back(
        fmt::format("To skip that record, stop the consumers and run mq group seek {}",
                    operandWords({status_.id, fmt::format("{}={}", laggingName(partition), offset + 1)})));
    return {.cause = "consumer-crash-loop",
            .summary = fmt::format("Group {} is stuck at offset {} of {}: {} left or died without getting past it.",
                                   group_.name(), offset, laggingName(partition), counted(departures.size(), "member")),
            .evidence = std::move(evidence),
            .next = fmt::format("mq consume -p {} -o {} -n 1 -e -J {}", partition.partition, offset,
                                operandWords({partition.topic}))};
  }

  // How unusual it is for this group to have no members, and why.
  std::pair<Severity, std::string> judgeAbsence() const {
    const GroupHabit habit(group_.history);
    const auto* last = group_.history.departures.empty() ? nullptr : &group_.history.departures.back();
    if (last != nullptr && !isCleanDeparture(*last)) return {Severity::problem, ""};
    // Consumers that assign partitions themselves never join, so only their commits show their runs.
    const int64_t usualMs = last != nullptr ? habit.usualAbsenceMs().value_or(0) : group_.curve.usualPauseMs();
    const int64_t absentMs =
        last != nullptr ? group_.ageOf(last->at) : readers_.at(nullptr).movedAgoMs.value_or(INT64_MAX);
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
    if (std::ranges::max(lagging_, {}, &Lagging::waitingMs).waitingMs > absentMs + habit.lastRunMs() + dueMs)
      return {Severity::warning, usual + ", but its runs leave older records unread."};
    return {Severity::info, usual + ", so the next one is not overdue."};
  }

  void explainAbsent() {
    const auto [severity, habit] = judgeAbsence();
    std::vector<std::string> evidence;
    if (!habit.empty()) evidence.push_back(habit);
    if (!group_.history.departures.empty()) {
      const coordinator::Departure& last = group_.history.departures.back();
      evidence.push_back(fmt::format("{}, {} ago.", sentenceOf(last), spanText(group_.ageOf(last.at))));
    }
    addPartitions(allLagging(), evidence);
    evidence.push_back(lagText());
    if (severity != Severity::info && !replay_)
      evidence.emplace_back("Start its consumers. If nobody needs the group any more, delete it.");
    into_.push_back(
        {.cause = "consumer-absent",
         .severity = severity,
         .summary = fmt::format("Group {} {}, and {} for a consumer.", group_.name(),
                                severity == Severity::info ? "is between two runs" : "has no members",
                                counted(static_cast<uint64_t>(present_.records), "record waits", "records wait")),
         .evidence = std::move(evidence),
         .next = group_.history.departures.empty() ? lagCommand(group_) : historyCommand(group_)});
    adviseOnNeverCommitted(into_.back());
    if (!replay_) return;
    // A reset needs a stopped group, so this is the moment to take it back.
    const Finding replay = findingOfReplay(group_, *replay_);
    Finding& absent = into_.back();
    absent.evidence.push_back(
        fmt::format("Its consumers will read {} again. If the reset was a mistake, restore the former offsets before "
                    "you start them.",
                    recordsText(replay_->records)));
    absent.change = replay.change;
    absent.undo = replay.undo;
    absent.next = replay.next;
  }

  // Such a group never has members, and its lag is the dead letters since the last redrive.
  void explainRedrive() {
    const std::string group = status_.id.substr(0, status_.id.size() - share::kRedriveSuffix.size());
    into_.push_back({.cause = "share-redrive-progress",
                     .severity = Severity::info,
                     .summary = fmt::format("Group {} keeps the progress of redrives for group {}. Its lag is the "
                                            "dead letters since the last one.",
                                            group_.name(), quoteShort(group)),
                     .evidence = {lagText()},
                     .next = "mq share redrive --dry-run " + operandWords({group})});
  }

  void explainSkips() {
    const std::vector<SkippedRecords>& skips = group_.history.skips;
    if (skips.empty()) return;
    std::vector<std::string> evidence;
    int64_t deleted = 0;
    std::set<Subject> topics;
    for (const SkippedRecords& skip : std::views::reverse(skips)) {
      topics.insert({Subject::Kind::topic, skip.partition.topic});
      deleted += skip.logStart - skip.from;
      evidence.push_back(fmt::format("{} ago, the committed offset of {} jumped from {} to {}. The log started at {}.",
                                     spanText(group_.ageOf(skip.at)), laggingName(skip.partition), skip.from, skip.to,
                                     skip.logStart));
    }
    cutEvidence(evidence, kLaggingShown);
    evidence.emplace_back("With auto.offset.reset=latest, a consumer also skips the records that are still there.");
    into_.push_back(
        {.cause = "records-skipped",
         .severity = group_.ageOf(skips.back().at) < kRecentSkipMs ? Severity::warning : Severity::info,
         .summary = fmt::format("Group {} skipped {} deleted before it had committed them.", group_.name(),
                                counted(static_cast<uint64_t>(deleted), "record that was", "records that were")),
         .evidence = std::move(evidence),
         .next = partitionCommand(skips.back().partition),
         .involves = {topics.begin(), topics.end()}});
  }

  void explainRewind() {
    const std::optional<coordinator::Rewind>& last = status_.lastRewind;
    if (replay_ && (!last || last->member.empty())) return into_.push_back(findingOfReplay(group_, *replay_));
    if (!last || !status_.offsets.contains(last->partition.topic)) return;  // the user may not see that topic
    const int64_t agoMs = group_.ageOf(last->at);
    const auto member = std::ranges::find(status_.members, last->member, &MemberStatus::id);
    const std::string who = member != status_.members.end() ? "member " + shortNameOf(*member)
                            : last->member.empty()          ? "a client that is no member"
                                                            : "the former member " + quoteShort(last->member);
    Finding finding{.cause = "offsets-rewound",
                    .severity = Severity::info,
                    .summary = fmt::format("In group {}, {} moved the committed offset of {} back.", group_.name(), who,
                                           laggingName(last->partition)),
                    .evidence = {fmt::format(
                        "It went from {} to {}, {} ago. The next owner of the partition reads those records again.",
                        last->from, last->to, spanText(agoMs))},
                    .next = describeCommand()};
    // An owner may replay its partition on purpose.
    const bool isStray = member != status_.members.end() && ownerOf(last->partition) != &*member;
    if (isStray && last->count >= kRewindsForConcern && agoMs < std::min(kBurstMs, assignedMs_)) {
      finding.severity = Severity::problem;
      finding.evidence.push_back(fmt::format("Members have moved offsets back {} times.", last->count));
      finding.evidence.emplace_back(
          "This one does not own the partition. A consumer must not commit a partition after it was revoked.");
    }
    into_.push_back(std::move(finding));
  }

  void explainEmptyAssignment() {
    if (status_.state != GroupState::stable || !owners_.empty() || assignedMs_ < kPatienceMinMs) return;
    const auto member =
        std::ranges::find_if(status_.members, [](const MemberStatus& one) { return !one.subscribed.empty(); });
    if (member == status_.members.end()) return;
    into_.push_back({.cause = "nothing-assigned",
                     .severity = Severity::warning,
                     .summary = fmt::format(
                         "No member of group {} has a partition. The subscribed topics may not exist.", group_.name()),
                     .evidence = {fmt::format("Member {} subscribes to {}.", shortNameOf(*member),
                                              quoteShort(*member->subscribed.begin()))},
                     .next = "mq topic list"});
  }

  void explainBlocked() {
    LaggingList all, stalled;
    for (const Lagging& one : blocked_) {
      all.push_back(&one);
      if (group_.stalledTransactions.contains(*one.partition)) stalled.push_back(&one);
    }
    if (all.empty()) return;
    const LaggingList& shown = stalled.empty() ? all : stalled;
    std::vector<std::string> evidence;
    addPartitions(shown, evidence);
    into_.push_back(
        {.cause = "blocked-by-transaction",
         .severity = stalled.empty() ? Severity::info : Severity::problem,
         .summary = fmt::format("Group {} has reached the last stable offset of {}, where a transaction is open.",
                                group_.name(), laggingName(*shown.front()->partition)),
         .evidence = std::move(evidence),
         .next = partitionCommand(*shown.front()->partition)});
  }

  // Several members read each partition, so none of them can be blamed.
  void explainStalledShares() {
    LaggingList stalled = allLagging();
    std::erase_if(stalled, [&](const Lagging* one) { return one->stalledMs < patienceMsOf(one->owner); });
    if (stalled.empty()) return;
    into_.push_back(
        {.cause = "commits-overdue",
         .summary = fmt::format("Group {} has not acknowledged the oldest record of {} for {}.", group_.name(),
                                laggingName(*stalled.front()->partition), spanText(stalled.front()->stalledMs)),
         .evidence = evidenceFor(stalled),
         .next = "mq share locks " + operandWords({status_.id})});
  }

  void explainStalled() {
    LaggingList unowned;
    std::map<std::string, LaggingList> byMember;
    // A member that works through the backlog of one partition may leave its other partitions waiting. It is slow.
    std::set<const MemberStatus*> busy;
    for (const Lagging& one : lagging_)
      if (one.movedAgoMs < patienceMsOf(one.owner) && one.waitingMs >= patienceMsOf(one.owner)) busy.insert(one.owner);
    for (const Lagging& one : lagging_) {
      if (one.stalledMs < patienceMsOf(one.owner)) continue;
      // A member without any commit, and one that has not reached this partition yet, have other findings.
      const bool isLeftOut = one.owner == nullptr && !status_.members.empty();
      if (!one.lag->committed && !isLeftOut && readers_.at(one.owner).movedAgoMs.value_or(0) < patienceMsOf(one.owner))
        continue;
      if (one.owner == nullptr)
        unowned.push_back(&one);
      else if (!busy.contains(one.owner))
        byMember[one.owner->id].push_back(&one);
    }
    for (const auto& [id, partitions] : byMember | std::views::take(kLaggingShown))
      readers_.at(partitions.front()->owner).isFetching ? explainOverdue(partitions) : explainHung(partitions);
    // During a rebalance, a partition may be on its way to a member.
    if (!status_.isSettled()) return;
    if (!unowned.empty()) explainUnassigned(unowned);
    // These partitions say nothing about the speed of the members.
    if (!status_.members.empty()) std::erase_if(lagging_, [](const Lagging& one) { return one.owner == nullptr; });
  }

  void explainUnassigned(const LaggingList& partitions) {
    hasUnassigned_ = true;
    Finding finding{.cause = "partitions-unassigned",
                    .severity = Severity::warning,
                    .summary = fmt::format("No member of group {} reads {} where records wait.", group_.name(),
                                           counted(partitions.size(), "partition")),
                    .evidence = evidenceFor(partitions),
                    .next = describeCommand()};
    std::map<std::string, std::vector<int32_t>> added;  // also the empty ones, which may get records meanwhile
    for (const auto& [partition, lag] : group_.view.lags())
      if (!lag.committed && isPassedOver(partition)) added[partition.topic].push_back(partition.partition);
    if (!added.empty()) {
      finding.evidence.emplace_back(
          "Consumers notice an added partition when they refresh their metadata, by default within 5 minutes.");
      finding.evidence.emplace_back(
          "With auto.offset.reset=latest they then skip its records. To prevent that, stop the consumers, move "
          "these partitions to their start, and start them again.");
      finding.next = seekToStart(added);
    }
    into_.push_back(std::move(finding));
  }

  std::string heartbeatText(const MemberStatus& member) const {
    if (member.silentFor / 1ms < kPatienceMinMs)
      return fmt::format("Its last heartbeat came {} ago, so its process still runs.", spanText(member.silentFor));
    return fmt::format(
        "It has sent no heartbeat for {}, so its process is paused, dead or cut off. Its session ends in {}.",
        spanText(member.silentFor), spanText(member.sessionTimeout - member.silentFor));
  }

  std::string describeCommand() const { return "mq group describe " + operandWords({status_.id}); }

  void explainOverdue(const LaggingList& partitions) {
    const MemberStatus& member = *partitions.front()->owner;
    std::vector<std::string> evidence = evidenceFor(partitions);
    if (const auto intervalMs = readers_.at(&member).commitIntervalMs)
      evidence.push_back(fmt::format("It used to commit at least every {}.", spanText(*intervalMs)));
    evidence.emplace_back(group_.activity.isComplete
                              ? "Its client id still fetches. librdkafka does that in the background, also while the "
                                "application is stuck."
                              : "Whether it fetches is unknown, because a broker did not answer.");
    into_.push_back(
        {.cause = "commits-overdue",
         .summary = fmt::format("In group {}, member {} has committed no progress on {} for {}, although records wait.",
                                group_.name(), shortNameOf(member), counted(partitions.size(), "partition"),
                                spanText(partitions.front()->stalledMs)),
         .evidence = std::move(evidence),
         .next = describeCommand()});
  }

  void explainHung(const LaggingList& partitions) {
    const MemberStatus& member = *partitions.front()->owner;
    std::vector<std::string> evidence = evidenceFor(partitions);
    evidence.insert(evidence.begin(),
                    {heartbeatText(member), "It does not fetch. Its own log or a dump of its threads shows why."});
    const bool isCertain = partitions.front()->stalledMs >= member.rebalanceTimeout / 1ms;
    if (member.silentFor / 1ms < kPatienceMinMs && !isCertain)
      evidence.push_back(fmt::format(
          "A slow consumer looks the same until it has processed one poll. Its max.poll.interval.ms allows {}.",
          spanText(member.rebalanceTimeout)));
    into_.push_back(
        {.cause = "consumer-hung",
         .severity = Severity::problem,
         .summary = fmt::format("In group {}, member {} has made no progress on {} for {}, although records wait.",
                                group_.name(), shortNameOf(member), counted(partitions.size(), "partition"),
                                spanText(partitions.front()->stalledMs)),
         .evidence = std::move(evidence),
         .next = isCertain ? kickCommand(group_, member) : describeCommand()});
  }

  // A member may hang before its first commit.
  void explainUncommitted() {
    const std::vector<TopicPartition> partitions = group_.uncommitted();
    if (partitions.empty()) return;
    std::set<const MemberStatus*> stalled;
    for (const Lagging& one : lagging_)
      if (one.stalledMs >= patienceMsOf(one.owner)) stalled.insert(one.owner);
    const auto late = std::ranges::find_if(partitions, [&](const TopicPartition& one) {
      const Reader& reader = readers_.at(ownerOf(one));
      return !reader.movedAgoMs && (reader.isFetching ? stalled.contains(ownerOf(one)) : assignedMs_ >= patienceMs_);
    });
    const bool isLate = late != partitions.end();
    const TopicPartition& shown = isLate ? *late : partitions.front();
    const MemberStatus& member = *owners_.at(shown);
    std::vector<std::string> evidence = {
        fmt::format("The lag counts all records of {} without a commit, such as {}.",
                    counted(partitions.size(), "partition"), laggingName(shown)),
        heartbeatText(member),
        "A consumer that began at the end, or that stores its offsets elsewhere, has less lag than that."};
    into_.push_back(
        {.cause = "no-commits",
         .severity = isLate ? Severity::warning : Severity::info,
         .summary =
             isLate ? fmt::format(
                          "In group {}, member {} has committed nothing in {}, so it may hang on its first records.",
                          group_.name(), shortNameOf(member), spanText(assignedMs_))
                    : fmt::format("In group {}, member {} has not committed an offset for {} yet.", group_.name(),
                                  shortNameOf(member), laggingName(shown)),
         .evidence = std::move(evidence),
         .next = lagCommand(group_)});
  }

  void explainPace() {
    int64_t records = 0, waitingMs = 0, patienceMs = 0, pausedMs = kPatienceMaxMs;
    for (const Lagging& one : lagging_) {
      records += one.records;
      waitingMs = std::max(waitingMs, one.waitingMs);
      // The lag that builds up while nobody fetches says nothing about the consumer's speed.
      pausedMs = std::min(pausedMs, readers_.at(one.owner).isFetching || isShare() ? 0 : one.stalledMs);
      patienceMs = std::max(patienceMs, patienceMsOf(one.owner));
    }
    const auto keepsUp = [&](std::string_view predicate) {
      if (hasUnassigned_) return;
      into_.push_back({.cause = "group-keeps-up",
                       .severity = Severity::info,
                       .summary = fmt::format("Group {} {}.", group_.name(), predicate),
                       .evidence = {lagText()},
                       .next = lagCommand(group_)});
    };
    if (lagging_.empty() && status_.members.empty() && !neverCommitted().empty()) {
      into_.push_back(
          {.cause = "no-commits",
           .severity = Severity::info,
           .summary = fmt::format("Group {} has no committed offset for partitions that hold records.", group_.name()),
           .evidence = {lagText()}});
      return adviseOnNeverCommitted(into_.back());
    }
    if (lagging_.empty()) return keepsUp(present_.records == 0 ? "has no lag" : "has no new record that it can read");
    if (!rates_ || rates_->consumed == 0) {
      into_.push_back(
          {.cause = "too-little-evidence",
           .severity = Severity::info,
           .summary = fmt::format("It is too early to tell whether group {} keeps up. Ask again after its next commit.",
                                  group_.name()),
           .evidence = {lagText(), fmt::format("A verdict needs 5 s of samples with commits, or {} without a commit.",
                                               spanText(patienceMs))},
           .next = lagCommand(group_)});
      return;
    }
    // The second test keeps old timestamps alone from making a group slow.
    if (waitingMs < patienceMs ||
        1000.0 * static_cast<double>(records) / rates_->consumed < static_cast<double>(patienceMs + pausedMs))
      return keepsUp(fmt::format("is less than {} behind", spanText(patienceMs)));
    LagRates latest = group_.curve.rates(present_, kLatestRatesMs).value_or(*rates_);
    latest.consumed = std::max(latest.consumed, rates_->consumed);
    if (const auto leftMs = latest.catchUpMs(records); leftMs && std::max(*leftMs, waitingMs) < kBurstMs)
      return keepsUp(fmt::format("works off a burst, and needs about {} more", spanText(*leftMs)));
    explainSlow();
  }

  void explainSlow() {
    std::vector<std::string> evidence = paceEvidence();
    addPartitions(allLagging(), evidence);
    const TopicPartition& worst = *lagging_.front().partition;
    const bool isUneven = !isShare() && !rates_->catchUpMs(present_.records) &&
                          4 * lagging_.front().records > 3 * present_.records &&
                          loadAgainstPeers(group_.progress, worst) >= kUnevenLoad;
    // More members would only deliver the duplicates sooner.
    const bool isReplay = replay_ && 2 * replay_->records >= present_.records;
    if (isReplay) {
      evidence.push_back(fmt::format("{} of the lag were consumed before the reset.", recordsText(replay_->records)));
    } else if (isShare()) {
      evidence.emplace_back("More members share the work, as long as the partitions have free locks.");
    } else if (isUneven) {
      evidence.emplace_back(
          "Only one member can read a partition. Check the keys and the partitioner of the producers.");
    } else if (const MemberStatus* owner = lagging_.front().owner) {
      evidence.push_back(fmt::format("Member {} owns the partition with the most lag.", shortNameOf(*owner)));
      const size_t partitions = owners_.size();
      evidence.push_back(fmt::format(
          "The group has {} for {}, so {}.", counted(status_.members.size(), "member"),
          counted(partitions, "partition"),
          status_.members.size() < partitions ? "more members would share the work" : "more members would not help"));
    }
    const std::optional<int64_t> catchUpMs = rates_->catchUpMs(present_.records);
    if (isReplay) {
      std::erase_if(into_, [](const Finding& one) { return one.cause == "offsets-rewound"; });
      into_.push_back(findingOfReplay(group_, *replay_));
      into_.back().severity = catchUpMs ? Severity::warning : Severity::problem;
    }
    const bool advisesMembers = !isReplay && !isUneven && (isShare() || lagging_.front().owner != nullptr);
    std::string usualAdvice = advisesMembers ? evidence.back() : "";
    into_.push_back(
        {.cause = "consumer-slow",
         .severity = catchUpMs ? Severity::warning : Severity::problem,
         .summary = catchUpMs
                        ? fmt::format("Group {} is {} behind and needs {} to catch up.", group_.name(),
                                      recordsText(present_.records), spanText(*catchUpMs))
                        : fmt::format("Group {} consumes no faster than records are produced, so it does not catch up.",
                                      group_.name()),
         .evidence = std::move(evidence),
         .next = describeCommand(),
         .usualAdvice = std::move(usualAdvice)});
    if (!isUneven || isReplay) return;
    into_.back().summary =
        fmt::format("Group {} does not catch up on {}, which gets far more records than the other partitions.",
                    group_.name(), laggingName(worst));
    into_.back().next = partitionCommand(worst);
  }

  const GroupEvidence& group_;
  const coordinator::GroupStatus& status_;
  std::vector<Finding>& into_;
  const std::map<TopicPartition, const MemberStatus*> owners_;
  const std::map<TopicPartition, const coordinator::GroupPosition*> positions_;
  MapCursor<decltype(owners_)> owner_{owners_};
  MapCursor<decltype(positions_)> position_{positions_};
  MapCursor<const admin::Lags> lags_{group_.view.lags()};
  MapCursor<const decltype(LagReading::offsets)> offsets_{group_.view.reading.offsets};
  MapCursor<const GroupProgress> progress_{group_.progress};
  const LagPoint present_;
  const std::optional<LagRates> rates_;
  const int64_t patienceMs_;  // for how long a record may stay uncommitted while no consumer fetches
  const int64_t assignedMs_;
  const std::optional<Replay> replay_;
  std::map<const MemberStatus*, Reader> readers_;  // only for look-ups
  std::vector<Lagging> blocked_;                   // by an open transaction
  std::vector<Lagging> lagging_;                   // the most records first
  bool hasUnassigned_ = false;
};

}  // namespace

void explainLag(const GroupEvidence& group, std::vector<Finding>& into) { LagRules(group, into).apply(); }

}  // namespace mq::monitor
