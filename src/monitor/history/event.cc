#include "monitor/history/event.h"

namespace mq::monitor {
namespace {

Json jsonOfChange(const Change& change) {
  return {{"subject", change.subject}, {"summary", change.summary},  {"values", jsonOfValues(change.values)},
          {"undo", change.undo},       {"note", change.note},        {"topic", change.topic},
          {"affects", change.affects}, {"setting", change.isSetting}};
}

Change changeOfJson(const Json& json) {
  return {.subject = json.at("subject").get<std::string>(),
          .summary = json.at("summary").get<std::string>(),
          .values = valuesOfJson(json.at("values")),
          .undo = json.at("undo").get<std::string>(),
          .note = json.at("note").get<std::string>(),
          .topic = json.at("topic").get<std::string>(),
          .affects = json.at("affects").get<std::vector<std::string>>(),
          .isSetting = json.at("setting").get<bool>()};
}

}  // namespace

Json jsonOfValues(const std::vector<Change::Value>& values) {
  Json rows = Json::array();
  for (const Change::Value& value : values)
    rows.push_back(Json::array({value.name, formats::orNull(value.from), formats::orNull(value.to), value.fromDetail}));
  return rows;
}

std::vector<Change::Value> valuesOfJson(const Json& json) {
  const auto textOrNone = [](const Json& one) {
    return one.is_null() ? std::nullopt : std::optional(one.get<std::string>());
  };
  std::vector<Change::Value> values;
  for (const Json& row : json)
    values.push_back(
        {row.at(0).get<std::string>(), textOrNone(row.at(1)), textOrNone(row.at(2)), row.at(3).get<std::string>()});
  return values;
}

Json jsonOf(const Event& event) {
  Json topics = Json::object();
  for (const auto& [topic, partitions] : event.topics) topics[topic] = partitions;
  Json json = {{"time_ms", event.time.value()},
               {"kind", event.kind},
               {"subject", event.subject},
               {"summary", event.summary},
               {"details", event.details},
               {"topics", std::move(topics)},
               {"recorded_by", event.recorder.value()},
               {"entry", formats::orNull(event.entry)},
               {"number", event.number}};
  if (!event.principal.empty()) json["principal"] = event.principal;
  if (!event.address.empty()) json["address"] = event.address;
  for (const Change& change : event.changes) json["changes"].push_back(jsonOfChange(change));
  if (event.omittedChanges > 0) json["omitted_changes"] = event.omittedChanges;
  return json;
}

std::optional<Event> eventOf(Json json) {
  try {
    Event event{.time = WallMs(json.at("time_ms").get<int64_t>()),
                .kind = json.at("kind").get<std::string>(),
                .subject = json.at("subject").get<std::string>(),
                .summary = json.at("summary").get<std::string>(),
                .details = std::move(json.at("details")),
                .recorder = NodeId(json.at("recorded_by").get<int32_t>()),
                .number = json.at("number").get<int64_t>()};
    if (!json.at("entry").is_null()) event.entry = json.at("entry").get<int64_t>();
    for (const auto& [topic, partitions] : json.at("topics").get_ref<const Json::object_t&>())
      event.topics.emplace_back(topic, partitions.get<std::vector<int32_t>>());
    event.principal = json.value("principal", "");
    event.address = json.value("address", "");
    for (const Json& change : json["changes"]) event.changes.push_back(changeOfJson(change));
    event.omittedChanges = json.value("omitted_changes", size_t{0});
    constexpr int64_t kNumberMax = INT64_MAX / 2;  // leaves room to count on
    if (!event.details.is_object() || event.time.value() < 0 || event.number < 0 || event.number > kNumberMax)
      return std::nullopt;
    return event;
  } catch (const Json::exception&) {
    return std::nullopt;
  }
}

}  // namespace mq::monitor
