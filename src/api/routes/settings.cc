// The settings of topics, brokers and groups, and the defaults of all brokers.
#include "admin/settings.h"

#include "api/body_access.h"
#include "api/change_effects.h"
#include "api/cluster_access.h"
#include "api/common_fields.h"
#include "api/metadata_change.h"
#include "api/previewed.h"
#include "api/routes/tables.h"
#include "api/topic_lookup.h"
#include "config/group_settings.h"
#include "config/topic_settings.h"
#include "planner/shown_setting.h"

namespace mq::api {
namespace {

// Whose settings a call means. Each path has a different argument, and that of the cluster has none.
struct SettingsOwner {
  metadata::ConfigResource resource;
  config::Source ownSource;  // of the values that a change of this resource sets
  config::Table table;
};

SettingsOwner settingsOwnerOf(const Call& call) {
  using metadata::ResourceType;
  if (call.has("topic"))
    return {{ResourceType::topic, call.text("topic")}, config::Source::dynamicTopic, config::topicTable()};
  if (call.has("group"))
    return {{ResourceType::group, call.text("group")}, config::Source::dynamicGroup, config::groupTable()};
  if (call.has("broker")) {
    return {{ResourceType::broker, std::to_string(call.integer("broker"))},
            config::Source::dynamicBroker,
            config::brokerTable()};
  }
  return {{ResourceType::broker, ""}, config::Source::dynamicDefaultBroker, config::brokerTable()};
}

std::vector<config::Entry> builtInSettings(metadata::ResourceType type) {
  const config::BrokerConfig unconfigured;
  if (type == metadata::ResourceType::topic) return config::describeTopic(unconfigured, {});
  if (type == metadata::ResourceType::group) return config::describeGroup(unconfigured, {});
  return unconfigured.describe();
}

std::string_view settingTypeName(config::Type type) {
  switch (type) {
    case config::Type::boolean: return "boolean";
    case config::Type::int16:
    case config::Type::int32:
    case config::Type::int64: return "integer";
    case config::Type::float64: return "number";
    case config::Type::list: return "list";
    case config::Type::string:
    case config::Type::password: break;
  }
  return "string";
}

Json settingLayers(const config::Entry& entry) {
  Json layers = Json::array();
  for (const config::Synonym& synonym : entry.synonyms) {
    Json& layer = layers.emplace_back(Json::object());
    layer["key"] = synonym.name;
    layer["value"] = entry.secret ? Json() : Json(synonym.value);
    layer["source"] = config::nameOf(synonym.source);
    layer["where"] = nullIfEmpty(synonym.where);
  }
  return layers;
}

Json settingRow(const SettingsOwner& owner, const config::Entry& entry, const std::vector<config::Entry>& builtIn) {
  const auto initial = std::ranges::find(builtIn, entry.name, &config::Entry::name);
  const config::Setting* setting = config::find(owner.table, entry.name);
  Json row = Json::object();
  row["key"] = entry.name;
  row["value"] = entry.secret ? Json() : Json(entry.value);
  row["source"] = config::nameOf(entry.source);
  row["overridden"] = entry.source == owner.ownSource;
  row["default"] = entry.secret || initial == builtIn.end() ? Json() : Json(initial->value);
  row["type"] = settingTypeName(entry.type);
  row["allowed"] = setting != nullptr && setting->field != nullptr ? Json(setting->field->allowed(*setting)) : Json();
  row["read_only"] = entry.readOnly;
  row["secret"] = entry.secret;
  row["documentation"] = entry.doc;
  row["layers"] = settingLayers(entry);
  return row;
}

Reply getSettings(Call& call) {
  const SettingsOwner owner = settingsOwnerOf(call);
  auto entries = admin::describeConfigs(call.context, call.principal, owner.resource);
  if (entries.errorCode() == Error::unknownTopicOrPartition) co_return unknownTopic(owner.resource.name);
  if (!entries) co_return entries.failure();
  std::erase_if(*entries, [&](const config::Entry& entry) {
    return !isListed(call, entry.name) || (call.flag("changed") && entry.source == config::Source::defaultValue);
  });
  // A path of the broker's machine is a setting of the broker.
  if (!isAllowedOnCluster(call, admin::Operation::describeConfigs)) {
    for (config::Entry& entry : *entries)
      for (config::Synonym& synonym : entry.synonyms) synonym.where = {};
  }
  std::ranges::sort(*entries, {}, &config::Entry::name);
  Json result = Json::object();
  const auto page = pageOf(call, *entries, [](const config::Entry& entry) { return entry.name; }, result);
  const std::vector<config::Entry> builtIn = builtInSettings(owner.resource.type);
  for (const config::Entry& entry : page) result["items"].push_back(settingRow(owner, entry, builtIn));
  co_return std::move(result);
}

Result<void> checkSettingsSeen(const Call& call, const metadata::ConfigResource& resource, Json& result) {
  const metadata::ConfigsRef stored = call.context.image().configs(resource);
  Json before = Json::object();
  for (const auto& entry : call.at("settings").get_ref<const Json::object_t&>()) {
    const std::string* value = stored->contains(entry.first) ? &stored->at(entry.first) : nullptr;
    before[entry.first] = orNull(planner::shownSetting(resource.type, entry.first, value));
  }
  constexpr Operation kRead = Operation::describeConfigs;
  const security::Access toRead = call.has("topic")   ? security::onTopic(kRead, resource.name)
                                  : call.has("group") ? security::onGroup(kRead, resource.name)
                                                      : security::onCluster(kRead);
  return checkValuesSeen(call, toRead, std::move(before), "The settings have changed", result);
}

// The result has no new values, because a client may send a secret under any name.
Reply patchSettings(Call& call) {
  if (call.has("broker")) {
    if (const auto broker = registeredBroker(call); !broker) co_return broker.failure();
  }
  const metadata::ConfigResource resource = settingsOwnerOf(call).resource;
  // This waits for other brokers, so the checks follow it.
  const std::vector<std::string> effects = co_await effectsOfSettings(call, resource, call.at("settings"));
  Json result = Json::object();
  if (auto same = checkTopicId(call); !same) co_return same.failure();
  if (auto same = checkSettingsSeen(call, resource, result); !same) co_return same.failure();
  const metadata::ConfigsRef before = call.context.image().configs(resource);
  result["set"] = result["unset"] = Json::array();
  std::vector<config::Alteration> changes;
  for (const auto& [key, value] : call.at("settings").get_ref<const Json::object_t&>()) {
    if (value.is_null()) {
      changes.push_back(alterationOf(key, std::nullopt));
      if (before->contains(key)) result["unset"].push_back(key);
    } else {
      changes.push_back(alterationOf(key, config::withoutUnit(key, value.get_ref<const std::string&>())));
      result["set"].push_back(key);
    }
  }
  if (!effects.empty()) result["warnings"] = effects;
  const Result<void> changed = co_await changeSettings(call, resource, std::move(changes));
  if (!changed) co_return changed.failure();
  result["dry_run"] = call.isDryRun();
  co_return std::move(result);
}

// --- the table

constexpr Field kSettingValue = field("value", text().orNull(), "The value; null if it is secret.");
constexpr Field kSettingSource =
    field("source", oneOf("dynamic topic|dynamic group|dynamic broker|dynamic default broker|static broker|default"),
          "Where the value comes from.");
constexpr Field kSettingLayer[] = {
    field("key", text(), "The name of the setting in this layer."),
    kSettingValue,
    kSettingSource,
    field("where", text().orNull(),
          "The file and line, variable or flag of a static value. Needs DescribeConfigs on the cluster."),
};
constexpr Field kSettingRow[] = {
    field("key", text(), "The name of the setting."),
    kSettingValue,
    kSettingSource,
    field("overridden", boolean(), "Whether the value is set on this resource, so that it can be unset here."),
    field("default", text().orNull(), "The built-in default."),
    field("type", oneOf("boolean|integer|number|string|list"), "The type that the value's text stands for."),
    field("allowed", text().orNull(), "The allowed values, in words."),
    field("read_only", boolean(), "Whether a change needs the node's configuration and a restart."),
    field("secret", boolean(), "Whether the value is shown to nobody."),
    field("documentation", text(), "What the setting does."),
    field("layers", listOf(object("SettingLayer", kSettingLayer)), "The values that apply, the strongest first."),
};
constexpr Field kSettingsResult[] = {field("items", listOf(object("Setting", kSettingRow)), "The settings, by name."),
                                     kTotalResult, kNextResult};

constexpr Field kChangedArgument = optional("changed", boolean(), "List only the settings that are set.", "false");
constexpr Field kSettingChanges =
    field("settings", mapOf(text(0, kNameBytesMax).orNull(), 1, 200),
          "The new values, by name; null unsets a setting. Times and sizes may have a unit, as in 7d or 1GiB. Either "
          "all changes are made or none.");
constexpr Field kSettingsChangeResult[] = {
    field("set", listOf(text()), "The settings that got a value."),
    field("unset", listOf(text()), "The settings that had a value and were unset."),
    optional("before", mapOf(text().orNull()), "In a dry run: the present values of these settings, but no secret."),
    kSeenResult,
    kEffectsResult,
    kDryRunResult,
};

constexpr Field kClusterSettingsQuery[] = {kContainsArgument, kLimitArgument, kAfterArgument};
constexpr Field kBrokerSettingsQuery[] = {kBrokerArgument, kContainsArgument, kChangedArgument, kLimitArgument,
                                          kAfterArgument};
constexpr Field kTopicSettingsQuery[] = {kTopicArgument, kContainsArgument, kChangedArgument, kLimitArgument,
                                         kAfterArgument};
constexpr Field kGroupSettingsQuery[] = {kGroupArgument, kContainsArgument, kChangedArgument, kLimitArgument,
                                         kAfterArgument};
constexpr Field kClusterSettingsChange[] = {kSettingChanges, kSeenArgument, kDryRunArgument};
constexpr Field kBrokerSettingsChange[] = {kBrokerArgument, kSettingChanges, kSeenArgument, kDryRunArgument};
constexpr Field kTopicSettingsChange[] = {kTopicArgument, kSettingChanges, kTopicIdArgument, kSeenArgument,
                                          kDryRunArgument};
constexpr Field kGroupSettingsChange[] = {kGroupArgument, kSettingChanges, kSeenArgument, kDryRunArgument};

// Completes a row that has a name, a path, its texts and its arguments.
constexpr Route listingSettings(Route route) {
  route.result = kSettingsResult;
  route.handle = getSettings;
  return route;
}
constexpr Route changingSettings(Route route) {
  route.method = Method::patch;
  route.result = kSettingsChangeResult;
  route.handle = patchSettings;
  return route;
}

constexpr Route kSettingsRoutes[] = {
    {.name = kOwnEffectsRoute, .handle = answerOwnEffects},
    listingSettings({.name = "settings.of-topic",
                     .path = "/topics/{topic}/settings",
                     .summary = "List the settings of a topic with their sources.",
                     .needs = "DescribeConfigs on the topic",
                     .arguments = kTopicSettingsQuery}),
    changingSettings({.name = "settings.change-topic",
                      .path = "/topics/{topic}/settings",
                      .summary = "Set or unset settings of a topic.",
                      .needs = "AlterConfigs on the topic",
                      .admit = needsAccess<Operation::alterConfigs, ResourceType::topic>,
                      .arguments = kTopicSettingsChange}),
    listingSettings({.name = "settings.of-broker",
                     .path = "/brokers/{broker}/settings",
                     .summary = "List the settings of a running broker with their sources.",
                     .needs = "DescribeConfigs on the cluster",
                     .arguments = kBrokerSettingsQuery,
                     .place = RunsAt::broker}),
    changingSettings({.name = "settings.change-broker",
                      .path = "/brokers/{broker}/settings",
                      .summary = "Set or unset dynamic settings of a broker.",
                      .needs = "AlterConfigs on the cluster",
                      .admit = needsAccess<Operation::alterConfigs>,
                      .arguments = kBrokerSettingsChange}),
    listingSettings({.name = "settings.of-cluster",
                     .path = "/cluster/settings",
                     .summary = "List the dynamic defaults that are set for all brokers.",
                     .needs = "DescribeConfigs on the cluster",
                     .arguments = kClusterSettingsQuery}),
    changingSettings({.name = "settings.change-cluster",
                      .path = "/cluster/settings",
                      .summary = "Set or unset dynamic defaults of all brokers.",
                      .needs = "AlterConfigs on the cluster",
                      .admit = needsAccess<Operation::alterConfigs>,
                      .arguments = kClusterSettingsChange}),
    listingSettings({.name = "settings.of-group",
                     .path = "/groups/{group}/settings",
                     .summary = "List the settings of a group with their sources.",
                     .needs = "DescribeConfigs on the group",
                     .arguments = kGroupSettingsQuery}),
    changingSettings({.name = "settings.change-group",
                      .path = "/groups/{group}/settings",
                      .summary = "Set or unset settings of a group.",
                      .needs = "AlterConfigs on the group",
                      .admit = needsAccess<Operation::alterConfigs, ResourceType::group>,
                      .arguments = kGroupSettingsChange}),
};

}  // namespace

std::span<const Route> settingsRoutes() { return kSettingsRoutes; }

}  // namespace mq::api
