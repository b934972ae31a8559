#include "admin/users.h"

#include "base/escape.h"
#include "security/user_directory.h"

namespace mq::admin {

namespace {

constexpr size_t kSaltBytesMax = 1024;

Failure userNamedTwice(std::string_view name) {
  return failure(Error::duplicateResource, "the request names the user {} twice", quoteShort(name));
}

Result<void> checkUserChange(const metadata::ScramUsers& users, const UserChange& change) {
  if (auto valid = security::checkUserName(change.name); !valid) return valid;
  const security::ScramMechanism* mechanism = security::findScramMechanism(change.mechanism);
  if (mechanism == nullptr) {
    return failure(Error::unsupportedSaslMechanism, "mechanism {} is not 1 (SCRAM-SHA-256) or 2 (SCRAM-SHA-512)",
                   static_cast<int>(change.mechanism));
  }
  if (!change.password) {
    const metadata::ScramCredentials* stored = users.find(change.name);
    if (stored != nullptr && stored->contains(change.mechanism)) return {};
    return failure(Error::resourceNotFound, "the user {} has no {} credential", quoteShort(change.name),
                   mechanism->name);
  }
  const auto& [salt, hash, iterations] = *change.password;
  if (iterations < security::kScramIterationsMin || iterations > security::kScramIterationsMax) {
    return failure(Error::unacceptableCredential, "the iteration count is {}, but it must be between {} and {}",
                   iterations, security::kScramIterationsMin, security::kScramIterationsMax);
  }
  if (salt.empty() || salt.size() > kSaltBytesMax || hash.empty()) {
    return failure(Error::unacceptableCredential, "a credential needs a salted password and a salt of 1 to {} bytes",
                   kSaltBytesMax);
  }
  return {};
}

}  // namespace

Result<std::vector<UserDescription>> describeUsers(Context& context, const security::Principal& principal,
                                                   const std::vector<std::string>& names) {
  if (auto allowed = context.authorize(principal, security::onCluster(security::Operation::describe)); !allowed) {
    return allowed.failure();
  }
  const metadata::ScramUsers& users = *context.image().security().users;
  std::map<std::string_view, size_t> counts;
  for (const std::string& name : names) ++counts[name];
  if (names.empty()) {
    for (const auto& [name, credentials] : users) counts[name] = 1;
  }
  std::vector<UserDescription> descriptions;
  for (const auto& [name, count] : counts) {
    UserDescription& description = descriptions.emplace_back(UserDescription{std::string(name)});
    const metadata::ScramCredentials* credentials = users.find(name);
    if (count > 1) {
      description.iterations = userNamedTwice(name);
    } else if (credentials == nullptr) {
      description.iterations = failure(Error::resourceNotFound, "the user {} does not exist", quoteShort(name));
    } else {
      for (const auto& [mechanism, stored] : *credentials) (*description.iterations)[mechanism] = stored.iterations;
    }
  }
  return descriptions;
}

Co<std::map<std::string, Result<void>>> alterUsers(Context& context, security::Principal principal,
                                                   std::vector<UserChange> changes) {
  const Result<void> allowed = context.authorize(principal, security::onCluster(security::Operation::alter));
  std::map<std::string, Result<void>> outcomes;
  for (const UserChange& change : changes) {
    const bool isRepeated = outcomes.contains(change.name);
    outcomes[change.name] = !allowed     ? allowed
                            : isRepeated ? userNamedTwice(change.name)
                                         : checkUserChange(*context.image().security().users, change);
  }
  if (!allowed) co_return outcomes;

  controller::AlterSecurityRequest request{.loginSecret = security::secretBytes(security::kLoginSecretBytes)};
  for (const UserChange& change : changes) {
    if (!outcomes[change.name]) continue;
    request.users.push_back({change.name, change.mechanism});
    if (!change.password) continue;
    const security::Digest digest = security::findScramMechanism(change.mechanism)->digest;
    request.users.back().credential = security::credentialOf(digest, *change.password);
  }
  Result<controller::AlterSecurityResponse> done;
  if (!request.users.empty()) done = co_await context.controller().alterSecurity(std::move(request));

  for (const UserChange& change : changes) {
    Result<void>& outcome = outcomes[change.name];
    if (outcome && !done) outcome = done.failure();
    const security::ScramMechanism* mechanism = security::findScramMechanism(change.mechanism);
    context.audit().changed(
        principal, "AlterUserScramCredentials", std::string(security::kUserPrefix) + change.name, outcome.errorCode(),
        fmt::format("{} {}", change.password ? "set" : "delete", mechanism ? mechanism->name : "an unknown mechanism"));
  }
  co_return outcomes;
}

}  // namespace mq::admin
