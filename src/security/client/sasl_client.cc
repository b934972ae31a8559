#include "security/client/sasl_client.h"

namespace mq::security {

SaslClient::SaslClient(std::string_view mechanism, const std::string& user, const std::string& password) {
  const ScramMechanism* scram = findScramMechanism(mechanism);
  first_ = scram != nullptr ? scram_.emplace(scram->digest, user, password).first() : plainMessage(user, password);
}

Result<std::optional<std::string>> SaslClient::next(std::string_view message) {
  using Answer = std::optional<std::string>;
  const bool isFirst = !std::exchange(hasAnswered_, true);
  if (scram_ && isFirst) {
    auto answer = scram_->answer(message);
    if (!answer) return answer.failure();
    return Answer(std::move(*answer));
  }
  if (scram_ && !scram_->trusts(message)) {
    return failure(Error::saslAuthenticationFailed,
                   "the broker's SCRAM signature is wrong, so it does not know this user");
  }
  if (isBearer_ && !isFirst) return failure(Error::saslAuthenticationFailed, "the token was rejected");
  // With OAUTHBEARER any message is an error. The broker fails the login after it is acknowledged.
  return isBearer_ && !message.empty() ? Answer(kBearerAcknowledgement) : Answer();
}

}  // namespace mq::security
