#include "cli/kafka_users.h"

#include <re2/re2.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <map>
#include <set>

#include "base/escape.h"
#include "base/text_file.h"
#include "cli/command.h"
#include "cli/jaas.h"
#include "cli/kafka_image.h"
#include "cli/small_files.h"
#include "config/kafka_security.h"
#include "config/security_names.h"
#include "config/text.h"
#include "security/login/user_directory.h"
#include "security/principal.h"

namespace mq::cli {
namespace {

constexpr std::string_view kPlainModuleEnd = ".PlainLoginModule";
constexpr std::string_view kJaasKey = "sasl.jaas.config", kServerSection = "KafkaServer";
constexpr const char* kBitnamiUsers = "client.users";
using Passwords = security::GivenUsers::Passwords;

// Lists of users, each under the key of its setting or the name of its section.
class UserLists {
 public:
  explicit UserLists(std::vector<std::string>& notices) : notices_(notices) {}

  void readFile(const std::string& path) {
    const auto logins = parseJaasFile(readTextFile(path));
    if (!logins)
      fail(exitUsage, R"({}: expected KafkaServer {{ MODULE required user_NAME="PASSWORD" ...; }};)", escapeText(path));
    for (const JaasLogin& login : *logins) {
      const std::string origin = fmt::format("{}, section {}", escapeText(path), quoteShort(login.section));
      const bool isOfBroker = login.section.ends_with(kServerSection);
      if (isOfBroker) lists_[login.section].origin = origin;
      if (isOfBroker && login.module.ends_with(kPlainModuleEnd))
        addLogin(lists_[login.section], login);
      else if (!isOfBroker || !login.module.ends_with(config::mechanismRow(config::SaslMechanism::gssapi).loginModule))
        notices_.push_back(fmt::format("{}: {} has no effect", origin, quoteShort(login.module)));
    }
  }

  void readSettings(const KafkaKeys& keys) {
    for (const auto& [key, setting] : keys) {
      const bool isPlainModule = setting.value.contains(kPlainModuleEnd);
      if (!key.ends_with(kJaasKey) || (!isPlainModule && !key.ends_with(fmt::format(".plain.{}", kJaasKey)))) continue;
      List& list = lists_[key] = {escapeText(setting.name)};
      if (!isPlainModule) continue;  // it has no users, but hides those of other lists
      if (const std::optional<JaasLogin> login = parseJaasSetting(setting.value))
        addLogin(list, *login);
      else
        list.refusal = R"(expected MODULE required user_NAME="PASSWORD" ...;)";
      for (const auto& [user, password] : list.passwords)
        if (password.empty() && !list.withPlaceholder.contains(user))
          list.refusal = fmt::format("user {} has an empty password", quoteShort(user));
    }
  }

  void readBitnami(const config::KafkaVariable& users, const std::string& passwordList) {
    const std::vector<std::string> names = config::listItems(users.value), passwords = config::listItems(passwordList);
    if (names.empty()) return;
    List& list = lists_[kBitnamiUsers] = {escapeText(users.name)};  // also a faulty list hides the others
    if (names.size() != passwords.size()) {
      notices_.push_back(escapeText(users.name) +
                         ": these users cannot log in until KAFKA_CLIENT_PASSWORDS lists one password for each");
      return;
    }
    for (size_t i = 0; i < names.size(); ++i) addUser(list, names[i], passwords[i]);
  }

  bool isEmpty() const { return lists_.empty(); }
  bool hasUsers() const {
    return std::ranges::any_of(lists_, [](const auto& entry) { return !entry.second.passwords.empty(); });
  }

  // As in Kafka, the most specific list hides the others. A file that cannot be read may have one for the listener.
  Passwords takeForPlain(const std::string& listener, bool isFileUnread) {
    const std::string own = fmt::format("{}{}.plain.{}", config::kListenerPrefix, listener, kJaasKey);
    if (isFileUnread) return takeFirst({own});
    return takeFirst({own, fmt::format("{}.{}", listener, kServerSection), kBitnamiUsers, std::string(kServerSection),
                      std::string(kJaasKey)});
  }
  Passwords takeForScram() { return takeFirst({kBitnamiUsers}); }

  void nameUnused() {
    for (const auto& [name, list] : lists_)
      if (!list.isTaken && !(list.passwords.empty() && list.refusal.empty()))
        notices_.push_back(list.origin +
                           ": its users cannot log in, because no listener for clients takes its PLAIN "
                           "users from there; see: mq help testing");
  }

 private:
  struct List {
    std::string origin;
    Passwords passwords = {};
    std::string refusal = {};  // it stops the start if a listener takes the list
    std::set<std::string> withPlaceholder = {};
    bool isTaken = false;
  };

  // Of a repeated user, Kafka takes the last option of the first module.
  void addLogin(List& list, const JaasLogin& login) {
    constexpr std::string_view kOptionPrefix = "user_";
    for (auto option = login.options.rbegin(); option != login.options.rend(); ++option)
      if (option->first.starts_with(kOptionPrefix))
        addUser(list, option->first.substr(kOptionPrefix.size()), option->second);
  }

  void addUser(List& list, const std::string& name, const std::string& password) {
    const auto notice = [&](std::string_view text) {
      notices_.push_back(fmt::format("{}: user {} {}", list.origin, quoteShort(name), text));
    };
    if (!security::checkUserName(name) || name == "*" || name == security::Principal().user())
      return notice("cannot log in, because that name is invalid or stands for other clients in ACLs");
    // Java would put a property or a provider's value there. As a password, the placeholder is easy to guess.
    if (RE2::FullMatch(password, R"((\W*\$\{[^}]+\})+\W*)")) {
      if (list.passwords.emplace(name, "").second) list.withPlaceholder.insert(name);
      return notice("cannot log in, because mq does not expand ${...}; write the password itself there");
    }
    if (RE2::PartialMatch(password, R"(\$\{[^}]+\})")) notice("has a password with ${...}, which mq does not expand");
    if (password.empty()) notice("has an empty password, and cannot log in");
    if (const std::string edge = invisibleEdge(password); !edge.empty()) notice("has a password that " + edge);
    list.passwords.emplace(name, password);
  }

  Passwords takeFirst(std::initializer_list<std::string> names) {
    for (const std::string& wanted : names) {
      for (auto& [name, list] : lists_) {
        if (!config::isSameListener(name, wanted)) continue;
        if (!list.refusal.empty()) fail(exitUsage, "{}: {}", list.origin, list.refusal);
        list.isTaken = true;
        return list.passwords;
      }
    }
    return {};
  }

  std::vector<std::string>& notices_;
  std::map<std::string, List> lists_;
};

}  // namespace

security::GivenUsers usersOfKafkaSettings(const config::StartInput& input, const std::string& jaasFile,
                                          const config::BrokerSettings& settings, std::vector<std::string>& notices) {
  if (!settings.roles.broker) return {};
  std::vector<config::ListenerSecurity> listeners;
  for (const config::Endpoint& endpoint : settings.listeners)
    if (auto listener = settings.security.listener(endpoint.listenerName()); listener.usesSasl())
      listeners.push_back(std::move(listener));
  UserLists lists(notices);
  bool isFileUnread = false;
  try {
    // Compose files for Bitnami's image name a file that only its scripts write, so a missing one hides no list.
    if (::access(jaasFile.c_str(), F_OK) == 0 || (errno != ENOENT && errno != ENOTDIR))
      lists.readFile(jaasFile);
    else if (!jaasFile.empty())
      notices.push_back(fmt::format(
          "KAFKA_OPTS names {}, which does not exist, so any users of KAFKA_CLIENT_USERS or sasl.jaas.config apply",
          quoteShort(jaasFile)));
  } catch (const CommandError& error) {
    if (listeners.empty()) throw;  // the file may ask for logins
    isFileUnread = true;
    notices.push_back(
        "the JAAS file cannot be read, so PLAIN takes only stored users and those of a listener's own "
        "sasl.jaas.config: " +
        error.message);
  }
  if (listeners.empty() && lists.hasUsers()) {
    fail(exitUsage,
         "{} has users, but no listener uses SASL; remove the file from KAFKA_OPTS, or secure the listener in "
         "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP",
         escapeText(jaasFile));
  }
  KafkaKeys keys = kafkaKeysInUse(input);
  lists.readSettings(keys);
  lists.readBitnami(keys[kBitnamiUsers], keys["client.passwords"].value);
  if (lists.isEmpty()) return {};
  security::GivenUsers users;
  for (const config::ListenerSecurity& listener : listeners) {
    users.plain[listener.name] = listener.sasl.receives(config::SaslCredential::password)
                                     ? lists.takeForPlain(listener.name, isFileUnread)
                                     : Passwords();
    for (const config::SaslMechanism mechanism : listener.sasl.mechanisms)
      if (security::findScramMechanism(config::nameOf(mechanism)) != nullptr) users.scram = lists.takeForScram();
  }
  std::erase_if(users.scram, [](const auto& entry) { return entry.second.empty(); });
  lists.nameUnused();
  return users;
}

}  // namespace mq::cli
