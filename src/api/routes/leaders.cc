// Elects and moves the leaders of partitions, and lists the busiest ones.
#include <fmt/ranges.h>

#include "admin/preview.h"
#include "admin/reassignments.h"
#include "api/body_access.h"
#include "api/cluster_access.h"
#include "api/common_fields.h"
#include "api/metadata_change.h"
#include "api/replica_moves.h"
#include "api/routes/tables.h"
#include "controller/elections.h"
#include "metadata/reported_isr.h"

namespace mq::api {
namespace {

constexpr std::string_view kTrafficRoute = "leaders.broker-traffic";

// --- elections

Json electionResult(const controller::ElectLeadersResponse& response, bool isDryRun) {
  Json result = Json::object();
  result["elected"] = result["failed"] = Json::array();
  for (const auto& [name, outcome, loss] : response.partitions) {
    if (outcome.errorCode() == Error::electionNotNeeded) continue;
    Json& row = result[outcome ? "elected" : "failed"].emplace_back(Json::object());
    row["topic"] = name.topic;
    row["partition"] = name.partition;
    if (outcome && !loss.empty()) row["loss"] = loss;
    if (outcome) continue;
    row["error"] = kafkaName(outcome.errorCode());
    row["message"] = outcome.failure().message;
  }
  result["dry_run"] = isDryRun;
  return result;
}

Reply runElection(Call& call, controller::ElectLeadersRequest request) {
  Result<controller::ElectLeadersResponse> response;
  request.isPreview = call.isDryRun();
  if (call.isDryRun() &&
      !request.unclean)  // only the active controller knows the logs that an unclean election compares
    response =
        co_await admin::previewDecision(call.context, call.principal, &controller::Planner::electLeaders, request);
  else
    response = co_await admin::electLeaders(call.context, call.principal, request);
  if (!response) co_return response.failure();
  co_await whenBrokersCaughtUp(call);
  co_return electionResult(*response, call.isDryRun());
}

Reply postElection(Call& call) {
  if (const auto allowed = authorizeOnCluster(call, admin::Operation::alter); !allowed) co_return allowed.failure();
  if (call.has("partitions") == call.flag("all"))
    co_return failure(Error::invalidRequest, "Give either 'partitions' or 'all'.");
  controller::ElectLeadersRequest request{.all = call.flag("all"), .unclean = call.flag("unclean")};
  if (!request.all) {
    auto chosen = chosenPartitions(call);
    if (!chosen) co_return chosen.failure();
    request.partitions = std::move(*chosen);
  }
  co_return co_await runElection(call, std::move(request));
}

// The partition's replicas with that broker first, if it can lead at once.
Result<std::vector<NodeId>> replicasLedBy(const metadata::Partition& partition, const TopicPartition& name, NodeId to) {
  if (isMoving(partition))
    return failure(Error::reassignmentInProgress, "{} is being reassigned. Nothing was changed.", name);
  if (std::ranges::count(reportedIsr(partition), to) == 0)
    return failure(Error::invalidReplicaAssignment,
                   "{} is in sync on the brokers {}, but not on broker {}. Nothing was changed.", name,
                   fmt::join(reportedIsr(partition), ", "), to);
  std::vector<NodeId> replicas = partition.replicas;
  std::erase(replicas, to);
  replicas.insert(replicas.begin(), to);
  return replicas;
}

Reply postTransfer(Call& call) {
  if (const auto allowed = authorizeOnCluster(call, admin::Operation::alter); !allowed) co_return allowed.failure();
  auto chosen = chosenPartitions(call);
  if (!chosen) co_return chosen.failure();
  const NodeId to(call.integer32("to"));
  const metadata::ImageRef image = call.context.feed().image();
  if (controller::mayLead(*image, to) != controller::MayLead::yes)
    co_return failure(Error::invalidReplicaAssignment, "Broker {} is not online, or it is drained.", to);
  std::vector<ReplicaMove> moves;
  controller::ElectLeadersResponse expected;
  for (const TopicPartition& name : *chosen) {
    const metadata::Partition& partition = *image->topic(name.topic)->partition(name.partition);
    auto replicas = replicasLedBy(partition, name, to);
    if (!replicas) co_return replicas.failure();
    if (*replicas != partition.replicas) moves.push_back({name, std::move(*replicas)});
    if (partition.leader != to) expected.partitions.push_back({name, {}});
  }
  Result<void> done = co_await checkMoves(call, moves);
  if (done) done = co_await startMoves(call, moves);
  if (!done) co_return done.failure();
  if (call.isDryRun()) co_return electionResult(expected, true);
  controller::ElectLeadersRequest request{.partitions = std::move(*chosen)};
  co_return co_await runElection(call, std::move(request));
}

// --- traffic

int64_t trafficOf(const Json& row) {
  return row.at("in_bytes_per_second").get<int64_t>() + row.at("out_bytes_per_second").get<int64_t>();
}

// Keeps the `count` busiest, in descending order.
template <class Row, class Traffic>
void keepBusiest(std::vector<Row>& rows, size_t count, Traffic traffic) {
  const auto last = rows.begin() + static_cast<ptrdiff_t>(std::min(count, rows.size()));
  std::ranges::partial_sort(rows, last, std::greater(), traffic);
  rows.erase(last, rows.end());
}

// Leaves the access check to its caller.
Reply answerTraffic(Call& call) {
  using Usage = replica::Partitions::Usage;
  const auto traffic = [](const Usage& usage) { return usage.bytesIn + usage.bytesOut; };
  Shard& shard = call.context.shard();
  std::vector<kj::Promise<std::vector<Usage>>> pending;
  pending.reserve(shard.count());
  for (uint32_t index = 0; index < shard.count(); ++index)
    pending.push_back(
        shard.call(index, [&partitions = call.context.partitionsOf(index)] { return partitions.usage(); }));
  std::vector<Usage> busy;
  int64_t total = 0;
  for (auto& ofShard : pending) {
    std::vector<Usage> replicas = co_await ofShard;
    for (Usage& usage : replicas) {
      total += traffic(usage);
      if (traffic(usage) > 0) busy.push_back(std::move(usage));
    }
  }
  keepBusiest(busy, static_cast<size_t>(call.integer("top")), traffic);
  Json result = Json::object();
  result["total"] = total;
  Json& rows = result["partitions"] = Json::array();
  for (const Usage& usage : busy) {
    Json& row = rows.emplace_back(Json::object());
    row["topic"] = usage.name.topic;
    row["partition"] = usage.name.partition;
    row["broker"] = call.context.node().value();
    row["in_bytes_per_second"] = usage.bytesIn;
    row["out_bytes_per_second"] = usage.bytesOut;
  }
  co_return std::move(result);
}

Reply getHotLeaders(Call& call) {
  if (const auto allowed = authorizeOnCluster(call, admin::Operation::describe); !allowed) co_return allowed.failure();
  std::vector<BrokerReply> replies = co_await call.askBrokers(kTrafficRoute, call.arguments);
  std::vector<Json> rows;
  int64_t total = 0;
  for (BrokerReply& reply : replies) {
    if (!reply.result) continue;
    total += reply.result->at("total").get<int64_t>();
    for (Json& row : reply.result->at("partitions")) rows.push_back(std::move(row));
  }
  keepBusiest(rows, static_cast<size_t>(call.integer("top")), trafficOf);
  Json result = Json::object();
  result["partitions"] = std::move(rows);
  result["bytes_per_second"] = total;
  result["unavailable_brokers"] = failedBrokers(replies);
  co_return std::move(result);
}

// --- the table

constexpr Field kElectedRow[] = {
    kTopicArgument, kPartitionArgument,
    optional("loss", text(), "Of an unclean election: which broker leads, and which records it lacks.")};
constexpr Field kUnelectedRow[] = {kTopicArgument, kPartitionArgument,
                                   field("error", text(), "Kafka's name of the error."),
                                   field("message", text(), "Why no leader was elected.")};
constexpr Field kElectionResult[] = {
    field("elected", listOf(object("ElectedPartition", kElectedRow)), "The partitions that got a new leader."),
    field("failed", listOf(object("UnelectedPartition", kUnelectedRow)), "The partitions that need one and got none."),
    kDryRunResult,
};
constexpr Field kElectionArguments[] = {
    optional("partitions", kPartitionChoices, "The partitions."),
    optional("all", boolean(), "Take all partitions that need an election instead.", "false"),
    optional("unclean", boolean(),
             "Elect the live replica with the best log for each partition without a leader. The acknowledged records "
             "that this "
             "replica lacks are lost.",
             "false"),
    kDryRunArgument,
};
constexpr Field kTransferArguments[] = {
    field("partitions", kPartitionChoices, "The partitions."),
    field("to", integer(0, INT32_MAX), "The new leader. It must hold an in-sync replica of each partition."),
    kDryRunArgument,
};

constexpr Field kHotLeaderArguments[] = {optional("top", integer(1, 1000), "How many partitions to list.", "20")};
constexpr Field kHotLeaderRow[] = {
    kTopicArgument,
    kPartitionArgument,
    kBrokerArgument,
    field("in_bytes_per_second", integer(0), "What producers wrote, over about the last ten seconds."),
    field("out_bytes_per_second", integer(0), "What consumers read."),
};
constexpr Field kHotLeaderResult[] = {
    field("partitions", listOf(object(kHotLeaderRow)), "The partitions with traffic, the busiest first."),
    field("bytes_per_second", integer(0), "The traffic of all partitions, in and out."), kUnavailableResult};

constexpr Route kLeaderRoutes[] = {
    {.name = "leaders.elect",
     .method = Method::post,
     .path = "/leaders/elect",
     .summary = "Elect the preferred leaders, or run an unclean election.",
     .needs = "Alter on the cluster, and Describe on each named topic",
     .admit = needsAccess<Operation::alter>,
     .arguments = kElectionArguments,
     .result = kElectionResult,
     .handle = postElection},
    {.name = "leaders.transfer",
     .method = Method::post,
     .path = "/leaders/transfer",
     .summary = "Make a broker the preferred and the present leader of partitions, without copying data.",
     .needs = "Alter on the cluster, and Describe on each named topic",
     .admit = needsAccess<Operation::alter>,
     .arguments = kTransferArguments,
     .result = kElectionResult,
     .handle = postTransfer},
    {.name = "leaders.hot",
     .path = "/leaders/hot",
     .summary = "List the partitions with the most traffic.",
     .needs = "Describe on the cluster",
     .arguments = kHotLeaderArguments,
     .result = kHotLeaderResult,
     .handle = getHotLeaders},
    {.name = kTrafficRoute, .handle = answerTraffic},
};

}  // namespace

std::span<const Route> leaderRoutes() { return kLeaderRoutes; }

}  // namespace mq::api
