// `mq serve`: a node, until a signal. The first SIGTERM, SIGINT or SIGHUP stops it cleanly within shutdown.timeout.ms.
// A second SIGTERM or SIGINT, as Interrupts counts them, stops it at once.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <climits>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include "base/escape.h"
#include "base/saturating.h"
#include "broker/node.h"
#include "cli/apply/declaration_files.h"
#include "cli/client/kafka_client.h"
#include "cli/commands.h"
#include "cli/dev_command.h"
#include "cli/dev_directory.h"
#include "cli/health_file.h"
#include "cli/json_output.h"
#include "cli/kafka_image.h"
#include "cli/kafka_users.h"
#include "cli/kerberos_settings.h"
#include "cli/log_directories.h"
#include "cli/output.h"
#include "cli/small_files.h"
#include "cli/zookeeper_settings.h"
#include "config/broker_settings.h"
#include "config/http_api.h"
#include "elections/partition_invariants.h"
#include "link/source_settings.h"
#include "plugin/directory.h"
#include "plugin/loader.h"
#include "runtime/process.h"
#include "runtime/tasks.h"
#include "runtime/uv/file_system.h"
#include "runtime/uv/limits.h"
#include "runtime/uv/log.h"
#include "runtime/uv/node.h"
#include "runtime/uv/systemd.h"
#include "security/tls_ports.h"
#include "security/tls_trial.h"
#include "version.h"

extern char** environ;

namespace mq::cli {
namespace {

struct FlagSetting {
  std::string_view flag;
  std::string_view setting;
};
constexpr FlagSetting kFlagSettings[] = {
    {"roles", "roles"},
    {"node-id", "node.id"},
    {"data-dir", "data.dir"},
    {"listen", "listeners"},
    {"advertise", "advertised.listeners"},
    {"peer-listen", "peer.listen"},
    {"http-listen", "http.listen"},
    {"controllers", "controllers"},
};

config::BrokerConfig loadOrComplain(const config::StartInput& input) {
  auto loaded = config::BrokerConfig::load(input);
  if (!loaded) {
    for (const config::Problem& problem : loaded.error()) complain(problem.toString());
    throw CommandError{exitUsage, ""};
  }
  return std::move(*loaded);
}

// Budgets that are too large for the limits of this process, lowered. A memory budget that the operator has set stays.
std::vector<config::Given> budgetsWithinLimits(const config::BrokerConfig& config) {
  constexpr uint64_t kMemoryBudgetMin = 1_MiB, kOpenFilesMin = 16;  // the lowest values of these settings
  const config::BrokerSettings& settings = config.settings();
  const std::vector<config::Entry> entries = config.describe();
  const uint64_t memory = usableMemory();
  std::vector<config::Given> lowered;
  auto lowerDefault = [&](const std::string& name, int64_t value, uint64_t share) {
    share = std::max(share, kMemoryBudgetMin);
    const bool isSet = std::ranges::any_of(
        entries, [&](const config::Entry& entry) { return entry.name == name && !entry.where.empty(); });
    if (!isSet && share < static_cast<uint64_t>(value))
      lowered.push_back({name, std::to_string(share), "the memory limit"});
  };
  lowerDefault("queued.max.request.bytes", settings.requestMemoryBytes, memory / 4);
  lowerDefault("log.cleaner.dedupe.buffer.size", settings.cleanerDedupeBytes, memory / 8);
  lowerDefault("log.tail.bytes", settings.tailBytes, memory / 8);
  const uint64_t files = std::max(descriptorLimit() / 4, kOpenFilesMin);
  if (files < static_cast<uint64_t>(settings.openFilesMax))
    lowered.push_back({"log.open.files.max", std::to_string(files), "the limit of open files"});
  return lowered;
}

UvNodeOptions nodeOptionsFor(const config::BrokerSettings& settings) {
  constexpr uint64_t kShardsMax = 256, kMemoryPerShard = 64_MiB, kDescriptorsPerShard = 64;  // for shards=0
  constexpr uint64_t kLoopDescriptors = 5, kOtherDescriptors = 16, kOpenFilesPerShard = 16, kBriefFilesMax = 256;
  const uint64_t descriptors = descriptorLimit();
  auto shards = static_cast<uint64_t>(settings.shards);
  if (shards == 0) {
    shards =
        std::min<uint64_t>({usableProcessors(), usableMemory() / kMemoryPerShard, descriptors / kDescriptorsPerShard});
    shards = std::clamp<uint64_t>(shards, 1, kShardsMax);
  }
  if (const uint64_t needed = shards * kLoopDescriptors + kOtherDescriptors; needed > descriptors) {
    fail(exitFailed,
         "shards={} needs at least {} file descriptors, but the hard limit is {}; raise it (ulimit -Hn, LimitNOFILE) "
         "or lower shards",
         shards, needed, descriptors);
  }
  UvNodeOptions options;
  options.shards = static_cast<uint32_t>(shards);
  options.usesIoUring = settings.ioUring;
  options.backgroundThreads = static_cast<uint32_t>(settings.recoveryThreads);
  options.syncThreads = static_cast<uint32_t>(std::max<int64_t>(int64_t{settings.syncThreads} * 2, 2));
  // The cache of open segments, and files that are open briefly: indexes, snapshots, directories.
  options.storageDescriptors = std::max(static_cast<uint64_t>(settings.openFilesMax), shards * kOpenFilesPerShard) +
                               std::min(descriptors / 8, kBriefFilesMax);
  options.peerDescriptors = settings.controllers.empty() ? 0 : descriptors / 4;
  return options;
}

// systemd kills a service that is neither ready nor asks for more time, and waiting for a quorum has no time limit.
Co<void> extendStartTimeout(Shard& shard) {
  for (Duration pause = 1s;; pause = 10s) {
    co_await shard.after(pause);
    systemd::notify("EXTEND_TIMEOUT_USEC=90000000");
  }
}

// The configuration with the API that --dev adds at `address`. None if the given settings rule that out: --dev never
// opens the API beyond loopback, and never makes a start fail.
std::optional<config::BrokerConfig> withDevApi(config::StartInput input, const config::BrokerConfig& given,
                                               const char* address) {
  const config::BrokerSettings& settings = given.settings();
  if (!given.isSet("http.api.enable")) input.flags.push_back({"http.api.enable", "true", "--dev"});
  if (!given.isSet("http.listen")) input.flags.push_back({"http.listen", address, "--dev"});
  auto loaded = config::BrokerConfig::load(input);
  if (!loaded || !settings.roles.broker || !loaded->settings().security.httpApi.isEnabled) return std::nullopt;
  const std::vector<config::Endpoint>& http = loaded->settings().httpListen;
  if (http.empty() || !config::isLoopback(http.front().address.host)) return std::nullopt;
  return std::move(*loaded);
}

// What --dev sets below all other sources. A default is left out where it could contradict a given setting.
std::vector<config::Given> devDefaults(const config::BrokerConfig& given, bool hasCommand) {
  std::vector<config::Given> defaults;
  auto add = [&](std::string name, std::string value) {
    defaults.push_back({std::move(name), std::move(value), "--dev"});
  };
  add("auto.create.topics.enable", "true");
  add("log.retention.ms", "-1");  // tests write records with old timestamps
  add("log.restore.window.ms", "0");
  add("disk.free.min.bytes", "0");
  add("offsets.topic.num.partitions", "1");
  add("transaction.state.log.num.partitions", "1");
  add("group.initial.rebalance.delay.ms", "0");
  add("group.streams.initial.rebalance.delay.ms", "0");
  for (const std::string type : {"group.consumer", "group.share", "group.streams"}) {
    if (given.isSet(type + ".min.heartbeat.interval.ms")) continue;
    add(type + ".min.heartbeat.interval.ms", "100");
    add(type + ".heartbeat.interval.ms", "100");
  }
  for (const std::string type : {"group.share", "group.streams"})
    if (!given.isSet(type + ".min.assignment.interval.ms")) add(type + ".assignment.interval.ms", "0");
  if (hasCommand) add("logging.level", "warning");
  if (hasCommand && !given.isSet("advertised.listeners")) add("listeners", "127.0.0.1:0");
  return defaults;
}

struct ServeConfig {
  config::BrokerConfig config;
  std::vector<config::Given> lowered;
  std::optional<config::BrokerConfig> ifPortTaken;  // --dev: the same with any free port for HTTP
  std::vector<std::string> notices;
  security::GivenUsers users;
};

std::optional<std::string> configPath(const Arguments& arguments) {
  const char* fallback = std::getenv("MQ_DEFAULT_CONFIG");
  if (arguments.has("config") || fallback == nullptr) return arguments.text("config");
  // Only an absent file is skipped. An unreadable one may hold the security settings.
  struct stat status{};
  if (::lstat(fallback, &status) != 0 && errno == ENOENT) return std::nullopt;
  return fallback;
}

void nameControllerSettings(const config::BrokerConfig& config, std::vector<std::string>& notices) {
  if (config.settings().roles.controller) return;
  for (const config::Section& section : config::brokerTable())
    for (const config::Setting& row : section.rows)
      if (row.ofController && config.isSet(row.name))
        notices.push_back(fmt::format("{} takes effect only on controllers; make sure that they have it", row.name));
  for (const char* name : {"num.partitions", "default.replication.factor"})
    if (config.isSet(name))
      notices.push_back(
          fmt::format("{} applies only to requests that reach this broker; make sure that all nodes have it", name));
}

ServeConfig loadConfig(const Arguments& arguments, const std::string& temporary) {
  config::StartInput input;
  input.usesKafkaEnvironment = arguments.has("kafka-env");
  if (auto path = configPath(arguments)) {
    input.tomlPath = *path;
    input.toml = readSmallFile(*path);
  }
  for (char** at = environ; *at; ++at) {
    std::string_view entry = *at;
    size_t equals = entry.find('=');
    if (equals != std::string_view::npos)
      input.environment.emplace_back(entry.substr(0, equals), entry.substr(equals + 1));
  }
  const std::string jaasFile = completeKafkaInput(input);
  for (const FlagSetting& row : kFlagSettings) {
    const auto& given = arguments.all(row.flag);
    if (given.empty()) continue;
    std::string value;
    for (const std::string& item : given) value += (value.empty() ? "" : ",") + item;
    input.flags.push_back({std::string(row.setting), value, fmt::format("--{}", row.flag)});
  }
  for (const std::string& set : arguments.all("set")) {
    size_t equals = set.find('=');
    if (equals == std::string::npos) {
      // What follows a wrong separator may be a password.
      fail(exitUsage, "--set {}: expected KEY=VALUE", quoteShort(set.substr(0, set.find_first_of(": \t"))));
    }
    input.flags.push_back({set.substr(0, equals), set.substr(equals + 1), "--set"});
  }
  if (arguments.has("dev")) {
    addDevDirectories(input.flags, temporary);
    // Settings that are invalid alone may be valid with the defaults.
    input.defaults = devDefaults(config::BrokerConfig::load(input).value_or(config::BrokerConfig()),
                                 !arguments.positionals().empty());
  }
  ServeConfig loaded{.config = loadOrComplain(input)};
  const KafkaKeys kafkaKeys = kafkaKeysInUse(input);
  loaded.lowered = budgetsWithinLimits(loaded.config);
  input.flags.insert(input.flags.end(), loaded.lowered.begin(), loaded.lowered.end());
  const std::vector<config::Given> paths = resolveLogDirectories(loaded.config, kafkaKeys, loaded.notices);
  input.flags.insert(input.flags.end(), paths.begin(), paths.end());
  const std::vector<config::Given> peer = ownPeerAddress(loaded.config, loaded.notices);
  input.flags.insert(input.flags.end(), peer.begin(), peer.end());
  if (!loaded.lowered.empty() || !paths.empty() || !peer.empty()) loaded.config = loadOrComplain(input);
  if (!arguments.has("dev") && !arguments.has("print-config")) refuseSplitCluster(loaded.config, kafkaKeys);
  const std::vector<config::Given> kerberos =
      resolveKerberos(loaded.config.settings(), kafkaKeys, jaasFile, loaded.notices);
  input.flags.insert(input.flags.end(), kerberos.begin(), kerberos.end());
  if (!kerberos.empty()) loaded.config = loadOrComplain(input);
  requireJavaRealm(loaded.config.settings(), javaRealmOf(input));
  loaded.notices.insert(loaded.notices.begin(), loaded.config.notices().begin(), loaded.config.notices().end());
  nameUnusedKafkaPaths(loaded.config, input.tomlPath, jaasFile, loaded.notices);
  nameControllerSettings(loaded.config, loaded.notices);
  if (std::string note = plugin::noteOnLocalPlugins(loaded.config.settings().pluginDir); !note.empty())
    loaded.notices.push_back(std::move(note));
  loaded.users = usersOfKafkaSettings(input, jaasFile, loaded.config.settings(), loaded.notices);
  if (arguments.has("dev")) {
    loaded.ifPortTaken = withDevApi(input, loaded.config, "127.0.0.1:0");
    loaded.config =
        withDevApi(input, loaded.config, "127.0.0.1:9644").value_or(loaded.ifPortTaken.value_or(loaded.config));
  }
  return loaded;
}

// Unusable key files are a mistake in the configuration, and are reported like one. Returns the notices.
std::vector<std::string> checkKeyFiles(const config::BrokerSettings& settings) {
  const auto ports = security::TlsPorts::load(settings, *realFileSystem());
  if (!ports) fail(exitUsage, "{}", ports.failure().message);
  std::vector<std::string> notices;
  for (const security::TlsPorts::Entry& entry : ports->entries())
    if (const std::string why = security::whyKeyIsUnusable(entry.port->context()); !why.empty())
      notices.push_back(
          fmt::format("every TLS handshake on {} will fail: {}; put an RSA or EC key that fits the suites into {}",
                      security::portTitle(entry.name), why, escapeText(entry.inUse.key.origin)));
  return notices;
}

LogLevel levelOf(config::LogDetail detail) {
  switch (detail) {
    case config::LogDetail::debug: return LogLevel::debug;
    case config::LogDetail::info: return LogLevel::info;
    case config::LogDetail::warning: return LogLevel::warning;
    case config::LogDetail::error: return LogLevel::error;
  }
  return LogLevel::info;
}

LogStyle styleOf(config::LogFormat format) {
  switch (format) {
    case config::LogFormat::automatic: return LogStyle::byTerminal;
    case config::LogFormat::text: return LogStyle::text;
    case config::LogFormat::json: return LogStyle::json;
  }
  return LogStyle::byTerminal;
}

std::string joined(const std::vector<std::string>& items) {
  std::string text;
  for (const std::string& item : items) text += (text.empty() ? "" : ", ") + item;
  return text;
}

// Where a client on this machine connects.
std::string connectTo(const broker::Serving& serving) {
  std::string address = serving.listening[0].substr(serving.listening[0].find('=') + 1);
  if (address.starts_with("0.0.0.0:")) address = "127.0.0.1" + address.substr(7);
  if (address.starts_with("[::]:")) address = "[::1]" + address.substr(4);
  return address;
}

// What a person sees when it serves: a few lines on a terminal, one JSON object otherwise.
class Announcement {
 public:
  Announcement(const config::BrokerSettings& settings, std::string directory, bool isThrownAway)
      : settings_(settings), directory_(std::move(directory)), isThrownAway_(isThrownAway) {}

  void print(StderrLogger& log, const broker::Serving& serving, int64_t milliseconds) const {
    const bool isJournal = settings_.logFormat == config::LogFormat::automatic && systemd::stderrIsJournal();
    bool text = settings_.logFormat == config::LogFormat::text ||
                (settings_.logFormat == config::LogFormat::automatic && stderrIsTerminal());
    log.writeAsItIs(text ? asLines(serving, milliseconds) : asJson(serving, milliseconds), "ready",
                    isJournal ? asLines(serving, milliseconds) : "");
  }

 private:
  std::string durability() const { return std::string(config::nameOf(settings_.topicDefaults.durability)); }
  std::string httpUrl(const broker::Serving& serving, std::string_view path) const {
    return fmt::format("{}://{}{}", settings_.security.httpTls ? "https" : "http", serving.http, path);
  }
  static std::string advertisedText(const broker::Serving& serving) {
    std::vector<std::string> items;
    for (const std::string& item : serving.advertised)
      items.push_back(item.empty() ? "the address that the client connects to" : item);
    return joined(items);
  }

  std::string asLines(const broker::Serving& serving, int64_t milliseconds) const {
    std::string out = fmt::format("mq {} with the modules {}{}{}\n", MQ_VERSION, joined(serving.modules),
                                  serving.plugins.empty() ? "" : "; plugins: ", joined(serving.plugins));
    const bool isBroker = settings_.roles.broker;
    out +=
        fmt::format("cluster    {}, node {}{}\n", serving.clusterId, serving.node, isBroker ? "" : ", controller only");
    std::string state = serving.newDirectory
                            ? "new"
                            : fmt::format("{}, {}", counted(serving.topics, "topic"), humanBytes(serving.bytes));
    out += fmt::format("data       {} ({}{}{})\n", directory_, state,
                       serving.wasClean || serving.newDirectory ? "" : ", recovered",
                       isThrownAway_ ? "; --dev: deleted on exit" : "");
    std::string http = serving.http.empty() ? "" : "; " + httpUrl(serving, "/metrics");
    if (!isBroker) {
      out += fmt::format("listening  {} for the other nodes{}\nready in {} ms\n", serving.peers, http, milliseconds);
      return out;
    }
    out += fmt::format("listening  {}; clients are sent to {}{}\n", joined(serving.listening), advertisedText(serving),
                       http);
    if (serving.hasApi)
      out += fmt::format("console    {}; for the API, see mq-api(7)\n", httpUrl(serving, "/console/"));
    out += durability() == "fsync" ? "durability fsync: acknowledged records are synced to disk\n"
                                   : "durability page-cache: acknowledged records can be lost in a power failure\n";
    if (serving.offlinePartitions > 0)
      out += fmt::format("OFFLINE    {}; see the log above\n", counted(serving.offlinePartitions, "partition"));
    out += fmt::format("try        seq 10 | mq produce hello --create -b {}\n", connectTo(serving));
    out += fmt::format("ready in {} ms\n", milliseconds);
    return out;
  }

  std::string asJson(const broker::Serving& serving, int64_t milliseconds) const {
    OutputJson roles = OutputJson::array();
    if (settings_.roles.broker) roles.push_back("broker");
    if (settings_.roles.controller) roles.push_back("controller");
    return jsonLine({{"event", "ready"},
                     {"version", MQ_VERSION},
                     {"cluster", fmt::to_string(serving.clusterId)},
                     {"node", serving.node.value()},
                     {"data", directory_},
                     {"new", serving.newDirectory},
                     {"clean", serving.wasClean},
                     {"topics", serving.topics},
                     {"bytes", serving.bytes},
                     {"offline_partitions", serving.offlinePartitions},
                     {"listening", serving.listening},
                     {"advertised", serving.advertised},
                     {"modules", serving.modules},
                     {"plugins", serving.plugins},
                     {"http", nullIfEmpty(serving.http)},
                     {"console", nullIfEmpty(serving.hasApi ? httpUrl(serving, "/console/") : "")},
                     {"peers", nullIfEmpty(serving.peers)},
                     {"roles", roles},
                     {"durability", durability()},
                     {"throw_away", isThrownAway_},
                     {"ready_ms", milliseconds}});
  }

  const config::BrokerSettings& settings_;
  std::string directory_;
  bool isThrownAway_;
};

std::shared_ptr<plugin::PluginSet> loadNodePlugins(const config::BrokerConfig& config, Logger& log) {
  auto write = [&log](plugin::Severity severity, std::string_view name, std::string_view message) {
    constexpr LogLevel kLevels[] = {LogLevel::debug, LogLevel::info, LogLevel::warning, LogLevel::error};
    const LogLevel level = kLevels[static_cast<size_t>(severity)];
    if (log.enabled(level)) log.write(level, "plugin", fmt::format("plugin {}: {}", name, message));
  };
  auto plugins = plugin::loadPlugins({.directory = config.settings().pluginDir,
                                      .settings = config.pluginTables(),
                                      .timeout = durationOfMs(config.settings().pluginCallTimeoutMs),
                                      .log = write});
  if (!plugins) fail(exitFailed, "{}", plugins.failure().message);
  for (const plugin::PluginInfo& info : (*plugins)->describe())
    log.debug("plugin-loaded", "{} {} from {}", info.name, info.version, info.path);
  if (const std::string note = plugin::noteOnShippedPlugins(config.settings().pluginDir); !note.empty())
    log.info("plugin-not-loaded", "{}", note);
  return *plugins;
}

// A failure that the port has not caused repeats in the second attempt.
broker::Node buildNode(Shard& first, broker::NodeOptions options,
                       const std::optional<config::BrokerConfig>& ifPortTaken) {
  try {
    return {first, options};
  } catch (const kj::Exception&) {
    if (!ifPortTaken) throw;
  }
  options.config = *ifPortTaken;
  return {first, std::move(options)};
}

// PR_SET_PDEATHSIG would also fire when only the thread that started mq ends, as threads of Java and Go do.
Co<void> parentExited(Shard& shard, pid_t parent) {
  while (::getppid() == parent) co_await shard.after(100ms);
}

Co<void> commandExited(Shard& shard, DevCommand& command) {
  while (!command.exitCode()) co_await shard.after(10ms);
}

// Tells the programs that wait for the node that it is ready. Ends when the node is no longer needed.
kj::Promise<void> reportReady(Shard& shard, const Arguments& arguments, const broker::Serving& serving,
                              std::optional<DevCommand>& command) {
  systemd::notify("READY=1\nSTATUS=serving on " +
                  (serving.listening.empty() ? serving.peers : joined(serving.listening)));
  if (arguments.has("kafka-env"))
    shard.log().info("kafka-state", "Transitioning from RECOVERY to RUNNING (Testcontainers waits for this line)");
  if (arguments.has("print-address") && ::dprintf(STDOUT_FILENO, "%s\n", connectTo(serving).c_str()) < 0) {
    // parentExited() misses a parent that ended before mq began.
    if (errno == EPIPE && arguments.has("exit-with-parent")) return kj::READY_NOW;
    shard.log().error("print-address", "cannot write to stdout: {}", strerror(errno));
  }
  kj::Promise<void> running = kj::NEVER_DONE;
  if (const char* path = std::getenv("MQ_HEALTH_FILE"); path != nullptr && *path != 0)
    running = refreshHealthFile(shard, path);
  if (!command) return running;
  command->start(connectTo(serving));
  return running.exclusiveJoin(commandExited(shard, *command));
}

int printConfig(const config::BrokerConfig& loaded, const Arguments& arguments) {
  Table table({"KEY", "VALUE", "FROM"});
  for (const config::Entry& entry : loaded.describe())
    table.row({entry.name, entry.secret ? "(secret)" : entry.value, entry.where.empty() ? "default" : entry.where});
  return printTable(table, arguments);
}

void warnOfOpenListeners(const config::BrokerSettings& settings, Logger& log) {
  std::vector<std::string> open;
  for (const auto* listeners : {&settings.listeners, &settings.httpListen}) {
    for (const config::Endpoint& listener : *listeners) {
      const bool isForClients = listeners == &settings.listeners;
      const config::ListenerSecurity own = settings.security.listener(listener.listenerName());
      const bool checksCertificates = own.usesTls() && own.tls.clientAuth == config::ClientAuth::required;
      if (isForClients && (!settings.roles.broker || own.usesSasl() || checksCertificates)) continue;
      if (!isForClients && settings.security.httpApi.metricsNeedLogin && !settings.security.httpApi.allowsInsecure)
        continue;
      if (!config::isLoopback(listener.address.host)) open.push_back(listener.toString());
    }
  }
  if (!open.empty())
    log.warning("open-listener", "{}: reachable from other machines, without authentication", joined(open));
}

Co<int> stopNode(broker::Node& node, Logger& log, int exitCode) {
  try {
    const bool clean = co_await node.stop();
    if (clean && exitCode == exitDone) log.info("stopped", "clean");
    if (!clean) log.warning("stopped", "not clean: the next start runs recovery");
  } catch (const kj::Exception& exception) {
    log.error("stop-failed", "some logs could not be flushed and closed ({}); the next start runs recovery",
              mq::describe(exception));
    exitCode = exitFailed;
    // A stuck shard or a hung sync would keep the process waiting for its thread.
    constexpr unsigned kThreadsEndWithinSeconds = 5;
    std::signal(SIGALRM, [](int) { ::_exit(exitFailed); });
    ::alarm(kThreadsEndWithinSeconds);
  }
  co_return exitCode;
}

int runServe(const Arguments& arguments) {
  auto begin = std::chrono::steady_clock::now();
  const pid_t parent = ::getppid();
  if (const auto word = arguments.positional(0); word && !arguments.has("dev"))
    fail(exitUsage, "{} is one argument too many; a file of settings needs --config, and a command needs --dev",
         quoteShort(*word));
  std::optional<DevCommand> command;
  std::optional<DevDirectory> temporary;
  if (!arguments.has("check-config") && !arguments.has("print-config")) {
    if (!arguments.positionals().empty()) command.emplace(arguments.positionals());
    if (arguments.has("dev")) temporary.emplace();
    // Until the node is built there is nothing to close. A command that has not run must not count as a success.
    if (!command)
      for (int number : {SIGINT, SIGTERM}) std::signal(number, [](int) { ::_exit(exitDone); });
  }
  raiseDescriptorLimit();
  const ServeConfig start = loadConfig(arguments, temporary ? temporary->path() : ".");
  const config::BrokerConfig& loaded = start.config;
  if (arguments.has("print-config") || arguments.has("check-config")) {
    for (const std::string& notice : start.notices) complain(notice);
  }
  const config::BrokerSettings& settings = loaded.settings();
  if (arguments.has("print-config")) return printConfig(loaded, arguments);
  if (!settings.roles.broker && (command || arguments.has("print-address")))
    fail(exitUsage, "a node without the broker role has no address for clients; add that role");
  std::vector<std::string> fileNotices = checkKeyFiles(settings);
  if (const auto links = link::checkLinkTables(loaded, *realFileSystem()); !links)
    fail(exitUsage, "{}", links.failure().message);
  const LoadedDeclarations declarations =
      loadStartDeclarations(settings, arguments.has("dev") && settings.controllers.empty() ? 1 : INT32_MAX);
  std::ranges::copy(declarations.notices, std::back_inserter(fileNotices));
  if (arguments.has("check-config")) {
    std::ranges::for_each(fileNotices, complain);
    fmt::print("the configuration is good\n");
    return exitDone;
  }
  std::string directory = absolutePath(settings.dataDir);
  bool isThrownAway = temporary && settings.dataDir == temporary->path();  // --dev keeps a --data-dir
  auto log = stderrLogger(levelOf(settings.logDetail), styleOf(settings.logFormat));
  for (const std::string& notice : start.notices) log->warning("config-notice", "{}", notice);
  for (const std::string& notice : fileNotices) log->warning("config-notice", "{}", notice);
  for (const config::Given& given : start.lowered)
    log->info("budget-lowered", "{} is lowered to {} because of {}", given.name, given.value, given.where);
  warnOfOpenListeners(settings, *log);

  const std::shared_ptr<plugin::PluginSet> plugins = loadNodePlugins(loaded, *log);

  const elections::InvariantLog logInvariant = [&log](std::string_view text) {
    log->error("partition-invariant-broken", "{}", text);
  };
  elections::logBrokenInvariants(&logInvariant);
  KJ_DEFER(elections::logBrokenInvariants(nullptr));
  int exitCode = exitDone;
  UvNode world(nodeOptionsFor(settings), *log);
  world.run([&](Shard& first) -> Co<void> {
    std::string stopped;        // why it ends, when it is not a signal
    KJ_DEFER(plugins->stop());  // also after a stop that timed out: the pools end only when their calls have
    kj::Promise<int> signalled = world.signal();  // before the data directory is opened
    // From the stop on, a second signal ends it at once, whatever the loop does. Not by the system's default, which is
    // to ignore it when we are process 1 of a container.
    std::optional<std::chrono::steady_clock::time_point> signalledAt;
    const auto expectSecondSignal = [&] {
      std::signal(SIGHUP, SIG_IGN);  // a terminal that closes may send it twice
      Interrupts::expectSecond(signalledAt);
    };
    KJ_DEFER(expectSecondSignal());
    const kj::Promise<int> handlers = world.signal();  // libuv restores the defaults when its last wait ends
    broker::Node node = buildNode(first,
                                  {loaded, directory, MQ_VERSION, processUsage, plugins, usableMemory(), inodeUse,
                                   declarations.declared, start.users, namesOfThisHost},
                                  start.ifPortTaken);
    first.spawn(systemd::feedWatchdog(first));
    systemd::notify(settings.controllers.empty() ? "STATUS=starting" : "STATUS=waiting for a quorum of controllers");
    kj::Promise<void> extending = extendStartTimeout(first).eagerlyEvaluate(nullptr);
    auto started = node.start([&](broker::RecoveryProgress progress) {
      log->info("recovery", "{} of {} recovered", progress.opened, counted(progress.total, "partition"));
      systemd::notify(fmt::format("STATUS={} of {} recovered\nEXTEND_TIMEOUT_USEC=90000000", progress.opened,
                                  counted(progress.total, "partition")));
    });
    // A signal during recovery stops it too.
    bool ready = false;
    int signal = 0;
    auto serve = started.then([&](broker::Serving&& serving) {
      ready = true;
      extending = nullptr;
      auto took = std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now() - begin);
      if (!command || log->enabled(LogLevel::info))
        Announcement(settings, directory, isThrownAway).print(*log, serving, took.count());
      return node.failed()
          .then([&](std::string&& reason) { stopped = std::move(reason); })
          .exclusiveJoin(reportReady(first, arguments, serving, command));
    });
    if (arguments.has("exit-with-parent")) serve = serve.exclusiveJoin(parentExited(first, parent));
    std::optional<kj::Exception> failure;
    try {
      co_await serve.exclusiveJoin(signalled.then([&](int number) {
        signal = number;
        signalledAt = std::chrono::steady_clock::now();
      }));
    } catch (...) {
      failure.emplace(caughtException());
    }
    extending = nullptr;
    expectSecondSignal();
    systemd::notify("STOPPING=1\nSTATUS=flushing and closing");
    if (failure) {
      exitCode = exitFailed;  // said at the end, where it is seen
    } else if (!stopped.empty()) {
      log->error("node-failed", "{}", stopped);
      exitCode = exitFailed;
    } else if (command) {
      exitCode = signal != 0 ? 128 + signal : command->exitCode().value_or(exitFailed);
    } else if (ready) {
      log->info("stopping", "{}: answering pending requests, then flushing and closing the logs",
                signal != 0 ? fmt::format("received SIG{}", ::sigabbrev_np(signal)) : "the parent process has ended");
    }
    exitCode = co_await stopNode(node, *log, exitCode);
    if (failure) kj::throwFatalException(kj::mv(*failure));
  });
  return exitCode;
}

}  // namespace

Command serveCommand() {
  return {
      .path = "serve",
      .summary = "Run a node",
      .details =
          "Without options, runs a single node on 127.0.0.1:9092 with its data in ./mq-data. "
          "Every acknowledged record is synced to disk. "
          "Settings are read from --config, then the environment (MQ_CFG_NUM_PARTITIONS=3), then flags; the last "
          "one wins. "
          "etc/mq.toml documents all settings.\n\n"
          "On SIGTERM, SIGHUP or Ctrl-C the node answers pending requests, flushes its logs and stops. "
          "A second Ctrl-C stops it immediately, and so does another SIGTERM after a second or more.\n\n"
          "'mq serve --dev -- COMMAND...' starts a temporary node on a free port, runs the command with the address in "
          "MQ_BROKERS and KAFKA_BOOTSTRAP_SERVERS, and exits with the command's code. See mq-testing(7).",
      .positionals =
          {{.name = "COMMAND", .help = "with --dev: a program and its arguments", .required = false, .repeats = true}},
      .flags = {{.name = "config", .value = "FILE", .help = "settings in TOML, or Kafka's server.properties"},
                {.name = "kafka-env",
                 .help = "also read the KAFKA_* and KAFKA_CFG_* variables of Kafka's container images"},
                {.name = "set",
                 .value = "KEY=VALUE",
                 .help = "set any setting by name; overrides the file",
                 .repeats = true},
                {.name = "roles",
                 .value = "ROLES",
                 .help = "broker, controller (default both); a controller-only node serves no clients"},
                {.name = "node-id", .value = "N", .help = "id of this node in its cluster (default 1)"},
                {.name = "data-dir", .value = "DIR", .help = "directory for logs and metadata (default ./mq-data)"},
                {.name = "listen",
                 .value = "[NAME=]HOST:PORT",
                 .help = "address to listen on for clients (default 127.0.0.1:9092)",
                 .repeats = true},
                {.name = "advertise",
                 .value = "[NAME=]HOST:PORT",
                 .help = "address that clients are told to use (default: the one they connected to)",
                 .repeats = true},
                {.name = "peer-listen",
                 .value = "HOST:PORT",
                 .help = "address to listen on for other nodes (default 127.0.0.1:9093)"},
                {.name = "http-listen",
                 .value = "HOST:PORT",
                 .help = "address for liveness, readiness and metrics, and for the API if it is on (default off)"},
                {.name = "controllers",
                 .value = "ID@HOST:PORT,...",
                 .help = "the controllers of the cluster (default this node)"},
                {.name = "check-config", .help = "validate the settings and exit"},
                {.name = "print-config", .help = "print each setting with its source and exit"},
                {.name = "print-address", .help = "print HOST:PORT on stdout when the node is ready"},
                {.name = "exit-with-parent", .help = "stop when the parent process ends"},
                {.name = "dev",
                 .help = "use a temporary directory that is deleted on exit, create topics on first use, start groups "
                         "without delay, and serve "
                         "the API and the console on 127.0.0.1:9644; explicit settings win, but only a flag changes "
                         "the directory"}},
      .examples = {{"mq serve", "a durable node on 127.0.0.1:9092"},
                   {"mq serve --dev --listen 127.0.0.1:19092", "a temporary node for experiments"},
                   {"mq serve --listen 0.0.0.0:9092 --advertise broker.example.org:9092",
                    "a node that other machines can reach"}},
      .run = runServe};
}

}  // namespace mq::cli
