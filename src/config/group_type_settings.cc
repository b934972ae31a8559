#include "config/group_type_settings.h"

#include <charconv>

#include "config/names.h"

namespace mq::config {
namespace {

// An ISO 8601 duration of days, hours, minutes and seconds, such as P2DT3M or PT0.5S.
std::optional<int64_t> isoDurationMs(std::string_view given) {
  const std::string lower = lowerCase(given);
  std::string_view text = lower;
  auto skip = [&](char letter) {
    const bool isThere = text.starts_with(letter);
    if (isThere) text.remove_prefix(1);
    return isThere;
  };
  double total = 0;
  auto take = [&](char unit, double unitMs) {
    const size_t length = text.find_first_not_of(unit == 's' ? "0123456789." : "0123456789");
    if (length == std::string_view::npos || text[length] != unit) return;
    double count = 0;
    const auto [end, error] = std::from_chars(&text[0], &text[length], count);
    if (error != std::errc() || end != &text[length]) return;
    total += count * unitMs;
    text.remove_prefix(length + 1);
  };
  if (!skip('p') || text.empty() || text.ends_with('t')) return std::nullopt;
  take('d', 86'400'000);
  if (skip('t')) {
    take('h', 3'600'000);
    take('m', 60'000);
    take('s', 1000);
  }
  if (!text.empty()) return std::nullopt;
  return static_cast<int64_t>(std::min(total, 1e18));
}

}  // namespace

template <>
struct Names<ShareIsolation> {
  static constexpr std::array<std::string_view, 2> names = {"read_uncommitted", "read_committed"};
};

template <>
struct Codec<ShareOffsetReset> {
  static constexpr Type type = Type::string;
  static Complaint parse(const Setting&, std::string_view text, ShareOffsetReset& into) {
    using To = ShareOffsetReset::To;
    constexpr std::string_view kByDuration = "by_duration:";
    if (text == "latest" || text == "earliest") {
      into = {text == "latest" ? To::latest : To::earliest, 0, std::string(text)};
      return {};
    }
    if (!text.starts_with(kByDuration)) return "is unknown";
    const std::optional<int64_t> ms = isoDurationMs(text.substr(kByDuration.size()));
    if (!ms) return "has an invalid duration";
    into = {To::duration, *ms, std::string(text)};
    return {};
  }
  static std::string print(const ShareOffsetReset& value) { return value.text; }
  static std::string allowed(const Setting&) {
    return "latest, earliest, or an ISO 8601 duration as in by_duration:PT1H";
  }
};

namespace {

// A group setting, and the broker settings that give its default and its bounds. A row without a name does not exist.
struct GroupTypeRow {
  Setting group, fallback, least, most;
  std::array<int32_t, 3> (*leastValueMost)(const GroupLimits&, const AllGroupSettings&) = nullptr;  // null: no bounds
};

template <auto OfGroup, auto OfBroker, auto OfLimits, auto Member>
constexpr GroupTypeRow groupTypeRow(Setting row, std::string_view least, std::string_view most) {
  using Limits = MemberOf<decltype(OfBroker)>::Type;
  auto brokerRow = [&](std::string_view name, const Field& field, std::string_view doc) {
    return Setting{.name = name, .field = &field, .min = row.min, .max = row.max, .doc = doc};
  };
  row.field = &kInnerField<OfGroup, kField<Member>>;
  row.change = Change::live;
  GroupTypeRow rows{
      row,
      brokerRow(row.broker, kInnerField<OfBroker, kInnerField<&Limits::defaults, kField<Member>>>, row.doc),
      {},
      {}};
  if constexpr (std::is_same_v<typename MemberOf<decltype(Member)>::Type, int32_t>) {
    if (least.empty() && most.empty()) return rows;
    rows.least = brokerRow(least, kInnerField<OfBroker, kInnerField<&Limits::least, kField<Member>>>,
                           "Lowest value that a group can have.");
    rows.most = brokerRow(most, kInnerField<OfBroker, kInnerField<&Limits::most, kField<Member>>>,
                          "Highest value that a group can have.");
    rows.leastValueMost = [](const GroupLimits& limits, const AllGroupSettings& settings) {
      return std::array{(limits.*OfLimits).least.*Member, settings.*OfGroup.*Member, (limits.*OfLimits).most.*Member};
    };
  }
  return rows;
}
template <auto Member>
constexpr GroupTypeRow shareRow(Setting row, std::string_view least = "", std::string_view most = "") {
  return groupTypeRow<&AllGroupSettings::share, &BrokerSettings::share, &GroupLimits::share, Member>(row, least, most);
}
template <auto Member>
constexpr GroupTypeRow streamsRow(Setting row, std::string_view least = "", std::string_view most = "") {
  return groupTypeRow<&AllGroupSettings::streams, &BrokerSettings::streams, &GroupLimits::streams, Member>(row, least,
                                                                                                           most);
}

constexpr GroupTypeRow kGroupTypeRows[] = {
    shareRow<&ShareGroupSettings::sessionMs>(
        {.name = "share.session.timeout.ms",
         .broker = "group.share.session.timeout.ms",
         .min = 1,
         .doc = "A member of a share group that sends no heartbeat for this long is removed."},
        "group.share.min.session.timeout.ms", "group.share.max.session.timeout.ms"),
    shareRow<&ShareGroupSettings::heartbeatMs>({.name = "share.heartbeat.interval.ms",
                                                .broker = "group.share.heartbeat.interval.ms",
                                                .min = 1,
                                                .doc = "Heartbeat interval of the members of a share group."},
                                               "group.share.min.heartbeat.interval.ms",
                                               "group.share.max.heartbeat.interval.ms"),
    shareRow<&ShareGroupSettings::assignmentIntervalMs>(
        {.name = "share.assignment.interval.ms",
         .broker = "group.share.assignment.interval.ms",
         .min = 0,
         .doc = "Shortest time between two assignments of a share group."},
        "group.share.min.assignment.interval.ms", "group.share.max.assignment.interval.ms"),
    shareRow<&ShareGroupSettings::lockMs>(
        {.name = "share.record.lock.duration.ms",
         .broker = "group.share.record.lock.duration.ms",
         .min = 1000,
         .max = 3600000,
         .doc = "A record that its member neither acknowledges nor renews for this long is delivered again."},
        "group.share.min.record.lock.duration.ms", "group.share.max.record.lock.duration.ms"),
    shareRow<&ShareGroupSettings::deliveryLimit>(
        {.name = "share.delivery.count.limit",
         .broker = "group.share.delivery.count.limit",
         .min = 2,
         .max = 25,
         .doc = "After this many failed deliveries, a record is archived or becomes a dead letter."},
        "group.share.min.delivery.count.limit", "group.share.max.delivery.count.limit"),
    shareRow<&ShareGroupSettings::locksMax>(
        {.name = "share.partition.max.record.locks",
         .broker = "group.share.partition.max.record.locks",
         .min = 100,
         .max = 10000,
         .doc = "A partition delivers no new records to a share group while this many are delivered and unfinished."},
        "group.share.min.partition.max.record.locks", "group.share.max.partition.max.record.locks"),
    shareRow<&ShareGroupSettings::retryBackoffMs>(
        {.name = "share.retry.backoff.ms",
         .min = 0,
         .max = 900000,
         .doc = "Delay before a failed record is delivered again. It doubles with each attempt, up to 15 minutes. "
                "Kafka does not have this setting."}),
    shareRow<&ShareGroupSettings::offsetReset>(
        {.name = "share.auto.offset.reset", .doc = "Where a share group starts in a topic that it has not read yet."}),
    shareRow<&ShareGroupSettings::isolation>(
        {.name = "share.isolation.level",
         .doc = "With read_committed, a share group gets no records of open or aborted transactions."}),
    shareRow<&ShareGroupSettings::allowsRenewal>(
        {.name = "share.renew.acknowledge.enable",
         .doc = "Whether the members of a share group may renew their locks."}),
    shareRow<&ShareGroupSettings::deadLetterTopic>(
        {.name = kDeadLetterTopicSetting,
         .max = 249,
         .doc = "The topic that gets a dead letter for each record that is rejected or reaches the delivery limit; "
                "empty: none. Setting it needs the permission Write on that topic. The topic needs "
                "errors.deadletterqueue.group.enable=true."}),
    shareRow<&ShareGroupSettings::deadLetterCopiesRecord>(
        {.name = "errors.deadletterqueue.copy.record.enable",
         .doc = "Whether a dead letter has the key, value and headers of its record."}),
    streamsRow<&StreamsGroupSettings::sessionMs>(
        {.name = "streams.session.timeout.ms",
         .broker = "group.streams.session.timeout.ms",
         .min = 1,
         .doc = "A member of a streams group that sends no heartbeat for this long is removed."},
        "group.streams.min.session.timeout.ms", "group.streams.max.session.timeout.ms"),
    streamsRow<&StreamsGroupSettings::heartbeatMs>({.name = "streams.heartbeat.interval.ms",
                                                    .broker = "group.streams.heartbeat.interval.ms",
                                                    .min = 1,
                                                    .doc = "Heartbeat interval of the members of a streams group."},
                                                   "group.streams.min.heartbeat.interval.ms",
                                                   "group.streams.max.heartbeat.interval.ms"),
    streamsRow<&StreamsGroupSettings::assignmentIntervalMs>(
        {.name = "streams.assignment.interval.ms",
         .broker = "group.streams.assignment.interval.ms",
         .min = 0,
         .doc = "Shortest time between two assignments of a streams group."},
        "group.streams.min.assignment.interval.ms", "group.streams.max.assignment.interval.ms"),
    streamsRow<&StreamsGroupSettings::standbys>({.name = "streams.num.standby.replicas",
                                                 .broker = "group.streams.num.standby.replicas",
                                                 .min = 0,
                                                 .doc = "Number of standby copies of each stateful task."},
                                                "", "group.streams.max.standby.replicas"),
    streamsRow<&StreamsGroupSettings::taskOffsetIntervalMs>(
        {.name = "streams.task.offset.interval.ms",
         .broker = "group.streams.task.offset.interval.ms",
         .min = 1,
         .doc = "Interval at which members report the offsets of their tasks."},
        "group.streams.min.task.offset.interval.ms", ""),
    streamsRow<&StreamsGroupSettings::initialDelayMs>(
        {.name = "streams.initial.rebalance.delay.ms",
         .broker = "group.streams.initial.rebalance.delay.ms",
         .min = 0,
         .doc = "Time that an empty streams group waits for more members before it assigns tasks."}),
    streamsRow<&StreamsGroupSettings::acceptableLag>(
        {.name = "streams.acceptable.recovery.lag",
         .broker = "group.streams.acceptable.recovery.lag",
         .min = 0,
         .doc = "The lag in records up to which members consider the state of a task caught up."}),
    streamsRow<&StreamsGroupSettings::clientTags>(
        {.name = "streams.rack.aware.assignment.tags",
         .broker = "group.streams.rack.aware.assignment.tags",
         .doc = "The client tags that each member should have, separated by commas. A member that lacks one is told "
                "so. The assignor does not use the tags."}),
};

constexpr Setting kGroupTypeBrokerRows[] = {
    {.name = "group.share.max.size",
     .field = &kField<&BrokerSettings::shareSizeMax>,
     .min = 1,
     .max = 1000,
     .doc = "Maximum number of members of a share group."},
    {.name = "group.share.max.share.sessions",
     .field = &kField<&BrokerSettings::shareSessionsMax>,
     .min = 1,
     .doc = "Maximum number of share sessions on this broker. A member has one on each broker that it reads from."},
    {.name = "group.streams.max.size",
     .field = &kField<&BrokerSettings::streamsSizeMax>,
     .min = 1,
     .doc = "Maximum number of members of a streams group."},
    {.name = "errors.deadletterqueue.topic.name.prefix",
     .field = &kField<&BrokerSettings::deadLetterPrefix>,
     .doc = "Share groups write dead letters only to topics whose names begin with this text."},
    {.name = "errors.deadletterqueue.auto.create.topics.enable",
     .field = &kField<&BrokerSettings::deadLetterAutoCreate>,
     .doc = "Whether the broker creates a missing dead-letter topic."},
};

}  // namespace

std::span<const Setting> groupTypeRows() {
  static const std::vector<Setting> rows = [] {
    std::vector<Setting> all;
    for (const GroupTypeRow& row : kGroupTypeRows) all.push_back(row.group);
    return all;
  }();
  return rows;
}

std::span<const Setting> groupTypeBrokerRows() {
  static const std::vector<Setting> rows = [] {
    std::vector<Setting> all(std::begin(kGroupTypeBrokerRows), std::end(kGroupTypeBrokerRows));
    for (const GroupTypeRow& row : kGroupTypeRows) all.insert(all.end(), {row.fallback, row.least, row.most});
    std::erase_if(all, [](const Setting& row) { return row.name.empty(); });
    return all;
  }();
  return rows;
}

std::vector<GroupViolation> groupTypeViolations(const GroupLimits& limits, const AllGroupSettings& settings,
                                                std::string_view prefix) {
  std::vector<GroupViolation> found;
  for (const GroupTypeRow& row : kGroupTypeRows) {
    if (row.leastValueMost == nullptr) continue;
    const auto [least, value, most] = row.leastValueMost(limits, settings);
    const std::string_view name = row.group.name;
    if (value >= least && value <= most) continue;
    const std::string range = row.least.name.empty()  ? fmt::format("less than or equal to {}", most)
                              : row.most.name.empty() ? fmt::format("greater than or equal to {}", least)
                                                      : fmt::format("in the range {} to {} inclusive", least, most);
    found.push_back({std::string(name),
                     fmt::format("{}{} must be {}. {} is {} {}", prefix, name, range, value,
                                 value < least ? "below" : "above", value < least ? row.least.name : row.most.name)});
  }
  auto checkSession = [&](const std::string& type, const auto& times, const auto& defaults) {
    if (times.sessionMs > times.heartbeatMs) return;
    const std::string session = type + ".session.timeout.ms", heartbeat = type + ".heartbeat.interval.ms";
    found.push_back({times.sessionMs != defaults.sessionMs ? session : heartbeat,
                     fmt::format("{0}{1} must be greater than {0}{3}, but they are {2} and {4}", prefix, session,
                                 times.sessionMs, heartbeat, times.heartbeatMs)});
  };
  checkSession("share", settings.share, limits.share.defaults);
  checkSession("streams", settings.streams, limits.streams.defaults);
  if (settings.share.deadLetterTopic.starts_with("__")) {
    found.push_back({std::string(kDeadLetterTopicSetting),
                     fmt::format("{} must not begin with __, which marks internal topics", kDeadLetterTopicSetting)});
  }
  return found;
}

void checkGroupTypeDefaults(const BrokerSettings& broker, std::vector<std::string>& problems) {
  const AllGroupSettings defaults{{}, broker.share.defaults, broker.streams.defaults};
  for (GroupViolation& violation : groupTypeViolations(GroupLimits::of(broker), defaults, "group."))
    problems.push_back(std::move(violation.text));
}

}  // namespace mq::config
