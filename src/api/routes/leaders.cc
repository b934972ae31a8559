// Elects and moves the leaders of partitions, and lists the busiest ones.
#include "admin/lookup.h"
#include "admin/plans/hot_leaders.h"
#include "admin/preview.h"
#include "admin/reassignments.h"
#include "api/body_access.h"
#include "api/cluster_access.h"
#include "api/common_fields.h"
#include "api/metadata_change.h"
#include "api/replica_moves.h"
#include "api/routes/tables.h"
#include "api/typed_json.h"

namespace mq::api {

template <>
inline constexpr auto kMembers<admin::PartitionTraffic> = std::array{
    member<&admin::PartitionTraffic::name, &TopicPartition::topic>(kTopicArgument),
    member<&admin::PartitionTraffic::name, &TopicPartition::partition>(kPartitionArgument),
    member<&admin::PartitionTraffic::broker>(kBrokerArgument),
    member<&admin::PartitionTraffic::in>("in_bytes_per_second", integer(0),
                                         "What producers wrote, over about the last ten seconds."),
    member<&admin::PartitionTraffic::out>("out_bytes_per_second", integer(0), "What consumers read."),
};

namespace {

constexpr std::string_view kTrafficRoute = "leaders.broker-traffic";

// --- elections

Json electionResult(const planner::ElectLeadersResponse& response, bool isDryRun) {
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

Reply runElection(Call& call, planner::ElectLeadersRequest request) {
  Result<planner::ElectLeadersResponse> response;
  request.isPreview = call.isDryRun();
  if (call.isDryRun() &&
      !request.unclean)  // only the active controller knows the logs that an unclean election compares
    response = co_await admin::previewDecision(call.context, call.principal, &planner::Planner::electLeaders, request);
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
  planner::ElectLeadersRequest request{.all = call.flag("all"), .unclean = call.flag("unclean")};
  if (!request.all) {
    auto chosen = chosenPartitions(call);
    if (!chosen) co_return chosen.failure();
    request.partitions = std::move(*chosen);
  }
  co_return co_await runElection(call, std::move(request));
}

Reply postTransfer(Call& call) {
  if (const auto ready = co_await prepareMoves(call); !ready) co_return ready.failure();
  auto chosen = chosenPartitions(call);
  if (!chosen) co_return chosen.failure();
  auto decide = [chosen, to = call.integer32("to")](const auto& layout) {
    return admin::planLeaderTransfer(layout, *chosen, to);
  };
  const auto plan = co_await decideOnLayout(call, Pool::compute, allTopics(call.context.image()), decide);
  if (!plan) co_return plan.failure();
  if (const auto done = co_await startMoves(call, plan->changes); !done) co_return done.failure();
  planner::ElectLeadersResponse expected;
  for (const TopicPartition& name : plan->elected) expected.partitions.push_back({name, {}});
  if (call.isDryRun()) co_return electionResult(expected, true);
  planner::ElectLeadersRequest request{.partitions = std::move(*chosen)};
  co_return co_await runElection(call, std::move(request));
}

// --- traffic

// Leaves the access check to its caller.
Reply answerTraffic(Call& call) {
  using Usage = replica::Partitions::Usage;
  auto pending = admin::onEachShard(call.context, &admin::Context::partitionsOf,
                                    [](auto& partitions) { return partitions.usage(); });
  std::vector<admin::PartitionTraffic> busy;
  for (auto& ofShard : pending) {
    std::vector<Usage> replicas = co_await ofShard;
    for (Usage& usage : replicas)
      busy.push_back({std::move(usage.name), call.context.node().value(), usage.bytesIn, usage.bytesOut});
  }
  const int64_t total = admin::keepBusiest(busy, static_cast<size_t>(call.integer("top")));
  co_return Json{{"total", total}, {"partitions", encoded(busy)}};
}

Reply getHotLeaders(Call& call) {
  if (const auto allowed = authorizeOnCluster(call, admin::Operation::describe); !allowed) co_return allowed.failure();
  std::vector<BrokerReply> replies = co_await call.askBrokers(kTrafficRoute, call.arguments);
  std::vector<admin::PartitionTraffic> busy;
  int64_t total = 0;
  for (BrokerReply& reply : replies) {
    if (!reply.result) continue;
    total += reply.result->at("total").get<int64_t>();
    decodeInto(reply.result->at("partitions"), busy);
  }
  admin::keepBusiest(busy, static_cast<size_t>(call.integer("top")));
  co_return Json{
      {"partitions", encoded(busy)}, {"bytes_per_second", total}, {"unavailable_brokers", failedBrokers(replies)}};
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
constexpr Field kHotLeaderResult[] = {
    field("partitions", listOf(object(kFieldsOf<admin::PartitionTraffic>)),
          "The partitions with traffic, the busiest first."),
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
