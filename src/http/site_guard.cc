#include "http/site_guard.h"

#include "base/escape.h"
#include "config/text.h"
#include "runtime/certificates.h"

namespace mq::http {
namespace {

// The host of HOST[:PORT], without the brackets of an IPv6 address. Empty if the text has another form.
std::string hostOfAuthority(const std::string& authority) {
  const bool hasPort = authority.contains(':') && !authority.ends_with(']');
  const Result<Address> address = Address::parse(hasPort ? authority : authority + ":80");
  return address ? address->host : "";
}

std::unexpected<Problem> forbidden(std::string_view header, std::string_view value, std::string hint) {
  return std::unexpected(
      Problem(403, failure(Error::invalidRequest, "The {} {} is foreign to this broker.", header, quoteShort(value)),
              std::move(hint)));
}

}  // namespace

SiteGuard::SiteGuard(const config::BrokerSettings& settings) : hosts_{"localhost"} {
  for (const auto* endpoints : {&settings.httpListen, &settings.listeners, &settings.advertised})
    for (const config::Endpoint& endpoint : *endpoints) hosts_.insert(config::lowerCase(endpoint.address.host));
  for (const std::string& host : settings.security.httpApi.hosts.items) hosts_.insert(config::lowerCase(host));
  for (const std::string& origin : settings.security.httpApi.origins.items) origins_.insert(config::lowerCase(origin));
}

OrProblem<void> SiteGuard::check(const Request& request) const {
  const std::string authority = config::lowerCase(request.header("host"));
  const std::string host = hostOfAuthority(authority);
  // Nobody can point an IP address somewhere else.
  if (!isIpAddress(host) && !hosts_.contains(host))
    return forbidden("Host", authority, "Use the broker's IP address, or add the name to http.api.allowed.hosts.");

  // The scheme may differ from that of the port, because a proxy may end TLS.
  const std::string origin = config::lowerCase(request.header("origin"));
  if (origin.empty() || origin == "http://" + authority || origin == "https://" + authority ||
      origins_.contains(origin))
    return {};
  return forbidden("Origin", origin, "If a proxy serves the console there, add it to http.api.allowed.origins.");
}

}  // namespace mq::http
