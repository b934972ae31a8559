#include "monitor/history/event.h"

namespace mq::monitor {

Json jsonOf(const Event& event) {
  Json topics = Json::object();
  for (const auto& [topic, partitions] : event.topics) topics[topic] = partitions;
  return {{"time_ms", event.time.value()},
          {"kind", event.kind},
          {"subject", event.subject},
          {"summary", event.summary},
          {"details", event.details},
          {"topics", std::move(topics)},
          {"recorded_by", event.recorder.value()},
          {"entry", formats::orNull(event.entry)},
          {"number", event.number}};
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
    constexpr int64_t kNumberMax = INT64_MAX / 2;  // leaves room to count on
    if (!event.details.is_object() || event.time.value() < 0 || event.number < 0 || event.number > kNumberMax)
      return std::nullopt;
    return event;
  } catch (const Json::exception&) {
    return std::nullopt;
  }
}

}  // namespace mq::monitor
