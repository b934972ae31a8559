// Settings as they are enforced. Some values are not in any one layer of this node's configuration: they depend on a
// topic's replicas, on the number of brokers, or on the other nodes.
#pragma once
#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "admin/context.h"
#include "config/topic_settings.h"
#include "elections/safety_settings.h"

namespace mq::admin {

// Replaces the value of an entry and of its first synonym, which is the one in force.
inline void showEnforcedValue(std::vector<config::Entry>& entries, std::string_view name, const std::string& value) {
  auto entry = std::ranges::find(entries, name, &config::Entry::name);
  if (entry == entries.end()) return;
  entry->value = value;
  if (!entry->synonyms.empty()) entry->synonyms.front().value = value;
}

inline void showSafetySettings(std::vector<config::Entry>& entries, const config::TopicSettings& enforced,
                               size_t replicas) {
  // Kafka's tools compare the ISR with this number, so 0 ("by the number of replicas") is never shown.
  const std::string automatic = std::to_string(config::inSyncNeeded({}, replicas));
  for (config::Entry& entry : entries) {
    if (entry.name != "min.insync.replicas") continue;
    for (config::Synonym& synonym : entry.synonyms) {
      if (synonym.value == "0") synonym.value = automatic;
    }
  }
  showEnforcedValue(entries, "min.insync.replicas",
                    enforced.minInSyncReplicas > 0 ? std::to_string(enforced.minInSyncReplicas) : automatic);
  showEnforcedValue(entries, "balance.mode", std::string(config::nameOf(enforced.balanceMode)));
  showEnforcedValue(entries, "durability", std::string(config::nameOf(enforced.durability)));
  showEnforcedValue(entries, "unclean.leader.election.enable", enforced.uncleanLeaderElection ? "true" : "false");
}

inline config::TopicSettings describedTopicDefaults(const Context& context) {
  return elections::enforcedTopicDefaults(context.settings().topicDefaults, context.image());
}

inline std::vector<config::Entry> enforcedTopicConfigs(const Context& context, const config::Overrides& overrides,
                                                       size_t replicas) {
  std::vector<config::Entry> entries = config::describeTopic(context.config(), overrides);
  showSafetySettings(entries, config::resolveTopic(describedTopicDefaults(context), overrides), replicas);
  return entries;
}

inline std::vector<config::Entry> enforcedBrokerConfigs(const Context& context) {
  std::vector<config::Entry> entries = context.config().describe();
  std::ranges::move(context.config().describeKafkaNames(), std::back_inserter(entries));
  std::ranges::sort(entries, {}, &config::Entry::name);
  const size_t automatic = std::clamp<size_t>(context.image().brokers().size(), 1, 3);
  for (std::string_view name :
       {"default.replication.factor", "offsets.topic.replication.factor", "transaction.state.log.replication.factor"}) {
    if (!context.config().isSet(name)) showEnforcedValue(entries, name, std::to_string(automatic));
  }
  const size_t replicas = context.config().isSet("default.replication.factor")
                              ? static_cast<size_t>(context.settings().replicationFactorDefault)
                              : automatic;
  showSafetySettings(entries, describedTopicDefaults(context), replicas);
  return entries;
}

}  // namespace mq::admin
