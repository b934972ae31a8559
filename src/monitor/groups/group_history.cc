#include "monitor/groups/group_history.h"

#include <array>
#include <map>
#include <ranges>

#include "admin/changes.h"
#include "base/escape.h"
#include "base/saturating.h"
#include "base/wording.h"
#include "monitor/history/event_store.h"
#include "monitor/history/reasons.h"
#include "wire/text.h"

namespace mq::monitor {
namespace {

using coordinator::Departure;
using coordinator::Rebalance;

constexpr std::string_view kRebalancedKind = "group-rebalanced", kMemberLeftKind = "group-member-left";
constexpr std::string_view kSkippedKind = "group-records-skipped";
constexpr size_t kStoredTextBytesMax = 300;
constexpr size_t kGroupEventsMax = 1000;

// In the order of kDepartureCauses.
constexpr std::array<std::string_view, 6> kDepartureVerbs = {
    "left",
    "was removed because its session timed out",
    "was removed because it did not rejoin within its rebalance timeout",
    "was removed because it did not send SyncGroup within its rebalance timeout",
    "was removed because it did not revoke its partitions within its rebalance timeout",
    "was removed because its id or name is too long",
};

std::string storedText(std::string_view text) { return std::string(wire::truncated(text, kStoredTextBytesMax)); }

Rebalance rebalanceOf(const Json& details) {
  return {.began = WallMs(storedNumber(details, "began_ms")),
          .ended = WallMs(storedNumber(details, "ended_ms")),
          .generation = static_cast<int32_t>(storedNumber(details, "generation")),
          .members = static_cast<size_t>(std::max<int64_t>(storedNumber(details, "members"), 0)),
          .reason = storedString(details, "reason")};
}

Departure departureOf(const Json& details) {
  Departure departure;
  departure.at = WallMs(storedNumber(details, "time_ms"));
  const std::vector<std::string> names = kindsIn(kDepartureCauses);
  const auto name = std::ranges::find(names, storedString(details, "cause"));
  if (name != names.end()) departure.cause = static_cast<Departure::Cause>(name - names.begin());
  departure.reason = storedString(details, "reason");
  coordinator::MemberProfile& member = departure.member;
  member.id = storedString(details, "member");
  if (std::string instance = storedString(details, "instance"); !instance.empty()) member.instance = instance;
  member.clientId = storedString(details, "client_id");
  member.host = storedString(details, "host");
  member.sessionTimeout = durationOfMs(storedNumber(details, "session_timeout_ms"));
  member.rebalanceTimeout = durationOfMs(storedNumber(details, "rebalance_timeout_ms"));
  member.activity = {WallMs(storedNumber(details, "joined_ms")), WallMs(storedNumber(details, "committed_ms"))};
  return departure;
}

SkippedRecords skipOf(const Event& event) {
  const Json& details = event.details;
  return {.partition = {storedString(details, "topic"), static_cast<int32_t>(storedNumber(details, "partition"))},
          .from = storedNumber(details, "from"),
          .logStart = storedNumber(details, "log_start"),
          .to = storedNumber(details, "to"),
          .at = event.time};
}

// A group's generation only grows. So a higher one in the past belongs to a group that has been deleted since.
void dropEarlierGroup(GroupHistory& history, int32_t generation) {
  auto first = history.rebalances.end();
  for (; first != history.rebalances.begin() && (first - 1)->generation <= generation; --first)
    generation = (first - 1)->generation;
  if (first == history.rebalances.begin()) return;
  const WallMs lastOfEarlier = (first - 1)->ended;
  history.rebalances.erase(history.rebalances.begin(), first);
  std::erase_if(history.departures, [&](const Departure& departure) { return departure.at <= lastOfEarlier; });
}

}  // namespace

Json jsonOf(const Rebalance& rebalance) {
  Json json = Json::object();
  json["began_ms"] = rebalance.began.value();
  json["ended_ms"] = formats::nullIfNegative(rebalance.ended.value());
  json["generation"] = rebalance.generation;
  json["members"] = rebalance.ended == kNoTimestamp ? Json() : Json(rebalance.members);
  json["reason"] = rebalance.reason;
  return json;
}

Json jsonOf(const Departure& departure) {
  const coordinator::MemberProfile& member = departure.member;
  Json json = Json::object();
  json["time_ms"] = departure.at.value();
  json["member"] = storedText(member.id);
  json["instance"] = member.instance ? Json(storedText(*member.instance)) : Json();
  json["client_id"] = storedText(member.clientId);
  json["host"] = member.host;
  json["cause"] = kindsIn(kDepartureCauses).at(static_cast<size_t>(departure.cause));
  json["reason"] = departure.reason.empty() ? Json() : Json(storedText(departure.reason));
  json["session_timeout_ms"] = member.sessionTimeout / 1ms;
  json["rebalance_timeout_ms"] = member.rebalanceTimeout / 1ms;
  json["joined_ms"] = formats::nullIfNegative(member.activity.joined.value());
  json["committed_ms"] = formats::nullIfNegative(member.activity.committed.value());
  return json;
}

std::string shortNameOf(const coordinator::MemberProfile& member) {
  const std::string_view host =
      std::string_view(member.host).substr(member.host.starts_with('/') ? 1 : 0);  // Kafka's form
  return fmt::format("{} (client {} at {})", quoteShort(member.instance.value_or(member.id)),
                     quoteShort(member.clientId), escapeText(host));
}

std::string sentenceOf(const Departure& departure) {
  return fmt::format("Member {} {}{}", shortNameOf(departure.member),
                     kDepartureVerbs.at(static_cast<size_t>(departure.cause)),
                     departure.reason.empty() ? "" : " with the reason " + quoteShort(departure.reason));
}

void recordGroupEvent(EventStore& store, const coordinator::GroupEvent& event) {
  std::string subject = "group:" + event.group;
  if (const auto* departure = std::get_if<Departure>(&event.what)) {
    store.record(std::string(kMemberLeftKind), std::move(subject), sentenceOf(*departure), jsonOf(*departure));
  } else if (const auto* rebalance = std::get_if<Rebalance>(&event.what)) {
    std::string summary = fmt::format("Group {} rebalanced to {}: {}", quoteShort(event.group),
                                      counted(rebalance->members, "member"), escapeText(storedText(rebalance->reason)));
    store.record(std::string(kRebalancedKind), std::move(subject), std::move(summary), jsonOf(*rebalance));
  }
}

void recordSkippedRecords(EventStore& store, const std::string& group, const SkippedRecords& skipped) {
  store.record(std::string(kSkippedKind), "group:" + group,
               fmt::format("Group {} skipped deleted records", quoteShort(group)),
               {{"topic", skipped.partition.topic},
                {"partition", skipped.partition.partition},
                {"from", skipped.from},
                {"log_start", skipped.logStart},
                {"to", skipped.to}});
}

EventQuery historyQuery(const std::string& group) {
  return {.kinds = {std::string(kRebalancedKind), std::string(kMemberLeftKind), std::string(kSkippedKind),
                    std::string(admin::kOffsetsChanged), std::string(admin::kGroupDeleted), "offsets-expired"},
          .subject = "group:" + group,
          .limit = kGroupEventsMax};
}

GroupHistory historyOf(const coordinator::GroupStatus& status, FoundEvents found) {
  GroupHistory history;
  std::map<std::pair<WallMs, int32_t>, Rebalance> rebalances;
  const auto add = [&](const Rebalance& rebalance) { rebalances[{rebalance.began, rebalance.generation}] = rebalance; };
  for (const Event& event : std::views::reverse(found.events)) {
    if (event.kind == kMemberLeftKind)
      history.departures.push_back(departureOf(event.details));
    else if (event.isAdministrative())
      history.resets.push_back(event);
    else if (event.kind == kSkippedKind)
      history.skips.push_back(skipOf(event));
    else if (const Rebalance rebalance = rebalanceOf(event.details); rebalance.ended < status.now)
      add(rebalance);
  }
  // A rebalance that ended after `status` was left out above, because its generation is not that of `status`.
  // The coordinator's memory also has what the events of other groups have pushed out of the store.
  for (const Rebalance& rebalance : status.history) add(rebalance);
  for (auto& entry : rebalances) history.rebalances.push_back(std::move(entry.second));
  // `status` has only the topics that the principal may describe.
  std::erase_if(history.skips,
                [&](const SkippedRecords& one) { return !status.offsets.contains(one.partition.topic); });
  for (Event& reset : history.resets)
    std::erase_if(reset.changes,
                  [&](const Change& one) { return !one.topic.empty() && !status.offsets.contains(one.topic); });
  dropEarlierGroup(history, status.generation);
  history.unavailableBrokers = std::move(found.unavailableBrokers);
  return history;
}

}  // namespace mq::monitor
