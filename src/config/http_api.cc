#include "config/http_api.h"

#include <arpa/inet.h>

namespace mq::config {

bool isLoopback(const std::string& host) {
  in_addr v4{};
  if (inet_pton(AF_INET, host.c_str(), &v4) == 1) return ntohl(v4.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
  in6_addr v6{};
  if (inet_pton(AF_INET6, host.c_str(), &v6) == 1) return IN6_IS_ADDR_LOOPBACK(&v6);
  return host == "localhost";
}

bool needsLogin(const ListenerSecurity& listener) { return listener.usesSasl() || listener.requiresCertificate(); }

ApiLogins apiLoginsOf(const BrokerSettings& settings) {
  const ClientAuth certificates = settings.security.httpTls ? settings.security.http().clientAuth : ClientAuth::none;
  ApiLogins logins;
  for (const Endpoint& endpoint : settings.listeners) {
    ListenerSecurity listener = settings.security.listener(endpoint.listenerName());
    if (needsLogin(listener) && !logins.isRequired()) logins.requiredBy = listener.name;
    // Beside SASL, a certificate names no user.
    if (listener.protocol == SecurityProtocol::ssl && listener.tls.clientAuth != ClientAuth::none)
      logins.certificateListeners.push_back(listener.name);
    // A secret that this listener accepts only together with a certificate is not enough for the API either.
    if (!listener.usesSasl() || (listener.requiresCertificate() && certificates != ClientAuth::required)) continue;
    SaslSettings& sasl = listener.sasl;
    if (!logins.tokens && sasl.takes(SaslCredential::token)) logins.tokens = listener;
    if (!sasl.receives(SaslCredential::password)) sasl.plugin.clear();  // the plugin checks no SCRAM login
    if (!logins.passwords && sasl.takes(SaslCredential::password)) logins.passwords = std::move(listener);
  }
  logins.acceptsCertificates =
      certificates != ClientAuth::none && (!logins.isRequired() || !logins.certificateListeners.empty());
  return logins;
}

}  // namespace mq::config
