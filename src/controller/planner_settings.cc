// Decisions about the nodes' safety settings, and about the feature level that they wait for.
#include <algorithm>

#include "controller/elections.h"
#include "controller/older_leaders.h"
#include "controller/planner.h"
#include "controller/safety_settings.h"
#include "controller/unsynced_brokers.h"

namespace mq::controller {
namespace {

// Appends the records that make the stored values of `node` equal to `next`.
void storeNodeFile(std::vector<metadata::Record>& records, const metadata::Image& image, NodeId node,
                   const metadata::Configs& next) {
  const metadata::ConfigResource file = nodeFileOf(node);
  const metadata::ConfigsRef present = image.configs(file);
  if (*present == next) return;
  const auto type = static_cast<int8_t>(file.type);
  for (const auto& [name, value] : *present)
    if (!next.contains(name)) records.emplace_back(metadata::ConfigRecord{type, file.name, name, std::nullopt, {}});
  for (const auto& [name, value] : next) records.emplace_back(metadata::ConfigRecord{type, file.name, name, value, {}});
}

bool isInCluster(const metadata::Image& image, NodeId node) {
  return image.broker(node) != nullptr || std::ranges::count(image.voters(), node, &metadata::Voter::id) > 0 ||
         std::ranges::count(image.observers(), node, &metadata::Voter::id) > 0;
}

bool changesConfig(const std::vector<metadata::Record>& records, std::string_view name) {
  return std::ranges::any_of(records, [name](const metadata::Record& record) {
    const auto* config = std::get_if<metadata::ConfigRecord>(&record);
    return config != nullptr && config->name == name;
  });
}

}  // namespace

// Adds what elections must know of a change of settings to the same entry.
std::vector<metadata::Record> Planner::withConsequences(Now now, std::vector<metadata::Record> configs) const {
  const bool changesMinimum = changesConfig(configs, "min.insync.replicas");
  if (!changesMinimum && !changesConfig(configs, "durability")) return configs;
  const metadata::ImageRef next =
      metadata::apply(std::make_shared<const metadata::Image>(now.image), configs, now.index, now.image.epoch()).image;
  const Elections before(now.image, effective(now.image).settings()), after(*next, effective(*next).settings());
  if (changesMinimum) std::ranges::move(older_leaders::dropAllEligible(after), std::back_inserter(configs));
  std::ranges::move(markUnsynced(now.image, before, after), std::back_inserter(configs));
  return configs;
}

Plan<Result<void>> Planner::recordSettings(Now now, const NodeSettings& settings) const {
  std::vector<metadata::Record> records;
  if (now.image.level(metadata::kClusterVersion) >= 1 && isInCluster(now.image, settings.node))
    storeNodeFile(records, now.image, settings.node, configsOf(settings.safety));
  if (!records.empty() && now.space == Space::none) return {noSpace(), {}};
  return {{}, withConsequences(now, std::move(records))};
}

Plan<std::monostate> Planner::forgetSettings(Now now) const {
  if (now.space == Space::none) return {};
  std::vector<metadata::Record> records;
  for (NodeId node : nodesWithRecordedSettings(now.image))
    if (!isInCluster(now.image, node)) storeNodeFile(records, now.image, node, {});
  return {{}, withConsequences(now, std::move(records))};
}

// At level 0 the metadata holds nothing that an older release would misread.
std::vector<metadata::Record> Planner::clusterVersionChange(Now now, int16_t level,
                                                            const std::vector<NodeSettings>& nodes) const {
  std::vector<metadata::Record> records;
  if (level == 0) {
    for (NodeId node : nodesWithRecordedSettings(now.image)) storeNodeFile(records, now.image, node, {});
  } else {
    for (const NodeSettings& node : nodes) storeNodeFile(records, now.image, node.node, configsOf(node.safety));
  }
  return withConsequences(now, std::move(records));
}

}  // namespace mq::controller
