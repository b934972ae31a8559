// What the rest of config/ needs of the security settings: their rows, their prefixes and the checks between them.
#pragma once
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "config/broker_settings.h"

namespace mq::config {

inline constexpr std::string_view kListenerPrefix = "listener.name.";
inline constexpr std::string_view kPeerPrefix = "peer.";
inline constexpr std::string_view kHttpPrefix = "http.";

std::span<const Setting> httpApiRows();
std::span<const Setting> portRows();
std::span<const Setting> tlsRows();
std::span<const Setting> saslRows();
std::span<const Setting> accessRows();

// A TLS or SASL setting for one port, such as listener.name.external.ssl.client.auth.
struct PrefixedName {
  const Setting* row = nullptr;
  std::string prefix;    // in lower case, with the final dot
  std::string listener;  // as in the prefix; empty for peer. and http.

  std::string whole() const { return prefix + std::string(row->name); }
  // As in Kafka, the key files of a client listener can be replaced while the broker runs.
  bool isLive() const;
  // Of listener.name.NAME.MECHANISM.connections.max.reauth.ms, if NAME is that listener.
  std::optional<SaslMechanism> mechanismOn(std::string_view name) const;
};
std::optional<PrefixedName> splitPrefix(std::string_view name);
// LISTENER_NAME_EXTERNAL_SSL_CLIENT_AUTH gives listener.name.external.ssl.client.auth.
std::optional<std::string> prefixedNameOfVariable(std::string_view variable);
// Listener names match in any case. An environment variable cannot contain '.' or '-', so '_' matches those too.
bool isSameListener(std::string_view a, std::string_view b);
std::optional<SecurityProtocol> protocolNamed(std::string_view name);

struct SecurityReview {
  std::vector<std::string> problems;  // they stop the start
  std::vector<std::string> notices;
};
SecurityReview reviewSecurity(const BrokerSettings& settings);

}  // namespace mq::config
