#include "cli/client/sasl_client.h"

#include "security/login/sasl_messages.h"

namespace mq::cli {

SaslClient::SaslClient(const Security& settings) : isBearer_(settings.usesToken()) {
  if (isBearer_) {
    first_ = security::bearerMessage(settings.token.token(), settings.token.extensions());
  } else if (const security::ScramMechanism* mechanism = security::findScramMechanism(settings.mechanism)) {
    first_ = scram_.emplace(mechanism->digest, settings.user, settings.password.value_or("")).first();
  } else {
    first_ = security::plainMessage(settings.user, settings.password.value_or(""));
  }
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
  return isBearer_ && !message.empty() ? Answer(security::kBearerAcknowledgement) : Answer();
}

}  // namespace mq::cli
