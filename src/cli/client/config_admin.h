// How commands read and change the settings of a topic or a broker. A refusal ends the command with the exit code of
// its error.
#pragma once
#include "cli/client/admin.h"
#include "wire/describe_configs_response.h"

namespace mq::cli {

inline constexpr const char* kDrained = "broker.drained";
inline constexpr int8_t kSubscriptionResource = 16, kGroupResource = 32;

struct Resource {
  int8_t type = kBrokerResource;
  std::string name;              // topic, node id, or empty: the default of all brokers
  std::string describe() const;  // "topic 'orders'"
};

// Sorted by name; without keys, all.
wire::DescribeConfigsResponse::DescribeConfigsResult describeSettings(Client& client, const Resource& resource,
                                                                      std::optional<std::vector<std::string>> keys);
std::optional<std::string> brokerSetting(Client& client, int32_t broker, const std::string& key);

struct SettingChange {
  std::string key;
  std::optional<std::string> value;  // none: back to the default
  bool operator==(const SettingChange&) const = default;
};
using SettingChanges = std::vector<SettingChange>;
std::vector<std::string> changedKeys(const SettingChanges& changes);

// From KEY=VALUE words and bare keys, or from the decoded text of a Java properties file. Anything else is a usage
// error.
SettingChanges settingChanges(const std::vector<std::string>& assignments, const std::vector<std::string>& unset);
SettingChanges parseSettingLines(std::string_view text, std::string_view path);
std::string settingLine(std::string_view key, std::string_view value);  // parseSettingLines() reads it back

void changeSettings(Client& client, const Resource& resource, const SettingChanges& changes, bool isDryRun);  // or none
void printChanges(std::string_view subject, const SettingChanges& changes, bool isDryRun);  // without secrets

}  // namespace mq::cli
