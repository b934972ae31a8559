#include "link/source_settings.h"

#include <algorithm>

#include "base/escape.h"
#include "base/text_file.h"
#include "config/text.h"
#include "runtime/tasks.h"
#include "security/client/client_kerberos.h"

namespace mq::link {
namespace {

using security::PropertyMap;
using security::propertyValue;

constexpr std::string_view kSourceKeys[] = {"bootstrap.servers",
                                            "client.id",
                                            "security.protocol",
                                            "sasl.mechanism",
                                            "sasl.username",
                                            "sasl.password",
                                            security::kKeytabProperty,
                                            security::kKerberosPrincipalProperty,
                                            security::kKerberosServiceProperty};

Failure unknownSourceKey(const std::string& key) {
  const std::string meant = key == "sasl.jaas.config" ? "sasl.username and sasl.password, or sasl.kerberos.keytab"
                            : key == "ssl.truststore.location" ? "ssl.ca.location"
                                                               : config::nearest(key, kSourceKeys);
  return failure(Error::invalidConfig, "the key {} is unknown; {}", quoteShort(key),
                 meant.empty() ? "mq.toml(5) lists the keys" : "use " + meant);
}

Result<void> readBootstrap(const PropertyMap& table, SourceSettings& into) {
  for (const std::string& item : config::listItems(propertyValue(table, "bootstrap.servers"))) {
    if (item.contains('/') || item.contains('@'))
      return failure(Error::invalidConfig,
                     "write bootstrap.servers as HOST:PORT, and the protocol as security.protocol");
    const Result<Address> address = Address::parse(item);
    if (!address) return failure(Error::invalidConfig, "bootstrap.servers: {}", address.failure().message);
    into.bootstrap.push_back(*address);
  }
  if (into.bootstrap.empty())
    return failure(Error::invalidConfig, "bootstrap.servers is missing; set it to HOST:PORT,... of the source");
  return {};
}

Result<void> readSourceLogin(const PropertyMap& table, SourceSettings& into) {
  into.mechanism = propertyValue(table, "sasl.mechanism");
  into.user = propertyValue(table, "sasl.username");
  into.password = propertyValue(table, "sasl.password");
  const config::MechanismRow* mechanism = config::findMechanism(into.mechanism);
  if (mechanism == nullptr) return failure(Error::invalidConfig, "sasl.mechanism must be {}", config::listMechanisms());
  for (const config::MechanismRow& other : config::kSaslMechanisms)
    for (const auto& [key, value] : table)
      if (&other != mechanism && !other.settingsPrefix.empty() && key.starts_with(other.settingsPrefix))
        return failure(Error::invalidConfig, "{} needs sasl.mechanism={}", key, other.name);
  const bool hasNoUser = into.user.empty() && into.password.empty();
  std::string_view needed;
  switch (mechanism->credential) {
    case config::SaslCredential::password:
      if (!into.user.empty() && !into.password.empty()) return {};
      needed = "sasl.username and sasl.password";
      break;
    case config::SaslCredential::token:
      if (security::namesToken(into.token) && hasNoUser) return security::checkTokenProperties(into.token);
      needed = "sasl.oauthbearer.token.file or sasl.oauthbearer.token.endpoint.url, and no user";
      break;
    case config::SaslCredential::kerberosTicket:
      for (const auto& entry : table)
        if (entry.first.starts_with(mechanism->settingsPrefix)) into.kerberos.insert(entry);
      if (!propertyValue(table, security::kKeytabProperty).empty() && hasNoUser) return {};
      needed = "sasl.kerberos.keytab, and no user";
      break;
  }
  return failure(Error::invalidConfig, "{} needs {}", into.mechanism, needed);
}

Result<void> readSourceTable(const PropertyMap& table, SourceSettings& into) {
  const std::string protocol = config::lowerCase(table.at("security.protocol"));
  if (std::ranges::count(security::kClientProtocols, protocol) == 0)
    return failure(Error::invalidConfig, "security.protocol must be one of {}",
                   fmt::join(security::kClientProtocols, ", "));
  const bool logsIn = protocol.starts_with("sasl");
  into.usesTls = protocol.ends_with("ssl");
  into.clientId = table.at("client.id");
  for (const auto& [key, value] : table) {
    if (security::isClientTlsProperty(key))
      into.tls[key] = value;
    else if (security::isTokenProperty(key))
      into.token[key] = value;
    else if (std::ranges::count(kSourceKeys, key) == 0)
      return unknownSourceKey(key);
    if ((key.starts_with("sasl.") && !logsIn) || (into.tls.contains(key) && !into.usesTls))
      return failure(Error::invalidConfig, "{} has no effect with security.protocol={}", key, protocol);
  }
  if (Result<void> read = readBootstrap(table, into); !read) return read;
  return logsIn ? readSourceLogin(table, into) : Result<void>();
}

Failure inLinkTable(const std::string& link, const Failure& cause) {
  return failure(Error::invalidConfig, "[link.{}]: {}", link, cause.message);
}

}  // namespace

Result<SourceSettings> SourceSettings::of(const config::BrokerConfig& config, const std::string& link) {
  const auto found = config.linkTables().find(link);
  if (found == config.linkTables().end()) {
    return failure(Error::resourceNotFound,
                   "broker {} has no table [link.{}] in its configuration; add one with the source's "
                   "bootstrap.servers to each broker, and restart it",
                   config.settings().nodeId, escapeText(link));
  }
  PropertyMap table(found->second.begin(), found->second.end());
  table.try_emplace("security.protocol", "plaintext");
  table.try_emplace("client.id", "mq-link-" + link);
  SourceSettings settings;
  if (const Result<void> read = readSourceTable(table, settings); !read) return inLinkTable(link, read.failure());
  return settings;
}

Result<security::ClientTls> SourceSettings::loadTls(FileSystem& files) const try {
  return security::makeClientTls(tls, [&](const std::string& path) { return files.readFile(path, 4_MiB); });
} catch (const kj::Exception& unreadable) {
  return Failure(Error::invalidConfig, describe(unreadable));
}

Result<security::SaslClient> SourceSettings::beginLogin(FileSystem& files, const std::string& host,
                                                        security::KeptToken& kept, WallMs now) const try {
  security::ClientCredentials credentials{.user = user, .password = password, .kerberos = kerberos, .brokerHost = host};
  if (!token.empty()) {
    const auto read = [&](const std::string& path) {
      return decodeTextFile(files.readFile(path, security::kTokenFileBytesMax)).value_or("");  // refused as no token
    };
    const Result<std::string> obtained = security::obtainToken(token, read, kept, now);
    if (!obtained) return obtained.failure();
    credentials.token = *obtained;
    credentials.extensions = *security::tokenExtensions(token);
  }
  return security::SaslClient::begin(config::findMechanism(mechanism)->id, credentials);
} catch (const kj::Exception& unreadable) {
  return Failure(Error::invalidConfig, describe(unreadable));
}

Result<void> checkLinkTables(const config::BrokerConfig& config, FileSystem& files) {
  for (const auto& [link, table] : config.linkTables()) {
    const Result<SourceSettings> settings = SourceSettings::of(config, link);
    if (!settings) return settings.failure();
    if (!config.settings().roles.broker) continue;
    if (!settings->kerberos.empty())
      if (const auto keytab = checkKeytab(security::kerberosOptionsOf(settings->kerberos)); !keytab)
        return inLinkTable(link, keytab.failure());
    if (!settings->usesTls) continue;
    if (const auto tls = settings->loadTls(files); !tls) return inLinkTable(link, tls.failure());
  }
  return {};
}

}  // namespace mq::link
