#include "cli/client/config_admin.h"

#include <algorithm>

#include "base/java_properties.h"
#include "cli/client/failover.h"
#include "cli/output.h"
#include "cli/secrets.h"
#include "config/broker_settings.h"
#include "config/group_settings.h"
#include "config/setting.h"
#include "config/subscription_settings.h"
#include "config/topic_settings.h"
#include "wire/describe_configs_request.h"
#include "wire/incremental_alter_configs_request.h"
#include "wire/incremental_alter_configs_response.h"

namespace mq::cli {
namespace {

// Only a broker itself knows its log directories. The settings of one that is down can still be changed.
int32_t brokerThatChecks(Client& client, const Resource& resource, const SettingChanges& changes) {
  const auto cordons = [](const auto& change) { return change.key == "cordoned.log.dirs" && change.value; };
  if (resource.type != kBrokerResource || std::ranges::none_of(changes, cordons)) return Client::kAnyBroker;
  for (const auto& broker : client.brokers().brokers)
    if (std::to_string(broker.nodeId) == resource.name) return broker.nodeId;
  return Client::kAnyBroker;
}

}  // namespace

std::string Resource::describe() const {
  if (type == kTopicResource) return fmt::format("topic {}", quoteShort(name));
  if (type == kGroupResource) return fmt::format("group {}", quoteShort(name));
  if (type == kSubscriptionResource) return fmt::format("subscription {}", quoteShort(name));
  return name.empty() ? "all brokers" : "broker " + name;
}

wire::DescribeConfigsResponse::DescribeConfigsResult describeSettings(Client& client, const Resource& resource,
                                                                      std::optional<std::vector<std::string>> keys) {
  wire::DescribeConfigsRequest request;
  auto& row = request.resources.emplace_back();
  row.resourceType = resource.type;
  row.resourceName = resource.name;
  row.configurationKeys = std::move(keys);
  request.includeSynonyms = true;
  request.includeDocumentation = true;
  // A broker's own settings are known to that broker only.
  int32_t broker = resource.type == kBrokerResource && !resource.name.empty()
                       ? static_cast<int32_t>(std::stol(resource.name))
                       : Client::kAnyBroker;
  auto response = client.call(request, broker);
  if (response.results.empty()) fail(exitFailed, "{} returned no result for {}", client.where(), resource.describe());
  auto& result = response.results[0];
  failOnError(resource.describe(), result.errorCode, result.errorMessage);
  std::sort(result.configs.begin(), result.configs.end(), [](auto& a, auto& b) { return a.name < b.name; });
  return result;
}

std::optional<std::string> brokerSetting(Client& client, int32_t broker, const std::string& key) {
  for (auto& config : describeSettings(client, {kBrokerResource, std::to_string(broker)}, std::vector{key}).configs)
    if (config.name == key) return config.value;
  return std::nullopt;
}

SettingChanges settingChanges(const std::vector<std::string>& assignments, const std::vector<std::string>& unset) {
  SettingChanges changes;
  for (const std::string& text : assignments) {
    auto [key, value] = keyValue(text, "a setting");
    changes.push_back({key, config::withoutUnit(key, value)});
  }
  for (const std::string& key : unset) {
    // Brokers accept the removal of an unknown key, so a misspelling would pass unnoticed.
    if (!config::find(config::topicTable(), key) && !config::find(config::brokerTable(), key) &&
        !config::find(config::groupTable(), key) && !config::find(config::subscriptionTable(), key))
      printNote("warning: {} is not a known topic or broker setting; check its spelling", quoteShort(key));
    changes.push_back({key, std::nullopt});
  }
  return changes;
}

SettingChanges parseSettingLines(std::string_view text, std::string_view path) {
  const auto properties = parseJavaProperties(text);
  if (!properties) fail(exitUsage, "{} {}", path, properties.failure().message);
  SettingChanges changes;
  std::map<std::string_view, size_t> indexes;  // in changes: as in Java, the last value of a key wins
  for (const JavaProperty& property : *properties) {
    if (!property.hasSeparator || property.key.empty())
      fail(exitUsage, "{}:{}: expected KEY=VALUE, found {}", path, property.line,
           quoteShort(property.key.empty() ? "=" + property.value : property.key));
    if (std::max(property.key.size(), property.value.size()) > kStringBytesMax)
      fail(exitUsage, "{}:{}: the key or value of {} is longer than {} bytes", path, property.line,
           quoteShort(property.key), kStringBytesMax);
    const auto [at, isNew] = indexes.emplace(property.key, changes.size());
    if (isNew) changes.push_back({property.key, std::nullopt});
    changes[at->second].value = config::withoutUnit(property.key, property.value);
  }
  return changes;
}

std::string settingLine(std::string_view key, std::string_view value) {
  auto escaped = [](std::string_view text, std::string_view special) {
    std::string result;
    for (size_t i = 0; i < text.size(); ++i) {
      const auto byte = static_cast<unsigned char>(text[i]);
      const bool isOuterBlank = byte == ' ' && (i == 0 || i + 1 == text.size());
      if (byte < ' ' || byte == 0x7f || isOuterBlank || special.contains(text[i]))
        result += fmt::format("\\u{:04x}", byte);
      else
        result.append(byte == '\\' ? 2 : 1, text[i]);
    }
    return result;
  };
  return fmt::format("{}={}\n", escaped(key, " =:#!"), escaped(value, ""));
}

void changeSettings(Client& client, const Resource& resource, const SettingChanges& changes, bool isDryRun) {
  constexpr int8_t kSet = 0, kDelete = 1;
  wire::IncrementalAlterConfigsRequest request{.validateOnly = isDryRun};
  request.resources.push_back({.resourceType = resource.type, .resourceName = resource.name});
  for (const auto& [key, value] : changes)
    request.resources[0].configs.push_back({.name = key, .configOperation = value ? kSet : kDelete, .value = value});
  const auto send = [&] { return client.call(request, brokerThatChecks(client, resource, changes)); };
  const auto answer = retryDuringFailover(client, send).responses.at(0);
  failOnError(resource.describe(), answer.errorCode, answer.errorMessage);
}

std::vector<std::string> changedKeys(const SettingChanges& changes) {
  std::vector<std::string> keys;
  keys.reserve(changes.size());
  for (const SettingChange& change : changes) keys.push_back(change.key);
  return keys;
}

void printChanges(std::string_view subject, const SettingChanges& changes, bool isDryRun) {
  for (const auto& [key, value] : changes)
    printLine(fmt::format("{} {} {}{}", isDryRun ? "would set" : "set", subject, key,
                          value ? fmt::format("={}", isSecretName(key) ? kHidden : *value) : " to its default"));
}

}  // namespace mq::cli
