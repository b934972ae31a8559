// MetricsGuard: the login that http.metrics.login.required puts before /metrics and /readyz?verbose.
//
// A broker takes the logins of the API, and the user needs Describe on the cluster. A node that is only a controller
// checks no passwords and no ACLs, so it takes any client certificate for which its HTTP port names a user.
#pragma once
#include <optional>

#include "http/logins.h"
#include "http/server.h"

namespace mq::http {

class MetricsGuard {
 public:
  // The arguments outlive it.
  MetricsGuard(const config::BrokerSettings& settings, const Providers& providers)
      : isBroker_(settings.roles.broker), providers_(providers), logins_(settings) {}

  Co<std::optional<Answer>> refusal(Exchange& exchange) const;  // none: the client may see the page

 private:
  Co<OrProblem<void>> check(Exchange& exchange) const;

  const bool isBroker_;
  const Providers& providers_;
  const Logins logins_;
};

}  // namespace mq::http
