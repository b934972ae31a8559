#include "http/logins.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "admin/context.h"
#include "base/saturating.h"
#include "base/text_file.h"
#include "config/text.h"
#include "security/credential_checker.h"
#include "security/crypto.h"
#include "security/tls_ports.h"

namespace mq::http {
namespace {

// What an Authorization header claims.
struct Claim {
  std::string_view scheme = "HTTP";                    // for the audit trail
  const config::ListenerSecurity* listener = nullptr;  // whose rules check it; null: it cannot be checked
  std::optional<std::string> user;                     // none for a token
  std::string secret;
};

Claim claimOf(std::string_view authorization, const config::ApiLogins& rules) {
  const size_t space = std::min(authorization.find(' '), authorization.size());
  const std::string scheme = config::lowerCase(authorization.substr(0, space));
  const std::string_view value = trimBlanks(authorization.substr(space));
  if (scheme == "bearer" && rules.tokens) return {"Bearer", &*rules.tokens, std::nullopt, std::string(value)};
  if (scheme != "basic" || !rules.passwords) return {};
  const std::string pair = security::fromBase64(value).value_or("");
  const size_t colon = pair.find(':');
  if (colon == std::string::npos) return {.scheme = "Basic"};
  return {"Basic", &*rules.passwords, pair.substr(0, colon), pair.substr(colon + 1)};
}

kj::Promise<security::Verdict> verify(admin::Context& context, const Claim& claim, const std::string& host) {
  if (claim.listener == nullptr) {
    return security::Verdict(std::unexpect,
                             security::Refusal{"the Authorization header is malformed, or its scheme is not enabled"});
  }
  security::LoginOrigin origin{claim.listener->name, host, claim.listener->sasl};
  if (!claim.user) return context.credentials()->checkToken(context.shard(), std::move(origin), claim.secret);
  return context.credentials()->checkPassword(context.shard(), std::move(origin), *claim.user, claim.secret);
}

std::optional<Duration> lifetimeOf(const security::Identity& identity, const config::SaslSettings& sasl, WallMs now) {
  int64_t ms = sasl.reauthMaxMs > 0 ? sasl.reauthMaxMs : INT64_MAX;
  if (identity.expires != kNoTimestamp) ms = std::min(ms, saturatingSub(identity.expires.value(), now.value()));
  return ms == INT64_MAX ? std::nullopt : std::optional(durationOfMs(ms));
}

}  // namespace

Co<OrProblem<Caller>> Logins::identify(api::Service& service, Exchange& exchange) const {
  Caller caller;
  caller.principal.host = exchange.socket().peer().host;
  const std::string_view authorization = exchange.request().header("authorization");
  // Where no secret can be checked, the header is meant for a proxy in front of the port.
  if (authorization.empty() || (!rules_.passwords && !rules_.tokens)) {
    const TlsFacts* tls = exchange.socket().tls();
    const bool hasCertificate = rules_.acceptsCertificates && tls != nullptr && !tls->peerName.empty();
    if (hasCertificate) caller.principal.setUser(tls->peerName);
    caller.isAdmitted = hasCertificate || !rules_.isRequired();
    co_return std::move(caller);
  }

  admin::Context& context = service.context();
  const Claim claim = claimOf(authorization, rules_);
  const security::Verdict verdict = co_await verify(context, claim, caller.principal.host);
  if (verdict) {
    caller.principal.setUser(verdict->user);
    caller.lifetime = lifetimeOf(*verdict, claim.listener->sasl, context.shard().wallNow());
    co_return std::move(caller);
  }

  const security::Refusal& refusal = verdict.error();
  if (claim.user) caller.principal.setUser(*claim.user);
  service.options().registries.front()->shard.loginFailures.add();
  context.audit().loginFailed(caller.principal, security::kHttpPort, claim.scheme,
                              refusal.detail.empty() ? refusal.reason : refusal.detail);
  if (!refusal.isUnchecked)
    co_await context.shard().after(durationOfMs(context.settings().security.failedLoginDelayMs));
  const Error error = refusal.isUnchecked ? Error::brokerNotAvailable : Error::saslAuthenticationFailed;
  co_return std::unexpected(Problem(failure(error, "The login failed: {}.", refusal.reason)));
}

Problem Logins::missingLogin() const {
  std::vector<std::string_view> ways;
  if (rules_.passwords) ways.emplace_back("a user name and password (curl -u USER)");
  if (rules_.tokens) ways.emplace_back("a token (Authorization: Bearer TOKEN)");
  if (rules_.acceptsCertificates) ways.emplace_back("a client certificate (curl --cert FILE)");
  return {401, Failure(Error::saslAuthenticationFailed, "The API needs a login, because the Kafka port does."),
          fmt::format("Send {}.", fmt::join(ways, " or "))};
}

std::string Logins::challenge(const Request& request) const {
  // A browser answers a Basic challenge with a dialog. A script that names itself has a form of its own.
  const bool offersBasic = rules_.passwords && request.header("x-requested-with").empty();
  return offersBasic ? R"(Basic realm="mq", charset="UTF-8")" : R"(Bearer realm="mq")";
}

}  // namespace mq::http
