#include "config/kafka_security.h"

#include <algorithm>

#include "base/text_file.h"
#include "config/http_api.h"
#include "config/java_security_keys.h"
#include "config/names.h"
#include "config/security_names.h"

namespace mq::config {
namespace {

// Keys that configure encryption, authentication, authorization or an access policy. One that mq does not have stops
// the start.
constexpr std::string_view kSecurityPrefixes[] = {"ssl.",
                                                  "sasl.",
                                                  "security.",
                                                  "authorizer.",
                                                  "super.users",
                                                  "allow.everyone.if.no.acl.found",
                                                  "principal.builder.",
                                                  "delegation.token.",
                                                  "create.topic.policy.",
                                                  "alter.config.policy.",
                                                  "connections.max.reauth.ms",
                                                  "max.connections.per.ip.overrides",
                                                  "config.providers"};
// Values of such keys, in lower case, that ask for nothing.
constexpr std::pair<std::string_view, std::string_view> kSecurityOff[] = {
    {"security.inter.broker.protocol", "plaintext"},
    {"security.protocol", "plaintext"},
    {"ssl.client.auth", "none"},
    {"connections.max.reauth.ms", "0"},
    {"ssl.endpoint.identification.algorithm", "https"},
};

// Keys for the details of Kerberos, and for the logins of Kafka's brokers to each other.
constexpr std::string_view kBrokerLoginPrefixes[] = {"sasl.client.",
                                                     "sasl.kerberos.",
                                                     "sasl.login.",
                                                     "sasl.mechanism.",
                                                     "sasl.oauthbearer.assertion.",
                                                     "sasl.oauthbearer.client.",
                                                     "sasl.oauthbearer.jwt.retriever.",
                                                     "sasl.oauthbearer.scope",
                                                     "sasl.oauthbearer.token."};

// Whether a key only selects a Java class for something that mq has built in, or says how brokers log in to each other.
bool isJavaLoginDetail(std::string_view key, std::string_view value) {
  if (key.ends_with("sasl.jaas.config")) {
    return value.contains(".ScramLoginModule") ||
           (value.contains(".OAuthBearerLoginModule") && !value.contains("unsecured"));
  }
  return isJavaSecurityDetail(key, value) ||
         std::ranges::any_of(kBrokerLoginPrefixes, [&](std::string_view prefix) { return key.starts_with(prefix); });
}

// Kafka ignores a misspelling of these, which leaves a broker open.
constexpr std::string_view kKeysThatCloseABroker[] = {"authorizer.class.name", "listener.security.protocol.map",
                                                      "sasl.enabled.mechanisms", "ssl.client.auth", "super.users"};
constexpr std::string_view kProtocolMapKey = "listener.security.protocol.map";
constexpr std::string_view kBitnamiUsersKey = "client.users";
// They say how a client connects, and often come from a file of variables that clients and brokers share.
constexpr std::string_view kClientLoginKeys[] = {"security.protocol", "sasl.mechanism", "sasl.mechanisms",
                                                 "sasl.username", "sasl.password"};

// The key that was meant by one in capitals, with other separators, with a variable's prefix or with a typo.
std::string usualSpelling(std::string_view given) {
  constexpr size_t kTyposMax = 2;
  std::string key = lowerCase(given);
  if (key.starts_with(kListenerPrefix)) return key;  // the name of a listener may have any separator
  std::ranges::replace_if(key, [](char c) { return c == '_' || c == '-'; }, '.');
  for (const std::string_view prefix : {"kafka.", "cfg."})
    if (key.starts_with(prefix)) key.erase(0, prefix.size());
  for (const std::string_view known : kKeysThatCloseABroker)
    if (key.size() <= known.size() + kTyposMax && editDistance(key, known) <= kTyposMax) return std::string(known);
  return key;
}

bool mentionsSecurity(std::string_view text) {
  const std::string lower = lowerCase(text);
  return lower.contains("ssl") || lower.contains("sasl");
}

bool isSecureProtocol(std::string_view name) {
  return protocolNamed(trimBlanks(name)).value_or(SecurityProtocol::plaintext) != SecurityProtocol::plaintext;
}

bool mapAsksForSecurity(std::string_view map) {
  return std::ranges::any_of(listItems(map), [](std::string_view item) {
    const size_t colon = item.rfind(':');
    return securesAnotherName(item.substr(0, colon), item.substr(colon + 1));
  });
}

std::vector<ListenerSecurity> clientListenersOf(const BrokerSettings& settings) {
  std::vector<ListenerSecurity> listeners;
  for (const Endpoint& endpoint : settings.listeners)
    if (settings.roles.broker) listeners.push_back(settings.security.listener(endpoint.listenerName()));
  return listeners;
}

bool isSecureListener(const ListenerSecurity& listener) { return listener.protocol != SecurityProtocol::plaintext; }

bool isJaasKeyOf(std::string_view key, std::string_view listener) {
  return std::ranges::any_of(kSaslMechanisms, [&](const MechanismRow& mechanism) {
    return isSameListener(key, fmt::format("{}{}.{}.sasl.jaas.config", kListenerPrefix, listener, mechanism.name));
  });
}

// The rest of the sentence that refuses the demand; empty if it is met.
std::string whyUnmet(const SecurityDemand& demand, const BrokerSettings& settings) {
  if (demand.needs == SecurityDemand::Needs::securePeers && !settings.controllers.empty()) {
    if (settings.security.peerTls != PeerTls::off) return "";
    return fmt::format("mq nodes authenticate each other with certificates; {}", kPeerTlsAdvice);
  }
  if (!settings.roles.broker || demand.needs == SecurityDemand::Needs::nothing) return "";
  const std::vector<ListenerSecurity> listeners = clientListenersOf(settings);
  const auto lacks = [](std::string_view what) {
    return fmt::format("{}; remove it, or secure the listener in {}", what, kProtocolMapKey);
  };
  if (demand.needs != SecurityDemand::Needs::login)
    return std::ranges::any_of(listeners, isSecureListener) ? "" : lacks("every listener for clients is PLAINTEXT");
  for (const ListenerSecurity& listener : listeners)
    if (isJaasKeyOf(demand.key, listener.name) && !listener.usesSasl())
      return lacks(fmt::format("listener {} does not use SASL", listener.name));
  return std::ranges::any_of(listeners, &ListenerSecurity::usesSasl) ? "" : lacks("no listener uses SASL");
}

// Whether a JAAS setting has "user_" outside the values of its options.
bool listsUsers(std::string_view jaas) {
  constexpr std::string_view kBlanks = " \t\r\n";
  for (size_t at = 0; at < jaas.size(); ++at) {
    if (jaas.substr(at).starts_with("user_")) return true;
    if (jaas[at] != '=') continue;
    const size_t value = jaas.find_first_not_of(kBlanks, at + 1);
    if (value == jaas.npos) break;
    const std::string_view ends = jaas[value] == '"' || jaas[value] == '\'' ? jaas.substr(value, 1) : kBlanks;
    for (at = value + 1; at < jaas.size() && !ends.contains(jaas[at]);) at += jaas[at] == '\\' ? 2 : 1;
  }
  return false;
}

// `key` is in the usual spelling.
bool asksBrokerForLogins(std::string_view key, std::string_view value) {
  if (key == "listeners" || key == "advertised.listeners") {
    return std::ranges::any_of(listItems(value),
                               [](std::string_view item) { return isSecureProtocol(item.substr(0, item.find(':'))); });
  }
  if (key.ends_with("sasl.jaas.config"))
    return !value.empty() && (key.starts_with(kListenerPrefix) || listsUsers(value));
  if (key == "sasl.enabled.mechanisms" && value == "GSSAPI") return false;  // Kafka's default
  return asksForSecurity(key, value) && (key.starts_with(kListenerPrefix) || key == "security.inter.broker.protocol" ||
                                         key == kBitnamiUsersKey || std::ranges::count(kKeysThatCloseABroker, key) > 0);
}

bool isEnforcedAnyway(const KafkaVariable& unread, const BrokerSettings& settings) {
  const std::string key = usualSpelling(unread.key);
  if (key.starts_with("authorizer.") || key == "super.users")
    return unread.value.empty() || settings.security.hasAuthorizer();
  if (key.ends_with(".policy.class.name")) return !asksForSecurity(key, unread.value);
  return !asksBrokerForLogins(key, unread.value) || std::ranges::all_of(clientListenersOf(settings), needsLogin);
}

}  // namespace

bool asksForSecurity(std::string_view given, std::string_view value) {
  const std::string spelling = usualSpelling(given);
  std::string_view key = spelling;
  if (key == kProtocolMapKey) return mapAsksForSecurity(value);
  if (key.starts_with(kListenerPrefix)) {  // listener.name.NAME.KEY, or listener.name.NAME.MECHANISM.sasl.KEY
    const size_t nameEnd = key.find('.', kListenerPrefix.size());
    size_t start = nameEnd;  // in a variable, the name's own underscores have become dots
    for (const std::string_view prefix : kSecurityPrefixes)
      if (const size_t at = key.rfind(fmt::format(".{}", prefix)); at != key.npos) start = std::max(start, at);
    key.remove_prefix(start + 1);
  }
  if (value.empty() || isJavaLoginDetail(key, value)) return false;
  for (auto [name, off] : kSecurityOff) {
    if (key == name && lowerCase(value) == off) return false;
  }
  return key == kBitnamiUsersKey ||
         std::ranges::any_of(kSecurityPrefixes, [&](std::string_view prefix) { return key.starts_with(prefix); });
}

bool securesAnotherName(std::string_view name, std::string_view protocol) {
  return mentionsSecurity(protocol) &&
         !(isSecureProtocol(protocol) && isSameListener(trimBlanks(name), trimBlanks(protocol)));
}

std::optional<SecurityDemand::Needs> needsOfKey(std::string_view key, std::string_view value) {
  using enum SecurityDemand::Needs;
  if (value.empty()) return std::nullopt;
  if (key.ends_with("sasl.jaas.config")) {
    const bool isOfListener = key.starts_with(kListenerPrefix) && isJavaLoginDetail(key, value);
    if (value.contains(".Krb5LoginModule")) return nothing;  // if it is unused, the start warns
    return isOfListener || value.contains(".PlainLoginModule") ? std::optional(login) : std::nullopt;
  }
  if (!asksForSecurity(key, value)) return std::nullopt;
  if (key == kBitnamiUsersKey) return login;
  if (key == "security.inter.broker.protocol") return securePeers;
  return std::ranges::count(kClientLoginKeys, key) > 0 ? std::optional(secureListener) : std::nullopt;
}

std::vector<Problem> unmetDemands(std::span<const SecurityDemand> demands, const BrokerSettings& settings) {
  std::vector<Problem> problems;
  for (const SecurityDemand& demand : demands) {
    const auto& [where, text, line] = demand.subject;
    if (const std::string why = whyUnmet(demand, settings); !why.empty())
      problems.push_back({where, fmt::format("{}, but {}", text, why), line});
  }
  return problems;
}

bool lacksPeerCertificates(const BrokerSettings& settings) {
  const std::vector<ListenerSecurity> listeners = clientListenersOf(settings);
  const TlsSettings peer = settings.security.peer();
  const auto sharesAuthority = [&](const ListenerSecurity& listener) {
    return listener.usesTls() && listener.tls.clientAuth != ClientAuth::none &&
           listener.tls.truststoreLocation == peer.truststoreLocation &&
           listener.tls.truststoreCertificates == peer.truststoreCertificates;
  };
  return std::ranges::any_of(listeners, isSecureListener) &&
         (settings.security.peerTls == PeerTls::off || !peer.hasKeystore() || !peer.hasTruststore() ||
          std::ranges::any_of(listeners, sharesAuthority));
}

std::vector<std::string> unenforcedSecurity(std::span<const KafkaVariable> unread, const BrokerSettings& settings) {
  std::vector<std::string> names;
  for (const KafkaVariable& variable : unread)
    if (!isEnforcedAnyway(variable, settings)) names.push_back(quoted(variable.name));
  return names;
}

}  // namespace mq::config
