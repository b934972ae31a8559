#include "api/former_offsets.h"

#include <algorithm>
#include <charconv>
#include <set>

#include <fmt/ranges.h>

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

// `silent` gains the brokers that do not answer, so that each delays only one query.
Co<std::vector<Event>> findDeletions(Call& call, EventQuery query, std::set<NodeId>& silent) {
  query.kinds = {"topic-deleted"};
  FoundEvents found = co_await findEvents(call, std::move(query), silent);
  silent.insert(found.unavailableBrokers.begin(), found.unavailableBrokers.end());
  co_return std::move(found.events);
}

bool isDeletionOf(const Event& deletion, const TopicId& topic) {
  const auto namesTopic = [id = topic.toString()](const monitor::Change::Value& value) {
    return value.name == planner::kKeptIdValue && value.from == id;
  };
  return std::ranges::any_of(deletion.changes, [&](const monitor::Change& change) {
    return !change.isSetting && std::ranges::any_of(change.values, namesTopic);
  });
}

std::string silenceOf(const std::set<NodeId>& brokers) {
  return fmt::format("broker{} {} did not answer", brokers.size() > 1 ? "s" : "", fmt::join(brokers, ", "));
}

// Their offsets belong to records that are gone, also if the name is in use again. But the topic that the first
// deletion took may have been restored.
Co<void> leaveOutDeletedTopics(Call& call, WallMs since, std::set<NodeId> silent, FormerOffsets& former) {
  std::set<std::string> topics;
  for (const auto& entry : former.offsets) topics.insert(entry.first.topic);
  const EventQuery any{.since = since, .limit = 1};
  const bool isAnyDeleted = !(co_await findDeletions(call, any, silent)).empty();
  for (const std::string& topic : topics) {
    const metadata::TopicRef live = call.context.image().topic(topic);
    const EventQuery query{.topic = topic, .since = since};
    std::vector<Event> deletions;
    if (live && isAnyDeleted) deletions = co_await findDeletions(call, query, silent);
    if (live && (deletions.empty() || (deletions.size() < query.limit && isDeletionOf(deletions.back(), live->id))))
      continue;
    former.warnings.push_back(
        fmt::format("topic {} was deleted after the event, so its offsets are not restored", topic));
    std::erase_if(former.offsets, [&](const auto& entry) { return entry.first.topic == topic; });
  }
  if (!silent.empty() && !former.offsets.empty())
    former.warnings.push_back(
        fmt::format("{}, so it is unknown whether a topic was deleted and created again after the event. The former "
                    "offsets do not fit such a topic",
                    silenceOf(silent)));
}

}  // namespace

Co<Result<FormerOffsets>> findFormerOffsets(Call& call, std::string group, WallMs eventTime) {
  EventQuery query{.subject = "group:" + group, .since = eventTime, .until = eventTime};
  query.kinds = {std::string(admin::kOffsetsChanged), std::string(admin::kGroupDeleted)};
  FoundEvents found = co_await findEvents(call, std::move(query));
  FormerOffsets former;
  // The newest event comes first, so the oldest of that millisecond decides.
  for (Event& event : found.events) {
    if (!monitor::keepVisible(call.context, call.principal, event)) continue;
    former.omittedTopics += event.omittedChanges;
    for (const monitor::Change& change : event.changes) addFormerOffsets(change, former);
  }
  if (former.omittedTopics > 0)
    former.warnings.push_back(
        fmt::format("the offsets of {} are not restored: the event is too large for them, or you may not describe them",
                    counted(former.omittedTopics, "topic")));
  std::set<NodeId> silent(found.unavailableBrokers.begin(), found.unavailableBrokers.end());
  if (former.offsets.empty() && !silent.empty())
    co_return failure(Error::brokerNotAvailable, "It is unknown whether the group {} has an event at {}: {}.",
                      quoteShort(group), eventTime.value(), silenceOf(silent));
  if (former.offsets.empty())
    co_return failure(Error::resourceNotFound, "no broker has an event at {} with offsets of group {}",
                      eventTime.value(), quoteShort(group));
  co_await leaveOutDeletedTopics(call, eventTime, std::move(silent), former);
  co_return std::move(former);
}

}  // namespace mq::api
