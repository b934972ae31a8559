#include "broker/first_admin.h"

#include <algorithm>
#include <filesystem>

#include "base/escape.h"
#include "base/text_file.h"
#include "security/login/user_directory.h"
#include "security/principal.h"

namespace mq::broker {

namespace {

constexpr const char* kGeneratedAdmin = "admin";
constexpr const char* kDefaultAdminFile = "/admin.password";
constexpr size_t kAdminFileBytesMax = 4096;
constexpr Duration kFirstAdminRetryEvery = 1s;
constexpr Duration kFirstAdminAwaitedFor = 2s;

kj::Exception badAdminFile(const std::string& path, std::string_view problem) {
  const std::string text = fmt::format("bootstrap.admin.file {}: {}", path, problem);
  return {kj::Exception::Type::FAILED, __FILE__, __LINE__, kj::heapString(text.c_str())};
}

}  // namespace

FirstAdmin::FirstAdmin(NodeParts& node)
    : node_(node),
      path_(node.settings.security.bootstrapAdminFile.empty() ? node.options.dataDirectory + kDefaultAdminFile
                                                              : node.settings.security.bootstrapAdminFile),
      tasks_(node.first.log(), "first-admin-failed") {
  for (const config::Endpoint& endpoint : node.settings.listeners) {
    const config::ListenerSecurity listener = node.settings.security.listener(endpoint.listenerName());
    wantsPasswords_ |=
        node.settings.roles.broker && listener.usesSasl() && listener.sasl.takes(config::SaslCredential::password);
  }
  // The users of a JAAS setting are the first ones.
  if (!node.options.givenUsers.isEmpty()) wantsPasswords_ = false;
}

// The active controller. If that is no broker, it has no listeners, so the live broker with the lowest id stands in.
bool FirstAdmin::isGenerator() const {
  if (!wantsPasswords_) return false;
  if (node_.controller->isActive()) return true;
  const auto& brokers = node_.controller->image()->brokers();
  const NodeId leader = node_.controller->leader();
  if (leader == kNoNode || brokers.contains(leader)) return false;
  const auto live = std::ranges::find_if(brokers, [](const auto& entry) { return !entry.second->fenced; });
  return live != brokers.end() && live->first == node_.id;
}

Co<void> FirstAdmin::start() {
  if (isDone() || (!wantsPasswords_ && node_.settings.security.bootstrapAdminFile.empty())) co_return;
  co_await attempt();
  const Instant deadline = node_.first.now() + kFirstAdminAwaitedFor;
  while (wantsPasswords_ && !isDone() && node_.first.now() < deadline) co_await node_.first.after(20ms);
  tasks_.add(keepTrying());
}

Co<void> FirstAdmin::keepTrying() {
  std::string reported;
  while (!isDone()) {
    co_await node_.first.after(kFirstAdminRetryEvery);
    try {
      co_await attempt();
    } catch (const kj::Exception& exception) {
      const std::string problem = describe(exception);
      if (std::exchange(reported, problem) != problem) node_.first.log().error("first-admin-failed", "{}", problem);
    }
  }
}

Co<void> FirstAdmin::attempt() {
  FileSystem& files = node_.first.files();
  auto account = co_await node_.first.run(Pool::read, [&files, path = path_] { return read(files, path); });
  if (isDone()) co_return;
  if (!account) {
    if (!isGenerator()) co_return;
    account = {kGeneratedAdmin};
    // A user of that name, created before SASL was turned on, keeps its password.
    if (node_.controller->image()->security().users->find(account->user) == nullptr) {
      account->password = security::secretText();
      co_await node_.first.run(Pool::sync, [&files, path = path_, made = *account] { write(files, path, made); });
      hasGenerated_ = true;
    }
  }
  co_await commit(std::move(*account));
}

Co<void> FirstAdmin::commit(Account account) {
  for (const auto& [what, text] : {std::pair("user", &account.user), std::pair("password", &account.password)})
    if (const std::string edge = invisibleEdge(*text); !edge.empty())
      node_.first.log().warning("config-notice", "the {} in {} {}", what, path_, edge);
  auto request = co_await node_.first.run(Pool::login, [account] {
    planner::AlterSecurityRequest made{.firstAdmin = account.user,
                                       .loginSecret = security::secretBytes(security::kLoginSecretBytes)};
    if (account.password.empty()) return made;
    for (const auto& [id, name, digest] : security::kScramMechanisms) {
      made.users.push_back({account.user, id, credentialOf(digest, saltPassword(digest, account.password))});
    }
    return made;
  });
  controller::ControllerClient controller(node_.first, *node_.controller);
  const auto done = co_await controller.alterSecurity(std::move(request));
  Logger& log = node_.first.log();
  if (!done) co_return log.warning("first-admin-waiting", "{}; trying again", done.failure().message);
  if (done->hadFirstAdmin && hasGenerated_) {
    log.warning("first-admin", "the cluster already has its first user, so the password in {} may not be valid", path_);
  }
  if (done->hadFirstAdmin || account.password.empty()) co_return;

  log.info("first-admin", "created the user {}; the {}password is in {}", account.user,
           hasGenerated_ ? "generated " : "", path_);
  const config::SecuritySettings& settings = node_.settings.security;
  const std::string principal = std::string(security::kUserPrefix) + account.user;
  if (settings.hasAuthorizer() && !std::ranges::count(settings.superUsers.items, principal)) {
    log.warning("first-admin", "{} has no rights, because it is not in super.users", principal);
  }
}

std::optional<FirstAdmin::Account> FirstAdmin::read(FileSystem& files, const std::string& path) {
  std::string text;
  try {
    if (!files.exists(path)) return std::nullopt;
    text = files.readFile(path, kAdminFileBytesMax);
  } catch (const kj::Exception& exception) {
    throw badAdminFile(path, describe(exception));
  }
  Result<std::string> decoded = decodeTextFile(text, InvalidUtf8::keep);
  if (!decoded) throw badAdminFile(path, "the file " + decoded.failure().message);
  text = std::move(*decoded);
  while (text.ends_with('\n') || text.ends_with('\r')) text.pop_back();
  const size_t colon = text.find(':');
  const std::string user = text.substr(0, colon);
  if (colon == std::string::npos || colon + 1 == text.size() || text.contains('\n') || !security::checkUserName(user) ||
      trimBlanks(user) != user) {
    throw badAdminFile(path, "the file must contain one line, USER:PASSWORD, with no spaces around USER");
  }
  return Account{user, text.substr(colon + 1)};
}

void FirstAdmin::write(FileSystem& files, const std::string& path, const Account& account) {
  const std::string temporary = path + ".tmp";
  const std::string directory = std::filesystem::path(path).parent_path();
  try {
    if (files.exists(temporary)) files.remove(temporary);
    const FileRef file = files.createPrivate(temporary);
    file->write(0, asBytes(fmt::format("{}:{}\n", account.user, account.password)));
    file->sync();
    files.rename(temporary, path);
    files.syncDirectory(directory.empty() ? "." : directory);
  } catch (const kj::Exception& exception) {
    throw badAdminFile(path, "cannot store the generated password: " + describe(exception));
  }
}

}  // namespace mq::broker
