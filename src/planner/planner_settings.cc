// Decisions about the nodes' safety settings, and about the metadata that a controller takes over.
#include <algorithm>

#include "elections/elections.h"
#include "elections/safety_settings.h"
#include "elections/unsynced_brokers.h"
#include "planner/planner.h"

namespace mq::planner {
namespace {

constexpr size_t kForgottenPerEntry = 2000;

// Appends the records that make the stored values of `node` equal to `next`.
void storeNodeFile(std::vector<metadata::Record>& records, const metadata::Image& image, NodeId node,
                   const metadata::Configs& next) {
  const metadata::ConfigResource file = elections::nodeFileOf(node);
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
  if (!changesConfig(configs, "durability")) return configs;
  const metadata::ImageRef next =
      metadata::apply(std::make_shared<const metadata::Image>(now.image), configs, now.index, now.image.epoch()).image;
  const elections::Elections before(now.image, effective(now.image).settings()),
      after(*next, effective(*next).settings());
  std::ranges::move(elections::markUnsynced(now.image, before, after), std::back_inserter(configs));
  return configs;
}

Plan<Result<void>> Planner::recordSettings(Now now, const elections::NodeSettings& settings) const {
  std::vector<metadata::Record> records;
  if (isInCluster(now.image, settings.node))
    storeNodeFile(records, now.image, settings.node, elections::configsOf(settings.safety));
  if (!records.empty() && now.space == Space::none) return {noSpace(), {}};
  return {{}, withConsequences(now, std::move(records))};
}

Plan<std::monostate> Planner::forgetSettings(Now now) const {
  if (now.space == Space::none) return {};
  std::vector<metadata::Record> records;
  for (NodeId node : elections::nodesWithRecordedSettings(now.image))
    if (!isInCluster(now.image, node)) storeNodeFile(records, now.image, node, {});
  const auto& all = now.image.allConfigs();
  for (auto at = all.lowerBound(metadata::ConfigResource{metadata::ResourceType::bounds, ""});
       at != all.end() && at->first.type == metadata::ResourceType::bounds && records.size() < kForgottenPerEntry;
       ++at) {
    const TopicId id = Uuid::parse(at->first.name).value_or(TopicId());
    if (now.image.topic(id) || now.image.keptTopic(id)) continue;
    for (const auto& [name, value] : *at->second)
      records.emplace_back(
          metadata::ConfigRecord{std::to_underlying(at->first.type), at->first.name, name, std::nullopt, {}});
  }
  return {{}, withConsequences(now, std::move(records))};
}

// Below level 5, an unverified replica stayed in the ISR until the leader's next heartbeat. The controller of 0.9.0
// leaves such replicas there when it raises the level, so this looks for them at every level.
std::vector<metadata::Record> Planner::takeOffice(const metadata::Image& image) const {
  const auto isMixed = [](const metadata::Partition& partition) {
    const auto isUnverified = [&](NodeId node) { return partition.unverified.contains(node); };
    return std::ranges::any_of(partition.isr, isUnverified) && !std::ranges::all_of(partition.isr, isUnverified);
  };
  const auto leave = [](metadata::Partition& partition, const elections::PartitionRules&, const TopicIdPartition&) {
    for (const NodeId node : partition.unverified.nodes()) elections::Elections::leave(partition, node);
  };
  std::vector<metadata::Record> records =
      elections::Elections(image, effective(image).settings()).change(isMixed, leave);
  if (image.level(metadata::kClusterVersion) < metadata::kClusterVersionMin)
    records.emplace_back(metadata::FeatureRecord{metadata::kClusterVersion, metadata::kClusterVersionMin, {}});
  return records;
}

}  // namespace mq::planner
