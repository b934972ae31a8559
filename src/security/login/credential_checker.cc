#include "security/login/credential_checker.h"

#include <algorithm>

#include "security/login/jwks_cache.h"

namespace mq::security {

namespace {

constexpr size_t kCheckBytesMin = 4_KiB;
constexpr size_t kLoginsPerPlugin = 4;
constexpr long kChecksPerUserMax = 2000;  // about half of all that may wait
constexpr size_t kKnownPasswordsMax = 10'000;

Verdict refusedLogin(std::string reason, std::string detail = {}) {
  return std::unexpected(Refusal{std::move(reason), std::move(detail)});
}

Verdict uncheckedLogin(std::string detail) {
  return std::unexpected(Refusal{"the broker cannot check the login now; try again", std::move(detail), true});
}

}  // namespace

CredentialChecker::CredentialChecker(Shard& home, Options options, metrics::ShardMetrics& metrics)
    : home_(home), options_(std::move(options)), metrics_(metrics) {
  for (const auto& [user, password] : options_.givenUsers.scram)
    for (const auto& [id, name, digest] : kScramMechanisms)
      givenCredentials_[user][id] = credentialOf(digest, saltPassword(digest, password));
}

CredentialChecker::~CredentialChecker() noexcept(false) { stop(); }

void CredentialChecker::prepare(const config::SaslSettings& settings) {
  if (settings.takes(config::SaslCredential::token) && !settings.jwksUrl.empty()) jwksOf(settings);
}

void CredentialChecker::stop() {
  for (const auto& [source, cache] : jwks_) cache->stop();
}

std::vector<std::string> CredentialChecker::missingKeys() const {
  std::vector<std::string> reasons;
  for (const auto& [source, cache] : jwks_)
    if (std::string why = cache->whyNoKeys(); !why.empty()) reasons.push_back(std::move(why));
  return reasons;
}

bool CredentialChecker::awaitsFirstKeys() const {
  return std::ranges::any_of(jwks_, [](const auto& entry) { return !entry.second->hasHadKeys(); });
}

bool CredentialChecker::isRevoked(const Identity& identity) {
  return !identity.storedKey.empty() &&
         findCredential(identity.user, nullptr).credential.storedKey != identity.storedKey;
}

StoredCredential CredentialChecker::findCredential(const std::string& user, const ScramMechanism* mechanism) {
  if (mechanism != nullptr && hasOnlyGivenScram(user))
    return {*mechanism, givenCredentials_.at(user).at(mechanism->id)};
  return users_.find(options_.image()->security(), user, mechanism);
}

bool CredentialChecker::hasOnlyGivenScram(const std::string& user) const {
  return givenCredentials_.contains(user) && options_.image()->security().users->find(user) == nullptr;
}

JwksCache& CredentialChecker::jwksOf(const config::SaslSettings& settings) {
  auto& cache = jwks_[{settings.jwksUrl, settings.jwksCaLocation}];
  if (!cache) cache = std::make_unique<JwksCache>(home_, settings, metrics_);
  return *cache;
}

kj::Promise<Verdict> CredentialChecker::checkPassword(Shard& here, LoginOrigin origin, std::string user,
                                                      std::string password) {
  return submit(here, std::move(origin), {plugin::Credential::password, std::move(user), std::move(password)});
}

kj::Promise<Verdict> CredentialChecker::checkToken(Shard& here, LoginOrigin origin, std::string token,
                                                   std::string authorizationId) {
  return submit(here, std::move(origin), {plugin::Credential::token, std::move(authorizationId), std::move(token)});
}

kj::Promise<StoredCredential> CredentialChecker::scramCredential(Shard& here, std::string user,
                                                                 ScramMechanism mechanism) {
  return here.call(home_.index(),
                   [this, user = std::move(user), mechanism] { return findCredential(user, &mechanism); });
}

kj::Promise<Verdict> CredentialChecker::submit(Shard& here, LoginOrigin origin, plugin::Login login) {
  // A plugin would see only the part before a NUL, and HMAC ignores trailing ones in a key.
  if (login.user.contains('\0') || login.secret.contains('\0') || login.secret.empty()) {
    return refusedLogin(kInvalidCredentials, "the credentials are empty or contain a NUL");
  }
  const std::string* given = origin.isHttp ? options_.givenUsers.commonPassword(login.user)
                                           : options_.givenUsers.plainPassword(origin.listener, login.user);
  login.clientAddress = std::move(origin.host);
  login.listener = std::move(origin.listener);
  auto isWithdrawn = std::make_shared<std::atomic<bool>>(false);
  Check check{std::move(origin.settings), std::move(login), isWithdrawn, given, origin.isHttp};
  return here.call(home_.index(), [this, check = std::move(check)]() mutable { return run(std::move(check)); })
      .attach(kj::defer([isWithdrawn] { isWithdrawn->store(true); }));
}

Co<Verdict> CredentialChecker::run(Check check) {
  const size_t bytes = std::max(check.login.user.size() + check.login.secret.size(), kCheckBytesMin);
  if (waitingBytes_ + bytes > options_.waitingBytesMax) co_return uncheckedLogin("too many logins are waiting");
  if (const auto own = turns_.find({check.settings.plugin, check.login.user});
      own != turns_.end() && own->second.use_count() > kChecksPerUserMax)
    co_return uncheckedLogin("too many logins of this user are waiting");
  waitingBytes_ += bytes;
  metrics_.loginsWaiting.add();
  KJ_DEFER({
    waitingBytes_ -= bytes;
    metrics_.loginsWaiting.subtract();
  });
  if (!check.settings.plugin.empty()) {
    if (auto verdict = co_await askPlugin(check)) co_return std::move(*verdict);
  }
  if (check.login.credential == plugin::Credential::token) co_return co_await verifyToken(check);
  co_return co_await verifyPassword(check);
}

// The checks of one user queue up here, so that those of other users do not wait behind all of them.
Co<kj::Own<Slots::Slot>> CredentialChecker::takeTurn(std::string plugin, std::string user, size_t turns) {
  const auto queue = turns_.try_emplace({std::move(plugin), std::move(user)}).first;
  if (queue->second == nullptr) queue->second = std::make_shared<Slots>(turns);
  auto leave = kj::defer([this, queue, own = queue->second] {
    if (own.use_count() == 2) turns_.erase(queue);
  });
  kj::Own<Slots::Slot> slot = co_await queue->second->take();
  co_return slot.attach(kj::mv(leave));
}

std::optional<bool> CredentialChecker::knownOutcome(const std::string& user, const std::string& fingerprint) const {
  const auto found = accepted_.find(user);
  if (found != accepted_.end() && equalInConstantTime(found->second, fingerprint)) return true;
  return refused_.contains(fingerprint) ? std::optional(false) : std::nullopt;
}

Co<std::optional<Verdict>> CredentialChecker::askPlugin(const Check& check) {
  const std::string& name = check.settings.plugin;
  const auto authenticator = options_.plugins->authenticator(name);
  if (!authenticator) co_return uncheckedLogin("plugin " + name + " is not loaded");
  if (!authenticator->checks(check.login.credential)) co_return std::nullopt;

  const kj::Own<Slots::Slot> turn = co_await takeTurn(name, check.login.user, kLoginsPerPlugin);
  const kj::Own<Slots::Slot> slot = co_await pluginCalls_.try_emplace(name, kLoginsPerPlugin).first->second.take();
  const plugin::Call call{options_.pluginTimeout, check.isWithdrawn};
  plugin::Identity identity = co_await home_.run(
      Pool::plugin, [authenticator, call, login = check.login] { return authenticator->check(call, login); });
  if (identity.status == plugin::Status::notFound) co_return std::nullopt;
  std::string detail = fmt::format("plugin {}: {}", name, identity.message);
  if (identity.status == plugin::Status::tryAgain) co_return uncheckedLogin(std::move(detail));
  if (!identity.ok()) {
    const bool isToken = check.login.credential == plugin::Credential::token;
    co_return refusedLogin(isToken ? "the token was rejected" : kInvalidCredentials, std::move(detail));
  }
  if (identity.expires != kNoTimestamp && identity.expires <= home_.wallNow()) {
    co_return refusedLogin("the credentials have expired");
  }
  co_return Verdict(Identity{std::move(identity.user), identity.expires});
}

Co<Verdict> CredentialChecker::verifyPassword(const Check& check) {
  const std::string& user = check.login.user;
  const StoredCredential stored = findCredential(user, nullptr);
  const std::string* given = check.givenPassword;
  if (check.isHttp && given == nullptr && hasOnlyGivenScram(user)) given = &options_.givenUsers.scram.at(user);
  if (given != nullptr && equalInConstantTime(hash(Digest::sha256, *given), hash(Digest::sha256, check.login.secret)))
    co_return Identity{user};
  // A decoy's key is random, and all refusals must be remembered alike.
  const std::string& key = stored.isDecoy || given != nullptr ? stored.credential.salt : stored.credential.storedKey;
  const std::string fingerprint = hmac(Digest::sha256, acceptedKey_, user + '\0' + check.login.secret + '\0' + key);
  kj::Own<Slots::Slot> turn;
  if (!knownOutcome(user, fingerprint).has_value()) turn = co_await takeTurn("", user, 1);
  std::optional<bool> matches = knownOutcome(user, fingerprint);
  if (!matches.has_value()) {
    matches = co_await home_.run(
        Pool::login, [stored, password = check.login.secret, isWithdrawn = check.isWithdrawn]() -> std::optional<bool> {
          if (isWithdrawn->load()) return std::nullopt;
          return matchesPassword(stored.mechanism.digest, stored.credential, password);
        });
    if (!matches.has_value()) co_return uncheckedLogin("the client has gone");
    if (accepted_.size() >= kKnownPasswordsMax) accepted_.clear();
    if (refused_.size() >= kKnownPasswordsMax) refused_.clear();
    if (*matches && given == nullptr)
      accepted_[user] = fingerprint;
    else
      refused_.insert(fingerprint);
  }
  // Only now, so that the refusal takes as long as that of an unknown user.
  if (given != nullptr) co_return refusedLogin(kInvalidCredentials, "the password is not that of the JAAS settings");
  if (!*matches) co_return refusedLogin(kInvalidCredentials, stored.mismatch());
  co_return Identity{.user = user, .storedKey = stored.credential.storedKey};
}

Co<Verdict> CredentialChecker::verifyToken(const Check& check) {
  const config::SaslSettings& settings = check.settings;
  if (settings.jwksUrl.empty()) {
    co_return refusedLogin("the token was rejected", "sasl.oauthbearer.jwks.endpoint.url is not set");
  }
  const auto header = parseTokenHeader(check.login.secret);
  if (!header) co_return refusedLogin(header.failure().message);
  JwksCache& jwks = jwksOf(settings);
  // Anyone can name an unknown key, so the logins that wait for one leave most of the room to others.
  if (!jwks.hasKeyFor(*header) && waitingBytes_ > options_.waitingBytesMax / 4)
    co_return uncheckedLogin("too many logins are waiting");
  const std::shared_ptr<const KeySet> keys = co_await jwks.keysFor(*header);
  if (!keys) co_return uncheckedLogin(jwks.lastError().empty() ? "the JWKS has not arrived in time" : jwks.lastError());
  const TokenRules rules{settings.expectedIssuer, settings.expectedAudience.items,
                         settings.subjectClaim,   std::chrono::seconds(settings.clockSkewSeconds),
                         settings.checksIssuer(), settings.checksAudience()};
  auto identity = co_await home_.run(Pool::login, [keys, rules, token = check.login.secret, now = home_.wallNow()] {
    return keys->verify(token, rules, now);
  });
  if (!identity) co_return refusedLogin(identity.failure().message);
  co_return std::move(*identity);
}

}  // namespace mq::security
