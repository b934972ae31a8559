#include "cli/kerberos_settings.h"

#include <cstdlib>

#include "base/escape.h"
#include "cli/command.h"
#include "cli/jaas.h"
#include "cli/small_files.h"
#include "config/security_names.h"
#include "config/text.h"
#include "security/login/gssapi.h"

namespace mq::cli {
namespace {

constexpr const config::MechanismRow& kGssapi = config::mechanismRow(config::SaslMechanism::gssapi);

class KerberosListeners {
 public:
  KerberosListeners(const KafkaKeys& keys, const std::string& jaasFile, std::vector<std::string>& notices)
      : notices_(notices) {
    if (!jaasFile.empty()) readFile(jaasFile);
    for (const auto& [key, setting] : keys) {
      if (!key.ends_with("sasl.jaas.config") || !setting.value.contains(kGssapi.loginModule)) continue;
      const std::optional<JaasLogin> login = parseJaasSetting(setting.value);
      if (!login)
        fail(exitUsage, R"({}: expected MODULE required keyTab="FILE" principal="NAME" ...;)",
             escapeText(setting.name));
      entries_.push_back({{key, login->module, login->options}, escapeText(setting.name)});
    }
  }

  void add(config::ListenerSecurity listener) {
    const config::SaslSettings& sasl = listener.sasl;
    const Entry* entry = entryOf(listener.name);
    if (!listener.usesSasl() || !sasl.enables(kGssapi.id)) {
      isConfigured_ |= entry != nullptr || !sasl.kerberosKeytab.empty();
      return;
    }
    isEnabled_ = true;
    if (entry != nullptr) applyEntry(*entry, listener);
    const Result<void> usable = security::checkGssapi(sasl);
    if (usable) return;
    const std::string problem =
        fmt::format("listener {} has GSSAPI in sasl.enabled.mechanisms, but cannot use it: {}{}", listener.name,
                    usable.failure().message, fileProblem_);
    if (sasl.mechanisms.size() == 1) fail(exitUsage, "{}. See: mq help security", problem);
    notices_.push_back(problem + ". Only its other mechanisms work");
    if (!sasl.kerberosKeytab.empty()) return;  // a repaired keytab needs no restart
    std::vector<std::string> others;
    for (const config::SaslMechanism mechanism : sasl.mechanisms)
      if (mechanism != kGssapi.id) others.emplace_back(config::nameOf(mechanism));
    give(listener, "sasl.enabled.mechanisms", config::joinList(others), "GSSAPI has no keytab");
  }

  std::vector<config::Given> finish(const std::string& dataDir) {
    // Without mutual authentication, which Java does not request, a recorded login is valid again in a new process.
    if (isEnabled_)
      ::setenv("KRB5RCACHENAME", fmt::format("file2:{}/.kerberos-replays", dataDir).c_str(), /*replace=*/0);
    if (isConfigured_ && !isEnabled_)
      notices_.emplace_back(
          "Kerberos is configured, but off; it needs a SASL listener with GSSAPI in sasl.enabled.mechanisms");
    return std::move(given_);
  }

 private:
  struct Entry {
    JaasLogin login;  // the section of a setting is its key
    std::string origin;
  };

  void readFile(const std::string& path) try {
    const auto logins = parseJaasFile(readTextFile(path));
    if (!logins) fail(exitUsage, "{} is not a JAAS file", escapeText(path));
    for (const JaasLogin& login : *logins)
      if (login.module.ends_with(kGssapi.loginModule)) entries_.push_back({login, escapeText(path)});
  } catch (const CommandError& error) {
    fileProblem_ = fmt::format(" ({})", error.message);
  }

  // The most specific one, as in Kafka.
  const Entry* entryOf(const std::string& listener) const {
    const std::string places[] = {fmt::format("{}{}.gssapi.sasl.jaas.config", config::kListenerPrefix, listener),
                                  listener + ".KafkaServer", "KafkaServer", "sasl.jaas.config"};
    for (const std::string& place : places)
      for (const Entry& entry : entries_)
        if (config::isSameListener(entry.login.section, place)) return &entry;
    return nullptr;
  }

  void applyEntry(const Entry& entry, config::ListenerSecurity& listener) {
    const auto fill = [&](std::string_view name, std::string& setting, const std::string& value) {
      if (!setting.empty() || value.empty() || value == "*") return;  // Java's principal * is any of the keytab
      setting = value;
      give(listener, name, value, entry.origin);
    };
    fill("sasl.kerberos.keytab", listener.sasl.kerberosKeytab, entry.login.keytab());
    fill("sasl.kerberos.principal", listener.sasl.kerberosPrincipal, entry.login.option("principal"));
    fill("sasl.kerberos.service.name", listener.sasl.kerberosService, entry.login.option("serviceName"));
  }

  void give(const config::ListenerSecurity& listener, std::string_view name, std::string value, std::string where) {
    given_.push_back(
        {fmt::format("{}{}.{}", config::kListenerPrefix, listener.name, name), std::move(value), std::move(where)});
  }

  std::vector<std::string>& notices_;
  std::vector<Entry> entries_;
  std::string fileProblem_;
  std::vector<config::Given> given_;
  bool isConfigured_ = false, isEnabled_ = false;
};

}  // namespace

std::vector<config::Given> resolveKerberos(const config::BrokerSettings& settings, const KafkaKeys& keys,
                                           const std::string& jaasFile, std::vector<std::string>& notices) {
  if (!settings.roles.broker) return {};
  KerberosListeners listeners(keys, jaasFile, notices);
  for (const config::Endpoint& endpoint : settings.listeners)
    listeners.add(settings.security.listener(endpoint.listenerName()));
  return listeners.finish(settings.dataDir);
}

void requireJavaRealm(const config::BrokerSettings& settings, const std::string& realm) {
  if (realm.empty() || !settings.roles.broker) return;
  for (const config::Endpoint& endpoint : settings.listeners) {
    const config::ListenerSecurity listener = settings.security.listener(endpoint.listenerName());
    if (listener.usesSasl() && listener.sasl.enables(kGssapi.id) &&
        defaultRealmFor(
            {listener.sasl.kerberosKeytab, listener.sasl.kerberosPrincipal, listener.sasl.kerberosService}) != realm)
      fail(exitUsage,
           "Java's options set java.security.krb5.realm, but the node takes the default realm from krb5.conf; set "
           "default_realm "
           "= {} "
           "there, or remove the option",
           escapeText(realm));
  }
}

}  // namespace mq::cli
