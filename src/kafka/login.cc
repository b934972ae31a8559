#include "kafka/login.h"

#include <algorithm>

#include "base/escape.h"
#include "base/saturating.h"
#include "kafka/server.h"
#include "security/login/sasl_exchange.h"
#include "security/quota/client_quotas.h"
#include "wire/api.h"
#include "wire/sasl_authenticate_request.h"
#include "wire/sasl_handshake_request.h"

namespace mq::kafka {

namespace {

constexpr Duration kLoginLifetimeMax = 10 * 365 * 24h;

}  // namespace

Login::Login(Server& server, Session& session)
    : server_(server),
      session_(session),
      state_(session.listener.security.usesSasl() ? State::anonymous : State::open) {}

Login::~Login() = default;

bool Login::takesBareTicket() const {
  return state_ == State::anonymous && session_.listener.security.sasl.enables(config::SaslMechanism::gssapi);
}

bool Login::isLoginStep(const Api& api) const {
  const bool isHandshake = api.key == wire::SaslHandshakeRequest::kApiKey;
  switch (state_) {
    case State::anonymous: return isHandshake || api.key == wire::kApiVersionsKey;
    case State::exchanging:  // ApiVersions ends the login with an error
      return api.key == wire::SaslAuthenticateRequest::kApiKey || api.key == wire::kApiVersionsKey;
    case State::refusing: return api.key == wire::SaslAuthenticateRequest::kApiKey;
    case State::open: return isHandshake;
    case State::failed: return false;
  }
  return false;
}

void Login::refuse(const Api& api) {
  if (isOpen()) server_.metrics().loginsExpired.add();
  fail(isOpen() ? fmt::format("the login has expired, and the client sent {} instead of logging in again", api.name)
                : fmt::format("the client sent {} without logging in; it needs security.protocol={}", api.name,
                              config::nameOf(session_.listener.security.protocol)));
}

void Login::fail(std::string_view reason) {
  const State before = std::exchange(state_, State::failed);
  if (before == State::failed || before == State::refusing) return;
  if (before != State::open) server_.metrics().loginFailures.add();
  security::Principal claimed = session_.principal;
  if (!hasLoggedIn_ && exchange_ && !exchange_->claimedUser().empty()) claimed.setUser(exchange_->claimedUser());
  server_.audit().loginFailed(claimed, session_.listener.name, mechanism_ ? config::nameOf(*mechanism_) : "SASL",
                              reason);
}

Error Login::handshake(std::string_view name, bool isBare) {
  if (isOpen() && (expires_ == Instant::max() || isBare)) return Error::illegalSaslState;
  const config::SaslSettings& settings = session_.listener.security.sasl;
  const auto found = std::ranges::find(settings.mechanisms, name, [](auto each) { return config::nameOf(each); });
  state_ = State::exchanging;
  if (found == settings.mechanisms.end() || server_.credentials() == nullptr) {
    fail(fmt::format("the mechanism {} is not in sasl.enabled.mechanisms", quoteShort(name, 30)));
    return Error::unsupportedSaslMechanism;
  }
  if (mechanism_ && mechanism_ != *found) {
    fail(fmt::format("the client tried to re-authenticate with another mechanism, {}", name));
    return Error::illegalSaslState;
  }
  mechanism_ = *found;
  isBare_ = isBare;
  exchange_ = std::make_unique<security::SaslExchange>(
      server_.shard(), *server_.credentials(),
      security::LoginOrigin{session_.listener.name, session_.principal.host, settings}, *found);
  return Error::none;
}

Co<Login::Reply> Login::authenticate(std::string message) {
  if (isOpen()) co_return Reply{Error::illegalSaslState, "no login is under way on this connection"};
  if (state_ == State::refusing) {
    state_ = State::failed;
    co_return failure();
  }
  // The check of a client that has gone is withdrawn.
  auto abandoned = session_.leaving.addBranch().then([] {
    return security::SaslExchange::Step{
        .verdict = std::unexpected(security::Refusal{.reason = "the connection closed first", .isUnchecked = true})};
  });
  auto step = co_await exchange_->step(std::move(message)).exclusiveJoin(kj::mv(abandoned));
  if (!step.verdict) co_return Reply{.text = std::move(step.reply)};

  security::Verdict& verdict = *step.verdict;
  if (verdict && hasLoggedIn_ && verdict->user != session_.principal.user()) {
    step.reply.clear();
    verdict = std::unexpected(
        security::Refusal{fmt::format("re-authentication cannot change the user to {}", quoteShort(verdict->user))});
  }
  if (verdict) co_return succeed(*verdict, std::move(step.reply));

  const security::Refusal& refusal = verdict.error();
  fail(refusal.detail.empty() ? refusal.reason : refusal.detail);
  // Clients give up after SASL_AUTHENTICATION_FAILED, but reconnect after a closed connection.
  if (refusal.isUnchecked) co_return Reply{.isWithheld = true};
  refusal_ = refusal.reason;
  if (!step.reply.empty()) state_ = State::refusing;
  co_await server_.shard().after(durationOfMs(server_.settings().security.failedLoginDelayMs));
  co_return step.reply.empty() ? failure() : Reply{.text = std::move(step.reply)};
}

Login::Reply Login::failure() const {
  return {Error::saslAuthenticationFailed,
          fmt::format("Authentication failed with SASL mechanism {}: {}", config::nameOf(*mechanism_), refusal_)};
}

Login::Reply Login::succeed(const security::Identity& identity, std::string message) {
  Duration lifetime = Duration::max();
  if (const int64_t limit = session_.listener.security.sasl.reauthMsOf(*mechanism_); limit > 0)
    lifetime = durationOfMs(limit);
  if (identity.expires != kNoTimestamp) {
    const int64_t left = identity.expires.value() - server_.shard().wallNow().value();
    lifetime = std::min(lifetime, durationOfMs(std::max<int64_t>(left, 1)));
  }
  // Clients compute the deadline in nanoseconds, which a very long lifetime would overflow.
  lifetime = lifetime == Duration::max() ? Duration(0) : std::min(lifetime, kLoginLifetimeMax);
  expires_ = lifetime == Duration(0) ? Instant::max() : server_.shard().now() + lifetime;

  session_.principal.setUser(identity.user);
  session_.quotas->invalidate();
  state_ = State::open;
  hasLoggedIn_ = true;
  exchange_.reset();
  server_.metrics().logins.add();
  return {.text = std::move(message),
          .lifetime = lifetime,
          .isOmittedIfBare = !config::mechanismRow(*mechanism_).endsWithReply};
}

}  // namespace mq::kafka
