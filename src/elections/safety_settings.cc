#include "elections/safety_settings.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <map>

namespace mq::elections {
namespace {

// Unset means two of three replicas, so it ranks between 1 and 2.
int64_t strictnessOf(int32_t minInSyncReplicas) { return minInSyncReplicas == 0 ? 3 : int64_t{2} * minInSyncReplicas; }

std::map<NodeId, SafetySettings> safetyByNode(const metadata::Image& image) {
  std::map<NodeId, SafetySettings> nodes;
  for (NodeId node : nodesWithRecordedSettings(image)) {
    const metadata::ConfigResource file = nodeFileOf(node);
    metadata::Configs values = *image.configs(file);
    values.try_emplace("balance.mode", "on");
    for (const std::string& broker : {std::string(), file.name}) {
      const metadata::ConfigsRef dynamic = image.configs({metadata::ResourceType::broker, broker});
      for (auto& [name, value] : values)
        if (auto found = dynamic->find(name); found != dynamic->end()) value = found->second;
    }
    nodes[node] = safetyOf(config::resolveTopic({}, values));
  }
  return nodes;
}

SafetySettings safestOf(const std::map<NodeId, SafetySettings>& nodes) {
  SafetySettings safest = nodes.begin()->second;
  for (const auto& [node, safety] : nodes) {
    safest.minInSyncReplicas = std::ranges::max(safest.minInSyncReplicas, safety.minInSyncReplicas, {}, strictnessOf);
    safest.isSynced = safest.isSynced || safety.isSynced;
    safest.isUncleanAllowed = safest.isUncleanAllowed && safety.isUncleanAllowed;
    safest.isBalanceOff |= safety.isBalanceOff;
    safest.isRepairOnly |= safety.isRepairOnly;
  }
  return safest;
}

config::Durability durabilityOf(const SafetySettings& safety) {
  return safety.isSynced ? config::Durability::fsync : config::Durability::pageCache;
}

config::BalanceMode balanceModeOf(const SafetySettings& safety) {
  using enum config::BalanceMode;
  return safety.isBalanceOff ? off : safety.isRepairOnly ? repair : on;
}

}  // namespace

SafetySettings safetyOf(const config::TopicSettings& defaults) {
  return {.minInSyncReplicas = defaults.minInSyncReplicas,
          .isSynced = defaults.durability == config::Durability::fsync,
          .isUncleanAllowed = defaults.uncleanLeaderElection,
          .isBalanceOff = defaults.balanceMode == config::BalanceMode::off,
          .isRepairOnly = defaults.balanceMode == config::BalanceMode::repair};
}

config::TopicSettings enforcedTopicDefaults(const config::TopicSettings& own, const metadata::Image& image) {
  config::TopicSettings enforced = own;
  const auto nodes = safetyByNode(image);
  if (nodes.empty()) return enforced;
  const SafetySettings safest = safestOf(nodes);
  enforced.minInSyncReplicas = safest.minInSyncReplicas;
  enforced.durability = durabilityOf(safest);
  enforced.uncleanLeaderElection = safest.isUncleanAllowed;
  enforced.balanceMode = std::min(own.balanceMode, balanceModeOf(safest));
  return enforced;
}

bool changesSafetySettings(const metadata::Delta& delta) {
  return std::ranges::any_of(delta.configs, [](const metadata::ConfigResource& resource) {
    return resource.type == metadata::ResourceType::nodeFile || resource.type == metadata::ResourceType::broker;
  });
}

std::vector<std::string> safetyDisagreements(const metadata::Image& image) {
  std::vector<std::string> lines;
  const auto nodes = safetyByNode(image);
  if (nodes.empty()) return lines;
  auto shown = [](const std::string& value) { return value == "0" ? "the default" : value; };
  for (const auto& [name, enforced] : configsOf(safestOf(nodes))) {
    if (name == "balance.mode") continue;  // that is no fault; see stricterBalanceModes()
    std::map<std::string, std::vector<NodeId>> byValue;
    for (const auto& [node, safety] : nodes) byValue[configsOf(safety).at(name)].push_back(node);
    if (byValue.size() == 1) continue;
    std::vector<std::string> parts;
    parts.reserve(byValue.size());
    for (const auto& [value, holders] : byValue) {
      parts.push_back(fmt::format("node{} {} {} {}", holders.size() > 1 ? "s" : "", fmt::join(holders, ", "),
                                  holders.size() > 1 ? "have" : "has", shown(value)));
    }
    lines.push_back(fmt::format("{}: {}; {} is enforced", name, fmt::join(parts, "; "), shown(enforced)));
  }
  return lines;
}

std::vector<NodeId> stricterBalanceModes(const metadata::Image& image, config::BalanceMode than) {
  std::vector<NodeId> nodes;
  for (const auto& [node, safety] : safetyByNode(image))
    if (balanceModeOf(safety) < than) nodes.push_back(node);
  return nodes;
}

metadata::ConfigResource nodeFileOf(NodeId node) {
  return {metadata::ResourceType::nodeFile, fmt::to_string(node.value())};
}

metadata::Configs configsOf(const SafetySettings& safety) {
  metadata::Configs configs = {{"durability", std::string(config::nameOf(durabilityOf(safety)))},
                               {"min.insync.replicas", fmt::to_string(safety.minInSyncReplicas)},
                               {"unclean.leader.election.enable", fmt::to_string(safety.isUncleanAllowed)}};
  // Without the default, which a controller of 0.10.0 would not store.
  if (const auto mode = balanceModeOf(safety); mode != config::BalanceMode::on)
    configs["balance.mode"] = config::nameOf(mode);
  return configs;
}

std::vector<NodeId> nodesWithRecordedSettings(const metadata::Image& image) {
  std::vector<NodeId> nodes;
  for (auto at = image.allConfigs().lowerBound(metadata::ConfigResource{metadata::ResourceType::nodeFile, ""});
       at != image.allConfigs().end() && at->first.type == metadata::ResourceType::nodeFile; ++at) {
    const std::string& name = at->first.name;
    int32_t id = -1;
    std::from_chars(name.data(), name.data() + name.size(), id);
    nodes.emplace_back(id);
  }
  return nodes;
}

}  // namespace mq::elections
