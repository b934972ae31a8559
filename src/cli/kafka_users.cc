#include "cli/kafka_users.h"

#include <re2/re2.h>
#include <unistd.h>

#include <algorithm>
#include <map>

#include "base/escape.h"
#include "cli/command.h"
#include "cli/jaas.h"
#include "cli/small_files.h"
#include "config/kafka_security.h"
#include "config/security_names.h"
#include "config/text.h"

namespace mq::cli {
namespace {

constexpr std::string_view kPlainModuleEnd = ".PlainLoginModule";
using KafkaKeys = std::map<std::string, config::KafkaVariable>;

KafkaKeys kafkaKeysInUse(const config::StartInput& input) {
  KafkaKeys keys;
  if (const auto lines = config::linesOfProperties(input.tomlPath, input.toml);
      lines && !input.tomlPath.ends_with(".toml"))
    for (const config::KafkaVariable& line : *lines) keys[line.key] = line;
  if (!input.usesKafkaEnvironment) return keys;
  for (config::KafkaVariable& variable : config::kafkaVariables(input)) {
    // Kafka's images write the value into a properties file, whose reader drops these backslashes.
    if (variable.value.contains(R"(=\")")) RE2::GlobalReplace(&variable.value, R"(\\")", "\"");
    if (!variable.value.empty()) keys[variable.key] = variable;
  }
  return keys;
}

void addPlainUsers(const std::string& origin, const JaasLogin& login, std::vector<GivenUser>& users) {
  constexpr std::string_view kOptionPrefix = "user_";
  for (const auto& [option, password] : login.options)
    if (option.starts_with(kOptionPrefix)) users.push_back({origin, option.substr(kOptionPrefix.size()), password});
}

// Users of any other listener, such as the controllers', must not become clients.
void addUsersOfSettings(const KafkaKeys& keys, const std::vector<std::string>& loginListeners,
                        std::vector<GivenUser>& users, std::vector<std::string>& notices) {
  for (const auto& entry : keys) {
    const auto& [origin, key, value] = entry.second;
    if (!key.ends_with("sasl.jaas.config") || !value.contains(kPlainModuleEnd)) continue;
    const auto isOfListener = [&](const std::string& name) { return config::isJaasKeyOf(entry.first, name); };
    if (key != "sasl.jaas.config" && std::ranges::none_of(loginListeners, isOfListener)) {
      notices.push_back(escapeText(origin) +
                        ": its users are not created, because it names no mechanism of a SASL listener for clients");
      continue;
    }
    const std::optional<JaasLogin> login = parseJaasSetting(value);
    if (!login) fail(exitUsage, R"({}: expected MODULE required user_NAME="PASSWORD" ...;)", escapeText(origin));
    addPlainUsers(escapeText(origin), *login, users);
  }
}

void addBitnamiUsers(KafkaKeys& keys, std::vector<GivenUser>& users) {
  const config::KafkaVariable& given = keys["client.users"];
  const std::vector<std::string> names = config::listItems(given.value);
  const std::vector<std::string> passwords = config::listItems(keys["client.passwords"].value);
  if (!names.empty() && names.size() != passwords.size())
    fail(exitUsage, "{}: KAFKA_CLIENT_PASSWORDS must list one password for each of these users",
         escapeText(given.name));
  for (size_t i = 0; i < names.size(); ++i) users.push_back({escapeText(given.name), names[i], passwords[i]});
}

void addUsersOfFile(const std::string& path, const std::vector<std::string>& loginListeners,
                    std::vector<GivenUser>& users, std::vector<std::string>& notices) {
  const auto logins = parseJaasFile(readTextFile(path));
  if (!logins)
    fail(exitUsage, R"({}: expected KafkaServer {{ MODULE required user_NAME="PASSWORD" ...; }};)", escapeText(path));
  for (const JaasLogin& login : *logins) {
    const auto isOfListener = [&](const std::string& name) {
      return config::isSameListener(login.section, name + ".KafkaServer");
    };
    // Without a SASL listener, the caller refuses the users of any listener.
    const bool isForClients = loginListeners.empty()
                                  ? login.section.ends_with("KafkaServer")
                                  : login.section == "KafkaServer" || std::ranges::any_of(loginListeners, isOfListener);
    if (isForClients && login.module.ends_with(kPlainModuleEnd))
      addPlainUsers(escapeText(path), login, users);
    else
      notices.push_back(fmt::format("{}: {} in the section {} has no effect", escapeText(path),
                                    quoteShort(login.module), quoteShort(login.section)));
  }
}

}  // namespace

std::vector<GivenUser> usersOfKafkaSettings(const config::StartInput& input, const std::string& jaasFile,
                                            const config::BrokerSettings& settings, std::vector<std::string>& notices) {
  std::vector<GivenUser> users;
  if (!settings.roles.broker) return users;
  std::vector<std::string> loginListeners;
  for (const config::Endpoint& listener : settings.listeners)
    if (settings.security.listener(listener.listenerName()).usesSasl())
      loginListeners.emplace_back(listener.listenerName());
  if (loginListeners.empty() ? ::access(jaasFile.c_str(), F_OK) == 0 : !jaasFile.empty())
    addUsersOfFile(jaasFile, loginListeners, users, notices);
  else if (!jaasFile.empty())
    notices.push_back(fmt::format("KAFKA_OPTS names {}, which does not exist", quoteShort(jaasFile)));
  if (loginListeners.empty() && !users.empty()) {
    fail(exitUsage,
         "{} has users, but no listener uses SASL; remove the file from KAFKA_OPTS, or secure the listener in "
         "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP",
         escapeText(jaasFile));
  }
  KafkaKeys keys = kafkaKeysInUse(input);
  addUsersOfSettings(keys, loginListeners, users, notices);
  addBitnamiUsers(keys, users);
  if (loginListeners.size() > 1 && !users.empty())
    notices.push_back(users.front().origin +
                      ": users belong to the cluster, so each can log in at every SASL listener");
  return users;
}

}  // namespace mq::cli
