// Finds the row that a name of a broker setting means, and checks and alters the dynamic settings of a broker.
#include "config/broker_settings.h"
#include "config/names.h"
#include "config/security_names.h"
#include "config/text.h"

namespace mq::config {

std::span<const std::string_view> brokerNames() {
  static const std::vector<std::string_view> names = [] {
    std::vector<std::string_view> listed;
    for (const Section& section : brokerTable()) {
      for (const Setting& row : section.rows) {
        listed.push_back(row.name);
        for (const Alias& alias : row.aliases) {
          if (!alias.name.empty()) listed.push_back(alias.name);
        }
      }
    }
    return listed;
  }();
  return names;
}

Meaning meaningOf(std::string_view name) {
  for (const Section& section : brokerTable()) {
    for (const Setting& row : section.rows) {
      if (row.name == name) return {&row, 1, 0};
      for (size_t i = 0; i < row.aliases.size(); ++i) {
        if (!row.aliases[i].name.empty() && row.aliases[i].name == name) return {&row, row.aliases[i].factor, i + 1};
      }
    }
  }
  if (std::optional<PrefixedName> split = splitPrefix(name)) return {split->row, 1, 0};
  return {};
}

Failure unknownBrokerSetting(std::string_view name) {
  // A topic setting's own name is the likeliest mistake.
  if (const Setting* topic = find(topicTable(), name); topic != nullptr && !topic->hidden) {
    if (topic->broker.empty()) {
      return failure(Error::invalidConfig, "Unknown setting {}: it can be set for a topic only", quoted(name));
    }
    return failure(Error::invalidConfig, "Unknown setting {}: it is a topic setting; the default for all topics is {}",
                   quoted(name), topic->broker);
  }
  if (Meaning alias = meaningOf(name); alias.row != nullptr && alias.rank > 0) {
    return failure(Error::invalidRequest, "{} cannot be changed while the broker runs; set {}", name, alias.row->name);
  }
  if (std::string_view ours = equivalentOfKafkaKey(name); !ours.empty()) {
    return failure(Error::invalidConfig, "Unknown setting {}: in mq it is called {}", name, ours);
  }
  std::string near = nearest(name, brokerNames());
  return failure(
      Error::invalidConfig, "Unknown setting {}{}", quoted(name),
      near.empty() ? "; `mq serve --print-config` lists all settings" : fmt::format("; did you mean {}?", near));
}

namespace {

const Setting* findBrokerRow(std::string_view name) {
  const std::optional<PrefixedName> split = splitPrefix(name);
  return split ? split->row : find(brokerTable(), name);
}

Result<void> checkBrokerValues(const Overrides& overrides) {
  BrokerSettings settings;
  for (const auto& [name, value] : overrides) {
    const Setting* row = findBrokerRow(name);
    if (row == nullptr) return unknownBrokerSetting(name);
    if (const std::optional<PrefixedName> split = splitPrefix(name);
        split ? !split->isLive() : row->change != Change::live) {
      return failure(Error::invalidRequest,
                     "Cannot update {} while the broker runs; change mq.toml or the command line and restart it", name);
    }
    if (Result<void> assigned = assign(*row, value, ownerOf(*row, settings)); !assigned) return assigned;
  }
  for (const std::string& contradiction : contradictions(settings)) {
    return failure(Error::invalidConfig, "{}", contradiction);
  }
  return {};
}

}  // namespace

Result<void> checkBroker(const Overrides& overrides) {
  if (Result<void> checked = checkBrokerValues(overrides); !checked) return checked;
  return refuseNewGzipLevelZero({}, overrides);
}

Result<Overrides> alterBroker(const BrokerConfig& config, const Overrides& now,
                              std::span<const Alteration> alterations) {
  BrokerSettings settings = config.settings();
  auto effective = [&](const Setting& row) { return row.field->print(ownerOf(row, settings)); };
  Result<Overrides> altered = alter(now, alterations, findBrokerRow, unknownBrokerSetting, effective);
  if (!altered) return altered;
  if (Result<void> checked = checkBrokerValues(*altered); !checked) return checked.failure();
  if (Result<void> checked = refuseNewGzipLevelZero(now, *altered); !checked) return checked.failure();
  return altered;
}

}  // namespace mq::config
