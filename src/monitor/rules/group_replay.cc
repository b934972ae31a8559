#include "monitor/rules/group_replay.h"

#include <charconv>

#include "admin/changes.h"
#include "monitor/history/changes.h"
#include "monitor/rules/recent_changes.h"

namespace mq::monitor {
namespace {

int64_t numberOrNone(std::string_view text) {
  int64_t number = -1;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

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
          .evidence = {"If the reset was a mistake, stop the consumers and restore the former offsets.",
                       "If it was meant, the lag falls as the group works through those records."},
          .next = admin::restoreCommand(group.status().id, replay.reset->time, " --dry-run"),
          .change = datedChangeOf(*replay.reset, group.status().now),
          .undo = undoOf(*replay.reset)};
}

}  // namespace mq::monitor
