#include "cli/client/security.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "base/escape.h"
#include "cli/client/admin.h"
#include "cli/client/client_properties.h"
#include "cli/client/security_errors.h"
#include "cli/client/tls_properties.h"
#include "cli/output.h"
#include "cli/profiles.h"
#include "cli/secrets.h"
#include "cli/small_files.h"
#include "config/security_settings.h"
#include "security/client/client_kerberos.h"

namespace mq::cli {
namespace {

constexpr const char* kUnknownTicketOwner =
    "the ticket cache may be another user's (name sasl.kerberos.principal or sasl.kerberos.keytab)";

bool takesAnyCachedTicket(const Security& login) {
  return login.logsIn() && login.takes(config::SaslCredential::kerberosTicket) &&
         !login.kerberos.contains(security::kKeytabProperty) &&
         !login.kerberos.contains(security::kKerberosPrincipalProperty);
}

}  // namespace

void Security::take(std::string_view key, std::string_view value) {
  if (key == "security.protocol") {
    protocol = value;
    for (char& c : protocol) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  }
  if (key == "sasl.mechanism" || key == "sasl.mechanisms") mechanism = value;
  if (key == "sasl.username") user = value;
  if (key == "sasl.password") password = value;
  if (isTokenProperty(key)) token.properties.insert_or_assign(std::string(key), value);
  if (const auto& gssapi = config::mechanismRow(config::SaslMechanism::gssapi);
      key.starts_with(gssapi.settingsPrefix)) {
    kerberos.insert_or_assign(std::string(key), value);
    if (mechanism.empty()) mechanism = gssapi.name;
  }
  if (key.starts_with("ssl.") || key == kVerifyProperty) tls.insert_or_assign(std::string(key), value);
}

std::string Security::whyNoLogin() const {
  if (!logsIn()) return "";
  if (mechanism.empty()) return fmt::format("sasl.mechanism is missing (set it to {})", config::listMechanisms());
  if (config::findMechanism(mechanism) == nullptr) return "this command does not support sasl.mechanism=" + mechanism;
  if (takes(config::SaslCredential::token) && !token.isGiven())
    return fmt::format("the token is missing (set sasl.oauthbearer.token.file or {})", kTokenVariable);
  if (takesAnyCachedTicket(*this) && kerberos.contains(kKinitProperty))
    return fmt::format("this command does not run {}, and {}", kKinitProperty, kUnknownTicketOwner);
  if (ignoresJaasFile())
    return fmt::format("commands do not read the JAAS file of KAFKA_OPTS, and {}", kUnknownTicketOwner);
  return "";
}

bool Security::ignoresJaasFile() const {
  const char* java = std::getenv("KAFKA_OPTS");
  return java != nullptr && std::string_view(java).contains("java.security.auth.login.config") &&
         takesAnyCachedTicket(*this);
}

std::string Security::whyNoKeytab() const {
  const KerberosOptions options = security::kerberosOptionsOf(kerberos);
  if (!logsIn() || !takes(config::SaslCredential::kerberosTicket) || options.keytab.empty()) return "";
  const Result<void> checked = checkKeytab({.keytab = options.keytab});
  return checked ? "" : checked.failure().message;
}

bool Security::needsLibrary() const {
  return (usesTls() && !libraryOnlyTlsProperty(*this).empty()) || !whyNoLogin().empty() || !whyNoKeytab().empty() ||
         (takes(config::SaslCredential::kerberosTicket) && kerberos.contains(kKinitProperty));
}

bool isSecurityProperty(std::string_view text) {
  return text.starts_with("security.") || text.starts_with("sasl.") || text.starts_with("ssl.") ||
         text.starts_with(kVerifyProperty);
}

bool isThinClientProperty(std::string_view assignment) {
  return isSecurityProperty(assignment) || assignment.starts_with("client.id=");
}

bool isOwnSecurityProperty(std::string_view key) {
  return isOwnTlsProperty(key) || key == security::kTicketCacheProperty;
}

Security securityOf(const Arguments& arguments) {
  Security security;
  for (const std::string& text : arguments.all("property")) {
    auto [key, value] = keyValue(text, "-X");
    security.take(key, value);
  }
  return security;
}

void settleSecurity(Arguments& arguments, bool mayAsk) {
  const Security security = securityOf(arguments);
  if (!std::ranges::count(security::kClientProtocols, security.protocol))
    refuseSecurityProperty(fmt::format("security.protocol {} is not one of {}", quoteShort(security.protocol),
                                       fmt::join(security::kClientProtocols, ", ")));
  std::vector<std::string> properties = arguments.all("property");
  // Java's defaults, which a file may spell out for any protocol.
  constexpr std::string_view kDefaults[] = {"ssl.endpoint.identification.algorithm=https",
                                            "ssl.enabled.protocols=TLSv1.2,TLSv1.3"};
  for (const std::string& text : properties) {
    if (std::ranges::count(kDefaults, text) > 0) continue;
    if (text.starts_with(config::mechanismRow(config::SaslMechanism::gssapi).settingsPrefix) && !security.logsIn()) {
      printNote("{} has no effect with security.protocol={}", keyValue(text, "-X").first, security.protocol);
      continue;
    }
    if ((text.starts_with("sasl.") && !security.logsIn()) || (text.starts_with("ssl.") && !security.usesTls()))
      refuseSecurityProperty(
          fmt::format("{} has no effect with security.protocol={}", keyValue(text, "-X").first, security.protocol));
  }
  if (!security.token.properties.empty() && !security.takes(config::SaslCredential::token))
    refuseSecurityProperty(
        fmt::format("{} needs sasl.mechanism=OAUTHBEARER", security.token.properties.begin()->first));
  security.token.check();
  if (!security.usesPassword()) {
    if (security.password || !security.user.empty())
      refuseSecurityProperty("sasl.username and sasl.password need sasl.mechanism " +
                             config::listMechanisms(config::SaslCredential::password));
    return;
  }
  if (const char* path = std::getenv("MQ_LOGIN_FILE"); path != nullptr && security.user.empty() && !security.password) {
    const std::string text = readTextFile(path), line = text.substr(0, text.find('\n'));
    const size_t colon = line.find(':');
    if (colon == 0 || colon == std::string::npos)
      fail(exitUsage, "MQ_LOGIN_FILE: the first line of {} is not USER:PASSWORD", path);
    warnOfInvisibleEdge("the line in MQ_LOGIN_FILE", line);
    properties.push_back("sasl.username=" + line.substr(0, colon));
    properties.push_back("sasl.password=" + line.substr(colon + 1));
    return arguments.set("property", std::move(properties));
  }
  if (security.user.empty()) refuseSecurityProperty("sasl.username is missing");
  if (security.password) return;
  const char* password = std::getenv(kPasswordVariable);
  if (!password && mayAsk && stderrIsTerminal())
    password = ::getpass(fmt::format("password of {}: ", oneLine(security.user)).c_str());
  if (!password)
    refuseSecurityProperty(
        fmt::format("the password is missing (set sasl.password or {}, or run on a terminal)", kPasswordVariable));
  properties.push_back(fmt::format("sasl.password={}", password));
  arguments.set("property", std::move(properties));
}

std::string loginFlags(const Arguments& arguments) {
  const Security security = securityOf(arguments);
  if (!security.logsIn() && !security.usesTls()) return "";
  if (auto path = arguments.text(kCommandConfig.name); path && std::filesystem::is_regular_file(*path)) {
    Security saved{.password = security.password};
    for (const ClientProperties file = readClientProperties(*path); const JavaProperty& entry : file.entries)
      saved.take(entry.key, entry.value);
    if (saved == security) return " --command-config " + shellWord(*path);
  }
  if (auto name = arguments.text("profile")) {
    Security saved{.password = security.password};
    for (const auto& [key, value] : profileNamed(*name).properties) saved.take(key, value);
    if (saved.user.empty() && std::getenv("MQ_LOGIN_FILE") != nullptr) saved.user = security.user;
    if (saved == security) return " --profile " + shellWord(*name);
  }
  std::string flags = " -X security.protocol=" + security.protocol;
  if (!security.mechanism.empty()) flags += " -X sasl.mechanism=" + shellWord(security.mechanism);
  if (!security.user.empty()) flags += " -X sasl.username=" + shellWord(security.user);
  for (const auto& [key, value] : security.token.properties) {
    if (!key.ends_with(".token") && !key.ends_with(".secret"))
      flags += fmt::format(" -X {}={}", key, shellWord(scrubbed(value)));
  }
  for (const auto& [key, value] : security.kerberos)
    if (key != kKinitProperty)
      flags += fmt::format(" -X {}={}", key, shellWord(value));  // a command may have a password
  for (const auto& [key, value] : security.tls) {
    const bool isShown = key.ends_with(".location") || !(isSecretName(key) || key.ends_with(".pem"));
    if (isShown) flags += fmt::format(" -X {}={}", key, shellWord(value));
  }
  return flags;
}

}  // namespace mq::cli
