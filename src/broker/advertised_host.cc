#include "broker/advertised_host.h"

#include <algorithm>

#include "config/http_api.h"
#include "config/names.h"
#include "runtime/certificates.h"
#include "runtime/kerberos.h"

namespace mq::broker {
namespace {

bool hasKerberosKey(const config::SaslSettings& sasl, const std::string& host) {
  if (!sasl.kerberosPrincipal.empty()) return (sasl.kerberosPrincipal + "@").contains("/" + host + "@");
  const std::string service = sasl.kerberosService.empty() ? "kafka" : sasl.kerberosService;
  return checkKeytab({.keytab = sasl.kerberosKeytab, .principal = service + "/" + host}).has_value();
}

}  // namespace

std::string hostToAdvertise(const std::string& bound, const config::ListenerSecurity& listener, const TlsContext* tls,
                            std::vector<std::string> (*namesOfMachine)()) {
  const bool hasKerberos = listener.usesSasl() && listener.sasl.enables(config::SaslMechanism::gssapi);
  if (tls == nullptr && !hasKerberos) return "";
  X509* certificate = tls != nullptr ? tls->certificates().chain.front().get() : nullptr;
  const auto isCertified = [&](const std::string& name) {
    return certificate == nullptr || isForHost(*certificate, name);
  };
  std::vector<std::string> addresses;
  if (certificate != nullptr) std::ranges::copy_if(hostsOf(*certificate), std::back_inserter(addresses), isIpAddress);
  if (!config::isWildcard(bound)) return !isIpAddress(bound) && (addresses.empty() || isCertified(bound)) ? bound : "";

  const bool needsName = certificate != nullptr && std::ranges::all_of(addresses, config::isLoopback);
  if (!needsName && !hasKerberos) return "";
  for (const std::string& name : namesOfMachine())
    if (!config::isLoopback(name) && isCertified(name) && (needsName || hasKerberosKey(listener.sasl, name)))
      return name;
  return "";
}

}  // namespace mq::broker
