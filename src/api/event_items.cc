#include "api/event_items.h"

#include "monitor/history/changes.h"

namespace mq::api {
namespace {

Json nullIfEmpty(const std::string& given) { return given.empty() ? Json() : Json(given); }

Json itemOfChange(const monitor::Change& change) {
  Json values = Json::array();
  for (const monitor::Change::Value& value : change.values) {
    values.push_back({{"name", value.name}, {"from", orNull(value.from)}, {"to", orNull(value.to)}});
    if (!value.fromDetail.empty()) values.back()["from_detail"] = value.fromDetail;
  }
  return {{"subject", change.subject}, {"summary", change.summary}, {"values", std::move(values)}};
}

}  // namespace

Json topicsOfEvent(const Event& event) {
  Json topics = Json::array();
  for (const auto& [topic, partitions] : event.topics) topics.push_back({{"topic", topic}, {"partitions", partitions}});
  return topics;
}

Json itemOfEvent(const Event& event) {
  Json changes = Json::array();
  for (const monitor::Change& change : event.changes) changes.push_back(itemOfChange(change));
  Json details = event.details;
  if (event.omittedChanges > 0) details["omitted_changes"] = event.omittedChanges;
  const auto isOfFirst = [&](const monitor::Change& change) { return change.subject == event.changes.front().subject; };
  const bool hasOneSubject = !event.changes.empty() && std::ranges::all_of(event.changes, isOfFirst);
  return {
      {"time_ms", event.time.value()},
      {"kind", event.kind},
      {"subject", nullIfEmpty(event.subject.empty() && hasOneSubject ? event.changes.front().subject : event.subject)},
      {"summary", event.isAdministrative() ? monitor::summaryOfChanges(event) : event.summary},
      {"entry", orNull(event.entry)},
      {"topics", topicsOfEvent(event)},
      {"details", std::move(details)},
      {"principal", nullIfEmpty(event.principal)},
      {"address", nullIfEmpty(event.address)},
      {"changes", std::move(changes)},
      {"undo", nullIfEmpty(monitor::undoOf(event))},
      {"undo_note", nullIfEmpty(monitor::undoNoteOf(event))}};
}

}  // namespace mq::api
