#include "cli/admin/balance_admin.h"

#include "base/wording.h"
#include "cli/admin/route_client.h"
#include "cli/client/admin.h"
#include "cli/client/cluster_admin.h"
#include "cli/client/config_admin.h"
#include "cli/flag_values.h"
#include "cli/output.h"

namespace mq::cli {
namespace {

constexpr size_t kShownMovesMax = 20;

}  // namespace

std::map<TopicPartition, int32_t> ownMovesOf(Client& client) {
  const Result<OutputJson> result = tryRoute(client, "reassignments.own-moves", OutputJson::object());
  if (!result && !isUnknownRoute(result.errorCode())) failRoute(result.failure());
  std::map<TopicPartition, int32_t> targets;
  if (result)
    for (const OutputJson& move : result->at("moves"))
      targets[{move.at(0).get<std::string>(), move.at(1).get<int32_t>()}] = move.at(2).get<int32_t>();
  return targets;
}

void addOwnMoves(Client& client, ClusterView& view) {
  if (std::ranges::none_of(view.partitions, [](const auto& one) { return one.second.isMoving; })) return;
  for (const auto& [name, target] : ownMovesOf(client))
    if (view.partitions.contains(name) && view.partitions.at(name).isMoving)
      view.partitions.at(name).balancingTo = target;
}

void addSizes(Client& client, ClusterView& view) try {
  const Result<OutputJson> result = tryRoute(client, "reassignments.sizes", OutputJson::object());
  if (!result) {
    if (!isUnknownRoute(result.errorCode()))
      printNote("warning: the brokers may have no room: {}", result.failure().message);
    return;
  }
  view.sizes.highPercent = result->at("high_percent").get<int32_t>();
  for (const OutputJson& broker : result->at("brokers")) {
    balance::Sizes::Broker& space = view.sizes.brokers[broker.at("id").get<int32_t>()];
    space = {broker.at("log_bytes").get<int64_t>(), broker.at("free_bytes").get<int64_t>(),
             broker.at("disk_free_bytes").get<int64_t>()};
    for (const OutputJson& replica : broker.at("replicas"))
      space.replicas[{replica.at(0).get<std::string>(), replica.at(1).get<int32_t>()}] = replica.at(2).get<int64_t>();
  }
  for (const auto& [broker, rack] : view.alive)
    if (view.alive.size() > 1 && !view.sizes.brokers.contains(broker))
      printNote("warning: broker {} may have no room; it has not reported its free space", broker);
} catch (const CommandError& error) {  // a silent broker delays the response
  if (error.message.empty()) throw;
  printNote("warning: the brokers may have no room: {}", error.message);
}

bool fillsEmptyBrokers(Client& client) {
  const Result<OutputJson> status = tryRoute(client, "reassignments.balance-status", OutputJson::object());
  if (!status && !isUnknownRoute(status.errorCode())) failRoute(status.failure());
  return status && status->at("mode") == "on";
}

void notePreviewOfBalancing(Client& client) try {
  const Result<OutputJson> status = tryRoute(client, "reassignments.balance-status", OutputJson::object());
  if (!status || status->at("mode") == "on" || client.metadata(nullptr).brokers.size() < 2) return;
  printNote("balance.mode is {}", textIn(*status, "mode"));
  for (const OutputJson& note : status->at("notes")) printNote("{}", textIn(note, "text"));
} catch (const CommandError& error) {
  printNote("warning: the moves that the controller plans are unknown: {}", error.message);
}

int printBalanceStatus(const Arguments& arguments) {
  const OutputJson status = RouteClient(arguments, "reassignments", "moves no replicas by itself")
                                .call("balance-status", OutputJson::object());
  if (arguments.has("json")) {
    Output out;
    out.write(jsonLine(status));
    out.flush();
    return exitDone;
  }
  printLine(fmt::format("{:<7} {}", "mode", textIn(status, "mode")));
  for (const OutputJson& note : status.at("notes"))
    printLine(fmt::format("{:<7} {}", textIn(note, "goal", ""), textIn(note, "text")));
  const OutputJson& moves = status.at("moves");
  if (status.at("notes").empty() && moves.empty()) return printLine("        no replica needs to move");
  for (size_t i = 0; i < std::min(moves.size(), kShownMovesMax); ++i) {
    const OutputJson& move = moves[i];
    printLine(
        fmt::format("{:<7} {}-{} ({}) {} from broker {} to broker {}", textIn(move, "goal"), textIn(move, "topic"),
                    textIn(move, "partition"), humanBytes(move.at("bytes").get<uint64_t>()),
                    move.at("running") == true ? "moves" : "would move", textIn(move, "from"), textIn(move, "to")));
  }
  if (moves.size() > kShownMovesMax)
    printLine(fmt::format("        and {} more; -J lists them", moves.size() - kShownMovesMax));
  return exitDone;
}

}  // namespace mq::cli
