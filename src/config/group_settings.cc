#include "config/group_settings.h"

#include <algorithm>

#include "config/broker_settings.h"
#include "config/group_type_settings.h"
#include "config/names.h"
#include "config/text.h"

namespace mq::config {
namespace {

using G = ConsumerGroupSettings;

constexpr Setting kConsumer[] = {
    {.name = "consumer.heartbeat.interval.ms",
     .broker = "group.consumer.heartbeat.interval.ms",
     .field = &kInnerField<&AllGroupSettings::consumer, kField<&G::heartbeatMs>>,
     .min = 1,
     .change = Change::live,
     .doc = "Heartbeat interval of the group's members. It must be between group.consumer.min.heartbeat.interval.ms "
            "and group.consumer.max.heartbeat.interval.ms."},
    {.name = "consumer.session.timeout.ms",
     .broker = "group.consumer.session.timeout.ms",
     .field = &kInnerField<&AllGroupSettings::consumer, kField<&G::sessionMs>>,
     .min = 1,
     .change = Change::live,
     .doc = "A member that sends no heartbeat for this long is removed. It must be between "
            "group.consumer.min.session.timeout.ms and group.consumer.max.session.timeout.ms."},
};

const Setting* findGroupRow(std::string_view name) { return find(groupTable(), name); }

Failure unknownGroupSetting(std::string_view name) {
  std::vector<std::string_view> known{kConsumer[0].name, kConsumer[1].name};
  for (const Setting& row : groupTypeRows()) known.push_back(row.name);
  std::string near = nearest(name, known);
  return failure(Error::invalidConfig, "Unknown group config name: {}{}", quoted(name),
                 near.empty() ? "" : fmt::format("; did you mean {}?", near));
}

Result<void> checkRange(std::string_view name, int32_t value, int32_t least, int32_t most) {
  if (value >= least && value <= most) return {};
  return failure(Error::invalidConfig, "{} must be in the range {} to {} inclusive.", name, least, most);
}

AllGroupSettings defaultsOf(const GroupLimits& limits) {
  return {limits.defaults, limits.share.defaults, limits.streams.defaults};
}

AllGroupSettings assignAll(const GroupLimits& limits, const Overrides& overrides) {
  AllGroupSettings settings = defaultsOf(limits);
  for (const auto& [name, value] : overrides) {
    if (const Setting* row = findGroupRow(name)) (void)assign(*row, value, &settings);
  }
  return settings;
}

// Without the settings of share and streams groups that count as unset. Older versions stored them unchecked.
Overrides usableOverrides(const GroupLimits& limits, Overrides overrides) {
  for (const Setting& row : groupTypeRows()) {
    const auto set = overrides.find(row.name);
    if (set != overrides.end() && !normalised(row, set->second)) overrides.erase(set);
  }
  for (bool hasErased = !overrides.empty(); hasErased;) {
    const std::vector<GroupViolation> violations = groupTypeViolations(limits, assignAll(limits, overrides));
    hasErased = std::ranges::any_of(violations, [&](const auto& one) { return overrides.erase(one.setting) > 0; });
  }
  return overrides;
}

}  // namespace

GroupLimits GroupLimits::of(const BrokerSettings& broker) {
  return {.defaults = {broker.consumerSessionMs, broker.consumerHeartbeatMs},
          .least = {broker.consumerSessionMinMs, broker.consumerHeartbeatMinMs},
          .most = {broker.consumerSessionMaxMs, broker.consumerHeartbeatMaxMs},
          .share = broker.share,
          .streams = broker.streams};
}

Table groupTable() {
  static const Section sections[] = {{"The consumer protocol", kConsumer},
                                     {"Share groups and streams groups", groupTypeRows()},
                                     {"Without effect", unusedGroupRows()}};
  return sections;
}

Result<void> checkGroup(const GroupLimits& limits, const Overrides& overrides) {
  AllGroupSettings all = defaultsOf(limits);
  const ConsumerGroupSettings& settings = all.consumer;
  for (const auto& [name, value] : overrides) {
    const Setting* row = findGroupRow(name);
    if (row == nullptr) return unknownGroupSetting(name);
    if (Result<void> assigned = assign(*row, value, &all); !assigned) return assigned;
  }
  if (const auto violations = groupTypeViolations(limits, all); !violations.empty())
    return Failure(Error::invalidConfig, violations.front().text);
  const auto& [heartbeat, session] = kConsumer;
  if (auto ok = checkRange(session.name, settings.sessionMs, limits.least.sessionMs, limits.most.sessionMs); !ok)
    return ok;
  if (auto ok = checkRange(heartbeat.name, settings.heartbeatMs, limits.least.heartbeatMs, limits.most.heartbeatMs);
      !ok)
    return ok;
  if (settings.sessionMs > settings.heartbeatMs) return {};
  return failure(Error::invalidConfig, "{} must be greater than {}, but they are {} and {}", session.name,
                 heartbeat.name, settings.sessionMs, settings.heartbeatMs);
}

Result<Overrides> alterGroup(const GroupLimits& limits, const Overrides& now, std::span<const Alteration> alterations) {
  auto effective = [defaults = defaultsOf(limits)](const Setting& row) { return row.field->print(&defaults); };
  Result<Overrides> altered =
      alter(usableOverrides(limits, now), alterations, findGroupRow, unknownGroupSetting, effective);
  if (!altered) return altered;
  if (Result<void> checked = checkGroup(limits, *altered); !checked) return checked.failure();
  return altered;
}

ConsumerGroupSettings resolveGroup(const GroupLimits& limits, const Overrides& overrides) {
  ConsumerGroupSettings settings = assignAll(limits, overrides).consumer;
  settings.sessionMs = std::clamp(settings.sessionMs, limits.least.sessionMs, limits.most.sessionMs);
  settings.heartbeatMs = std::clamp(settings.heartbeatMs, limits.least.heartbeatMs, limits.most.heartbeatMs);
  return settings;
}

ShareGroupSettings resolveShareGroup(const GroupLimits& limits, const Overrides& overrides) {
  return assignAll(limits, usableOverrides(limits, overrides)).share;
}

StreamsGroupSettings resolveStreamsGroup(const GroupLimits& limits, const Overrides& overrides) {
  return assignAll(limits, usableOverrides(limits, overrides)).streams;
}

std::vector<Entry> describeGroup(const BrokerConfig& broker, const Overrides& stored) {
  const GroupLimits limits = GroupLimits::of(broker.settings());
  const Overrides overrides = usableOverrides(limits, stored);
  const AllGroupSettings settings = assignAll(limits, overrides);
  std::vector<Entry> entries;
  for (const Setting& row : kConsumer)
    entries.push_back(describeRow(row, &settings, overrides, Source::dynamicGroup, broker));
  for (const Setting& row : groupTypeRows())
    entries.push_back(describeRow(row, &settings, overrides, Source::dynamicGroup, broker));
  for (const Setting& row : unusedGroupRows()) {
    if (overrides.contains(row.name))
      entries.push_back(describeRow(row, &settings, overrides, Source::dynamicGroup, broker));
  }
  return entries;
}

}  // namespace mq::config
