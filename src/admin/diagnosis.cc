#include "admin/diagnosis.h"

#include <fmt/format.h>

#include "config/topic_settings.h"

namespace mq::admin {

std::vector<std::string> cleanupDefaults() {
  std::vector<std::string> names = {"log.cleanup.paused"};
  for (const config::Section& section : config::topicTable())
    for (const config::Setting& row : section.rows)
      if (row.deletes != config::Deletes::nothing && !row.broker.empty()) names.emplace_back(row.broker);
  return names;
}

std::vector<std::string> settingsToCompare() {
  std::vector<std::string> names = cleanupDefaults();
  names.insert(names.end(), std::begin(kSettingsToCompare), std::end(kSettingsToCompare));
  return names;
}

size_t TopicFacts::inSyncNeeded(size_t replicas) const {
  return std::min(minInSync > 0 ? static_cast<size_t>(minInSync) : replicas >= 3 ? 2 : 1, replicas);
}

std::string Facts::suggest(std::string_view words) const {
  return flags.empty() ? fmt::format("mq {}", words) : fmt::format("mq {} {}", words, flags);
}

}  // namespace mq::admin
