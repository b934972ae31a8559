// `mq user list|add|passwd|delete`: SCRAM users. A password is salted here and never leaves the command.
#include <unistd.h>

#include <algorithm>
#include <set>

#include "cli/admin/route_client.h"
#include "cli/client/admin.h"
#include "cli/client/security_admin.h"
#include "cli/commands.h"
#include "cli/flag_values.h"
#include "cli/output.h"
#include "cli/small_files.h"
#include "security/login/scram.h"
#include "security/principal.h"

namespace mq::cli {
namespace {

std::string userArgument(const std::string& word) {
  std::string name(security::withoutUserPrefix(word));
  if (name.empty() || name.size() > kStringBytesMax) fail(exitUsage, "invalid user name {}", quoteShort(word));
  return name;
}

[[noreturn]] void noSuchUser(const Client& client, const std::string& name) {
  fail(exitNotFound, "user {} does not exist; see: {}", quoteShort(name), client.suggest("user list"));
}

// Empty without --mechanism.
std::set<int8_t> chosenMechanisms(const Arguments& arguments) {
  std::set<int8_t> ids;
  for (std::string name : arguments.all("mechanism")) {
    std::ranges::transform(name, name.begin(), [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
    const security::ScramMechanism* mechanism = security::findScramMechanism(name);
    if (!mechanism) fail(exitUsage, "--mechanism takes SCRAM-SHA-256 or SCRAM-SHA-512, not {}", quoteShort(name));
    ids.insert(mechanism->id);
  }
  return ids;
}

std::string promptForPassword(const std::string& user) {
  auto ask = [](const std::string& prompt) {
    const char* typed = ::getpass(prompt.c_str());
    return std::string(typed ? typed : "");
  };
  std::string password = ask(fmt::format("new password of {}: ", oneLine(user)));
  if (!password.empty() && ask("again: ") != password) fail(exitFailed, "the passwords differ; nothing was changed");
  return password;
}

std::string newPassword(const Arguments& arguments, const std::string& user) {
  atMostOneOf(arguments, {"password-file", "password-stdin", "generate"});
  if (arguments.has("generate")) return security::secretText();
  const std::string path = arguments.text("password-file", "-");
  return checkedPassword(
      path == "-" && isatty(STDIN_FILENO) ? promptForPassword(user) : readTextFile(path, kPasswordBytesMax),
      "pipe it to stdin, or use --password-file or --generate");
}

int storePassword(const Arguments& arguments, bool isNew) {
  const std::string user = userArgument(arguments.positionals()[0]);
  const std::set<int8_t> mechanisms = chosenMechanisms(arguments);
  const auto iterations = arguments.number("iterations", security::kScramIterationsMin, security::kScramIterationsMax);
  const std::string password = newPassword(arguments, user);
  warnOfInvisibleEdge("the user " + quoteShort(user), user);
  warnOfInvisibleEdge("the password", password);

  Client client(clientOptions(arguments));
  const UserCredentials before = findUsers(client, {user})[user];
  if (!isNew && before.empty()) noSuchUser(client, user);
  if (isNew && !before.empty()) {
    if (arguments.has("if-not-exists")) return exitDone;
    fail(exitConflict, "user {} already exists; to change its password see: mq help user passwd", quoteShort(user));
  }

  std::vector<std::string> names;
  for (const auto& [id, count] :
       security::iterationsOfNewPassword(before, mechanisms, std::optional<int32_t>(iterations))) {
    changeCredential(client, user, id, saltPassword(security::findScramMechanism(id)->digest, password, count));
    names.push_back(scramName(id));
  }
  const std::string done =
      fmt::format("{} user {} ({})", isNew ? "created" : "changed the password of", user, fmt::join(names, ", "));
  if (!arguments.has("generate")) return printLine(done);
  complain(done);
  return printLine(password);
}

std::set<std::string> userArguments(const Arguments& arguments) {
  std::set<std::string> names;
  for (const std::string& word : arguments.positionals()) names.insert(userArgument(word));
  return names;
}

int runUserList(const Arguments& arguments) {
  const std::set<std::string> names = userArguments(arguments);
  Client client(clientOptions(arguments));
  const auto users = findUsers(client, names);
  for (const std::string& name : names) {
    if (!users.contains(name)) noSuchUser(client, name);
  }
  Table table({"USER", "MECHANISM", "ITERATIONS"}, {false, false, true});
  for (const auto& [name, credentials] : users) {
    for (const auto& [id, iterations] : credentials) table.row({name, scramName(id), std::to_string(iterations)});
  }
  return printTable(table, arguments);
}

void warnOfUserDeletion(Client& client, const std::set<std::string>& names) {
  for (const std::string& name : names) {
    const OutputJson alone = tryAccessChange(client, "users.delete", {{"user", name}});
    if (alone.empty()) return;
    if (!alone.value("locks_out", false)) continue;
    std::set<std::string> printed;
    printNewWarnings(tryAccessChange(client, "users.delete", {{"user", name}, {"deleted_too", names}}), printed);
  }
}

int runUserDelete(const Arguments& arguments) {
  const std::set<std::string> names = userArguments(arguments);
  const std::set<int8_t> mechanisms = chosenMechanisms(arguments);
  Client client(clientOptions(arguments));
  auto users = findUsers(client, names);
  for (const std::string& name : names) {
    if (!users.contains(name) && !arguments.has("if-exists")) noSuchUser(client, name);
  }
  if (users.empty()) return exitDone;
  std::set<std::string> losingAll;
  const auto isDeleted = [&](const auto& entry) { return mechanisms.empty() || mechanisms.contains(entry.first); };
  for (const auto& [name, credentials] : users)
    if (std::ranges::all_of(credentials, isDeleted)) losingAll.insert(name);
  warnOfUserDeletion(client, losingAll);
  confirm(arguments,
          fmt::format("delete {}{}?", mechanisms.empty() ? "" : "credentials of ",
                      users.size() == 1 ? "user " + quoteShort(users.begin()->first) : counted(users.size(), "user")));
  for (auto& [name, credentials] : users) {
    for (const int8_t id : mechanisms) {
      changeCredential(client, name, id, std::nullopt);
      printLine(fmt::format("deleted the {} credential of user {}", scramName(id), name));
    }
    if (!mechanisms.empty()) continue;
    for (const auto& [id, iterations] : credentials) changeCredential(client, name, id, std::nullopt);
    printLine("deleted user " + name);
  }
  return exitDone;
}

std::vector<Flag> withPasswordFlags(std::string_view mechanismHelp, std::vector<Flag> own) {
  own.insert(own.begin(),
             {{.name = "password-file", .value = "FILE", .help = "read the password from this file; - is stdin"},
              {.name = "password-stdin", .help = "read the password from stdin, which is the default"},
              {.name = "generate", .help = "generate a password and print it to stdout"},
              {.name = "mechanism", .value = "NAME", .help = mechanismHelp, .repeats = true},
              {.name = "iterations", .value = "N", .help = "PBKDF2 iterations, from 4096 (the default) to 16384"}});
  return withBrokerFlags(std::move(own));
}

}  // namespace

std::vector<Command> userCommands() {
  const Positional user = {.name = "USER", .help = "the user's name"};
  return {
      {.path = "user", .summary = "Manage the users who log in with a password"},
      {.path = "user list",
       .summary = "List users and their SCRAM mechanisms",
       .positionals = {{.name = "USER", .help = "list only these users", .required = false, .repeats = true}},
       .flags = withBrokerFlags(withTableFlags({})),
       .run = runUserList,
       .aliases = "ls describe"},
      {.path = "user add",
       .summary = "Create a user",
       .details =
           "On a terminal the command prompts for the password; otherwise it reads one line from stdin. The user "
           "can log in by SCRAM and by PLAIN. If ACLs are on, a new user has no rights until 'mq acl add' "
           "grants some.",
       .positionals = {user},
       .flags = withPasswordFlags("SCRAM-SHA-256 or SCRAM-SHA-512 (default: both)",
                                  {{.name = "if-not-exists", .help = "succeed without a change if the user exists"}}),
       .examples = {{"mq user add alice --generate", "create alice and print her password"}},
       .run = [](const Arguments& arguments) { return storePassword(arguments, true); },
       .aliases = "create"},
      {.path = "user passwd",
       .summary = "Change the password of a user",
       .details = "The password changes for all of the user's mechanisms. Open connections stay logged in until "
                  "connections.max.reauth.ms makes them log in again.",
       .positionals = {user},
       .flags = withPasswordFlags("also create a credential for SCRAM-SHA-256 or SCRAM-SHA-512", {}),
       .run = [](const Arguments& arguments) { return storePassword(arguments, false); },
       .aliases = "update"},
      {.path = "user delete",
       .summary = "Delete users",
       .details =
           "The ACLs and quotas of a user stay, and apply to a new user of the same name. Open connections stay "
           "logged in until connections.max.reauth.ms makes them log in again; remove the ACLs to stop them at once.",
       .positionals = {{.name = "USER", .help = "one or more users", .repeats = true}},
       .flags = withBrokerFlags({{.name = "mechanism",
                                  .value = "NAME",
                                  .help = "delete only the credential of this mechanism",
                                  .repeats = true},
                                 {.name = "if-exists", .help = "ignore users that do not exist"},
                                 kYes}),
       .run = runUserDelete,
       .aliases = "rm remove"},
  };
}

}  // namespace mq::cli
