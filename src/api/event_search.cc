#include "api/event_search.h"

#include <map>

#include "admin/context.h"
#include "api/service.h"
#include "api/typed_json.h"
#include "coordinator/expiry_listener.h"
#include "monitor/history/changes.h"
#include "monitor/history/event_kinds.h"
#include "monitor/history/event_store.h"
#include "monitor/history/reasons.h"
#include "monitor/rules/recent_changes.h"

namespace mq::api {
namespace {

Json jsonOfPlace(const EventPlace& place) { return Json::array({place.order, place.broker, place.number}); }

EventPlace eventPlaceOf(const Json& json) {
  return {json.at(0).get<int64_t>(), json.at(1).get<int64_t>(), json.at(2).get<int64_t>()};
}

Json argumentsOfQuery(const EventQuery& query) {
  return {{"kinds", query.kinds},
          {"subject", orNull(query.subject)},
          {"topic", orNull(query.topic)},
          {"partition", orNull(query.partition)},
          {"affected", orNull(query.affected)},
          {"since_ms", query.since.value()},
          {"until_ms", query.until.value()},
          {"limit", query.limit},
          {"changes_before", jsonOfPlace(query.changesBefore)},
          {"others_before", jsonOfPlace(query.othersBefore)}};
}

EventQuery eventQueryOf(const Call& call) {
  EventQuery query{.kinds = call.at("kinds").get<std::vector<std::string>>(),
                   .since = WallMs(call.integer("since_ms")),
                   .until = WallMs(call.integer("until_ms")),
                   .limit = static_cast<size_t>(call.integer("limit")),
                   .changesBefore = eventPlaceOf(call.at("changes_before")),
                   .othersBefore = eventPlaceOf(call.at("others_before"))};
  if (call.has("subject")) query.subject = call.text("subject");
  if (call.has("topic")) query.topic = call.text("topic");
  if (call.has("partition")) query.partition = call.integer32("partition");
  if (call.has("affected")) query.affected = call.at("affected").get<std::vector<std::string>>();
  return query;
}

using EventsByPlace = std::map<EventPlace, Event, std::greater<>>;

std::vector<Event> eventsIn(EventsByPlace& places) {
  std::vector<Event> events;
  for (auto& [place, event] : places) events.push_back(std::move(event));
  return events;
}

}  // namespace

Co<FoundEvents> findEvents(Call& call, EventQuery query, std::set<NodeId> silent) {
  const std::vector<BrokerReply> replies =
      co_await call.askBrokers("events.recorded", argumentsOfQuery(query), kBrokerTimeout, std::move(silent));
  FoundEvents found;
  EventsByPlace changes;
  EventsByPlace others;
  auto rows = joinedRows<Json>(replies, "events", found.unavailableBrokers);
  for (Json& json : rows) {
    std::optional<Event> event = monitor::eventOf(std::move(json));
    if (!event) continue;
    // A broker that was cut off has applied a change late, so the earliest time is the best.
    const auto [known, isNew] = (event->entry ? changes : others).try_emplace(event->place());
    const WallMs time = isNew ? event->time : std::min(event->time, known->second.time);
    // An event that an older release has stored has no changes.
    if (isNew || (event->isAdministrative() && !known->second.isAdministrative())) known->second = std::move(*event);
    known->second.time = time;
  }
  found.events = mergeByTime(eventsIn(changes), eventsIn(others), query.limit);
  co_return std::move(found);
}

Co<std::vector<Event>> findRecentChanges(Call& call, std::vector<std::string> subjects, std::set<NodeId> silent) {
  EventQuery query{.kinds = monitor::kindsIn(monitor::kListedEventKinds),
                   .affected = std::move(subjects),
                   .since = call.context.shard().wallNow() - monitor::kRecentChangeMs};
  std::erase_if(query.kinds, [](const std::string& kind) {
    return kind.starts_with("isr-") || kind == "group-rebalanced" || kind == "group-member-left";
  });
  // Programs make many of these, which must not hide the others.
  EventQuery ofFrequent = query;
  ofFrequent.kinds = {"topic-created", "offsets-changed", "offsets-expired", "transaction-expired",
                      "kept-offsets-lost"};
  std::erase_if(query.kinds, [&](const std::string& kind) { return std::ranges::count(ofFrequent.kinds, kind) > 0; });
  Co<FoundEvents> findingFrequent = findEvents(call, std::move(ofFrequent), silent);
  FoundEvents found = co_await findEvents(call, std::move(query), std::move(silent));
  FoundEvents frequent = co_await findingFrequent;
  found.events = mergeByTime(std::move(found.events), std::move(frequent.events), SIZE_MAX);
  std::vector<Event> visible;
  for (Event& event : found.events)
    if (event.isAdministrative() && monitor::keepVisible(call.context, call.principal, event))
      visible.push_back(std::move(event));
  co_return std::move(visible);
}

Co<std::set<std::string>> findGroupsWithLostOffsets(Call& call, metadata::KeptTopicRef kept) {
  constexpr std::string_view kGroupPrefix = "group:";
  constexpr size_t kLossesMax = 1000;
  EventQuery query{
      .kinds = {std::string(coordinator::kKeptOffsetsLost)}, .topic = kept->topic->name, .limit = kLossesMax};
  const FoundEvents found = co_await findEvents(call, std::move(query));
  const std::string id = kept->topic->id.toString(), deleted = fmt::to_string(kept->deleted.value());
  std::set<std::string> groups;
  for (const Event& event : found.events)
    for (const planner::Change& change : event.changes)
      if (change.values.size() == 1 && change.values[0].name == id && change.values[0].from == deleted &&
          change.subject.starts_with(kGroupPrefix))
        groups.insert(change.subject.substr(kGroupPrefix.size()));
  co_return groups;
}

Reply keepCopiedEvent(Call& call) {
  if (std::optional<Event> event = monitor::eventOf(call.at("event"))) call.service.events().insert(std::move(*event));
  co_return Json::object();
}

Co<monitor::GroupHistory> findGroupHistory(Call& call, const coordinator::GroupStatus& status) {
  FoundEvents found = co_await findEvents(call, monitor::historyQuery(status.id));
  co_return monitor::historyOf(status, std::move(found));
}

Reply recordedEvents(Call& call) {
  const auto [changes, others] = call.service.events().findApart(eventQueryOf(call));
  Json events = Json::array();
  for (const Event& event : changes) events.push_back(jsonOf(event));
  for (const Event& event : others) events.push_back(jsonOf(event));
  co_return Json{{"events", std::move(events)}};
}

}  // namespace mq::api
