// The verdict of `mq cluster health` and the findings of `mq doctor`, from the facts that this broker can gather.
#include "admin/health.h"

#include "admin/enforced_configs.h"
#include "admin/quorum_loss.h"
#include "api/broker_survey.h"
#include "api/cluster_access.h"
#include "api/common_fields.h"
#include "api/routes/tables.h"
#include "api/topic_lookup.h"
#include "metadata/reported_isr.h"

namespace mq::api {
namespace {

constexpr int32_t kQuorumProofWithinMs = 5000;  // longer than a controller election takes
constexpr size_t kHealthItemsMax = 100;

// --- facts

// The active controller responds only after a majority has confirmed it, so this notices a loss that no broker knows
// of.
Co<void> addQuorumFacts(Call& call, admin::Facts& facts) {
  facts.noQuorum = admin::reportedQuorumLoss(facts);
  if (facts.noQuorum) co_return;
  admin::QuorumFacts quorum{.asked = call.context.shard().wallNow().value()};
  const auto state = co_await admin::describeQuorum(call.context, call.principal, kQuorumProofWithinMs);
  if (!state) {
    facts.noQuorum = state.failure().message;
    co_return;
  }
  quorum.answered = call.context.shard().wallNow().value();
  quorum.leader = state->leader.value();
  quorum.highWatermark = state->highWatermark;
  for (const controller::QuorumState::Replica& voter : state->voters) {
    quorum.voters.push_back({voter.id.value(), voter.logEnd, voter.lastFetch.value()});
    if (voter.id == state->leader) quorum.leaderNow = voter.lastFetch.value();
  }
  facts.quorum = std::move(quorum);
}

std::vector<int32_t> plainIds(const std::vector<NodeId>& nodes) {
  std::vector<int32_t> ids(nodes.size());
  std::ranges::transform(nodes, ids.begin(), [](NodeId node) { return node.value(); });
  return ids;
}

admin::TopicFacts factsOfTopic(const metadata::Topic& topic, int32_t minInSync) {
  admin::TopicFacts facts{.name = topic.name, .isInternal = admin::isInternal(topic.name), .minInSync = minInSync};
  for (int32_t index = 0; index < topic.partitionCount(); ++index) {
    const metadata::Partition& partition = *topic.partition(index);
    facts.partitions.push_back({index, partition.leader.value(), plainIds(partition.replicas),
                                plainIds(reportedIsr(partition)), plainIds(partition.eligibleLeaders)});
  }
  return facts;
}

// Adds the topics to the facts, and lets `judge` make the result of them. Both grow with the partitions, so they run on
// a pool.
kj::Promise<Json> judged(Call& call, admin::Facts facts, Json (*judge)(const admin::Facts&)) {
  const config::TopicSettings defaults = admin::describedTopicDefaults(call.context);
  std::vector<std::pair<metadata::TopicRef, int32_t>> topics;  // with min.insync.replicas
  for (const metadata::TopicRef& topic : describableTopics(call)) {
    const bool mayShow =
        call.context.allows(call.principal, security::onTopic(admin::Operation::describeConfigs, topic->name));
    const metadata::ConfigsRef overrides = call.context.image().topicConfigs(topic->name);
    topics.emplace_back(topic, mayShow ? config::resolveTopic(defaults, *overrides).minInSyncReplicas : 0);
  }
  return call.context.shard().run(Pool::compute, [facts = std::move(facts), topics = std::move(topics), judge] {
    admin::Facts all = facts;
    for (const auto& [topic, minInSync] : topics) all.topics.push_back(factsOfTopic(*topic, minInSync));
    return judge(all);
  });
}

// --- results

void addShortList(const std::vector<std::string>& items, Json& row) {
  Json& shown = row["items"] = Json::array();
  for (size_t i = 0; i < std::min(items.size(), kHealthItemsMax); ++i) shown.push_back(items[i]);
  row["total"] = items.size();
}

Json unhealthyRows(const std::vector<admin::UnhealthyPartition>& partitions) {
  Json rows = Json::array();
  for (size_t i = 0; i < std::min(partitions.size(), kHealthItemsMax); ++i) {
    Json& row = rows.emplace_back(Json::object());
    row["name"] = partitions[i].name;
    row["detail"] = partitions[i].detail;
  }
  return rows;
}

Json healthVerdict(const admin::Facts& facts) {
  const admin::ClusterHealth health = admin::healthOf(facts);
  Json result = Json::object();
  result["healthy"] = health.isHealthy();
  result["brokers_down"] = health.brokersDown;
  result["offline"] = health.offline.size();
  result["under_replicated"] = health.underReplicated.size();
  result["offline_partitions"] = unhealthyRows(health.offline);
  result["under_replicated_partitions"] = unhealthyRows(health.underReplicated);
  Json& rows = result["conditions"] = Json::array();
  for (const metrics::Condition& condition : health.conditions) {
    Json& row = rows.emplace_back(Json::object());
    row["name"] = condition.name;
    row["level"] = condition.isProblem ? "problem" : "warning";
    row["summary"] = condition.summary;
    addShortList(condition.items, row);
  }
  return result;
}

Json doctorFindings(const admin::Facts& facts) {
  Json result = Json::object();
  Json& rows = result["findings"] = Json::array();
  for (const admin::Finding& finding : admin::findingsOf(facts)) {
    Json& row = rows.emplace_back(Json::object());
    row["level"] = finding.isProblem ? "problem" : "warning";
    row["check"] = finding.check;
    row["what"] = finding.what;
    row["todo"] = finding.todo;
    addShortList(finding.items, row);
  }
  return result;
}

Reply getHealth(Call& call) {
  std::vector<SurveyedBroker> brokers = co_await surveyBrokers(call, {.conditions = true});
  Json silent = silentBrokers(brokers);
  admin::Facts facts;
  for (SurveyedBroker& broker : brokers)
    if (!broker.facts.isFenced) facts.nodes.push_back(std::move(broker.facts));
  if (isAllowedOnCluster(call, admin::Operation::describe)) co_await addQuorumFacts(call, facts);
  Json result = co_await judged(call, std::move(facts), healthVerdict);
  result["unavailable_brokers"] = std::move(silent);
  co_return std::move(result);
}

Reply getDoctor(Call& call) {
  if (const auto allowed = authorizeOnCluster(call, admin::Operation::describe); !allowed) co_return allowed.failure();
  std::vector<SurveyedBroker> brokers =
      co_await surveyBrokers(call, {.conditions = true, .disk = true, .settings = true});
  Json silent = silentBrokers(brokers);
  admin::Facts facts;
  for (SurveyedBroker& broker : brokers) facts.nodes.push_back(std::move(broker.facts));
  co_await addQuorumFacts(call, facts);
  Json result = co_await judged(call, std::move(facts), doctorFindings);
  result["unavailable_brokers"] = std::move(silent);
  co_return std::move(result);
}

// --- the table

constexpr Field kHealthLevel =
    field("level", oneOf("problem|warning"), "A problem makes the cluster unhealthy, and a warning does not.");
constexpr Field kHealthItems =
    field("items", listOf(text()), "The first 100 affected partitions, brokers or settings.");
constexpr Field kHealthItemCount = field("total", integer(0), "How many are affected.");

constexpr Field kUnhealthyPartitionRow[] = {field("name", text(), "The topic and the partition, as in orders-3."),
                                            field("detail", text(), "Its replicas, and why it has no leader.")};
constexpr Type kUnhealthyPartitions = listOf(object("UnhealthyPartition", kUnhealthyPartitionRow));
constexpr Field kConditionRow[] = {field("name", text(), "The id of the condition, such as no-quorum."), kHealthLevel,
                                   field("summary", text(), "The condition in one sentence."), kHealthItems,
                                   kHealthItemCount};
constexpr Field kHealthResult[] = {
    field("healthy", boolean(),
          "Whether the quorum works, every broker responds and reports no problem, and every partition has a leader "
          "and all replicas in sync."),
    field("brokers_down", listOf(integer()), "The brokers that hold replicas and are down."),
    field("offline", integer(0), "The number of partitions without a leader."),
    field("under_replicated", integer(0), "The number of other partitions with a replica out of sync."),
    field("offline_partitions", kUnhealthyPartitions, "The first 100 offline partitions; internal topics come last."),
    field("under_replicated_partitions", kUnhealthyPartitions, "The first 100 under-replicated partitions."),
    field("conditions", listOf(object("Condition", kConditionRow)), "What the brokers know to be wrong."),
    kUnavailableResult,
};

constexpr Field kDoctorFindingRow[] = {
    field("level", oneOf("problem|warning"), "A problem fails now or with one more failure. A warning is a risk."),
    field("check", text(), "The id of the check, such as partitions-offline."),
    field("what", text(), "The finding in one sentence."),
    field("todo", text(), "What to do, with a command where there is one."),
    kHealthItems,
    kHealthItemCount,
};
constexpr Field kDoctorResult[] = {
    field("findings", listOf(object("DoctorFinding", kDoctorFindingRow)), "The problems, and then the warnings."),
    kUnavailableResult};

constexpr Route kHealthRoutes[] = {
    {.name = "cluster.health",
     .path = "/health",
     .summary = "Check the quorum, the brokers and every partition; the status is 200 for an unhealthy cluster too.",
     .needs = "Describe on each checked topic; Describe on the cluster for the quorum and the conditions",
     .result = kHealthResult,
     .handle = getHealth},
    {.name = "cluster.doctor",
     .path = "/doctor",
     .summary = "Diagnose the cluster as this broker sees it, and suggest fixes.",
     .needs = "Describe on the cluster and on each checked topic; DescribeConfigs for the checks of settings",
     .result = kDoctorResult,
     .handle = getDoctor},
};

}  // namespace

std::span<const Route> healthRoutes() { return kHealthRoutes; }

}  // namespace mq::api
