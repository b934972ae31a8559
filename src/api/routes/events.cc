// The routes that list the cluster's events, and the timeline of leaders and ISRs.
#include <charconv>

#include "admin/context.h"
#include "api/common_fields.h"
#include "api/event_items.h"
#include "api/routes/tables.h"
#include "monitor/history/changes.h"
#include "monitor/history/reasons.h"

namespace mq::api {
namespace {

using monitor::kListedEventKinds;

constexpr std::string_view kGroupSubject = "group:";

constexpr Field kEventTopicArgument = optional("topic", text(1, 249), "List only the events about this topic.");
constexpr Field kEventPartitionArgument =
    optional("partition", integer(0, INT32_MAX), "List only the events about this partition of `topic`.");
constexpr Field kEventSinceArgument = optional("since_ms", integer(0), "List only the events from this time on.");
constexpr Field kEventUntilArgument = optional("until_ms", integer(0), "List only the events up to this time.");
constexpr Field kEventSubjectArgument =
    optional("subject", text(1, kNameBytesMax),
             "List only the events about this subject, such as broker:1, group:NAME or user:NAME.");

constexpr Field kEventsArguments[] = {
    optional("kind", listOf(oneOf(kListedEventKinds), 1, 100), "List only these kinds."),
    kEventSubjectArgument,
    kEventTopicArgument,
    kEventPartitionArgument,
    kEventSinceArgument,
    kEventUntilArgument,
    kLimitArgument,
    kAfterArgument,
};
constexpr Field kTimelineArguments[] = {kEventSubjectArgument, kEventTopicArgument, kEventPartitionArgument,
                                        kEventSinceArgument,   kEventUntilArgument, kLimitArgument,
                                        kAfterArgument};

constexpr Field kTimelineFields[] = {
    kEventTimeField,
    field("kind", oneOf(monitor::kTimelineKinds), "What changed."),
    field("broker", integer().orNull(), "The new leader, or the broker that left or joined the ISR."),
    field("previous_leader", integer().orNull(), "The leader before a change of the leader."),
    field("reason", text().orNull(),
          "Why: died, unresponsive, stalled, stopped, restarted, lagging, withdrawn, reassigned, drained, preferred, "
          "moved, election or was-offline."),
    field("summary", text(), "The change and its reason in one sentence."),
    field("partition_count", integer(0), "The number of partitions that changed in this way, of `topic` if it is set."),
    kEventTopicsField,
};
constexpr Field kEventsResult[] = {field("items", listOf(object("Event", kEventFields)), "Newest first."), kNextResult,
                                   kUnavailableResult};
constexpr Field kTimelineResult[] = {field("items", listOf(object("TimelineChange", kTimelineFields)), "Newest first."),
                                     kNextResult, kUnavailableResult};

// The places that a page has reached in the two orders of events, as six numbers.
std::string eventCursorOf(const EventQuery& query) {
  const EventPlace& changes = query.changesBefore;
  const EventPlace& others = query.othersBefore;
  return fmt::format("{}.{}.{}.{}.{}.{}.", changes.order, changes.broker, changes.number, others.order, others.broker,
                     others.number);
}

bool readEventCursor(std::string_view cursor, EventQuery& query) {
  for (EventPlace* place : {&query.changesBefore, &query.othersBefore}) {
    for (int64_t* number : {&place->order, &place->broker, &place->number}) {
      const size_t dot = cursor.find('.');
      if (dot == std::string_view::npos) return false;
      const std::string_view digits = cursor.substr(0, dot);
      const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), *number);
      if (error != std::errc() || end != digits.data() + digits.size()) return false;
      cursor.remove_prefix(dot + 1);
    }
  }
  return cursor.empty();
}

Result<EventQuery> requestedEvents(const Call& call, std::string_view allKinds) {
  EventQuery query{
      .kinds = call.has("kind") ? call.at("kind").get<std::vector<std::string>>() : monitor::kindsIn(allKinds),
      .limit = static_cast<size_t>(call.integer("limit"))};
  if (call.has("partition") && !call.has("topic")) return failure(Error::invalidRequest, "partition needs topic.");
  if (call.has("subject")) query.subject = call.text("subject");
  if (call.has("topic")) query.topic = call.text("topic");
  if (call.has("partition")) query.partition = call.integer32("partition");
  if (call.has("since_ms")) query.since = WallMs(call.integer("since_ms"));
  if (call.has("until_ms")) query.until = WallMs(call.integer("until_ms"));
  if (call.has("after") && !readEventCursor(call.text("after"), query))
    return failure(Error::invalidRequest, "after must be the value of next from the previous page.");
  return query;
}

// Null if the principal may not see it.
Json eventItem(Call& call, Event& event) {
  if (event.subject.starts_with(kGroupSubject)) {
    const std::string_view group = std::string_view(event.subject).substr(kGroupSubject.size());
    if (!call.context.allows(call.principal, security::onGroup(admin::Operation::describe, group))) return nullptr;
  }
  return monitor::keepVisible(call.context, call.principal, event) ? itemOfEvent(event) : Json();
}

// The summary of another event may name other topics.
Json ownEventItem(Call& call, Event& event) {
  return event.isAdministrative() || event.subject.starts_with(kGroupSubject) ? eventItem(call, event) : Json();
}

Json timelineItem(Call& call, Event& event) {
  const std::string reason = reasonIn(event);
  const bool isOfOneTopic = call.has("topic") && !event.topics.empty();
  return {{"time_ms", event.time.value()},
          {"kind", event.kind},
          {"broker", nodeOrNull(nodeIn(event, "broker"))},
          {"previous_leader", nodeOrNull(nodeIn(event, "previous_leader"))},
          {"reason", reason.empty() ? Json() : Json(reason)},
          {"summary", sentenceOf(event)},
          {"partition_count", isOfOneTopic ? event.topics.front().second.size() : event.details.value("count", 0UL)},
          {"topics", topicsOfEvent(event)}};
}

Reply pageOfEvents(Call& call, security::Access needed, std::string_view allKinds, Json (*itemOf)(Call&, Event&)) {
  if (auto allowed = call.context.authorize(call.principal, needed); !allowed) co_return allowed.failure();
  Result<EventQuery> query = requestedEvents(call, allKinds);
  if (!query) co_return query.failure();
  const size_t limit = query->limit++;  // one more shows whether a page follows
  FoundEvents found = co_await findEvents(call, *query);
  const bool hasMore = found.events.size() > limit;
  if (hasMore) found.events.pop_back();
  Json items = Json::array();
  for (Event& event : found.events) {
    (event.entry ? query->changesBefore : query->othersBefore) = event.place();
    if (Json item = itemOf(call, event); !item.is_null()) items.push_back(std::move(item));
  }
  co_return Json{{"items", std::move(items)},
                 {"next", hasMore ? Json(eventCursorOf(*query)) : Json()},
                 {"unavailable_brokers", nodeList(found.unavailableBrokers)}};
}

Reply listClusterEvents(Call& call) {
  security::Access needed = security::onCluster(admin::Operation::describe);
  if (call.context.allows(call.principal, needed)) return pageOfEvents(call, needed, kListedEventKinds, eventItem);
  if (call.has("topic")) needed = security::onTopic(admin::Operation::describe, call.text("topic"));
  if (call.has("subject") && call.text("subject").starts_with(kGroupSubject))
    needed = security::onGroup(admin::Operation::describe,
                               std::string_view(call.text("subject")).substr(kGroupSubject.size()));
  return pageOfEvents(call, needed, kListedEventKinds, ownEventItem);
}

Reply listTimeline(Call& call) {
  const security::Access needed = call.has("topic") ? security::onTopic(admin::Operation::describe, call.text("topic"))
                                                    : security::onCluster(admin::Operation::describe);
  return pageOfEvents(call, needed, monitor::kTimelineKinds, timelineItem);
}

constexpr Route kEventRoutes[] = {
    {.name = "monitoring.events",
     .path = "/events",
     .summary = "List what has happened in the cluster, and who has changed what.",
     .needs = "Describe on the cluster, or on the named topic or group; a change also needs what shows its subject",
     .arguments = kEventsArguments,
     .result = kEventsResult,
     .isOnKafkaPort = true,
     .handle = listClusterEvents},
    {.name = "monitoring.timeline",
     .path = "/cluster/timeline",
     .summary = "List the changes of leaders and ISRs with their reasons.",
     .needs = "Describe on the topic, or on the cluster if no topic is named",
     .arguments = kTimelineArguments,
     .result = kTimelineResult,
     .handle = listTimeline},
    {.name = "events.recorded", .handle = recordedEvents},
    {.name = kCopyEventRoute, .handle = keepCopiedEvent},
};

}  // namespace

std::span<const Route> eventRoutes() { return kEventRoutes; }

}  // namespace mq::api
