#include "api/change_effects.h"

#include <algorithm>

#include "admin/context.h"
#include "admin/plans/effects.h"
#include "admin/settings.h"
#include "api/kept.h"

namespace mq::api {
namespace {

admin::Change changeOfSettings(std::string topic, const Json& settings) {
  admin::Change change{.topic = std::move(topic)};
  for (const auto& [key, value] : settings.get_ref<const Json::object_t&>()) {
    std::optional<std::string>& wanted = change.settings[key];
    if (!value.is_null()) wanted = config::withoutUnit(key, value.get_ref<const std::string&>());
  }
  return change;
}

// Settings that the principal may not see count as unknown.
std::vector<std::string> effectsHere(Call& call, admin::Change change, config::Source own) {
  const bool isOfTopic = own == config::Source::dynamicTopic;
  const metadata::ConfigResource resource{isOfTopic ? metadata::ResourceType::topic : metadata::ResourceType::broker,
                                          isOfTopic ? change.topic : std::to_string(call.context.node().value())};
  if (const auto entries = admin::describeConfigs(call.context, call.principal, resource))
    for (const config::Entry& entry : *entries) change.before.add(entry, own);
  std::vector<admin::Effect> effects = admin::effectsOf(change);
  const metadata::TopicRef topic = call.context.image().topic(change.topic);
  admin::addWayBack(restoreWindowOf(call.context, topic.get()), effects);
  return admin::textsOf(effects);
}

config::Source brokerLayer(bool isClusterWide) {
  return isClusterWide ? config::Source::dynamicDefaultBroker : config::Source::dynamicBroker;
}

}  // namespace

Reply answerOwnEffects(Call& call) {
  Json result = Json::object();
  result["effects"] = effectsHere(call, changeOfSettings("", call.at("settings")), brokerLayer(call.flag("all")));
  co_return std::move(result);
}

Co<std::vector<std::string>> effectsOfSettings(Call& call, metadata::ConfigResource resource, Json settings) {
  std::vector<std::string> effects;
  const bool isOfTopic = resource.type == metadata::ResourceType::topic;
  const admin::Change change = changeOfSettings(isOfTopic ? resource.name : "", settings);
  if (resource.type == metadata::ResourceType::group || !admin::changesGuardedSetting(change)) co_return effects;
  if (isOfTopic) co_return effectsHere(call, change, config::Source::dynamicTopic);

  const std::vector<std::string> guarded = admin::guardedSettings(/*isOfBrokers=*/true);
  Json arguments = {{"settings", Json::object()}, {"all", resource.name.empty()}};
  for (const std::string& name : guarded)
    if (settings.contains(name)) arguments["settings"][name] = settings.at(name);
  const std::vector<BrokerReply> replies = co_await call.askBrokers(kOwnEffectsRoute, std::move(arguments));
  bool isAnswered = false;
  for (const auto& [broker, result] : replies) {
    if (!result || (!resource.name.empty() && resource.name != std::to_string(broker.value()))) continue;
    isAnswered = true;
    for (const Json& effect : result->at("effects"))
      if (std::ranges::count(effects, effect.get<std::string>()) == 0) effects.push_back(effect.get<std::string>());
  }
  co_return isAnswered ? effects : admin::textsOf(admin::effectsOf(change));
}

}  // namespace mq::api
