#include "http/logins.h"

#include <algorithm>

#include <fmt/ranges.h>
#include <kj/encoding.h>

#include "admin/context.h"
#include "base/saturating.h"
#include "base/text_file.h"
#include "config/text.h"
#include "formats/base64.h"
#include "security/crypto.h"
#include "security/login/credential_checker.h"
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
  const std::string pair = fromBase64(value).value_or("");
  // A name ends at the first colon, and none is empty. So a leading colon can announce a percent-encoded name.
  const size_t colon = pair.find(':', 1);
  if (colon == std::string::npos) return {.scheme = "Basic"};
  std::string user = pair.substr(0, colon);
  if (user.starts_with(':')) {
    const auto bytes = kj::decodeBinaryUriComponent(kj::arrayPtr(pair.data() + 1, colon - 1));
    if (bytes.hadErrors) return {.scheme = "Basic"};
    user.assign(bytes.begin(), bytes.end());
  }
  return {"Basic", &*rules.passwords, std::move(user), pair.substr(colon + 1)};
}

// The user of the client's certificate on the first of the listeners that would accept it now.
Co<Result<TlsName>> admitCertificate(admin::Context& context, std::vector<std::string> listeners,
                                     const TlsPeer* client) {
  Result<TlsName> user = failure(Error::saslAuthenticationFailed, "a client certificate is required");
  if (client == nullptr) co_return std::move(user);
  if (listeners.empty()) co_return client->user;
  for (const std::string& name : listeners) {
    auto job = [listener = context.tlsPorts()->contextOf(name), client = *client, now = context.shard().wallNow()] {
      return listener->admit(client, now);
    };
    user = co_await context.shard().run(Pool::login, std::move(job));
    if (user) break;
    user = failure(user.errorCode(), "on listener {}, the {}", name, user.failure().message);
  }
  co_return std::move(user);
}

Co<security::Verdict> verify(admin::Context& context, const Claim& claim, const std::string& host,
                             const TlsPeer* client) {
  if (claim.listener == nullptr)
    co_return std::unexpected(security::Refusal{"the Authorization header is malformed, or its scheme is not enabled"});
  if (claim.listener->requiresCertificate()) {
    const Result<TlsName> admitted = co_await admitCertificate(context, std::vector(1, claim.listener->name), client);
    if (!admitted) co_return std::unexpected(security::Refusal{admitted.failure().message});
  }
  security::LoginOrigin origin{claim.listener->name, host, claim.listener->sasl, /*isHttp=*/true};
  if (!claim.user)
    co_return co_await context.credentials()->checkToken(context.shard(), std::move(origin), claim.secret);
  co_return co_await context.credentials()->checkPassword(context.shard(), std::move(origin), *claim.user,
                                                          claim.secret);
}

// HTTP names no mechanism, so a password gets the shortest lifetime of those that take one.
std::optional<Duration> lifetimeOf(const security::Identity& identity, const Claim& claim, WallMs now) {
  const config::SaslSettings& sasl = claim.listener->sasl;
  const auto credential = claim.user ? config::SaslCredential::password : config::SaslCredential::token;
  int64_t ms = INT64_MAX;
  for (const config::SaslMechanism mechanism : sasl.mechanisms) {
    if (config::mechanismRow(mechanism).credential == credential && sasl.reauthMsOf(mechanism) > 0)
      ms = std::min(ms, sasl.reauthMsOf(mechanism));
  }
  if (identity.expires != kNoTimestamp) ms = std::min(ms, saturatingSub(identity.expires.value(), now.value()));
  return ms == INT64_MAX ? std::nullopt : std::optional(durationOfMs(ms));
}

}  // namespace

Co<Result<api::Json>> whenLoginEnds(api::Service& service, Caller caller) {
  admin::Context& context = service.context();
  auto revoked = kj::newPromiseAndFulfiller<std::string>();
  kj::Own<void> subscription;
  if (!caller.identity.storedKey.empty()) {
    subscription = context.feed().subscribe([&](const auto&, const auto&) {
      if (context.credentials()->isRevoked(caller.identity))
        revoked.fulfiller->fulfill("The user was deleted or has a new password.");
    });
  }
  kj::Promise<std::string> ended = kj::mv(revoked.promise);
  if (caller.lifetime) {
    ended = ended.exclusiveJoin(
        context.shard().after(*caller.lifetime).then([] { return std::string("The login has expired."); }));
  }
  std::string why = co_await ended;
  co_return Failure(Error::saslAuthenticationFailed, std::move(why));
}

Co<OrProblem<Caller>> Logins::identify(api::Service& service, Exchange& exchange) const {
  Caller caller;
  caller.principal.host = exchange.socket().peer().host;
  const std::string_view authorization = exchange.request().header("authorization");
  admin::Context& context = service.context();
  const TlsFacts* tls = exchange.socket().tls();
  const TlsPeer* client = tls != nullptr ? tls->peer : nullptr;
  const bool checksSecrets = rules_.passwords || rules_.tokens;
  // Where no secret can be checked, the header is meant for a proxy in front of the port.
  if (authorization.empty() || !checksSecrets) {
    caller.isAdmitted = !rules_.isRequired();
    if (!rules_.acceptsCertificates || client == nullptr) co_return std::move(caller);
    const Result<TlsName> user = co_await admitCertificate(context, rules_.certificateListeners, client);
    caller.isAdmitted = user && !user->name.empty();
    if (caller.isAdmitted) {
      caller.principal.setUser(user->name, user->alias);
      co_return std::move(caller);
    }
    const std::string why = user ? "the certificate has no subject" : user.failure().message;
    service.options().registries.front()->shard.loginFailures.add();
    context.audit().loginFailed(caller.principal, security::kHttpPort, "TLS", why);
    if (checksSecrets) co_return std::move(caller);  // it is asked for a password or a token instead
    co_return std::unexpected(Problem(failure(Error::saslAuthenticationFailed, "The login failed: {}.", why)));
  }

  const Claim claim = claimOf(authorization, rules_);
  const security::Verdict verdict = co_await verify(context, claim, caller.principal.host, client);
  if (verdict) {
    caller.principal.setUser(verdict->user);
    caller.identity = *verdict;
    caller.lifetime = lifetimeOf(*verdict, claim, context.shard().wallNow());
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
