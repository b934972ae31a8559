// Event: something that happened, as the brokers remember it for the console and for `mq explain`.
#pragma once
#include <compare>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "formats/json_tree.h"
#include "planner/changes.h"

namespace mq::monitor {

using formats::Json;
using planner::Change;

// Every broker records the changes of the metadata, so their events have a place that all brokers agree on. Any other
// event is recorded by one broker, which sends the others a copy if the event is administrative.
struct EventPlace {
  int64_t order = 0;   // the entry of the metadata log, or the time
  int64_t broker = 0;  // that recorded it; 0 for a change of the metadata
  int64_t number = 0;  // within the entry, or among the events of the broker
  friend auto operator<=>(const EventPlace&, const EventPlace&) = default;
};

using TopicPartitions = std::vector<std::pair<std::string, std::vector<int32_t>>>;  // both ascending

struct Event {
  WallMs time;
  std::string kind;     // a fixed word, such as "group-rebalanced"
  std::string subject;  // "group:NAME", "client:ID", "broker:N", or empty
  std::string summary;  // one line for people
  Json details = Json::object();
  TopicPartitions topics = {};  // those that a change of the metadata is about

  NodeId recorder = kNoNode;
  std::optional<int64_t> entry = std::nullopt;  // of the metadata log
  int64_t number = 0;

  // Not in `summary` or `details`, which older brokers show without a check of each subject. See changes.h.
  std::string principal = {}, address = {};
  planner::Changes changes = {};
  size_t omittedChanges = 0;

  bool isAdministrative() const { return !changes.empty() || omittedChanges > 0; }
  EventPlace place() const {
    return entry ? EventPlace{*entry, 0, number} : EventPlace{time.value(), recorder.value(), number};
  }
};

struct EventQuery {
  std::vector<std::string> kinds = {};  // empty: all
  std::optional<std::string> subject = std::nullopt;
  // Only events about this topic, or this partition of it. Their `topics` then has nothing else. Without a topic,
  // `topics` is cut at 100 partitions.
  std::optional<std::string> topic = std::nullopt;
  std::optional<int32_t> partition = std::nullopt;
  // Only administrative events, with the changes that affect one of these subjects (empty: any) and their first values.
  std::optional<std::vector<std::string>> affected = std::nullopt;
  WallMs since{0}, until{INT64_MAX};  // both inclusive
  size_t limit = 100;
  // For paging: only events before these places.
  EventPlace changesBefore{INT64_MAX}, othersBefore{INT64_MAX};
};

struct FoundEvents {
  std::vector<Event> events;  // newest first, each once
  std::vector<NodeId> unavailableBrokers;
};

// For the file and for other brokers. eventOf() is nullopt if the JSON is not an event.
Json jsonOf(const Event& event);
std::optional<Event> eventOf(Json json);
Json jsonOfValues(const std::vector<Change::Value>& values);
std::vector<Change::Value> valuesOfJson(const Json& json);  // throws if it has another form

}  // namespace mq::monitor
