#include "cli/client/guard.h"

#include <algorithm>

#include "cli/admin/way_back.h"
#include "cli/output.h"

namespace mq::cli {
namespace {

// False if the settings cannot be read. The change itself reports a missing topic or a denial.
bool readSettingsBefore(Client& client, const Resource& resource, config::Source own, admin::Change& change) try {
  const auto result = describeSettings(client, resource, admin::guardedSettings(resource.type == kBrokerResource));
  for (const auto& described : result.configs)
    if (described.value || !described.synonyms.empty()) change.before.add(entryOf(described), own);
  return true;
} catch (const CommandError&) {
  return false;
}

// Brokers differ in their static settings, so each is judged alone.
std::vector<admin::Effect> effectsOnAllBrokers(Client& client, const admin::Change& change) {
  std::vector<admin::Effect> all;
  bool isAnswered = false;
  client.forEach(client.brokers().brokers, [&](const auto& broker) {
    admin::Change own = change;
    if (!readSettingsBefore(client, {kBrokerResource, std::to_string(broker.nodeId)},
                            config::Source::dynamicDefaultBroker, own))
      return;
    isAnswered = true;
    for (admin::Effect& effect : admin::effectsOf(own))
      if (std::ranges::count(all, effect.text, &admin::Effect::text) == 0) all.push_back(std::move(effect));
  });
  return isAnswered ? all : admin::effectsOf(change);
}

}  // namespace

config::Entry entryOf(const wire::DescribeConfigsResponse::DescribeConfigsResourceResult& described) {
  config::Entry entry{.name = described.name,
                      .value = described.value.value_or(""),
                      .source = static_cast<config::Source>(described.configSource)};
  for (const auto& layer : described.synonyms)
    if (layer.value)
      entry.synonyms.push_back({layer.name, *layer.value, static_cast<config::Source>(layer.source), ""});
  return entry;
}

std::vector<admin::Effect> effectsOfSettings(Client& client, const Resource& resource, const SettingChanges& changes) {
  const bool isOfTopic = resource.type == kTopicResource;
  admin::Change change{.topic = isOfTopic ? resource.name : ""};
  for (const auto& [key, value] : changes) change.settings[key] = value;
  if ((!isOfTopic && resource.type != kBrokerResource) || !admin::changesGuardedSetting(change)) return {};
  if (!resource.name.empty())
    readSettingsBefore(client, resource, isOfTopic ? config::Source::dynamicTopic : config::Source::dynamicBroker,
                       change);
  auto effects = resource.name.empty() ? effectsOnAllBrokers(client, change) : admin::effectsOf(change);
  addWayBack(client, change.topic, effects);
  return effects;
}

void addWayBack(Client& client, const std::string& topic, std::vector<admin::Effect>& effects) {
  RestoreWindows windows;
  if (std::ranges::any_of(effects, &admin::Effect::isKept))
    windows = askRestoreWindows(client, topic.empty() ? std::vector<std::string>() : std::vector{topic}, "settings");
  admin::addWayBack(windows.contains(topic) ? std::optional(windows[topic]) : std::nullopt, effects);
}

void warnOf(const std::vector<admin::Effect>& effects) {
  for (const admin::Effect& effect : effects) printNote("warning: {}", effect.text);
}

}  // namespace mq::cli
