// How clients of the HTTP API log in. That follows from the Kafka listeners, so the API is never more open than they
// are.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "config/broker_settings.h"

namespace mq::config {

bool isLoopback(const std::string& host);  // "localhost", or a numeric loopback address
bool needsLogin(const ListenerSecurity& listener);

struct ApiLogins {
  std::string requiredBy;  // the first listener that needs a login; empty: the API needs none
  // The first listener that checks passwords, and the first that checks tokens. The API checks them in the same way.
  std::optional<ListenerSecurity> passwords, tokens;
  bool acceptsCertificates = false;
  // The listeners on which a certificate is a login. The first that accepts one names its user. None: the port does.
  std::vector<std::string> certificateListeners;

  bool isRequired() const { return !requiredBy.empty(); }
};

ApiLogins apiLoginsOf(const BrokerSettings& settings);

}  // namespace mq::config
