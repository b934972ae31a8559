// Lists, plans, starts and cancels reassignments.
#include "admin/reassignments.h"

#include <set>

#include "admin/topic_order.h"
#include "api/body_access.h"
#include "api/cluster_access.h"
#include "api/common_fields.h"
#include "api/metadata_change.h"
#include "api/previewed.h"
#include "api/replica_moves.h"
#include "api/routes/tables.h"
#include "api/topic_lookup.h"
#include "metadata/image.h"

namespace mq::api {
namespace {

constexpr std::string_view kReplicaSizesRoute = "reassignments.replica-sizes";

// --- progress

// For `partitions`, a list of [topic, partition], `bytes` has the size of this broker's replica of each, or -1.
Reply answerReplicaSizes(Call& call) {
  if (const auto allowed = authorizeOnCluster(call, admin::Operation::describe); !allowed) co_return allowed.failure();
  std::vector<kj::Promise<int64_t>> pending;
  for (const Json& name : call.at("partitions")) {
    const metadata::TopicRef topic = call.context.image().topic(name.at(0).get_ref<const std::string&>());
    const TopicIdPartition id{topic ? topic->id : TopicId(), name.at(1).get<int32_t>()};
    pending.push_back(admin::atOwner(call.context, id, [id](replica::Partitions& partitions) -> kj::Promise<int64_t> {
      const replica::Partition* partition = partitions.find(id);
      return partition != nullptr ? static_cast<int64_t>(partition->sizeBytes()) : int64_t{-1};
    }));
  }
  Json result = Json::object();
  Json& sizes = result["bytes"] = Json::array();
  for (auto& size : pending) {
    const int64_t bytes = co_await size;
    sizes.push_back(bytes);
  }
  co_return std::move(result);
}

// The smallest replica among `brokers` of the partition at that position; nullopt if one of them is unknown.
std::optional<int64_t> smallestReplica(const std::vector<BrokerReply>& replies, const std::vector<NodeId>& brokers,
                                       size_t position) {
  std::optional<int64_t> smallest;
  for (const NodeId broker : brokers) {
    const auto reply = std::ranges::find(replies, broker, &BrokerReply::broker);
    if (reply == replies.end() || !reply->result) return std::nullopt;
    const auto bytes = reply->result->at("bytes").at(position).get<int64_t>();
    if (bytes < 0) return std::nullopt;
    smallest = std::min(smallest.value_or(bytes), bytes);
  }
  return smallest;
}

Json goalJson(metadata::MoveGoal goal) { return goal == metadata::MoveGoal::none ? Json() : Json(nameOf(goal)); }

std::string movingKey(const admin::Reassignment& move) {
  const TopicPartition& name = move.partition;
  // Internal topics come last, and a blank sorts before every character of a topic's name.
  return fmt::format("{}{} {}", admin::isInternal(name.topic) ? "~" : "", name.topic, numberKey(name.partition));
}

Reply getReassignments(Call& call) {
  auto moving = co_await admin::listReassignments(call.context, call.principal, std::nullopt);
  if (!moving) co_return moving.failure();
  admin::moveInternalLast(*moving, [](const auto& move) { return admin::isInternal(move.partition.topic); });
  Json result = Json::object();
  const auto page = pageOf(call, *moving, movingKey, result);
  std::vector<BrokerReply> replies;
  if (!page.empty()) {
    Json arguments = Json::object();
    for (const admin::Reassignment& move : page)
      arguments["partitions"].push_back(Json::array({move.partition.topic, move.partition.partition}));
    replies = co_await call.askBrokers(kReplicaSizesRoute, std::move(arguments));
  }
  for (size_t i = 0; i < page.size(); ++i) {
    const metadata::Partition& state = *page[i].state;
    Json& row = result["items"].emplace_back(Json::object());
    row["topic"] = page[i].partition.topic;
    row["partition"] = page[i].partition.partition;
    row["replicas"] = nodeList(state.replicas);
    row["adding"] = nodeList(state.adding);
    row["removing"] = nodeList(state.removing);
    row["in_sync"] = nodeList(state.isr);
    row["goal"] = goalJson(state.moveGoal);
    row["bytes"] = orNull(smallestReplica(replies, {state.leader}, i));
    row["copied_bytes"] = orNull(smallestReplica(replies, state.adding, i));
  }
  result["unavailable_brokers"] = failedBrokers(replies);
  co_return std::move(result);
}

// --- the controller's own moves

// As ListPartitionReassignments, it shows all topics to a user who may describe the cluster.
Reply getBalanceStatus(Call& call) {
  if (const auto allowed = authorizeOnCluster(call, admin::Operation::describe); !allowed) co_return allowed.failure();
  const auto answer = co_await call.context.controller().ask(balance::DescribeBalanceRequest());
  if (!answer) co_return answer.failure();
  const auto& status = std::get<balance::BalanceStatus>(answer->response);
  Json result = {{"mode", status.mode}, {"notes", Json::array()}, {"moves", Json::array()}};
  for (const auto& [goal, text, isBlocked] : status.notes)
    result["notes"].push_back({{"goal", goalJson(goal)}, {"text", text}, {"blocked", isBlocked}});
  for (const auto& [name, goal, from, to, bytes, isRunning] : status.moves)
    result["moves"].push_back({{"topic", name.topic},
                               {"partition", name.partition},
                               {"goal", nameOf(goal)},
                               {"from", from.value()},
                               {"to", to.value()},
                               {"bytes", bytes},
                               {"running", isRunning}});
  co_return std::move(result);
}

// `moves` has [topic, partition, target] of each, from this broker's metadata. It makes the controller plan nothing.
Reply answerOwnMoves(Call& call) {
  const auto moving = co_await admin::listReassignments(call.context, call.principal, std::nullopt);
  if (!moving) co_return moving.failure();
  Json moves = Json::array();
  for (const admin::Reassignment& move : *moving)
    if (move.state->moveGoal != metadata::MoveGoal::none)
      moves.push_back(
          Json::array({move.partition.topic, move.partition.partition, move.state->adding.front().value()}));
  co_return Json{{"moves", std::move(moves)}};
}

// --- plans

Result<admin::PlanWish> planWishOf(Call& call) {
  admin::PlanWish wish;
  if (call.has("away")) wish.away = call.at("away").get<std::set<int32_t>>();
  if (call.has("to")) wish.to = call.at("to").get<std::set<int32_t>>();
  if (call.has("replicas")) wish.replicas = static_cast<size_t>(call.integer("replicas"));
  wish.balance = call.flag("balance");
  if (!call.has("topics")) return wish;
  wish.chosen.emplace();
  for (const std::string& name : call.at("topics").get<std::set<std::string>>()) {
    const auto topic = describableTopic(call, name);
    if (!topic) return topic.failure();
    for (int32_t index = 0; index < (*topic)->partitionCount(); ++index) wish.chosen->insert({name, index});
  }
  return wish;
}

Json plannedRows(const admin::Assignment& changes) {
  Json rows = Json::array();
  for (const auto& [name, replicas] : changes) {
    rows.push_back({{"topic", name.topic}, {"partition", name.partition}, {"replicas", replicas}});
  }
  return rows;
}

Reply getPlan(Call& call) {
  if (const auto allowed = authorizeOnCluster(call, admin::Operation::describe); !allowed) co_return allowed.failure();
  auto wish = planWishOf(call);
  if (!wish) co_return wish.failure();
  auto decide = [wish = std::move(*wish)](const admin::ClusterLayout& layout) -> Result<Json> {
    const auto changes = admin::proposeMoves(layout, wish);
    if (!changes) return changes.failure();
    return Json{{"partitions", plannedRows(*changes)}, {"summary", summaryOf(layout, *changes)}};
  };
  const auto reports = co_await call.context.measureBrokers();
  co_return co_await decideOnLayout(call, Pool::background, describableTopics(call), std::move(decide), reports);
}

// For the plans of the commands. `replicas` has the topic, the partition and the bytes of each.
Reply answerSizes(Call& call) {
  if (const auto allowed = authorizeOnCluster(call, admin::Operation::describe); !allowed) co_return allowed.failure();
  const auto reports = co_await call.context.measureBrokers();
  const auto describe = [](const admin::ClusterLayout& layout) {
    Json brokers = Json::array();
    for (const auto& [id, space] : layout.sizes.brokers) {
      Json replicas = Json::array();
      for (const auto& [name, bytes] : space.replicas)
        replicas.push_back(Json::array({name.topic, name.partition, bytes}));
      brokers.push_back({{"id", id},
                         {"log_bytes", space.logBytes},
                         {"free_bytes", space.freeBytes},
                         {"disk_free_bytes", space.diskFreeBytes},
                         {"replicas", std::move(replicas)}});
    }
    return Json{{"high_percent", layout.sizes.highPercent}, {"brokers", std::move(brokers)}};
  };
  co_return co_await decideOnLayout(call, Pool::background, {}, describe, reports);
}

// --- changes

Reply carryOut(Call& call, Pool pool, std::function<Result<admin::Assignment>(const admin::ClusterLayout&)> plan,
               std::vector<balance::SpaceReport> reports = {}) {
  struct Decided {
    Result<admin::Assignment> changes;
    Json summary;
    std::string state;
  };
  auto decide = [plan = std::move(plan)](const admin::ClusterLayout& layout) {
    auto changes = plan(layout);
    Json summary = changes ? summaryOf(layout, *changes) : Json();
    std::string state;
    if (changes)
      for (const auto& [name, replicas] : *changes)
        state += fmt::format("{} {} {}\n", name, fmt::join(layout.assigned.at(name), ","), fmt::join(replicas, ","));
    return Decided{std::move(changes), std::move(summary), std::move(state)};
  };
  const auto decided = co_await decideOnLayout(call, pool, allTopics(call.context.image()), std::move(decide), reports);
  if (!decided.changes) co_return decided.changes.failure();
  Json result = {{"summary", decided.summary}, {"dry_run", call.isDryRun()}};
  if (auto same = checkSeen(call, decided.state, "The replicas of the planned partitions have changed", result); !same)
    co_return same.failure();
  const auto rate = call.has("throttle") ? std::optional(std::to_string(call.integer("throttle"))) : std::nullopt;
  std::vector<config::Alteration> throttle;
  if (call.arguments.contains("throttle"))
    throttle = {alterationOf("leader.replication.throttled.rate", rate),
                alterationOf("follower.replication.throttled.rate", rate)};
  const metadata::ConfigResource allBrokers{metadata::ResourceType::broker, ""};
  if (auto done = co_await startMoves(call, *decided.changes, allBrokers, throttle); !done) co_return done.failure();
  co_return std::move(result);
}

Result<admin::Assignment> assignmentOf(const Json& rows) {
  admin::Assignment assignment;
  for (const Json& row : rows) {
    const TopicPartition name{row.at("topic").get<std::string>(), row.at("partition").get<int32_t>()};
    if (!assignment.emplace(name, row.at("replicas").get<admin::Replicas>()).second)
      return failure(Error::invalidRequest, "Partition {} of the topic {} is listed twice.", name.partition,
                     quoteShort(name.topic));
  }
  return assignment;
}

Reply postReassignments(Call& call) {
  if (const auto ready = co_await prepareMoves(call); !ready) co_return ready.failure();
  auto wanted = assignmentOf(call.at("partitions"));
  if (!wanted) co_return wanted.failure();
  auto plan = [wanted = std::move(*wanted)](const auto& layout) { return admin::planMoves(layout, wanted); };
  co_return co_await carryOut(call, Pool::compute, std::move(plan));
}

Reply postBalance(Call& call) {
  if (const auto ready = co_await prepareMoves(call); !ready) co_return ready.failure();
  const auto reports = co_await call.context.measureBrokers();
  co_return co_await carryOut(call, Pool::background, admin::planBalance, reports);
}

// With the replicas that each leads to. Unless `shown` is empty, only the moves that it has.
Result<admin::Assignment> movesToCancel(const admin::ClusterLayout& layout, const std::vector<TopicPartition>& chosen,
                                        const admin::Assignment& shown) {
  auto moves = admin::planCancel(layout, chosen);
  if (!moves) return moves;
  for (auto& [name, replicas] : *moves) replicas = layout.assigned.at(name);
  std::erase_if(*moves, [&](const auto& move) {
    return !shown.empty() && (!shown.contains(move.first) || shown.at(move.first) != move.second);
  });
  return moves;
}

Reply postCancel(Call& call) {
  if (const auto ready = co_await prepareMoves(call); !ready) co_return ready.failure();
  if (call.has("partitions") + call.has("moves") + call.flag("all") != 1)
    co_return failure(Error::invalidRequest, "Give either 'partitions' or 'all' or 'moves'.");
  Result<std::vector<TopicPartition>> chosen;
  if (call.has("partitions")) chosen = chosenPartitions(call);
  if (!chosen) co_return chosen.failure();
  const auto shown = assignmentOf(call.has("moves") ? call.at("moves") : Json::array());
  if (!shown) co_return shown.failure();
  auto decide = [chosen, shown](const auto& layout) { return movesToCancel(layout, *chosen, *shown); };
  auto moves = co_await decideOnLayout(call, Pool::compute, allTopics(call.context.image()), decide);
  if (!moves) co_return moves.failure();
  Json result = {{"dry_run", call.isDryRun()}};
  if (call.isDryRun()) result["moves"] = plannedRows(*moves);
  for (auto& move : *moves) move.second.clear();
  const Result<size_t> cancelled = co_await startMoves(call, *moves);
  if (!cancelled) co_return cancelled.failure();
  result["cancelled"] = *cancelled;
  co_return std::move(result);
}

// --- the table

constexpr Type kBrokerIds = listOf(integer(0, INT32_MAX), 1, 1000);

constexpr Field kReassignmentRow[] = {
    kTopicArgument,
    kPartitionArgument,
    field("replicas", listOf(integer()), "The old and the new replicas."),
    field("adding", listOf(integer()), "The new replicas. The reassignment ends when they are in sync."),
    field("removing", listOf(integer()), "The replicas that are removed then."),
    field("in_sync", listOf(integer()), "The in-sync replicas."),
    field("goal", text().orNull(),
          "Why the controller has begun it by itself: repair, disk, racks or spread. Null if it has not."),
    field("bytes", integer(0).orNull(), "The size of the leader's local log."),
    field("copied_bytes", integer(0).orNull(), "The size of the smallest new replica."),
};
constexpr Field kReassignmentListArguments[] = {kLimitArgument, kAfterArgument};
constexpr Field kReassignmentListResult[] = {
    field("items", listOf(object("Reassignment", kReassignmentRow)), "The partitions that are being reassigned."),
    kTotalResult, kNextResult, kUnavailableResult};

constexpr Field kBalanceNote[] = {
    field("goal", text().orNull(), "repair, disk, racks or spread. Null if the note is about several."),
    field("text", text(), "What the controller does, or what it waits for."),
    field("blocked", boolean(), "Whether it waits for an operator."),
};
constexpr Field kBalanceMove[] = {
    kTopicArgument,
    kPartitionArgument,
    field("goal", text(), "repair, disk, racks or spread."),
    field("from", integer(0), "The broker that loses the replica."),
    field("to", integer(0), "The broker that gets it."),
    field("bytes", integer(0), "The size of the replica."),
    field("running", boolean(),
          "False for a move that balance.mode=on would begin. At most 1,000 of those are listed."),
};
constexpr Field kBalanceStatusResult[] = {
    field("mode", text(), "The balance.mode in force: on, repair or off."),
    field("notes", listOf(object("BalanceNote", kBalanceNote)), "Empty if there is nothing to do."),
    field("moves", listOf(object("BalanceMove", kBalanceMove)), "The moves."),
};

constexpr Field kPlannedPartition[] = {
    kTopicArgument, kPartitionArgument,
    field("replicas", kBrokerIds, "The brokers that should hold a replica. The first is the preferred leader.")};
constexpr Field kPlannedPartitions = field("partitions", listOf(object("PlannedPartition", kPlannedPartition)),
                                           "The partitions that change, with their new replicas.");
constexpr Field kPlanArguments[] = {
    optional("topics", listOf(text(1, 249), 1, 1000), "Change only these topics."),
    optional("away", kBrokerIds, "Move all replicas off these brokers."),
    optional("to", kBrokerIds, "Spread the replicas evenly over these brokers only."),
    optional("replicas", integer(1, 1000), "Change the replication factor to this."),
    optional("balance", boolean(), "With `away` or `replicas`: also balance the other replicas.", "false"),
};
constexpr Field kPlanResult[] = {kPlannedPartitions, kMoveSummaryResult};

constexpr Field kThrottleArgument =
    optional("throttle", integer(1).orNull(),
             "Limit replication to this many bytes per second and broker, until that is changed; null removes the "
             "limit. Needs AlterConfigs on the cluster.");
constexpr Field kApplyArguments[] = {kPlannedPartitions, kThrottleArgument, kSeenArgument, kDryRunArgument};
constexpr Field kBalanceArguments[] = {kThrottleArgument, kSeenArgument, kDryRunArgument};
constexpr Field kApplyResult[] = {kMoveSummaryResult, kSeenResult, kDryRunResult};

constexpr Field kCancelArguments[] = {
    optional("partitions", kPartitionChoices, "Cancel the reassignments of these partitions, where there are any."),
    optional("all", boolean(), "Cancel all reassignments instead.", "false"),
    optional("moves", listOf(object("PlannedPartition", kPlannedPartition), 1),
             "Cancel instead those of these reassignments that still lead to these replicas."),
    kDryRunArgument,
};
constexpr Field kCancelResult[] = {
    field("cancelled", integer(0), "The number of cancelled reassignments."),
    optional("moves", listOf(object("PlannedPartition", kPlannedPartition)), "In a dry run: those reassignments."),
    kDryRunResult};

constexpr Route kReassignmentRoutes[] = {
    {.name = "reassignments.list",
     .path = "/reassignments",
     .summary = "List the reassignments in progress, and how much they have copied.",
     .needs = "Describe on the cluster",
     .arguments = kReassignmentListArguments,
     .result = kReassignmentListResult,
     .handle = getReassignments},
    {.name = "reassignments.plan",
     .path = "/reassignments/plan",
     .summary = "Plan reassignments; without arguments, the plan spreads all replicas and leaders evenly.",
     .needs = "Describe on the cluster and on each planned topic",
     .arguments = kPlanArguments,
     .result = kPlanResult,
     .handle = getPlan},
    {.name = "reassignments.start",
     .method = Method::post,
     .path = "/reassignments",
     .summary = "Start the reassignments of a plan, or none if one of them is invalid.",
     .needs = "Alter on the cluster",
     .admit = needsAccess<Operation::alter>,
     .arguments = kApplyArguments,
     .result = kApplyResult,
     .handle = postReassignments},
    {.name = "reassignments.balance",
     .method = Method::post,
     .path = "/reassignments/balance",
     .summary = "Start the reassignments that spread all replicas evenly over the brokers that are not drained.",
     .needs = "Alter on the cluster",
     .admit = needsAccess<Operation::alter>,
     .arguments = kBalanceArguments,
     .result = kApplyResult,
     .handle = postBalance},
    {.name = "reassignments.balance-status",
     .path = "/reassignments/balance",
     .summary = "Show which replicas the controller moves by itself, why, and what it waits for.",
     .needs = "Describe on the cluster",
     .result = kBalanceStatusResult,
     .isOnKafkaPort = true,
     .handle = getBalanceStatus},
    {.name = "reassignments.cancel",
     .method = Method::post,
     .path = "/reassignments/cancel",
     .summary = "Cancel reassignments and restore the previous replicas.",
     .needs = "Alter on the cluster",
     .admit = needsAccess<Operation::alter>,
     .arguments = kCancelArguments,
     .result = kCancelResult,
     .handle = postCancel},
    {.name = "reassignments.sizes", .isOnKafkaPort = true, .handle = answerSizes},
    {.name = "reassignments.own-moves", .isOnKafkaPort = true, .handle = answerOwnMoves},
    {.name = kReplicaSizesRoute, .handle = answerReplicaSizes},
};

}  // namespace

std::span<const Route> reassignmentRoutes() { return kReassignmentRoutes; }

}  // namespace mq::api
