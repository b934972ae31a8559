// What has happened to a group's offsets: they are out of range, have skipped records, or were moved back.
#include "admin/changes.h"
#include "monitor/history/changes.h"
#include "monitor/rules/group_backlog.h"
#include "monitor/rules/recent_changes.h"
#include "storage/text_lines.h"

namespace mq::monitor {
namespace {

constexpr int64_t kRecentSkipMs = 3'600'000;
constexpr uint64_t kRewindsForConcern = 5;  // a rebalance can cause one

int64_t numberOrNone(std::string_view text) { return storage::parseNumber(text, INT64_MAX).value_or(-1); }

int64_t recordsToRepeat(const GroupView& view, const std::string& topic, const Change::Value& value) {
  const TopicPartition partition{topic,
                                 static_cast<int32_t>(numberOrNone(value.name.substr(value.name.find(':') + 1)))};
  const int64_t former = numberOrNone(value.from.value_or(""));
  const auto lag = view.lags().find(partition);
  if (former <= numberOrNone(value.to.value_or("")) || lag == view.lags().end() || !lag->second.committed) return 0;
  const std::optional<PartitionOffsets>& offsets = view.reading.offsets.at(partition);
  if (!offsets || former > offsets->highWatermark) return 0;  // it belongs to an earlier topic of that name
  return std::max<int64_t>(former - std::max(*lag->second.committed, offsets->start), 0);
}

void explainUnreadable(const Backlog& backlog, std::vector<Finding>& into) {
  std::vector<const TopicPartition*> unavailable;
  std::vector<std::string> outOfRange, basis;
  std::set<Subject> unavailableTopics, outOfRangeTopics;
  std::map<std::string, std::vector<int32_t>> deleted;  // beyond the end, only the user knows the right offset
  for (const auto& [partition, lag] : backlog.group.view.lags()) {
    const std::optional<PartitionOffsets>& offsets = backlog.group.view.reading.offsets.at(partition);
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
    if (*lag.committed > offsets->highWatermark)
      basis = {"topic-deleted", "unclean-election", fmt::format("{}={}", partitionName(partition), *lag.committed)};
    if (outOfRange.size() < kLaggingShown)
      outOfRange.push_back(
          fmt::format("The committed offset of {} is {}, but the partition starts at {} and ends at {}.",
                      partitionName(partition), *lag.committed, offsets->start, offsets->highWatermark));
  }
  if (!unavailable.empty())
    into.push_back({.cause = "partitions-unavailable",
                    .summary = fmt::format("Group {} cannot read {}.", backlog.group.name(),
                                           counted(unavailable.size(), "partition")),
                    .evidence = {fmt::format("{} has no leader, or its leader did not tell its offsets.",
                                             partitionName(*unavailable.front()))},
                    .next = partitionCommand(*unavailable.front()),
                    .involves = {unavailableTopics.begin(), unavailableTopics.end()}});
  if (!outOfRange.empty())
    into.push_back(
        {.cause = "offset-out-of-range",
         .summary = fmt::format(
             "An offset of group {} is outside its partition, so {}.", backlog.group.name(),
             backlog.isShare() ? "the group misses records" : "auto.offset.reset decides where the group goes on"),
         .evidence = std::move(outOfRange),
         .next = deleted.empty() || !backlog.status.members.empty() ? backlog.group.command("mq group lag")
                                                                    : backlog.seekToStart(deleted),
         .involves = {outOfRangeTopics.begin(), outOfRangeTopics.end()},
         .basis = std::move(basis)});
}

void explainSkips(const Backlog& backlog, std::vector<Finding>& into) {
  const std::vector<SkippedRecords>& skips = backlog.group.history.skips;
  if (skips.empty()) return;
  std::vector<std::string> evidence;
  int64_t deleted = 0;
  std::set<Subject> topics;
  for (const SkippedRecords& skip : std::views::reverse(skips)) {
    topics.insert({Subject::Kind::topic, skip.partition.topic});
    deleted += skip.logStart - skip.from;
    evidence.push_back(fmt::format("{} ago, the committed offset of {} jumped from {} to {}. The log started at {}.",
                                   spanText(backlog.group.ageOf(skip.at)), partitionName(skip.partition), skip.from,
                                   skip.to, skip.logStart));
  }
  cutEvidence(evidence, kLaggingShown);
  evidence.emplace_back("With auto.offset.reset=latest, a consumer also skips the records that are still there.");
  evidence.push_back(backlog.lagText());
  into.push_back(
      {.cause = "records-skipped",
       .severity = backlog.group.ageOf(skips.back().at) < kRecentSkipMs ? Severity::warning : Severity::info,
       .summary = fmt::format("Group {} skipped {} deleted before it had committed them.", backlog.group.name(),
                              counted(static_cast<uint64_t>(deleted), "record that was", "records that were")),
       .evidence = std::move(evidence),
       .next = partitionCommand(skips.back().partition),
       .involves = {topics.begin(), topics.end()}});
}

void explainRewind(const Backlog& backlog, std::vector<Finding>& into) {
  const std::optional<coordinator::Rewind>& last = backlog.status.lastRewind;
  if (backlog.replay && (!last || last->member.empty()))
    return into.push_back(findingOfReplay(backlog.group, *backlog.replay));
  if (!last || !backlog.status.offsets.contains(last->partition.topic)) return;  // the user may not see that topic
  const int64_t agoMs = backlog.group.ageOf(last->at);
  const auto member = std::ranges::find(backlog.status.members, last->member, &MemberStatus::id);
  const std::string who = member != backlog.status.members.end() ? "member " + shortNameOf(*member)
                          : last->member.empty()                 ? "a client that is no member"
                                                                 : "the former member " + quoteShort(last->member);
  Finding finding{.cause = "offsets-rewound",
                  .severity = Severity::info,
                  .summary = fmt::format("In group {}, {} moved the committed offset of {} back.", backlog.group.name(),
                                         who, partitionName(last->partition)),
                  .evidence = {fmt::format(
                      "It went from {} to {}, {} ago. The next owner of the partition reads those records again.",
                      last->from, last->to, spanText(agoMs))},
                  .next = backlog.group.command("mq group describe")};
  // An owner may replay its partition on purpose.
  const bool isStray = member != backlog.status.members.end() && backlog.ownerOf(last->partition) != &*member;
  if (isStray && last->count >= kRewindsForConcern && agoMs < std::min(kBurstMs, backlog.assignedMs)) {
    finding.severity = Severity::problem;
    finding.evidence.push_back(fmt::format("Members have moved offsets back {} times.", last->count));
    finding.evidence.emplace_back("This one does not own the partition.");
  }
  into.push_back(std::move(finding));
}

}  // namespace

std::optional<Replay> replayOf(const GroupEvidence& group) {
  std::optional<Replay> largest;
  for (const Event& reset : group.history.resets) {
    int64_t records = 0;
    for (const Change& change : reset.changes)
      for (const Change::Value& value : change.values) records += recordsToRepeat(group.view, change.topic, value);
    if (records > 0 && (!largest || records >= largest->records)) largest = {&reset, records};
  }
  return largest;
}

Finding findingOfReplay(const GroupEvidence& group, const Replay& replay) {
  return {.cause = "offsets-rewound",
          .severity = Severity::info,
          .summary = fmt::format("The offsets of group {} were moved back by a reset, so it reads {} again.",
                                 group.name(), counted(static_cast<uint64_t>(replay.records), "record")),
          .evidence = {"If the reset was a mistake, stop the consumers and restore the former offsets. The group then "
                       "skips those records."},
          .next = admin::restoreCommand(group.status().id, replay.reset->time, " --dry-run"),
          .change = datedChangeOf(*replay.reset, group.status().now),
          .undo = undoOf(*replay.reset)};
}

void explainOffsets(const Backlog& backlog, std::vector<Finding>& into) {
  explainUnreadable(backlog, into);
  if (!backlog.isShare()) explainSkips(backlog, into);  // its leaders know exactly what it has lost
  explainRewind(backlog, into);
}

}  // namespace mq::monitor
