#include "link/source_settings.h"

#include <algorithm>

#include "base/escape.h"
#include "base/text_file.h"
#include "config/text.h"
#include "runtime/tasks.h"
#include "security/client/client_token.h"

namespace mq::link {
namespace {

using security::PropertyMap;
using security::propertyValue;

constexpr std::string_view kSourceKeys[] = {"bootstrap.servers", "client.id",     "security.protocol",
                                            "sasl.mechanism",    "sasl.username", "sasl.password"};

Failure unknownSourceKey(const std::string& key) {
  const std::string meant = key == "sasl.jaas.config"          ? "sasl.username and sasl.password"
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
  if (into.mechanism == "OAUTHBEARER") {
    if (security::namesToken(into.token) && into.user.empty() && into.password.empty())
      return security::checkTokenProperties(into.token);
    return failure(Error::invalidConfig,
                   "OAUTHBEARER needs sasl.oauthbearer.token.file or sasl.oauthbearer.token.endpoint.url, and no user");
  }
  if (!security::isPasswordMechanism(into.mechanism))
    return failure(Error::invalidConfig, "sasl.mechanism must be PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER");
  if (!into.token.empty())
    return failure(Error::invalidConfig, "{} needs sasl.mechanism=OAUTHBEARER", into.token.begin()->first);
  if (into.user.empty() || into.password.empty())
    return failure(Error::invalidConfig, "{} needs sasl.username and sasl.password", into.mechanism);
  return {};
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

Result<security::SaslClient> SourceSettings::beginLogin(FileSystem& files) const try {
  if (token.empty()) return security::SaslClient(mechanism, user, password);
  const Result<std::string> obtained = security::obtainToken(token, [&](const std::string& path) {
    return decodeTextFile(files.readFile(path, security::kTokenFileBytesMax)).value_or("");  // refused as no token
  });
  if (!obtained) return obtained.failure();
  return security::SaslClient(*obtained, *security::tokenExtensions(token));
} catch (const kj::Exception& unreadable) {
  return Failure(Error::invalidConfig, describe(unreadable));
}

Result<void> checkLinkTables(const config::BrokerConfig& config, FileSystem& files) {
  for (const auto& [link, table] : config.linkTables()) {
    const Result<SourceSettings> settings = SourceSettings::of(config, link);
    if (!settings) return settings.failure();
    if (!settings->usesTls || !config.settings().roles.broker) continue;
    if (const auto tls = settings->loadTls(files); !tls) return inLinkTable(link, tls.failure());
  }
  return {};
}

}  // namespace mq::link
