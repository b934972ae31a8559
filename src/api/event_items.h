// An event as the API shows it.
#pragma once
#include "api/event_search.h"
#include "api/schema.h"
#include "monitor/history/event_kinds.h"

namespace mq::api {

inline constexpr Field kEventTopicFields[] = {
    field("topic", text(), "The name of the topic."),
    field("partitions", listOf(integer()), "Its partitions that the event is about. Empty for the whole topic."),
};
inline constexpr Field kEventTimeField = field("time_ms", integer(), "When the first broker recorded it.");
inline constexpr Field kEventTopicsField =
    field("topics", listOf(object("EventTopic", kEventTopicFields)),
          "What it is about. With the argument `topic` only that topic; otherwise at most 100 partitions.");

inline constexpr Field kChangedValueFields[] = {
    field("name", text(), "The setting, quota, partition or other value."),
    field("from", text().orNull(), "The former value. Null if it was not set; `(secret)` for a secret."),
    field("to", text().orNull(), "The new value, in the same form."),
    optional("from_detail", text(),
             "Of an offset: its former leader epoch and metadata, or `share`. Of an ACL or a quota: the query that "
             "finds it in its list."),
};
inline constexpr Field kEventChangeFields[] = {
    field("subject", text(), "What was changed, as KIND:NAME, or `cluster`."),
    field("summary", text(), "The change in one line."),
    field("values", listOf(object("ChangedValue", kChangedValueFields)), "An explanation has only the first 20."),
};
inline constexpr Field kEventFields[] = {
    kEventTimeField,
    field("kind", oneOf(monitor::kListedEventKinds), "What happened."),
    field("subject", text().orNull(), "What it is about, as KIND:NAME, if that is one broker, group or other subject."),
    field("summary", text(), "The event in one line."),
    field("entry", integer().orNull(), "The entry of the metadata log. Its events belong to one decision."),
    kEventTopicsField,
    field("details", mapOf(anything()), "Further facts, by kind, such as `reason`."),
    field("principal", text().orNull(), "Who asked for it. Null for the cluster itself, and if that is not known."),
    field("address", text().orNull(), "The address of that client."),
    field("changes", listOf(object("EventChange", kEventChangeFields)),
          "What an administrative event has changed, as far as the caller may describe it."),
    field("undo", text().orNull(), "The command that takes these changes back."),
    field("undo_note", text().orNull(), "Why there is no such command, or what it does not bring back."),
};

Json topicsOfEvent(const Event& event);
Json itemOfEvent(const Event& event);  // checks no access: see monitor::keepVisible()

}  // namespace mq::api
