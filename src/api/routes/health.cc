// The verdict of `mq cluster health` and the findings of `mq doctor`, from the facts that this broker can gather.
#include "api/cluster_access.h"
#include "api/cluster_facts.h"
#include "api/common_fields.h"
#include "api/explain/sweep.h"
#include "api/routes/tables.h"
#include "monitor/rules/cluster.h"

namespace mq::api {
namespace {

constexpr size_t kHealthItemsMax = 100;

// --- results

void addShortList(const std::vector<std::string>& items, Json& row) {
  Json& shown = row["items"] = Json::array();
  for (size_t i = 0; i < std::min(items.size(), kHealthItemsMax); ++i) shown.push_back(items[i]);
  row["total"] = items.size();
}

Json unhealthyRows(std::span<const monitor::UnhealthyPartition> partitions) {
  Json rows = Json::array();
  for (size_t i = 0; i < std::min(partitions.size(), kHealthItemsMax); ++i) {
    Json& row = rows.emplace_back(Json::object());
    row["name"] = partitions[i].name;
    row["detail"] = partitions[i].detail;
  }
  return rows;
}

Json healthVerdict(const admin::Facts& facts) {
  const monitor::Diagnosis health = monitor::diagnose(facts);
  Json result = Json::object();
  result["healthy"] = health.isHealthy();
  result["brokers_down"] = health.brokersDown;
  result["offline"] = health.offline.size();
  result["under_replicated"] = health.underReplicated.size();
  result["under_min_isr"] = health.underMinInSync;
  result["offline_partitions"] = unhealthyRows(health.offline);
  result["under_min_isr_partitions"] = unhealthyRows(health.rejectingWrites());
  result["under_replicated_partitions"] = unhealthyRows(health.underReplicated);
  Json& rows = result["conditions"] = Json::array();
  const auto conditions = health.conditions();
  for (const metrics::Condition& condition : conditions) {
    Json& row = rows.emplace_back(Json::object());
    row["name"] = condition.name;
    row["level"] = condition.isProblem ? "problem" : "warning";
    row["summary"] = condition.summary;
    addShortList(condition.items, row);
  }
  return result;
}

Json doctorFindings(const admin::Facts& facts, const std::vector<Finding>& sweep) {
  std::vector<Finding> findings = monitor::diagnose(facts).findings;
  monitor::addSweep(sweep, "", findings);
  Json result = Json::object();
  Json& rows = result["findings"] = Json::array();
  for (const Finding& finding : findings) {
    Json& row = rows.emplace_back(Json::object());
    row["level"] = finding.isProblem() ? "problem" : "warning";
    row["check"] = finding.cause;
    row["what"] = finding.summary;
    row["todo"] = finding.todo();
    addShortList(finding.evidence, row);
  }
  return result;
}

// The verdicts grow with the partitions, so they run on a pool.
Reply getHealth(Call& call) {
  ClusterFacts gathered = co_await gatherClusterFacts(call, {.conditions = true, .addresses = true});
  auto judge = [facts = std::move(gathered.facts)] { return healthVerdict(facts); };
  Json result = co_await call.context.shard().run(Pool::compute, std::move(judge));
  result["unavailable_brokers"] = nodeList(gathered.unavailableBrokers);
  co_return std::move(result);
}

Reply getDoctor(Call& call) {
  if (const auto allowed = authorizeOnCluster(call, admin::Operation::describe); !allowed) co_return allowed.failure();
  ClusterFacts gathered =
      co_await gatherClusterFacts(call, {.conditions = true, .disk = true, .settings = true, .addresses = true});
  std::vector<Finding> sweep;
  if (monitor::canSweep(gathered.facts)) {
    const Result<Json> answer = co_await call.ask("explain.cluster", {});
    if (!answer) co_return answer.failure();
    sweep = monitor::findingsIn(*answer);
  }
  auto judge = [facts = std::move(gathered.facts), sweep = std::move(sweep)] { return doctorFindings(facts, sweep); };
  Json result = co_await call.context.shard().run(Pool::compute, std::move(judge));
  result["unavailable_brokers"] = nodeList(gathered.unavailableBrokers);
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
    field("under_min_isr", integer(0), "Those of them that reject acks=all."),
    field("offline_partitions", kUnhealthyPartitions, "The first 100 offline partitions; internal topics come last."),
    field("under_min_isr_partitions", kUnhealthyPartitions, "The first 100 partitions that reject acks=all."),
    field("under_replicated_partitions", kUnhealthyPartitions,
          "The first 100 under-replicated partitions; those that reject acks=all come first."),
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
