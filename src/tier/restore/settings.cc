#include "tier/restore/settings.h"

#include <fmt/ranges.h>

#include "config/broker_settings.h"
#include "tier/plans.h"

namespace mq::tier {
namespace {

using config::Overrides;

// Whether the setting has a broker default that decides which records a topic with this cleanup.policy loses.
bool decidesDeletion(std::string_view setting, config::CleanupPolicy cleanup) {
  using enum config::Deletes;
  const config::Setting* row = config::find(config::topicTable(), setting);
  if (row == nullptr || row->broker.empty()) return false;
  return row->deletes == withAnyPolicy || (cleanup.deletes && row->deletes == byRetention) ||
         (cleanup.compacts && row->deletes == byCompaction);
}

// A copy without topicDefaults proves only the dynamic values that applied to all brokers.
Overrides knownDefaults(const MetadataCopy& copy) {
  Overrides known;
  for (const auto& setting : copy.topicDefaults) known[setting.name] = setting.value;
  std::vector<std::pair<std::string, std::string>> ofOneBroker;
  for (const MetadataCopy::CopiedResource& resource : copy.resources) {
    if (static_cast<metadata::ResourceType>(resource.resourceType) != metadata::ResourceType::broker) continue;
    for (const auto& setting : resource.settings) {
      const config::Setting* row = config::topicRowOf(setting.name);
      if (row == nullptr) continue;
      if (!resource.name.empty()) {
        ofOneBroker.emplace_back(row->name, setting.value);
      } else if (row->broker == setting.name) {
        known.emplace(row->name, setting.value);
      }
    }
  }
  // Where the brokers differed, nothing tells which value applied to a partition.
  for (const auto& [name, value] : ofOneBroker)
    if (decidesDeletion(name, {true, true}) && known.contains(name) && known.at(name) != value) known.erase(name);
  std::erase_if(known, [](const auto& entry) { return !config::checkTopic({}, {entry}); });
  return known;
}

std::string listedSettings(const Overrides& settings) {
  std::vector<std::string> pairs;
  for (const auto& [name, value] : settings) pairs.push_back(fmt::format("{}={}", name, value));
  return fmt::format("{}", fmt::join(pairs, " "));
}

bool hasRestoredRecords(const SettingsSource& source) {
  return std::ranges::any_of(source.plans, [](const PartitionPlan& plan) { return plan.manifest != nullptr; });
}

// The source's defaults that must become overrides. Those that delete records always do, because the brokers of this
// cluster may differ from each other.
Overrides inheritedSettings(const SettingsSource& source, const Overrides& own, const Overrides& defaults) {
  Overrides inherited = source.topic != nullptr ? knownDefaults(source.copy) : Overrides();
  inherited.erase("balance.mode");  // as an override, the old cluster's pause would stop the topic's repairs for good
  const config::CleanupPolicy cleanup = config::resolveTopic(config::resolveTopic({}, inherited), own).cleanup;
  const bool hasRecords = hasRestoredRecords(source);
  std::erase_if(inherited, [&](const auto& entry) {
    const auto here = defaults.find(entry.first);
    if (own.contains(entry.first) || here == defaults.end()) return true;
    return here->second == entry.second && !(hasRecords && decidesDeletion(entry.first, cleanup));
  });
  return inherited;
}

// Values that delete nothing, for the settings that `known` lacks.
Overrides cautiousSettings(const SettingsSource& source, const Overrides& known) {
  const bool wasCompacted = std::ranges::any_of(
      source.plans, [](const PartitionPlan& plan) { return plan.manifest && plan.manifest->compactedEnd > Offset(0); });
  Overrides cautious = {{"cleanup.policy", wasCompacted ? "compact" : "delete"}};
  for (const config::Section& section : config::topicTable()) {
    for (const config::Setting& row : section.rows)
      if (row.deletes == config::Deletes::byRetention && !row.off.empty()) cautious.emplace(row.name, row.off);
  }
  const config::TopicSettings settings = config::resolveTopic(config::resolveTopic({}, cautious), known);
  // The topic's own retention had no effect if the unknown cleanup.policy was compact.
  if (hasRetention(settings)) cautious["cleanup.policy"] = "";
  if (known.contains("min.compaction.lag.ms") || known.contains("max.compaction.lag.ms"))
    cautious["delete.retention.ms"] = std::to_string(config::TopicSettings::kUnlimited);
  cautious["min.compaction.lag.ms"] = std::to_string(settings.maxCompactionLagMs);
  std::erase_if(cautious, [&](const auto& entry) {
    return known.contains(entry.first) || !decidesDeletion(entry.first, settings.cleanup);
  });
  return cautious;
}

// Whether the source still had records that these settings delete. Then its leader had other defaults than the
// store shows.
bool contradictsSource(const SettingsSource& source, const config::TopicSettings& settings) {
  return std::ranges::any_of(source.plans, [&](const PartitionPlan& plan) {
    if (plan.manifest == nullptr) return false;
    const WallMs lastSeen = std::max(plan.manifest->written, WallMs(source.copy.written));
    return retainedStart(plan, settings, lastSeen) > plan.offsets.first;
  });
}

// Values from two clusters may not fit each other. The ones that give way delete no record.
void reconcileSettings(Overrides& settings, const Overrides& defaults) {
  const config::TopicSettings base = config::resolveTopic({}, defaults);
  const config::TopicSettings resolved = config::resolveTopic(base, settings);
  if (resolved.minCompactionLagMs > resolved.maxCompactionLagMs)
    settings["max.compaction.lag.ms"] = std::to_string(resolved.minCompactionLagMs);
  if (!config::checkTopic(base, settings)) settings["local.retention.ms"] = settings["local.retention.bytes"] = "-2";
}

// A topic of this cluster from which the broker setting could delete records; empty if there is none.
std::string topicExposedTo(const MetadataCopy::CopiedSetting& setting, const metadata::Image& image) {
  const config::Setting* row = config::topicRowOf(setting.name);
  if (row == nullptr || setting.value == "-1") return "";
  for (const auto& [name, topic] : image.topics()) {
    if (name == "__consumer_offsets" || name == "__transaction_state") continue;
    const metadata::ConfigsRef own = image.topicConfigs(name);
    const config::CleanupPolicy cleanup = config::resolveTopic({.cleanup = {true, true}}, *own).cleanup;
    if (decidesDeletion(row->name, cleanup) && !own->contains(row->name)) return name;
  }
  return "";
}

}  // namespace

Overrides restoredTopicSettings(const SettingsSource& source, const Overrides& defaults,
                                std::vector<std::string>& notes) {
  Overrides settings;
  if (source.topic != nullptr) {
    for (const auto& setting : source.topic->settings)
      if (!config::isTransient(config::topicTable(), setting.name)) settings[setting.name] = setting.value;
  }
  Overrides inherited = inheritedSettings(source, settings, defaults);
  settings.insert(inherited.begin(), inherited.end());
  const auto impose = [&](const Overrides& values, std::string_view reason) {
    if (values.empty()) return;
    for (const auto& [name, value] : values) {
      settings[name] = value;
      inherited.erase(name);
    }
    notes.push_back(
        fmt::format("{}, so it gets {}; choose other values with: mq config set", reason, listedSettings(values)));
  };
  if (hasRestoredRecords(source)) {
    settings["remote.storage.enable"] = "true";
    impose(cautiousSettings(source, settings), source.topic != nullptr
                                                   ? "the old brokers' defaults differed or are not in the store"
                                                   : "the store has no copy of the topic's settings");
    const config::TopicSettings resolved = config::resolveTopic({}, settings);
    Overrides unlimited = {{"retention.ms", "-1"}, {"retention.bytes", "-1"}};
    const std::string limits =
        fmt::format("retention.ms={} and retention.bytes={}", resolved.retentionMs, resolved.retentionBytes);
    if (source.keepsAll) {
      if (!resolved.retentionPolicy.empty()) unlimited["retention.policy"] = "";
      impose(unlimited, "--keep-all is given");
    } else if (resolved.cleanup.deletes && !resolved.retentionPolicy.empty()) {
      impose(unlimited,
             fmt::format("retention.policy={} may have kept records beyond {}, by plugin settings that the store lacks",
                         resolved.retentionPolicy, limits));
    } else if (contradictsSource(source,
                                 config::resolveTopic({.cleanup = resolved.cleanup, .retentionMs = -1}, inherited))) {
      impose(unlimited, "the old cluster kept records beyond " + limits);
    }
  }
  if (!inherited.empty())
    notes.push_back("these defaults of the old brokers become its settings: " + listedSettings(inherited));
  reconcileSettings(settings, defaults);
  return settings;
}

bool hasRetention(const config::TopicSettings& settings) {
  return settings.cleanup.deletes &&
         (settings.retentionMs >= 0 || settings.retentionBytes >= 0 || !settings.retentionPolicy.empty());
}

Offset retainedStart(const PartitionPlan& plan, const config::TopicSettings& settings, WallMs time) {
  if (plan.manifest == nullptr) return plan.offsets.first;
  return decideTotalRetention(plan.manifest->objects, {}, plan.offsets, settings, time).start;
}

std::string ownerName(const metadata::ConfigResource& resource) {
  if (resource.type == metadata::ResourceType::group) return "group " + resource.name;
  if (resource.type == metadata::ResourceType::clientMetrics) return "subscription " + resource.name;
  if (resource.type == metadata::ResourceType::limit) return "limit " + resource.name;
  return resource.name.empty() ? "all brokers" : "broker " + resource.name;
}

std::vector<config::Alteration> restoredDynamicSettings(const MetadataCopy::CopiedResource& resource,
                                                        const metadata::Image& image, std::vector<std::string>& notes) {
  const metadata::ConfigResource owner{static_cast<metadata::ResourceType>(resource.resourceType), resource.name};
  const metadata::ConfigsRef present = image.configs(owner);
  std::vector<config::Alteration> changes;
  for (const MetadataCopy::CopiedSetting& setting : resource.settings) {
    const auto leaveOut = [&](std::string_view reason) {
      notes.push_back(
          fmt::format("{}={} of {} is not restored: {}", setting.name, setting.value, ownerName(owner), reason));
    };
    if (config::isTransient(config::brokerTable(), setting.name)) continue;
    if (const auto set = present->find(setting.name); set != present->end()) {
      if (set->second != setting.value) leaveOut("this cluster has set its own value");
    } else if (const std::string topic = topicExposedTo(setting, image);
               !topic.empty() && owner.type != metadata::ResourceType::limit) {
      leaveOut("it could delete records of the existing topic " + topic);
    } else {
      changes.push_back({.name = setting.name, .value = setting.value});
    }
  }
  return changes;
}

}  // namespace mq::tier
