// `mq debug bundle|metrics`. A bundle is what other commands print, so it knows nothing that they do not.
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>

#include <kj/async-io.h>
#include <kj/compat/http.h>

#include "admin/topic_order.h"
#include "base/address.h"
#include "base/escape.h"
#include "cli/client/admin.h"
#include "cli/client/config_admin.h"
#include "cli/client/group_admin.h"
#include "cli/commands.h"
#include "cli/output.h"
#include "cli/secrets.h"
#include "cli/small_files.h"
#include "config/http_api.h"
#include "runtime/http_request.h"
#include "runtime/keepalive.h"

namespace mq::cli {
namespace {
namespace fs = std::filesystem;

constexpr size_t kPartBytesMax = 64 << 20;
constexpr size_t kDescribedMax = 200;  // topics, and groups

Address httpAddressOf(Client& client, int32_t broker) {
  // Its own host may be 0.0.0.0; we know one that leads there.
  if (auto listening = Address::parse(brokerSetting(client, broker, "http.listen").value_or("")))
    return {Address::parse(client.where())->host, listening->port};
  fail(exitNotFound, "broker {} does not serve metrics; start it with --http-listen HOST:PORT", broker);
}

// Labels have the names that clients chose.
void printMetrics(std::string_view page) {
  const std::string shown = stdoutIsTerminal() ? escapeText(page, LineBreaks::keep) : std::string(page);
  std::fwrite(shown.data(), 1, shown.size(), stdout);
}

int runMetrics(const Arguments& arguments) {
  auto broker = arguments.number("broker", 0, INT32_MAX);
  Client client(clientOptions(arguments));
  if (!broker) {
    const auto brokers = client.brokers().brokers;
    if (brokers.size() != 1)
      fail(exitUsage, "the cluster has several brokers; pass --broker ID; see: {}", client.suggest("broker list"));
    broker = brokers[0].nodeId;
  }
  const bool usesTls = brokerSetting(client, static_cast<int32_t>(*broker), "http.tls") == "true";
  const bool needsLogin = brokerSetting(client, static_cast<int32_t>(*broker), "http.metrics.login.required") == "true";
  const Address address = httpAddressOf(client, static_cast<int32_t>(*broker));
  const std::string url = fmt::format("{}://{}/metrics", usesTls ? "https" : "http", address.toString());
  if (usesTls || needsLogin) {
    Security security = securityOf(arguments);
    HttpRequest request{.url = url,
                        .caFile = security.tls["ssl.ca.location"],
                        .timeout = client.timeout(),
                        .responseBytesMax = kPartBytesMax};
    if (needsLogin) {
      if (!security.password || !(usesTls || config::isLoopback(address.host)))
        fail(exitDenied, "{} needs a login, and this command sends only a password, over TLS or loopback; use curl",
             url);
      request.user = security.user;
      request.password = *security.password;
    }
    const Result<std::string> page = perform(request);
    if (!page) fail(exitFailed, "{}: {}", url, page.failure().message);
    printMetrics(*page);
    return exitDone;
  }
  try {
    auto io = kj::setupAsyncIo();
    kj::Timer& timer = io.provider->getTimer();
    auto inTime = [&](auto promise) {
      return timer.timeoutAfter(client.timeout().count() * kj::MILLISECONDS, kj::mv(promise)).wait(io.waitScope);
    };
    kj::HttpHeaderTable names;
    const std::string host = address.toString();
    auto resolved = inTime(io.provider->getNetwork().parseAddress(host.c_str()));
    auto stream = inTime(resolved->connect());
    enableKeepalive(stream->getFd().orDefault(-1));
    kj::HttpHeaders headers(names);
    headers.set(kj::HttpHeaderId::HOST, kj::StringPtr(host.c_str()));
    auto http = kj::newHttpClient(names, *stream);
    auto response = inTime(http->request(kj::HttpMethod::GET, "/metrics", headers).response);
    if (response.statusCode != 200) fail(exitFailed, "{} responded with HTTP status {}", url, response.statusCode);
    const kj::String page = inTime(response.body->readAllText(kPartBytesMax));
    printMetrics({page.begin(), page.size()});
  } catch (const kj::Exception& error) {
    fail(exitFailed, "{}: {}; check that the broker's http.listen is reachable from this machine", url,
         error.getDescription().cStr());
  }
  return exitDone;
}

struct Captured {
  std::string text;
  int exitCode;
};

Captured capture(const std::string& line) {
  std::FILE* pipe = popen(line.c_str(), "re");
  if (!pipe) fail(exitFailed, "cannot start a shell: {}", strerror(errno));
  std::string text;
  char piece[16384];
  for (size_t got; text.size() < kPartBytesMax && (got = std::fread(piece, 1, sizeof piece, pipe)) > 0;)
    text.append(piece, got);
  const int status = pclose(pipe);
  return {std::move(text), WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status)};
}

class Bundle {
 public:
  // The only way in: nothing gets past the scrubbing.
  void add(const std::string& name, std::string text) { files_[name] += scrubbed(std::move(text)); }

  // A failure is a finding too. `timeout` ends what hangs, such as df on a dead mount.
  bool run(const std::string& name, const std::string& line) {
    Captured result = capture(fmt::format("timeout --foreground -s KILL 60 {} 2>&1 </dev/null", line));
    add(name, std::move(result.text));
    add("index.txt", fmt::format("{}: exit {}: {}\n", name, result.exitCode, line));
    return result.exitCode == exitDone;
  }

  std::string archive() const {
    TemporaryDirectory scratch("mq-bundle");
    const fs::path top = fs::path(scratch.path()) / "mq-bundle";
    fs::create_directory(top);
    for (const auto& [name, text] : files_) replacePrivateFile(top / name, text);
    Captured tar = capture(fmt::format("tar -czf - -C {} mq-bundle", rawShellWord(scratch.path())));
    if (tar.exitCode != 0) fail(exitFailed, "tar exited with {}; no bundle was written", tar.exitCode);
    return std::move(tar.text);
  }

 private:
  std::map<std::string, std::string> files_;
};

std::string self() { return rawShellWord(fs::read_symlink("/proc/self/exe").string()); }

void addMachine(Bundle& bundle, const Arguments& arguments) {
  const std::string config = arguments.text("config", "/etc/mq/mq.toml");
  if (arguments.has("config") || ::access(config.c_str(), R_OK) == 0)
    bundle.add("mq.toml", readTextFile(config, kSmallFileBytesMax, SIZE_MAX, InvalidUtf8::keep));
  if (auto log = arguments.text("log")) {
    if (::access(log->c_str(), R_OK) != 0) fail(exitUsage, "cannot read {}: {}", *log, strerror(errno));
    bundle.run("log.txt", "tail -n 10000 -- " + rawShellWord(*log));
  } else {
    bundle.run("log.txt", "journalctl -u mq -n 10000 -o short-iso-precise --no-pager");
  }
  bundle.run("machine.txt", self() + " version");
  for (const char* line : {"date -uIs", "uname -a", "nproc", "df -hTl",
                           "head -n 60 /etc/os-release /proc/loadavg /proc/meminfo /proc/diskstats"})
    bundle.run("machine.txt", line);
  for (char** at = environ; *at; ++at)
    if (std::string_view(*at).starts_with("MQ_")) bundle.add("environment.txt", oneLine(*at) + "\n");
}

void addCluster(Bundle& bundle, const ClientOptions& options) {
  Client client(options);
  auto metadata = client.metadata(nullptr);
  admin::moveInternalLast(metadata.topics, [](const auto& topic) { return topic.isInternal; });
  const std::string where = fmt::format("-b {}{} --request-timeout {}", rawShellWord(client.where()),
                                        options.loginFlags, options.timeout.count());
  // Not in their arguments, which every user can read.
  if (const auto& password = options.security.password) ::setenv(kPasswordVariable, password->c_str(), 1);
  auto ask = [&](const std::string& name, std::string_view words, std::string_view names = "") {
    return bundle.run(name + ".txt", fmt::format("{} {} {}{}", self(), words, where, names));
  };
  ask("doctor", "doctor");
  for (const char* words : {"cluster info", "cluster health", "cluster quorum", "cluster features", "broker list",
                            "broker disks", "reassign status", "cluster events", "cluster api-versions"})
    ask("cluster", words);
  for (const auto& broker : metadata.brokers) {
    if (ask(fmt::format("broker-{}-config", broker.nodeId),
            fmt::format("config export --all --broker {}", broker.nodeId)))
      ask(fmt::format("broker-{}-metrics", broker.nodeId), fmt::format("debug metrics --broker {}", broker.nodeId));
  }
  ask("transactions", "txn list");
  ask("topics", "topic list --internal");
  std::string topics;
  for (size_t i = 0; i < std::min(metadata.topics.size(), kDescribedMax); ++i)
    topics += " " + rawShellWord(metadata.topics[i].name.value_or(""));
  if (!topics.empty()) ask("topics", "topic describe", " --" + topics);
  ask("groups", "group list");
  const auto groups = listGroups(client);
  std::string names;
  for (size_t i = 0; i < std::min(groups.size(), kDescribedMax); ++i)
    if (!groups[i].name.contains('\0')) names += " " + rawShellWord(groups[i].name);
  if (!names.empty()) ask("groups", "group describe", " --" + names);
}

int runBundle(const Arguments& arguments) {
  const ClientOptions options = clientOptions(arguments);
  const std::string path = arguments.text("output", fmt::format("mq-bundle-{}.tar.gz", wallClockMs() / 1000));
  if (path == "-" && stdoutIsTerminal()) fail(exitUsage, "refusing to write an archive to a terminal; pass -o FILE");
  if (path != "-" && fs::exists(path)) fail(exitConflict, "{} already exists; pass another name with -o FILE", path);
  Bundle bundle;
  addMachine(bundle, arguments);
  std::optional<CommandError> missing;
  try {
    addCluster(bundle, options);
  } catch (const CommandError& error) {
    missing = error;
    bundle.add("cluster.txt", error.message + "\n");
  }
  Output out;
  if (path == "-") {
    out.write(bundle.archive());
  } else {
    replacePrivateFile(path, bundle.archive());
    out.line("{}", path);
  }
  out.flush();
  if (missing)
    fail(missing->exitCode == exitDenied ? exitDenied : exitUnhealthy,
         "the bundle was written, but it is incomplete: {}", missing->message);
  return exitDone;
}

}  // namespace

std::vector<Command> debugCommands() {
  return {
      {.path = "debug", .summary = "Collect diagnostic information"},
      {.path = "debug bundle",
       .summary = "Save the state of the cluster and of this machine in an archive",
       .details =
           "The archive contains the cluster's health, quorum, transactions, topics and groups, and the settings and "
           "metrics of each broker. Up to 200 topics and 200 groups are described in detail. From this machine it "
           "contains the configuration file, the last 10,000 log lines, and memory and disk usage. index.txt lists "
           "each command and its exit code. Exits with 10 if the archive was written but the brokers could not be "
           "reached.\n\nThe archive contains no records. Passwords, secrets, tokens and private keys are removed. "
           "Host, topic and group names remain, so review the archive before you share it.",
       .flags = withBrokerFlags(
           {{.name = "output",
             .shortNames = "o",
             .value = "FILE",
             .help = "the archive to write; - is stdout (default mq-bundle-TIME.tar.gz)"},
            {.name = "config", .value = "FILE", .help = "the node's configuration file (default /etc/mq/mq.toml)"},
            {.name = "log",
             .value = "FILE",
             .help = "the node's log file (default: the systemd journal of the service)"}}),
       .examples = {{"mq debug bundle -o report.tar.gz && tar tf report.tar.gz",
                     "create an archive for a bug report and list its files"}},
       .run = runBundle},
      {.path = "debug metrics",
       .summary = "Print the metrics of a broker that has http.listen set",
       .flags = withBrokerFlags(
           {{.name = "broker", .value = "ID", .help = "the broker to ask; required if there are several"}}),
       .run = runMetrics},
  };
}

}  // namespace mq::cli
