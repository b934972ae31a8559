// The routes of SCRAM users. No response, message or log line has a password, a salt or a hash.
#include "admin/users.h"

#include "api/body_access.h"
#include "api/cluster_access.h"
#include "api/common_fields.h"
#include "api/list_cache.h"
#include "api/metadata_change.h"
#include "api/routes/tables.h"
#include "base/escape.h"

namespace mq::api {
namespace {

constexpr Type kMechanismType = oneOf("SCRAM-SHA-256|SCRAM-SHA-512");
constexpr Field kUserArgument = field("user", text(1, kNameBytesMax), "The name of the user.");
constexpr Field kPasswordArgument = field("password", text(1, 4096), "One line of text. The broker stores a hash.");
constexpr Field kIterationsArgument =
    optional("iterations", integer(security::kScramIterationsMin, security::kScramIterationsMax),
             "PBKDF2 iterations. A credential keeps its number, and a new one has 4096.");

constexpr Field kCredentialFields[] = {
    field("mechanism", kMechanismType, "The SASL mechanism. PLAIN and HTTP logins work with either."),
    field("iterations", integer(), "PBKDF2 iterations."),
};
constexpr Field kCredentialsResult =
    field("credentials", listOf(object("Credential", kCredentialFields)), "One for each mechanism.");
constexpr Field kUserFields[] = {kUserArgument, kCredentialsResult};

constexpr Field kListUsersArguments[] = {kContainsArgument, kLimitArgument, kAfterArgument};
constexpr Field kListUsersResult[] = {
    field("items", listOf(object("User", kUserFields)), "The users, by name."),
    kTotalResult,
    kNextResult,
};
constexpr Field kAddUserArguments[] = {
    kUserArgument,
    kPasswordArgument,
    optional("mechanisms", listOf(kMechanismType, 1, 2), "The user's mechanisms. The default is both."),
    kIterationsArgument,
    kDryRunArgument,
};
constexpr Field kSetPasswordArguments[] = {
    kUserArgument,
    kPasswordArgument,
    optional("mechanisms", listOf(kMechanismType, 1, 2), "Mechanisms to add to those that the user has."),
    kIterationsArgument,
    kDryRunArgument,
};
constexpr Field kPasswordResult[] = {kUserArgument, kCredentialsResult, kInputWarningsResult, kDryRunResult};
constexpr Field kDeleteUserArguments[] = {
    kUserArgument,
    optional("deleted_too", listOf(text(1, kNameBytesMax)),
             "Users that other requests will delete. The warning does not count them as administrators.", "[]"),
    kDryRunArgument,
};
constexpr Field kDeleteUserResult[] = {kUserArgument, kLocksOutResult, kInputWarningsResult, kDryRunResult};

Json userJson(std::string_view name, const std::map<int8_t, int32_t>& iterations) {
  Json credentials = Json::array();
  for (const security::ScramMechanism& mechanism : security::kScramMechanisms)
    if (const auto stored = iterations.find(mechanism.id); stored != iterations.end())
      credentials.push_back({{"mechanism", mechanism.name}, {"iterations", stored->second}});
  return {{"user", name}, {"credentials", std::move(credentials)}};
}

Result<std::vector<admin::UserDescription>> findListedUsers(Call& call) {
  auto users = admin::describeUsers(call.context, call.principal, {});
  if (users) std::erase_if(*users, [&](const admin::UserDescription& user) { return !isListed(call, user.name); });
  return users;
}

Reply listUsers(Call& call) {
  CachedList<std::vector<admin::UserDescription>> users(call, "users");
  if (const Result<void> found = users.orFind(findListedUsers); !found) co_return found.failure();
  Json result;
  const auto keyOf = [](const admin::UserDescription& user) { return bytesKey(user.name); };
  for (const admin::UserDescription& user : pageOf(call, *users, keyOf, result))
    result["items"].push_back(userJson(user.name, *user.iterations));
  co_return result;
}

Reply storePassword(Call& call, bool isNewUser) {
  const std::string user(security::withoutUserPrefix(call.text("user")));
  admin::NewPassword change{.user = user, .password = call.text("password"), .isNewUser = isNewUser};
  if (call.has("iterations")) change.iterations = call.integer32("iterations");
  for (const Json& name : call.arguments.value("mechanisms", Json::array()))
    change.mechanisms.insert(security::findScramMechanism(name.get<std::string>())->id);
  const auto stored = co_await admin::setPassword(call.context, call.principal, std::move(change), call.isDryRun());
  if (!stored) co_return stored.failure();
  co_await whenBrokersCaughtUp(call);
  Json result = userJson(user, *stored);
  for (const char* name : {"user", "password"})
    if (const std::string edge = invisibleEdge(call.text(name)); !edge.empty())
      result["warnings"].push_back(fmt::format("the {} {}", name, edge));
  result["dry_run"] = call.isDryRun();
  co_return result;
}

// Logins by certificate, token or file are not known here.
bool hasOtherAdministrator(Call& call, const std::string& user) {
  auto deleted = call.at("deleted_too").get<std::set<std::string>>();
  deleted.insert(user);
  return std::ranges::any_of(*call.context.image().security().users, [&](const auto& entry) {
    security::Principal other{.host = call.principal.host};
    other.setUser(entry.first);
    return !deleted.contains(entry.first) && call.context.allows(other, security::onCluster(Operation::alter));
  });
}

Reply removeUser(Call& call) {
  const std::string user(security::withoutUserPrefix(call.text("user")));
  const Result<void> done = co_await admin::deleteUser(call.context, call.principal, user, call.isDryRun());
  if (!done) co_return done.failure();
  co_await whenBrokersCaughtUp(call);
  const bool locksOut = user == call.principal.user();
  Json result = {{"user", user}, {"locks_out", locksOut}, {"dry_run", call.isDryRun()}};
  if (locksOut)
    result["warnings"].push_back(
        hasOtherAdministrator(call, user)
            ? "this is your own user, so your login ends"
            : "this is your own user, and no other stored user may change users and ACLs. Unless an administrator logs "
              "in another way, that locks everybody out until the brokers restart with other settings");
  co_return result;
}

constexpr Route kUserRoutes[] = {
    {.name = "users.list",
     .path = "/users",
     .summary = "List the users who log in with a password.",
     .needs = "Describe on the cluster",
     .arguments = kListUsersArguments,
     .result = kListUsersResult,
     .handle = listUsers},
    {.name = "users.add",
     .method = Method::post,
     .path = "/users",
     .summary = "Create a user, who has no rights until an ACL grants some.",
     .needs = "Alter on the cluster",
     .admit = needsAccess<Operation::alter>,
     .arguments = kAddUserArguments,
     .result = kPasswordResult,
     .status = 201,
     .handle = [](Call& call) { return storePassword(call, true); }},
    {.name = "users.password",
     .method = Method::put,
     .path = "/users/{user}/password",
     .summary = "Change the password for all of a user's mechanisms; open Kafka connections stay logged in.",
     .needs = "Alter on the cluster",
     .admit = needsAccess<Operation::alter>,
     .arguments = kSetPasswordArguments,
     .result = kPasswordResult,
     .handle = [](Call& call) { return storePassword(call, false); }},
    {.name = "users.delete",
     .method = Method::remove,
     .path = "/users/{user}",
     .summary = "Delete a user; its ACLs and quotas stay.",
     .needs = "Alter on the cluster",
     .arguments = kDeleteUserArguments,
     .result = kDeleteUserResult,
     .isOnKafkaPort = true,
     .handle = removeUser},
};

}  // namespace

std::span<const Route> userRoutes() { return kUserRoutes; }

}  // namespace mq::api
