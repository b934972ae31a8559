// Lists and describes brokers, and drains, resumes and removes them.
#include <map>

#include "admin/cluster.h"
#include "api/body_access.h"
#include "api/broker_survey.h"
#include "api/cluster_access.h"
#include "api/common_fields.h"
#include "api/kept_copies.h"
#include "api/metadata_change.h"
#include "api/replica_moves.h"
#include "api/routes/tables.h"
#include "api/sorted_page.h"
#include "api/topic_lookup.h"
#include "metadata/image.h"

namespace mq::api {
namespace {

constexpr const char* kDrainedSetting = "broker.drained";

// --- reading

struct ReplicaCounts {
  int64_t leads = 0, preferred = 0, replicas = 0, outOfSync = 0, adding = 0, removing = 0;
};

// In the topics that the principal may describe.
std::map<NodeId, ReplicaCounts> countReplicas(Call& call) {
  std::map<NodeId, ReplicaCounts> counts;
  for (const metadata::TopicRef& topic : describableTopics(call)) {
    for (const metadata::PartitionRef& partition : topic->partitions) {
      for (const NodeId node : partition->replicas) {
        ReplicaCounts& held = counts[node];
        ++held.replicas;
        held.leads += node == partition->leader;
        held.preferred += node == partition->replicas.front();
        held.outOfSync += std::ranges::count(partition->isr, node) == 0;
        held.adding += std::ranges::count(partition->adding, node);
        held.removing += std::ranges::count(partition->removing, node);
      }
    }
  }
  return counts;
}

bool isQuorumVoter(const metadata::Image& image, NodeId node) {
  return std::ranges::count(image.voters(), node, &metadata::Voter::id) > 0;
}

Json listenerRows(const metadata::Broker& broker) {
  constexpr const char* kProtocols[] = {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"};  // by Kafka's numbers
  Json rows = Json::array();
  for (const metadata::Listener& listener : broker.listeners) {
    const auto protocol = static_cast<size_t>(listener.securityProtocol);
    Json& row = rows.emplace_back(Json::object());
    row["name"] = listener.name;
    row["host"] = nullIfEmpty(listener.host);
    row["port"] = listener.port;
    row["protocol"] = protocol < std::size(kProtocols) ? kProtocols[protocol] : "UNKNOWN";
  }
  return rows;
}

Json diskRow(const SurveyedBroker& surveyed) {
  if (!surveyed.disk) return {};
  Json row = Json::object();
  std::string paths;
  for (const auto& directory : surveyed.facts.directories) paths += (paths.empty() ? "" : ",") + directory.path;
  row["directory"] = paths;
  row["size"] = surveyed.disk->logBytes;
  row["free"] = surveyed.disk->space.available;
  row["total"] = surveyed.disk->space.total;
  row["offline_replicas"] = surveyed.disk->offlineReplicas;
  return row;
}

Json brokerRow(Call& call, const metadata::Broker& broker, const SurveyedBroker& surveyed,
               const ReplicaCounts& counts) {
  Json row = Json::object();
  row["id"] = broker.id.value();
  row["state"] = broker.fenced ? "down" : broker.stopping ? "stopping" : "online";
  row["answered"] = surveyed.hasAnswered;
  row["rack"] = orNull(broker.rack);
  row["leads"] = counts.leads;
  row["preferred_leads"] = counts.preferred;
  row["replicas"] = counts.replicas;
  row["replicas_out_of_sync"] = counts.outOfSync;
  row["replicas_adding"] = counts.adding;
  row["replicas_removing"] = counts.removing;
  row["drained"] =
      isAllowedOnCluster(call, admin::Operation::describeConfigs) ? Json(surveyed.facts.isDrained) : Json();
  const bool mayShow = isAllowedOnCluster(call, admin::Operation::describe);
  row["why_fenced"] = mayShow && !broker.whyFenced.empty() ? Json(broker.whyFenced) : Json();
  row["voter"] = mayShow ? Json(isQuorumVoter(call.context.image(), broker.id)) : Json();
  row["listeners"] = mayShow ? listenerRows(broker) : Json();
  row["version"] = mayShow && surveyed.hasAnswered ? Json(surveyed.facts.version) : Json();
  row["disk"] = diskRow(surveyed);
  return row;
}

Reply getBrokers(Call& call) {
  const metadata::ImageRef image = call.context.feed().image();  // the one whose brokers the survey asks
  const std::vector<SurveyedBroker> brokers = co_await surveyBrokers(call, {.disk = true});
  Json result = Json::object();
  const auto page = pageOf(call, brokers, [](const SurveyedBroker& one) { return numberKey(one.facts.id); }, result);
  std::map<NodeId, ReplicaCounts> counts = countReplicas(call);
  for (const SurveyedBroker& surveyed : page) {
    const NodeId id(surveyed.facts.id);
    result["items"].push_back(brokerRow(call, *image->broker(id), surveyed, counts[id]));
  }
  result["unavailable_brokers"] = silentBrokers(page);
  co_return std::move(result);
}

Reply getBroker(Call& call) {
  const auto id = registeredBroker(call);
  if (!id) co_return id.failure();
  const metadata::ImageRef image = call.context.feed().image();
  const SurveyedBroker surveyed = co_await surveyBroker(call, *id, {.disk = true});
  co_return brokerRow(call, *image->broker(*id), surveyed, countReplicas(call)[*id]);
}

// --- changing

metadata::ConfigResource settingsOfBroker(NodeId id) { return {metadata::ResourceType::broker, fmt::to_string(id)}; }

Co<Result<void>> setDrained(Call& call, NodeId id, bool isDrained) {
  const auto value = isDrained ? std::optional<std::string>("true") : std::nullopt;
  return changeSettings(call, settingsOfBroker(id), {alterationOf(kDrainedSetting, value)});
}

Reply changeDrained(Call& call, bool isDrained) {
  const auto id = registeredBroker(call);
  if (!id) co_return id.failure();
  const Result<void> changed = co_await setDrained(call, *id, isDrained);
  if (!changed) co_return changed.failure();
  co_return Json{{"leads", countReplicas(call)[*id].leads}, {"dry_run", call.isDryRun()}};
}

Reply postDrain(Call& call) { return changeDrained(call, true); }
Reply postResume(Call& call) { return changeDrained(call, false); }

Co<Result<void>> removeBroker(Call& call, NodeId id) {
  Result<void> done = co_await admin::previewUnregistration(call.context, call.principal, id);
  if (done) {
    const LostCopies lost = co_await findLostCopies(call, {id});
    done = lost.check();
  }
  // The next broker with this id must not begin drained.
  if (done && call.context.image().configs(settingsOfBroker(id))->contains(kDrainedSetting))
    done = co_await setDrained(call, id, false);
  if (!done || call.isDryRun()) co_return done;
  done = co_await admin::unregisterBroker(call.context, call.principal, id);
  if (done) co_await whenBrokersCaughtUp(call);
  co_return done;
}

Reply deleteBroker(Call& call) {
  const Result<void> removed = co_await removeBroker(call, NodeId(call.integer32("broker")));
  if (!removed) co_return removed.failure();
  co_return Json{{"dry_run", call.isDryRun()}};
}

Reply postDecommission(Call& call) {
  const auto quorum = co_await prepareMoves(call);
  if (!quorum) co_return quorum.failure();
  const NodeId id(call.integer32("broker"));
  auto decide = [quorum, id](const admin::ClusterLayout& layout) {
    auto plan = admin::planDecommission(layout, *quorum, id.value(), false);
    Json summary = plan ? summaryOf(layout, plan->changes) : Json();
    return std::pair(std::move(plan), std::move(summary));
  };
  const auto reports = co_await call.context.measureBrokers();
  const auto decided =
      co_await decideOnLayout(call, Pool::background, allTopics(call.context.image()), decide, reports);
  const Result<admin::Decommission>& plan = decided.first;
  if (!plan) co_return plan.failure();
  const bool isLast = plan->step == admin::Decommission::Step::unregister;
  const LostCopies lost = co_await findLostCopies(call, {id});
  if (plan->step != admin::Decommission::Step::move && !lost.refusal.empty()) co_return lost.check().failure();
  if (isLast) {
    if (const Result<void> done = co_await removeBroker(call, id); !done) co_return done.failure();
  } else {
    auto starting = startMoves(call, plan->changes, settingsOfBroker(id), {alterationOf(kDrainedSetting, "true")});
    if (const Result<size_t> done = co_await starting; !done) co_return done.failure();
  }
  constexpr const char* kStates[] = {"moving", "empty", "removed"};  // by step
  Json result = {{"state", kStates[std::to_underlying(plan->step)]},
                 {"summary", isLast ? Json() : decided.second},
                 {"replicas", plan->held.size()},
                 {"voter", plan->isVoter},
                 {"dry_run", call.isDryRun()}};
  if (!lost.warnings.empty()) result["warnings"] = lost.warnings;
  if (!lost.refusal.empty()) result["warnings"].push_back(lost.refusal);
  co_return std::move(result);
}

// --- the table

constexpr Field kListenerRow[] = {
    field("name", text(), "The name of the listener."),
    field("host", text().orNull(), "The advertised host; null if clients are told the address that they reached."),
    field("port", integer(0), "The advertised port."),
    field("protocol", text(), "PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL."),
};
constexpr Field kDiskRow[] = {
    field("directory", text(), "The log directories, separated by commas."),
    field("size", integer(0), "The bytes of the broker's logs."),
    field("free", integer(0), "The usable bytes of the file systems that are online."),
    field("total", integer(0), "The size of these file systems."),
    field("offline_replicas", integer(0), "The replicas that are corrupt or could not be opened."),
};
constexpr Field kBrokerRow[] = {
    field("id", integer(0), "The node id."),
    field("state", oneOf("online|stopping|down"), "A broker that is down is fenced: it leads nothing."),
    field("answered", boolean(), "Whether the broker answered just now. If not, `state` may be out of date."),
    field("rack", text().orNull(), "The setting broker.rack."),
    field("leads", integer(0), "The partitions that the broker leads."),
    field("preferred_leads", integer(0), "The partitions whose preferred leader it is."),
    field("replicas", integer(0), "The replicas that it holds."),
    field("replicas_out_of_sync", integer(0), "Those of them that are not in sync."),
    field("replicas_adding", integer(0), "Those that a reassignment adds."),
    field("replicas_removing", integer(0), "Those that a reassignment removes."),
    field("drained", boolean().orNull(),
          "Whether the broker leads only what no other can. Needs DescribeConfigs on the cluster."),
    field("why_fenced", text().orNull(),
          "Why the controller fenced the broker. This field and the following ones need Describe on the cluster."),
    field("voter", boolean().orNull(), "Whether the broker is a voter of the controller quorum."),
    field("listeners", listOf(object("Listener", kListenerRow)).orNull(), "Where Kafka clients reach the broker."),
    field("version", text().orNull(), "The broker's version; null if it did not answer."),
    field("disk", object("Disk", kDiskRow).orNull(), "Null if the broker did not answer or cannot measure its disk."),
};
constexpr Field kBrokerListArguments[] = {sortArgument("id|leads|replicas|replicas_out_of_sync"), kDescendingArgument,
                                          kLimitArgument, kAfterArgument};
constexpr Field kBrokerListResult[] = {
    field("items", listOf(object("Broker", kBrokerRow)), "The registered brokers, by id."), kTotalResult, kNextResult,
    kUnavailableResult};
constexpr Field kBrokerOnly[] = {kBrokerArgument};

constexpr Field kBrokerChangeArguments[] = {kBrokerArgument, kDryRunArgument};
constexpr Field kDrainResult[] = {
    field("leads", integer(0), "The partitions that the broker leads now. Leaders move after the response."),
    kDryRunResult};
constexpr Field kUnregisterResult[] = {kDryRunResult};
constexpr Field kDecommissionResult[] = {
    field("state", oneOf("moving|empty|removed"),
          "With moving, repeat the request later. With empty, stop the broker and then repeat the request. With "
          "removed, the broker is unregistered."),
    field("replicas", integer(0), "The replicas that the broker still holds."),
    field("voter", boolean(), "Whether the node is a voter. Remove it from the voters before you stop it."),
    field("summary", kMoveSummaryResult.type.orNull(), "The reassignments that this request started."),
    optional("warnings", listOf(text()),
             "Present if the broker has copies of deleted topics. A last one stops the removal."),
    kDryRunResult,
};

constexpr Route kBrokerRoutes[] = {
    {.name = "brokers.list",
     .path = "/brokers",
     .summary = "List the brokers with their state, replicas and disks.",
     .needs = "Describe on each counted topic",
     .arguments = kBrokerListArguments,
     .result = kBrokerListResult,
     .handle = getBrokers},
    {.name = "brokers.describe",
     .path = "/brokers/{broker}",
     .summary = "Show the state, replicas and disk of a broker.",
     .needs = "Describe on each counted topic",
     .arguments = kBrokerOnly,
     .result = kBrokerRow,
     .handle = getBroker},
    {.name = "brokers.drain",
     .method = Method::post,
     .path = "/brokers/{broker}/drain",
     .summary = "Move the leadership of partitions off a broker, until it is resumed.",
     .needs = "AlterConfigs on the cluster",
     .admit = needsAccess<Operation::alterConfigs>,
     .arguments = kBrokerChangeArguments,
     .result = kDrainResult,
     .handle = postDrain},
    {.name = "brokers.resume",
     .method = Method::post,
     .path = "/brokers/{broker}/resume",
     .summary = "Let a drained broker lead again, from the next preferred leader election on.",
     .needs = "AlterConfigs on the cluster",
     .admit = needsAccess<Operation::alterConfigs>,
     .arguments = kBrokerChangeArguments,
     .result = kDrainResult,
     .handle = postResume},
    {.name = "brokers.decommission",
     .method = Method::post,
     .path = "/brokers/{broker}/decommission",
     .summary = "Take the next step in removing a broker: drain it and move its replicas, or unregister it.",
     .needs = "Alter and AlterConfigs on the cluster",
     .admit = needsAccess<Operation::alter>,
     .arguments = kBrokerChangeArguments,
     .result = kDecommissionResult,
     .handle = postDecommission},
    {.name = "brokers.unregister",
     .method = Method::remove,
     .path = "/brokers/{broker}",
     .summary = "Unregister a stopped broker that holds no replicas.",
     .needs = "Alter on the cluster, and AlterConfigs if the broker is drained",
     .arguments = kBrokerChangeArguments,
     .result = kUnregisterResult,
     .handle = deleteBroker},
};

}  // namespace

std::span<const Route> brokerRoutes() { return kBrokerRoutes; }

}  // namespace mq::api
