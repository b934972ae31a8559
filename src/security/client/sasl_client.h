// SaslClient: a client's side of one login by PLAIN, SCRAM or OAUTHBEARER.
#pragma once
#include <optional>
#include <string>

#include "security/login/sasl_messages.h"
#include "security/login/scram.h"

namespace mq::security {

class SaslClient {
 public:
  SaslClient(std::string_view mechanism, const std::string& user, const std::string& password);
  SaslClient(const std::string& token, const BearerExtensions& extensions)
      : first_(bearerMessage(token, extensions)), isBearer_(true) {}

  const std::string& first() const { return first_; }
  // The answer to the server's message; nothing when the login is complete. Fails if the server cannot be trusted.
  Result<std::optional<std::string>> next(std::string_view message);

 private:
  std::string first_;
  std::optional<ScramClient> scram_;
  bool isBearer_ = false;
  bool hasAnswered_ = false;
};

}  // namespace mq::security
