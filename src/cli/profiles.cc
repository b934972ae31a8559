#include "cli/profiles.h"

#include <sys/stat.h>
#include <toml++/toml.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <sstream>

#include <kj/common.h>
#include <librdkafka/rdkafka.h>

#include "base/escape.h"
#include "cli/client/admin.h"
#include "cli/client/client_properties.h"
#include "cli/client/security.h"
#include "cli/client/tls_properties.h"
#include "cli/guesses.h"
#include "cli/output.h"
#include "cli/secrets.h"
#include "cli/small_files.h"

namespace mq::cli {
namespace {
namespace fs = std::filesystem;

// Properties that are other spellings of a flag.
constexpr std::pair<const char*, const char*> kFlagProperties[] = {{"brokers", "brokers"},
                                                                   {"bootstrap.servers", "brokers"},
                                                                   {"metadata.broker.list", "brokers"},
                                                                   {"request-timeout", "request-timeout"}};

const char* flagOf(std::string_view key) {
  for (auto [property, flag] : kFlagProperties)
    if (key == property) return flag;
  return nullptr;
}

std::optional<std::string> variable(const char* name) {
  const char* value = std::getenv(name);
  return value && *value ? std::optional<std::string>(value) : std::nullopt;
}

bool isThere(const fs::path& path) { return ::access(path.c_str(), F_OK) == 0; }
std::string textOrNothing(const std::string& path) { return isThere(path) ? readTextFile(path) : ""; }
std::string usePath() { return fs::path(profilesPath()).replace_filename("current-profile"); }

void store(const std::string& path, std::string_view text) {
  std::error_code ignored;  // the write tells
  fs::create_directories(fs::path(path).parent_path(), ignored);
  replacePrivateFile(path, text);
}

toml::table parseTable(std::string_view text, const std::string& path) {
  // toml++ recurses once for each dot of a key, without a bound.
  constexpr ptrdiff_t kDotsMax = 5000;
  if (std::ranges::count(text, '.') > kDotsMax)
    fail(exitUsage, "{} is too complex: it has more than {} dots", path, kDotsMax);
  try {
    return toml::parse(text, path);
  } catch (const toml::parse_error& error) {
    fail(exitUsage, "{}:{}: {}", path, error.source().begin.line, error.description());
  }
}

toml::table readTable(const std::string& path) { return parseTable(textOrNothing(path), path); }

[[noreturn]] void refuse(const std::string& path, const toml::node& at, std::string_view what) {
  fail(exitUsage, "{}:{}: {}; see: mq help profiles", path, at.source().begin.line, what);
}

// TOML takes an unquoted client.id for a table client.
void readProperties(const std::string& path, const std::string& prefix, const toml::table& table, Profile& into) {
  for (const auto& [key, node] : table) {
    std::string name = prefix + std::string(key.str());
    if (node.is_table())
      readProperties(path, name + ".", *node.as_table(), into);
    else if (node.is_string())
      into.properties[name] = node.as_string()->get();
    else if (node.is_integer())
      into.properties[name] = std::to_string(node.as_integer()->get());
    else if (node.is_boolean())
      into.properties[name] = node.as_boolean()->get() ? "true" : "false";
    else
      refuse(path, node, name + " must be a string, an integer or a boolean");
  }
}

std::string textOf(const toml::table& table) {
  std::ostringstream text;
  text << toml::toml_formatter(table, toml::format_flags::allow_unicode_strings) << '\n';
  return text.str();
}

std::optional<std::string> projectFile() {
  std::error_code error;
  for (fs::path at = fs::current_path(error); !error; at = at.parent_path()) {
    // What another user has left in /tmp must not redirect us.
    struct stat status{};
    fs::path file = at / ".mq.toml";
    if (::stat(file.c_str(), &status) == 0 && S_ISREG(status.st_mode) &&
        (status.st_uid == geteuid() || status.st_uid == 0))
      return file;
    if (isThere(at / ".git") || at == at.root_path()) break;
  }
  return std::nullopt;
}

Destination byProfile(const std::string& name, std::string_view by) {
  return {profileNamed(name), fmt::format("profile '{}', by {}", name, by), name};
}

Destination byProject(const std::string& path) {
  toml::table table = readTable(path);
  if (table.size() == 1) {
    if (const auto* name = table["profile"].as_string()) return byProfile(name->get(), path);
    if (const auto* brokers = table["brokers"].as_string()) return {{brokers->get()}, path};
  }
  refuse(path, table, "a project file must contain either profile = \"NAME\" or brokers = \"HOST:PORT,...\"");
}

// What applies without flags and without MQ_BROKERS.
std::optional<Destination> savedDestination() {
  if (auto name = variable("MQ_PROFILE")) return byProfile(*name, "MQ_PROFILE");
  if (auto path = projectFile()) return byProject(*path);
  if (ProfileUse use = readProfileUse(); !use.current.empty()) return byProfile(use.current, "mq profile use");
  return std::nullopt;
}

// A variable that was exported long ago must not send a command to another cluster unnoticed.
void warnIfVariableOverrides() {
  const std::optional<std::string> brokers = variable("MQ_BROKERS");
  if (!brokers) return;
  std::string overridden;
  try {
    const std::optional<Destination> saved = savedDestination();
    if (!saved || saved->profile == Profile{*brokers}) return;
    overridden = fmt::format("{} ({})", saved->profile.brokers, saved->reason);
  } catch (const CommandError&) {
    if (!variable("MQ_PROFILE")) return;  // the command does not need those files
    overridden = "MQ_PROFILE";
  }
  printNote("warning: MQ_BROKERS={} overrides {}; unset the variable, or choose with -b or --profile", *brokers,
            overridden);
}

// Empty if the assignments name no user.
std::string userIn(const std::vector<std::string>& assignments) {
  std::string user;
  for (const std::string& text : assignments)
    if (auto [key, value] = keyValue(text, "-X"); key == "sasl.username") user = value;
  return user;
}

// A saved password belongs to the user that is saved with it.
bool logsInAsAnother(const std::string& savedUser, const std::vector<std::string>& overrides) {
  const std::string user = userIn(overrides);
  return !savedUser.empty() && !user.empty() && user != savedUser;
}

// The console's commands name a broker and a way to log in, but cannot know the user's password and certificates. The
// profile in use supplies them if it is for the same broker and protocol.
std::optional<std::string> profileForLogin(const std::string& broker, const std::vector<std::string>& typed) try {
  Security wanted, saved;
  for (const std::string& text : typed) {
    const auto [key, value] = keyValue(text, "-X");
    if (key != "security.protocol" && key != "sasl.mechanism" && key != "sasl.username") return std::nullopt;
    wanted.take(key, value);
  }
  if (!wanted.logsIn() && !wanted.usesTls()) return std::nullopt;
  const std::optional<Destination> used = savedDestination();
  if (!used || std::ranges::count(brokerAddresses(used->profile.brokers), broker) == 0) return std::nullopt;
  for (const auto& [key, value] : used->profile.properties) saved.take(key, value);
  const bool isSameLogin = saved.protocol == wanted.protocol && saved.usesPassword() == wanted.usesPassword();
  // PLAIN would reveal a password that the profile keeps off the network.
  return isSameLogin && (wanted.mechanism != "PLAIN" || saved.mechanism == "PLAIN") ? used->name : std::nullopt;
} catch (const CommandError&) {
  return std::nullopt;  // the command does not need those files
}

void listProperties(bool withLibrary) {
  for (auto [property, flag] : kFlagProperties) std::printf("%-22s same as --%s\n", property, flag);
  std::printf("%-22s the client id that is sent to brokers (default mq)\n", "client.id");
  for (const char* key : {"security.protocol", "sasl.mechanism", "sasl.username", "sasl.password", "sasl.oauthbearer.*",
                          "sasl.kerberos.*"})
    std::printf("%-22s for authentication (mq help security)\n", key);
  if (withLibrary) rd_kafka_conf_properties_show(stdout);
}
}  // namespace

std::string profilesPath() {
  return variable("XDG_CONFIG_HOME").value_or(variable("HOME").value_or("") + "/.config") + "/mq/profiles.toml";
}

std::map<std::string, Profile> readProfiles() { return parseProfiles(textOrNothing(profilesPath()), profilesPath()); }

std::map<std::string, Profile> parseProfiles(std::string_view text, const std::string& path) {
  std::map<std::string, Profile> profiles;
  for (const auto& [name, entry] : parseTable(text, path)) {
    if (!entry.is_table()) refuse(path, entry, "a profile must start with [NAME]");
    Profile& profile = profiles[std::string(name.str())];
    for (const auto& [key, node] : *entry.as_table()) {
      if (key == "brokers" && node.is_string())
        profile.brokers = node.as_string()->get();
      else if (key == "properties" && node.is_table())
        readProperties(path, "", *node.as_table(), profile);
      else
        refuse(path, node,
               fmt::format("unexpected {}: a profile has only brokers (a string) and properties (a table)",
                           quoteShort(key.str())));
    }
    if (profile.brokers.empty()) refuse(path, entry, fmt::format("profile '{}' has no brokers", name.str()));
  }
  return profiles;
}

Profile profileNamed(const std::string& name) {
  auto found = readProfiles().extract(name);
  if (!found)
    fail(exitNotFound, "profile {} does not exist in {}; see: mq profile list", quoteShort(name), profilesPath());
  return std::move(found.mapped());
}

std::string profileText(const std::string& name, const Profile& profile) {
  toml::table properties, entry{{"brokers", profile.brokers}};
  for (const auto& [key, value] : profile.properties) properties.insert(key, value);
  if (!properties.empty()) entry.insert("properties", std::move(properties));
  return textOf(toml::table{{name, std::move(entry)}});
}

void addProfile(const std::string& name, const Profile& profile) {
  const std::string before = textOrNothing(profilesPath()), added = profileText(name, profile);
  if (parseProfiles(added, "the new profile")[name] != profile)
    fail(exitUsage, "a profile can only contain UTF-8 text");
  store(profilesPath(), before + (before.empty() ? "" : "\n") + added);
}

void removeProfile(const std::string& name) {
  toml::table table = readTable(profilesPath());
  table.erase(name);
  store(profilesPath(), textOf(table));
}

ProfileUse readProfileUse() {
  ProfileUse use;
  std::istringstream lines(textOrNothing(usePath()));
  std::getline(lines, use.current);
  std::getline(lines, use.previous);
  return {std::string(trimBlanks(use.current)), std::string(trimBlanks(use.previous))};
}

void writeProfileUse(const ProfileUse& use) { store(usePath(), fmt::format("{}\n{}\n", use.current, use.previous)); }

Destination findDestination(const std::optional<std::string>& brokers, const std::optional<std::string>& profile) {
  if (profile) {
    Destination destination = byProfile(*profile, "the command line");
    if (brokers) destination.profile.brokers = *brokers;
    return destination;
  }
  if (brokers) return {{*brokers}, "--brokers"};
  if (auto list = variable("MQ_BROKERS")) return {{*list}, "MQ_BROKERS"};
  return savedDestination().value_or(Destination{{"localhost:9092"}, "the default"});
}

std::string destinationText(const Destination& destination) {
  std::string text = fmt::format("# from {}\nbrokers={}\n", destination.reason, destination.profile.brokers);
  for (const auto& [key, value] : destination.profile.properties)
    text += fmt::format("{}={}\n", key, isSecretName(key) ? std::string(kHidden) : escapeText(value));
  return text;
}

void checkProperty(const std::string& key, const std::string& value) {
  if (flagOf(key) || isTokenProperty(key) || isOwnSecurityProperty(key)) return;
  rd_kafka_conf_t* conf = rd_kafka_conf_new();
  KJ_DEFER(rd_kafka_conf_destroy(conf));
  char error[512];
  if (rd_kafka_conf_set(conf, key.c_str(), value.c_str(), error, sizeof error) != RD_KAFKA_CONF_OK)
    fail(exitUsage, "-X {}: {}; see: mq produce -X list", quoteShort(key), error);
}

bool applyDestination(Arguments& arguments, bool mayAsk) {
  const bool usesLibrary = arguments.command().flag("property")->isForLibrary;
  auto becomesFlag = [&](const std::string& key, const std::string& value) {
    const char* flag = flagOf(key);
    if (flag && !arguments.has(flag)) arguments.set(flag, {value});
    return flag != nullptr;
  };
  const auto given = arguments.all("property");
  if (std::ranges::count(given, "list") > 0) {
    listProperties(usesLibrary);
    return false;
  }
  std::vector<std::string> typed, merged;
  for (const std::string& text : given) {
    if (text == "dump") continue;
    const auto [key, value] = keyValue(text, "-X");
    if (const std::string_view meant = meantProperty(arguments.command(), key); !meant.empty())
      fail(exitUsage, "unknown property {}; use {}", quoteShort(key), meant);
    if (!becomesFlag(key, value)) typed.push_back(text);
  }
  std::vector<std::string> fromFile;
  for (const auto& [key, value] : applyCommandConfig(arguments))
    if (!becomesFlag(key, value)) fromFile.push_back(key + "=" + value);
  if (logsInAsAnother(userIn(fromFile), typed))
    std::erase_if(fromFile, [](const std::string& text) { return text.starts_with("sasl.password="); });
  typed.insert(typed.begin(), fromFile.begin(), fromFile.end());
  if (mayAsk && !arguments.has("brokers") && !arguments.has("profile")) warnIfVariableOverrides();
  std::optional<std::string> profile = arguments.text("profile");
  if (!profile && arguments.has("brokers") && fromFile.empty())
    profile = profileForLogin(*arguments.text("brokers"), typed);
  const bool isProfileImplied = profile && !arguments.has("profile");
  Destination destination = findDestination(arguments.text("brokers"), profile);
  arguments.set("brokers", {destination.profile.brokers});
  if (destination.name) arguments.set("profile", {*destination.name});
  auto& properties = destination.profile.properties;
  // The console does not know for which SCRAM mechanisms the user has a password.
  if (const auto saved = properties.find("sasl.mechanism");
      isProfileImplied && saved != properties.end() && saved->second.starts_with("SCRAM-"))
    std::erase_if(typed, [](const std::string& text) { return text.starts_with("sasl.mechanism=SCRAM-"); });
  if (properties.contains("sasl.username") && logsInAsAnother(properties["sasl.username"], typed))
    properties.erase("sasl.password");
  for (const auto& [key, value] : properties)
    if (!becomesFlag(key, value)) merged.push_back(key + "=" + value);
  for (const std::string& text : typed) {  // in their order and last: librdkafka has several names for one thing
    auto [key, value] = keyValue(text, "-X");
    properties[key] = value;
    merged.push_back(text);
  }
  arguments.set("property", std::move(merged));
  if (std::ranges::count(given, "dump") > 0) {
    if (auto timeout = arguments.text("request-timeout")) properties["request-timeout"] = *timeout;
    std::fputs(destinationText(destination).c_str(), stdout);
    return false;
  }
  if (!usesLibrary)
    for (const auto& [key, value] : properties) checkProperty(key, value);
  settleSecurity(arguments, mayAsk);
  return true;
}

}  // namespace mq::cli
