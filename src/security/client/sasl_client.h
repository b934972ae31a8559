// SaslClient: a client's side of one login, by any mechanism.
#pragma once
#include <functional>
#include <optional>
#include <string>

#include "config/sasl_mechanisms.h"
#include "security/client/properties.h"
#include "security/login/sasl_messages.h"
#include "security/login/scram.h"

namespace mq::security {

// Each mechanism reads its own part.
struct ClientCredentials {
  std::string user, password;
  std::string token = {};
  BearerExtensions extensions = {};
  PropertyMap kerberos = {};
  std::string brokerHost = {};
};

struct SaslClient {
  using Answer = std::optional<std::string>;

  // It may block.
  static Result<SaslClient> begin(config::SaslMechanism mechanism, const ClientCredentials& credentials);

  std::string first;
  // The answer to the server's message; nothing when the login is complete. Fails if the server cannot be trusted.
  std::function<Result<Answer>(std::string_view message)> next;
  std::function<void()> afterRefusal = nullptr;  // if set, it prepares the next login; it may block
};

}  // namespace mq::security
