#include "security/login/sasl_exchange.h"

#include <algorithm>

#include "base/escape.h"
#include "security/login/gssapi.h"
#include "security/login/sasl_messages.h"

namespace mq::security {

namespace {

SaslExchange::Step refusedStep(std::string reason, std::string detail = {}) {
  return {.verdict = std::unexpected(Refusal{std::move(reason), std::move(detail)})};
}

// The error of RFC 7628. RFC 6750 allows only printable ASCII without '"' and '\' in the description.
std::string bearerError(std::string reason) {
  std::ranges::replace_if(reason, [](char c) { return c < ' ' || c > '~' || c == '"' || c == '\\'; }, '?');
  return fmt::format(R"({{"status":"invalid_token","error_description":"{}"}})", reason);
}

}  // namespace

Co<SaslExchange::Step> SaslExchange::step(std::string message) {
  Step step;
  switch (mechanism_) {
    case config::SaslMechanism::plain: step = co_await plain(message); break;
    case config::SaslMechanism::scramSha256:
    case config::SaslMechanism::scramSha512: step = co_await scram(message); break;
    case config::SaslMechanism::oauthBearer: step = co_await bearer(message); break;
    case config::SaslMechanism::gssapi: step = co_await gssapi(message); break;
  }
  if (!step.verdict) co_return step;

  if (*step.verdict && !authorizationId_.empty() && authorizationId_ != (*step.verdict)->user) {
    claimedUser_ = (*step.verdict)->user;
    step = refusedStep(fmt::format("a user cannot act as {}", quoteShort(authorizationId_)));
  }
  if (mechanism_ == config::SaslMechanism::oauthBearer && !*step.verdict)
    step.reply = bearerError(step.verdict->error().reason);
  co_return step;
}

Co<SaslExchange::Step> SaslExchange::plain(std::string_view message) {
  auto plain = parsePlain(message);
  if (!plain) co_return refusedStep(plain.failure().message);
  claimedUser_ = plain->user;
  // A plugin may give the user another name, so naming oneself is not compared with the result.
  if (plain->authorizationId != plain->user) authorizationId_ = plain->authorizationId;
  co_return Step{.verdict = co_await checker_.checkPassword(shard_, origin_, plain->user, std::move(plain->password))};
}

Co<SaslExchange::Step> SaslExchange::bearer(std::string_view message) {
  auto bearer = parseBearer(message);
  if (!bearer) co_return refusedStep(bearer.failure().message);
  authorizationId_ = bearer->authorizationId;
  co_return Step{.verdict = co_await checker_.checkToken(shard_, origin_, std::move(bearer->token), authorizationId_)};
}

Co<SaslExchange::Step> SaslExchange::gssapi(std::string_view message) {
  if (!gssapi_) gssapi_ = std::make_shared<GssapiServer>(origin_.settings);
  auto job = [weak = std::weak_ptr(gssapi_), token = std::string(message)] {
    const std::shared_ptr<GssapiServer> server = weak.lock();  // null: the client has gone
    return server ? server->step(token) : Step();
  };
  Step step = co_await shard_.run(Pool::login, std::move(job));
  claimedUser_ = gssapi_->principal();
  if (const std::string error = gssapi_->replayFileError(); step.verdict && !error.empty())
    shard_.log().warning("replay-cache-failed",
                         "cannot write .kerberos-replays in data.dir ({}); after a restart, the broker would not "
                         "notice a replay of this login",
                         error);
  co_return step;
}

Co<SaslExchange::Step> SaslExchange::scram(std::string_view message) {
  if (scram_) co_return finishScram(message);
  const ScramMechanism mechanism = *findScramMechanism(config::nameOf(mechanism_));
  auto server = ScramServer::begin(mechanism.digest, message);
  if (!server) co_return refusedStep(server.failure().message);
  claimedUser_ = server->user();
  authorizationId_ = server->authorizationId();
  StoredCredential stored = co_await checker_.scramCredential(shard_, claimedUser_, mechanism);
  scramMismatch_ = stored.mismatch();
  scram_ = std::move(*server);
  co_return Step{.reply = scram_->challenge(std::move(stored.credential), secretText())};
}

SaslExchange::Step SaslExchange::finishScram(std::string_view message) {
  const auto reply = scram_->finish(message);
  if (!reply) return refusedStep(reply.failure().message);
  if (!*reply) return refusedStep(kInvalidCredentials, scramMismatch_);
  return {**reply, Identity{claimedUser_}};
}

}  // namespace mq::security
