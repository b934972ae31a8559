#include "cli/client/guard.h"

#include <algorithm>

#include "cli/admin/route_client.h"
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

admin::RestoreWindow askRestoreWindow(Client& client, const std::vector<std::string>& topics, bool isTrim) try {
  const Result<OutputJson> answer = tryRoute(client, "deleted.window", {{"topic", topics}, {"trim", isTrim}});
  if (answer)
    return {answer->at("restorable_ms").get<int64_t>(), textIn(*answer, "reason", ""), answer->value("caveat", "")};
  return {.ms = answer.errorCode() == Error::unsupportedVersion ? 0 : -1};  // Apache Kafka keeps nothing
} catch (const OutputJson::exception&) {
  return {.ms = -1};
}

void addWayBack(Client& client, const std::string& topic, std::vector<admin::Effect>& effects) {
  const bool asks = std::ranges::any_of(effects, &admin::Effect::isKept);
  const auto topics = topic.empty() ? std::vector<std::string>() : std::vector{topic};
  admin::addWayBack(asks ? askRestoreWindow(client, topics) : admin::RestoreWindow(), effects);
}

void warnOf(const std::vector<admin::Effect>& effects) {
  for (const admin::Effect& effect : effects) printNote("warning: {}", effect.text);
}

}  // namespace mq::cli
