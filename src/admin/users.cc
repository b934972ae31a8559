#include "admin/users.h"

#include <algorithm>

#include "base/escape.h"
#include "security/login/user_directory.h"

namespace mq::admin {

namespace {

constexpr size_t kSaltBytesMax = 1024;

Failure userNamedTwice(std::string_view name) {
  return failure(Error::duplicateResource, "the request names the user {} twice", quoteShort(name));
}

Failure noSuchUser(std::string_view name) {
  return failure(Error::resourceNotFound, "the user {} does not exist", quoteShort(name));
}

Result<void> checkUserChange(const metadata::ScramUsers& users, const UserChange& change) {
  // The capitalized messages are Kafka's. mq's commands and routes name the allowed values themselves.
  if (change.name.empty()) return Failure(Error::unacceptableCredential, "Username must not be empty");
  if (auto valid = security::checkUserName(change.name); !valid) return valid;
  const security::ScramMechanism* mechanism = security::findScramMechanism(change.mechanism);
  if (mechanism == nullptr) return Failure(Error::unsupportedSaslMechanism, "Unknown SCRAM mechanism");
  if (!change.password) {
    const metadata::ScramCredentials* stored = users.find(change.name);
    if (stored != nullptr && stored->contains(change.mechanism)) return {};
    return failure(Error::resourceNotFound, "the user {} has no {} credential", quoteShort(change.name),
                   mechanism->name);
  }
  if ((change.name == Principal{}.user() || change.name == "*") && users.find(change.name) == nullptr) {
    return failure(Error::unacceptableCredential, "in ACLs the name {} stands for other clients; choose another one",
                   quoteShort(change.name));
  }
  const auto& [salt, hash, iterations] = *change.password;
  if (iterations < security::kScramIterationsMin) return Failure(Error::unacceptableCredential, "Too few iterations");
  if (iterations > security::kScramIterationsMax) return Failure(Error::unacceptableCredential, "Too many iterations");
  if (salt.empty() || salt.size() > kSaltBytesMax || hash.empty()) {
    return failure(Error::unacceptableCredential, "a credential needs a salted password and a salt of 1 to {} bytes",
                   kSaltBytesMax);
  }
  return {};
}

// Empty if the user does not exist.
std::map<int8_t, int32_t> iterationsOfUser(Context& context, std::string_view name) {
  std::map<int8_t, int32_t> iterations;
  if (const metadata::ScramCredentials* credentials = context.image().security().users->find(name))
    for (const auto& [mechanism, stored] : *credentials) iterations[mechanism] = stored.iterations;
  return iterations;
}

// The changes are valid, and take effect together.
Co<Result<void>> storeUserChanges(Context& context, const Principal& principal, const std::vector<UserChange>& changes,
                                  bool validateOnly) {
  planner::AlterSecurityRequest request{.loginSecret = security::secretBytes(security::kLoginSecretBytes),
                                        .validateOnly = validateOnly};
  for (const UserChange& change : changes) {
    request.users.push_back({change.name, change.mechanism});
    if (!change.password) continue;
    const security::Digest digest = security::findScramMechanism(change.mechanism)->digest;
    request.users.back().credential = security::credentialOf(digest, *change.password);
  }
  const auto stored = co_await context.controllerFor(principal).alterSecurity(std::move(request));
  co_return stored ? Result<void>() : Result<void>(stored.failure());
}

void auditUserChange(Context& context, const Principal& principal, const UserChange& change, Error outcome) {
  const security::ScramMechanism* mechanism = security::findScramMechanism(change.mechanism);
  context.audit().changed(
      principal, "AlterUserScramCredentials", std::string(security::kUserPrefix) + change.name, outcome,
      fmt::format("{} {}", change.password ? "set" : "delete", mechanism ? mechanism->name : "an unknown mechanism"));
}

// Makes all of the changes or none.
Co<Result<void>> changeOneUser(Context& context, const Principal& principal, std::vector<UserChange> changes,
                               bool validateOnly) {
  Result<void> done;
  for (const UserChange& change : changes)
    if (done) done = checkUserChange(*context.image().security().users, change);
  if (done) done = co_await storeUserChanges(context, principal, changes, validateOnly);
  for (const UserChange& change : changes)
    if (!validateOnly) auditUserChange(context, principal, change, done.errorCode());
  co_return done;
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
    if (count > 1) {
      description.iterations = userNamedTwice(name);
    } else if (users.find(name) == nullptr) {
      description.iterations = noSuchUser(name);
    } else {
      description.iterations = iterationsOfUser(context, name);
    }
  }
  return descriptions;
}

Co<std::map<std::string, Result<void>>> alterUsers(Context& context, security::Principal principal,
                                                   std::vector<UserChange> changes) {
  const Result<void> allowed = context.authorize(principal, security::onCluster(security::Operation::alter));
  std::map<std::string, Result<void>> outcomes;
  for (const UserChange& change : changes) {
    const auto [entry, isFirst] = outcomes.try_emplace(change.name, allowed);
    if (!entry->second) continue;  // a user's first error counts
    entry->second = isFirst ? checkUserChange(*context.image().security().users, change)
                            : Result<void>(userNamedTwice(change.name));
  }
  if (!allowed) co_return outcomes;

  std::vector<UserChange> valid;
  std::ranges::copy_if(changes, std::back_inserter(valid),
                       [&](const UserChange& change) { return bool(outcomes[change.name]); });
  Result<void> done;
  if (!valid.empty()) done = co_await storeUserChanges(context, principal, valid, false);

  for (const UserChange& change : changes) {
    Result<void>& outcome = outcomes[change.name];
    if (outcome) outcome = done;
    auditUserChange(context, principal, change, outcome.errorCode());
  }
  co_return outcomes;
}

Co<Result<std::map<int8_t, int32_t>>> setPassword(Context& context, const Principal& principal, NewPassword change,
                                                  bool validateOnly) {
  if (auto allowed = context.authorize(principal, security::onCluster(Operation::alter)); !allowed)
    co_return allowed.failure();
  if (change.password.empty() || change.password.contains('\n') || change.password.contains('\0'))
    co_return failure(Error::unacceptableCredential, "the password must be one line of text");
  const std::map<int8_t, int32_t> before = iterationsOfUser(context, change.user);
  if (change.isNewUser && !before.empty())
    co_return failure(Error::duplicateResource, "the user {} already exists", quoteShort(change.user));
  if (!change.isNewUser && before.empty()) co_return noSuchUser(change.user);

  const auto after = security::iterationsOfNewPassword(before, change.mechanisms, change.iterations);
  std::vector<UserChange> changes;
  for (const auto& entry : after) {
    auto hash = [entry, password = change.password] {
      return security::saltPassword(security::findScramMechanism(entry.first)->digest, password, entry.second);
    };
    security::SaltedPassword salted = co_await context.shard().run(Pool::login, std::move(hash));
    changes.push_back({change.user, entry.first, std::move(salted)});
  }
  if (auto done = co_await changeOneUser(context, principal, std::move(changes), validateOnly); !done)
    co_return done.failure();
  co_return after;
}

Co<Result<void>> deleteUser(Context& context, const Principal& principal, std::string user, bool validateOnly) {
  if (auto allowed = context.authorize(principal, security::onCluster(Operation::alter)); !allowed) co_return allowed;
  std::vector<UserChange> changes;
  for (const auto& [mechanism, iterations] : iterationsOfUser(context, user)) changes.push_back({user, mechanism});
  if (changes.empty()) co_return noSuchUser(user);
  co_return co_await changeOneUser(context, principal, std::move(changes), validateOnly);
}

}  // namespace mq::admin
