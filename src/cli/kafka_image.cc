#include "cli/kafka_image.h"

#include <mntent.h>
#include <netdb.h>
#include <re2/re2.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <filesystem>
#include <set>

#include <kj/io.h>

#include "base/escape.h"
#include "cli/command.h"
#include "cli/small_files.h"
#include "config/kafka_security.h"
#include "config/security_names.h"
#include "config/text.h"

namespace mq::cli {
namespace {

constexpr const char* kKafkaConfigMount = "/mnt/shared/config";

std::string nameOfThisHost() {
  char name[HOST_NAME_MAX + 1] = {};
  return ::gethostname(name, HOST_NAME_MAX) == 0 ? name : "";
}

// config/ refuses a variable whose file is not there.
void replaceCredentialsVariable(std::string& name, std::string& value) {
  constexpr std::string_view kSuffix = "_CREDENTIALS";
  const std::string path = "/etc/kafka/secrets/" + value;
  if (!name.starts_with("KAFKA_SSL_") || !name.ends_with(kSuffix) || value.empty() || ::access(path.c_str(), R_OK) != 0)
    return;
  name.replace(name.size() - kSuffix.size(), kSuffix.size(), "_PASSWORD");
  value = readTextFile(path);
}

// Removes -DPROPERTY=PATH from Java's options, and returns the last path.
std::string takeJavaPath(std::string& options, const std::string& property) {
  const RE2 option(R"(["']?-D)" + RE2::QuoteMeta(property) + R"re(=+["']?(?:file:)?([^\s"']+)["']?)re", RE2::Latin1);
  std::string path;
  while (RE2::PartialMatch(options, option, &path)) RE2::Replace(&options, option, "");
  return path;
}

bool isAddressOfThisHost(const std::string& host) {
  const addrinfo hints{.ai_socktype = SOCK_STREAM};
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) return false;
  KJ_DEFER(::freeaddrinfo(found));
  for (const addrinfo* at = found; at != nullptr; at = at->ai_next) {
    const kj::AutoCloseFd probe(::socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
    if (probe.get() >= 0 && ::bind(probe.get(), at->ai_addr, at->ai_addrlen) == 0) return true;
  }
  return false;
}

bool isAtOrBelow(const std::string& path, const std::string& directory) {
  return !directory.empty() && (path + "/").starts_with(directory + "/");
}

// The mounts whose paths are typical of Kafka's images, and the files in the directory of their settings.
std::set<std::string> pathsMeantForKafka() {
  std::set<std::string> paths;
  if (FILE* table = ::setmntent("/proc/self/mounts", "re")) {
    while (const mntent* mount = ::getmntent(table))
      if (RE2::PartialMatch(mount->mnt_dir, "(?i)kafka|kraft|bitnami|confluent|^/mnt/shared"))
        paths.insert(mount->mnt_dir);
    ::endmntent(table);
  }
  std::error_code absent;
  for (const auto& entry : std::filesystem::directory_iterator(kKafkaConfigMount, absent))
    if (!entry.path().filename().string().starts_with('.')) paths.insert(entry.path());
  return paths;
}

void nameUnreadProperties(const std::string& path, const std::string& configFile,
                          const config::BrokerSettings& settings, std::vector<std::string>& notices) {
  const std::string remedy = configFile.empty()
                                 ? "give the container the command /etc/kafka/docker/run --config " + path
                                 : "move its settings to " + escapeText(configFile);
  const auto lines = config::linesOfProperties(path, readSmallFile(path));
  if (!lines) fail(exitUsage, "{}: the file {}", path, lines.failure().message);
  if (const std::vector<std::string> open = config::unenforcedSecurity(*lines, settings); !open.empty())
    fail(exitUsage, "{}: this asks for security, but the node does not read the file; remove it, or {}", open.front(),
         remedy);
  notices.push_back(fmt::format("{} is not read; to use it, {}", path, remedy));
}

}  // namespace

std::string completeKafkaInput(config::StartInput& input) {
  std::string jaasFile;
  input.environment.emplace_back(config::kHostNameVariable, nameOfThisHost());
  if (!input.usesKafkaEnvironment) return jaasFile;
  for (auto& [name, value] : input.environment) {
    replaceCredentialsVariable(name, value);
    if (name != "KAFKA_OPTS") continue;
    jaasFile = takeJavaPath(value, "java.security.auth.login.config");
    if (const std::string path = takeJavaPath(value, "java.security.krb5.conf"); !path.empty())
      ::setenv("KRB5_CONFIG", path.c_str(), 1);
    if (trimBlanks(value).empty()) name.clear();
  }
  return jaasFile;
}

std::string javaRealmOf(const config::StartInput& input) {
  std::string options;  // in the order in which Java gets them
  for (const char* variable : {"JAVA_TOOL_OPTIONS", "KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_OPTS", "EXTRA_ARGS"})
    if (const char* value = std::getenv(variable); value != nullptr && input.usesKafkaEnvironment)
      options.append(" ").append(value);
  return takeJavaPath(options, "java.security.krb5.realm");
}

std::vector<std::string> namesOfThisHost() {
  const std::string own = nameOfThisHost();
  const addrinfo hints{.ai_flags = AI_CANONNAME, .ai_socktype = SOCK_STREAM};
  addrinfo* found = nullptr;
  if (::getaddrinfo(own.c_str(), nullptr, &hints, &found) != 0) return {own};
  KJ_DEFER(::freeaddrinfo(found));
  std::vector<std::string> names = {found->ai_canonname != nullptr ? found->ai_canonname : own, own};
  if (char name[NI_MAXHOST];
      ::getnameinfo(found->ai_addr, found->ai_addrlen, name, sizeof name, nullptr, 0, NI_NAMEREQD) == 0)
    names.insert(names.begin(), name);
  return names;
}

KafkaKeys kafkaKeysInUse(const config::StartInput& input) {
  KafkaKeys keys;
  if (const auto lines = config::linesOfProperties(input.tomlPath, input.toml);
      lines && !input.tomlPath.ends_with(".toml"))
    for (const config::KafkaVariable& line : *lines) keys[line.key] = line;
  if (!input.usesKafkaEnvironment) return keys;
  for (config::KafkaVariable& variable : config::kafkaVariables(input)) {
    // Kafka's images write the value into a properties file, whose reader drops these backslashes.
    if (variable.value.contains(R"(=\")")) RE2::GlobalReplace(&variable.value, R"(\\")", "\"");
    if (variable.value.empty()) continue;
    std::erase_if(keys, [&](const auto& entry) { return config::isSameListener(entry.first, variable.key); });
    keys[variable.key] = variable;
  }
  return keys;
}

std::vector<config::Given> ownPeerAddress(const config::BrokerConfig& config, std::vector<std::string>& notices) {
  const config::BrokerSettings& settings = config.settings();
  const std::string source = config.synonyms(*config::find(config::brokerTable(), "peer.listen")).front().where;
  const Address& derived = settings.peerListen.front().address;
  if (settings.roles.controller || !source.ends_with("ADVERTISED_LISTENERS") || isAddressOfThisHost(derived.host))
    return {};
  std::vector<config::Given> given = {{"peer.listen", Address{"0.0.0.0", derived.port}.toString(), source}};
  if (!settings.peerAdvertised.empty()) return given;
  given.push_back({"peer.advertise", Address{nameOfThisHost(), derived.port}.toString(), source});
  notices.push_back(
      fmt::format("{} is not an address of this machine, so other nodes are sent to {}; if they cannot "
                  "reach that, set KAFKA_PEER_ADVERTISE",
                  quoteShort(derived.host), given.back().value));
  return given;
}

void nameUnusedKafkaPaths(const config::BrokerConfig& config, const std::string& configFile,
                          const std::string& jaasFile, std::vector<std::string>& notices) {
  const char* propertiesFiles = std::getenv("MQ_KAFKA_FILES");
  if (propertiesFiles == nullptr) return;
  std::vector<std::string> used = {configFile, jaasFile};
  if (const char* path = std::getenv("KRB5_CONFIG")) used.emplace_back(path);
  for (const std::string& path : config::listItems(propertiesFiles)) {
    if (path != configFile) nameUnreadProperties(path, configFile, config.settings(), notices);
    used.push_back(path);
  }
  for (const config::Entry& entry : config.describe())
    for (const std::string& item : config::listItems(entry.value))
      if (item.starts_with('/') && entry.name != "metadata.log.dir") used.push_back(item);
  for (const std::string& path : pathsMeantForKafka()) {
    const auto overlaps = [&](const std::string& other) {
      return isAtOrBelow(path, other) || isAtOrBelow(other, path);
    };
    if (std::ranges::none_of(used, overlaps))
      notices.push_back(fmt::format("{} is mounted, but the node does not use it; the data is in {}", quoteShort(path),
                                    escapeText(config.settings().dataDir)));
  }
}

}  // namespace mq::cli
