#include "security/client/sasl_client.h"

#include <memory>
#include <utility>

#include "security/client/client_kerberos.h"

namespace mq::security {
namespace {

using Answer = SaslClient::Answer;

SaslClient plainClient(const ClientCredentials& credentials) {
  return {plainMessage(credentials.user, credentials.password),
          [](std::string_view) -> Result<Answer> { return Answer(); }};
}

SaslClient scramClient(Digest digest, const ClientCredentials& credentials) {
  const auto scram = std::make_shared<ScramClient>(digest, credentials.user, credentials.password);
  auto next = [scram, hasAnswered = false](std::string_view message) mutable -> Result<Answer> {
    if (!std::exchange(hasAnswered, true)) {
      auto answer = scram->answer(message);
      if (!answer) return answer.failure();
      return Answer(std::move(*answer));
    }
    if (scram->trusts(message)) return Answer();
    return failure(Error::saslAuthenticationFailed,
                   "the broker's SCRAM signature is wrong, so it does not know this user");
  };
  return {scram->first(), std::move(next)};
}

// Any message of the broker is an error. It fails the login after that is acknowledged.
SaslClient bearerClient(const ClientCredentials& credentials) {
  auto next = [hasAnswered = false](std::string_view message) mutable -> Result<Answer> {
    if (std::exchange(hasAnswered, true)) return failure(Error::saslAuthenticationFailed, "the token was rejected");
    return message.empty() ? Answer() : Answer(kBearerAcknowledgement);
  };
  return {bearerMessage(credentials.token, credentials.extensions), next};
}

}  // namespace

Result<SaslClient> SaslClient::begin(config::SaslMechanism mechanism, const ClientCredentials& credentials) {
  switch (mechanism) {
    case config::SaslMechanism::plain: return plainClient(credentials);
    case config::SaslMechanism::scramSha256: return scramClient(Digest::sha256, credentials);
    case config::SaslMechanism::scramSha512: return scramClient(Digest::sha512, credentials);
    case config::SaslMechanism::oauthBearer: return bearerClient(credentials);
    case config::SaslMechanism::gssapi: return gssapiClient(credentials);
  }
  std::unreachable();
}

}  // namespace mq::security
