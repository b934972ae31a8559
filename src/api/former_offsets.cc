#include "api/former_offsets.h"

#include <charconv>
#include <set>

#include "admin/changes.h"
#include "api/event_search.h"
#include "base/escape.h"
#include "base/group_kinds.h"
#include "base/wording.h"
#include "monitor/history/changes.h"

namespace mq::api {
namespace {

// -1 if the text begins with no number.
int64_t leadingNumber(std::string_view text) {
  int64_t number = -1;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

// admin/changes.h describes the values.
void addFormerOffsets(const monitor::Change& change, FormerOffsets& into) {
  for (const monitor::Change::Value& value : change.values) {
    const auto partition = static_cast<int32_t>(leadingNumber(value.name.substr(value.name.rfind(':') + 1)));
    OffsetToCommit& former = into.offsets[{change.topic, partition}];
    former = {.offset = leadingNumber(value.from.value_or("")),
              .leaderEpoch = static_cast<int32_t>(leadingNumber(value.fromDetail))};
    if (const size_t blank = value.fromDetail.find(' '); blank != std::string::npos)
      former.metadata = value.fromDetail.substr(blank + 1);
    into.isShare = value.fromDetail == kafkaName(GroupType::share);
  }
}

// Their offsets belong to records that are gone, also if the name is in use again.
Co<void> leaveOutDeletedTopics(Call& call, WallMs since, FormerOffsets& former) {
  std::set<std::string> topics;
  for (const auto& entry : former.offsets) topics.insert(entry.first.topic);
  for (const std::string& topic : topics) {
    EventQuery query{.topic = topic, .since = since, .limit = 1};
    query.kinds.emplace_back("topic-deleted");
    const FoundEvents deletions = co_await findEvents(call, std::move(query));
    if (deletions.events.empty() && call.context.image().topic(topic) != nullptr) continue;
    former.warnings.push_back(fmt::format("the topic {} was deleted later, so its offsets are not restored", topic));
    std::erase_if(former.offsets, [&](const auto& entry) { return entry.first.topic == topic; });
  }
}

}  // namespace

Co<Result<FormerOffsets>> findFormerOffsets(Call& call, std::string group, WallMs eventTime) {
  EventQuery query{.subject = "group:" + group, .since = eventTime, .until = eventTime};
  query.kinds = {std::string(admin::kOffsetsChanged), std::string(admin::kGroupDeleted)};
  FoundEvents found = co_await findEvents(call, std::move(query));
  FormerOffsets former;
  size_t omitted = 0;
  // The newest event comes first, so the oldest of that millisecond decides.
  for (Event& event : found.events) {
    if (!monitor::keepVisible(call.context, call.principal, event)) continue;
    omitted += event.omittedChanges;
    for (const monitor::Change& change : event.changes) addFormerOffsets(change, former);
  }
  if (omitted > 0)
    former.warnings.push_back(
        fmt::format("the offsets of {} are not restored: the event is too large for them, or you may not describe them",
                    counted(omitted, "topic")));
  if (former.offsets.empty())
    co_return failure(Error::resourceNotFound, "No broker{} has an event at {} with offsets of the group {}.",
                      found.unavailableBrokers.empty() ? "" : " that answered", eventTime.value(), quoteShort(group));
  co_await leaveOutDeletedTopics(call, eventTime, former);
  if (former.offsets.empty())
    co_return failure(Error::resourceNotFound, "No offset is left to restore: its topics were deleted later.");
  co_return std::move(former);
}

}  // namespace mq::api
