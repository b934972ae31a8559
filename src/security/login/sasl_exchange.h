// SaslExchange: the server's side of one SASL login, from the client's first message to the verdict. It knows the
// mechanisms and nothing of Kafka's requests.
#pragma once
#include <optional>
#include <string>

#include "security/login/credential_checker.h"

namespace mq::security {

class GssapiServer;

class SaslExchange {
 public:
  using Step = SaslStep;

  SaslExchange(Shard& shard, CredentialChecker& checker, LoginOrigin origin, config::SaslMechanism mechanism)
      : shard_(shard), checker_(checker), origin_(std::move(origin)), mechanism_(mechanism) {}

  // One step at a time, and none after a verdict.
  Co<Step> step(std::string message);
  const std::string& claimedUser() const { return claimedUser_; }  // empty if the client has named none

 private:
  Co<Step> plain(std::string_view message);
  Co<Step> bearer(std::string_view message);
  Co<Step> gssapi(std::string_view message);
  Co<Step> scram(std::string_view message);
  Step finishScram(std::string_view message);

  Shard& shard_;
  CredentialChecker& checker_;
  const LoginOrigin origin_;
  const config::SaslMechanism mechanism_;
  std::string claimedUser_, authorizationId_;
  std::optional<ScramServer> scram_;
  std::string scramMismatch_;
  std::shared_ptr<GssapiServer> gssapi_;
};

}  // namespace mq::security
