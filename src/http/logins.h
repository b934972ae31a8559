// Logins: who sent a request. Passwords, tokens and certificates are checked as on the Kafka port (config/http_api.h).
#pragma once
#include <optional>

#include "api/service.h"
#include "config/http_api.h"
#include "http/problem.h"
#include "security/identity.h"

namespace mq::http {

struct Caller {
  security::Principal principal;
  bool isAdmitted = true;            // false: a login is needed, and the request has none
  std::optional<Duration> lifetime;  // of the login; a stream ends with it
  security::Identity identity;       // of a password or a token
};

// The failure with which the caller's stream ends: its login has expired, or its user was deleted or got a new
// password.
Co<Result<api::Json>> whenLoginEnds(api::Service& service, Caller caller);

class Logins {
 public:
  explicit Logins(const config::BrokerSettings& settings) : rules_(config::apiLoginsOf(settings)) {}

  // Refused credentials are audited, and the result is delayed.
  Co<OrProblem<Caller>> identify(api::Service& service, Exchange& exchange) const;
  Problem missingLogin() const;
  std::string challenge(const Request& request) const;  // the WWW-Authenticate header of a 401

 private:
  const config::ApiLogins rules_;
};

}  // namespace mq::http
