// `mq ready` and `mq broker check-empty`: checks that a supervisor runs in a container without other tools.
#include <algorithm>
#include <thread>

#include <nlohmann/json.hpp>

#include "base/address.h"
#include "cli/admin/balance_admin.h"
#include "cli/admin/topic_restore.h"
#include "cli/client/admin.h"
#include "cli/client/config_admin.h"
#include "cli/commands.h"
#include "cli/flag_values.h"
#include "cli/output.h"
#include "formats/json_tree.h"
#include "runtime/http_request.h"

namespace mq::cli {
namespace {

std::string readinessUrl(const Arguments& arguments) {
  std::string address = arguments.positional(0).value_or("127.0.0.1:9644");
  const bool usesTls = address.starts_with("https://") || arguments.has("ca-file");
  if (address.starts_with("http://") || address.starts_with("https://")) address.erase(0, address.find('/') + 2);
  if (address.ends_with('/')) address.pop_back();
  if (auto parsed = Address::parse(address); !parsed) fail(exitUsage, "ADDRESS: {}", parsed.failure().message);
  return fmt::format("{}://{}/readyz{}", usesTls ? "https" : "http", address,
                     arguments.has("in-sync") ? "?in-sync" : "");
}

// The verbose page may need a login, so it only adds to the verdict.
std::string reasonsOfUnreadiness(HttpRequest request) {
  request.url += request.url.contains('?') ? "&verbose" : "?verbose";
  const Result<std::string> text = perform(request);
  auto page = formats::parseOrDiscard(text ? *text : "");
  std::string reasons;
  if (page.is_object()) {
    for (auto& check : page["checks"])
      if (check.contains("reason") && check["reason"].is_string())
        reasons += (reasons.empty() ? "" : "; ") + check["reason"].get<std::string>();
  }
  return reasons.empty() ? request.url + " has the reason" : reasons;
}

int runReady(const Arguments& arguments) {
  const HttpRequest request{
      .url = readinessUrl(arguments), .caFile = arguments.text("ca-file", ""), .isProbe = true, .timeout = 5s};
  const std::string wanted = arguments.has("in-sync") ? "ready and in sync" : "ready";
  const auto deadline = std::chrono::steady_clock::now() + secondsFlag(arguments, "wait").value_or(0s);
  for (;; std::this_thread::sleep_for(200ms)) {
    const Result<std::string> page = perform(request);
    if (page && *page == wanted + "\n") return printLine(wanted);
    if (std::chrono::steady_clock::now() < deadline) continue;
    if (!page)
      fail(exitFailed, "{}: {}; the node needs http.listen{}", request.url, page.failure().message,
           request.caFile.empty() ? "" : ", and --ca-file needs its CA in PEM");
    fail(exitUnhealthy, "not ready: {}", reasonsOfUnreadiness(request));
  }
}

int runCheckEmpty(const Arguments& arguments) {
  std::vector<int64_t> ids;
  for (const std::string& word : arguments.positionals()) {
    ids.push_back(integerOf(word).value_or(-1));
    if (ids.back() < 0) fail(exitUsage, "{} is not a node id", quoteShort(word));
  }
  Client client(clientOptions(arguments));
  const wire::MetadataResponse metadata = client.metadata(nullptr);
  for (const int64_t id : ids) {
    size_t replicas = 0;
    for (const auto& topic : metadata.topics)
      for (const auto& partition : topic.partitions) replicas += std::ranges::count(partition.replicaNodes, id);
    if (replicas > 0) fail(exitConflict, "broker {} holds {}; decommission it first", id, counted(replicas, "replica"));
    const bool isRunning =
        std::ranges::any_of(metadata.brokers, [&](const auto& broker) { return broker.nodeId == id; });
    if (isRunning && fillsEmptyBrokers(client) && brokerSetting(client, static_cast<int32_t>(id), kDrained) != "true")
      fail(exitConflict, "broker {} is not drained, so the controller may give it replicas; decommission it first", id);
  }
  std::set<std::string> printed;
  if (const std::string refusal = warnOfKeptCopies(client, ids, printed); !refusal.empty())
    fail(exitConflict, "{}", refusal);
  for (const int64_t id : ids) printLine(fmt::format("broker {} holds no replicas", id));
  return exitDone;
}

}  // namespace

std::vector<Command> readyCommands() {
  return {
      {.path = "ready",
       .summary = "Check whether one node is ready, as a health check of a container",
       .details =
           "Requests /readyz from the node's http.listen address, without a login. Exits with 0 if the node serves, "
           "with 10 and the reasons if it does not, and with 1 if it does not answer.\n\n"
           "With --in-sync, the node must also have current metadata, have its vote if it is a voter, be unfenced, and "
           "be in the ISR of each of its partitions. Partitions without a leader and replicas that a reassignment is "
           "adding do not count. In a rolling restart, wait for that before you stop the next node.",
       .positionals = {{.name = "ADDRESS", .help = "[https://]HOST:PORT (default 127.0.0.1:9644)", .required = false}},
       .flags = {{.name = "in-sync", .help = "also require that the node has caught up"},
                 {.name = "wait", .value = "TIME", .help = "keep trying for this long; a bare number is seconds"},
                 {.name = "ca-file", .value = "FILE", .help = "use HTTPS, and trust the CAs of this PEM file"}},
       .run = runReady},
      {.path = "broker check-empty",
       .summary = "Check that brokers hold no replicas",
       .details = "Exits with 6 if a replica is assigned to one of the brokers, whether it runs or not, or if they "
                  "have the last copy of a deleted topic that is kept. With "
                  "balance.mode=on, a running broker must also be drained. The command "
                  "sees only topics that the user may describe. The Helm chart runs it before it removes brokers.",
       .positionals = {{.name = "ID", .help = "a node id", .repeats = true}},
       .flags = withBrokerFlags({}),
       .examples = {{"mq broker check-empty 101 102", "before their machines are switched off"}},
       .run = runCheckEmpty},
  };
}

}  // namespace mq::cli
