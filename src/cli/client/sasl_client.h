// SaslClient: the thin client's side of one login by PLAIN, SCRAM or OAUTHBEARER.
#pragma once
#include <optional>
#include <string>

#include "cli/client/security.h"
#include "security/login/scram.h"

namespace mq::cli {

class SaslClient {
 public:
  explicit SaslClient(const Security& settings);

  const std::string& first() const { return first_; }
  // The answer to the server's message; nothing when the login is complete. Fails if the server cannot be trusted.
  Result<std::optional<std::string>> next(std::string_view message);

 private:
  std::string first_;
  std::optional<security::ScramClient> scram_;
  bool isBearer_ = false;
  bool hasAnswered_ = false;
};

}  // namespace mq::cli
