// The cluster as a whole, its controller quorum and its feature levels.
#include "admin/cluster.h"

#include <map>

#include "admin/metadata_version.h"
#include "api/body_access.h"
#include "api/broker_survey.h"
#include "api/cluster_access.h"
#include "api/common_fields.h"
#include "api/metadata_change.h"
#include "api/routes/tables.h"
#include "api/service.h"
#include "api/topic_lookup.h"

namespace mq::api {
namespace {

constexpr int32_t kControllerNamedWithinMs = 1000;

std::map<std::string, int16_t> finalizedLevels(const metadata::Image& image) {
  std::map<std::string, int16_t> levels = image.features();
  for (const metadata::Feature& feature : metadata::kFeatures) levels.emplace(feature.name, 0);
  for (const admin::FixedFeature& fixed : admin::kFixedFeatures) levels.emplace(fixed.name, fixed.level);
  return levels;
}

void addTopicCounts(Call& call, Json& result) {
  int64_t topics = 0, internal = 0, partitions = 0;
  for (const metadata::TopicRef& topic : describableTopics(call)) {
    ++(admin::isInternal(topic->name) ? internal : topics);
    partitions += topic->partitionCount();
  }
  result["topics"] = topics;
  result["internal_topics"] = internal;
  result["partitions"] = partitions;
}

Reply getCluster(Call& call) {
  NodeId leader = kNoNode;
  if (isAllowedOnCluster(call, admin::Operation::describe)) {
    const auto quorum = co_await admin::describeQuorum(call.context, call.principal, kControllerNamedWithinMs);
    if (quorum) leader = quorum->leader;
  }
  const metadata::Image& image = call.context.image();
  const auto down = std::ranges::count_if(image.brokers(), [](const auto& broker) { return broker.second->fenced; });
  Json result = Json::object();
  result["id"] = image.clusterId().toString();
  result["broker"] = call.context.node().value();
  result["version"] = call.service.options().version;
  result["controller"] = nodeOrNull(leader);
  result["brokers"] = std::ssize(image.brokers()) - down;
  result["brokers_down"] = down;
  result["features"] = finalizedLevels(image);
  addTopicCounts(call, result);
  co_return std::move(result);
}

// --- the quorum

Json quorumMember(const quorum::QuorumState& quorum, const quorum::QuorumState::Replica& member,
                  std::string_view role) {
  Json row = Json::object();
  row["node"] = member.id.value();
  row["role"] = member.id == quorum.leader ? "leader" : role;
  row["lag"] = member.logEnd < 0 ? Json() : Json(std::max<int64_t>(0, quorum.highWatermark - member.logEnd));
  row["directory"] = member.directory.toString();
  row["last_contact_ms"] = nullIfNegative(member.lastFetch.value());
  return row;
}

Reply getQuorum(Call& call) {
  const auto quorum = co_await admin::describeQuorum(call.context, call.principal);
  if (!quorum) co_return quorum.failure();
  Json result = Json::object();
  result["leader"] = quorum->leader.value();
  result["term"] = quorum->term;
  result["committed"] = quorum->highWatermark;
  Json& members = result["members"] = Json::array();
  for (const auto& voter : quorum->voters) members.push_back(quorumMember(*quorum, voter, "voter"));
  for (const auto& observer : quorum->observers) members.push_back(quorumMember(*quorum, observer, "observer"));
  co_return std::move(result);
}

Result<quorum::ChangeVoterRequest> voterChangeOf(const quorum::QuorumState& quorum, NodeId node, bool votes) {
  for (const auto* members : {&quorum.voters, &quorum.observers}) {
    const auto member = std::ranges::find(*members, node, &quorum::QuorumState::Replica::id);
    if (member != members->end()) return quorum::ChangeVoterRequest{node, member->directory, votes};
  }
  return failure(Error::voterNotFound, "Node {} is neither a voter nor an observer. Start it with --controllers.",
                 node);
}

Reply changeVoters(Call& call, bool votes) {
  if (const auto allowed = authorizeOnCluster(call, admin::Operation::alter); !allowed) co_return allowed.failure();
  const auto quorum = co_await admin::describeQuorum(call.context, call.principal);
  if (!quorum) co_return quorum.failure();
  const auto request = voterChangeOf(*quorum, NodeId(call.integer32("node")), votes);
  if (!request) co_return request.failure();
  Result<void> changed;
  if (call.isDryRun())
    changed = co_await admin::previewVoterChange(call.context, call.principal, *request);
  else
    changed = co_await admin::changeVoter(call.context, call.principal, std::nullopt, *request);
  if (!changed) co_return changed.failure();
  Json result = Json::object();
  result["node"] = request->id.value();
  result["voters"] = std::ssize(quorum->voters) +
                     (votes ? 1 : -std::ranges::count(quorum->voters, request->id, &quorum::QuorumState::Replica::id));
  result["dry_run"] = call.isDryRun();
  co_return std::move(result);
}

Reply postVoter(Call& call) { return changeVoters(call, true); }
Reply deleteVoter(Call& call) { return changeVoters(call, false); }

// --- features

Json featureRow(const std::string& name, int16_t level, const std::vector<SurveyedBroker>& brokers) {
  Json row = Json::object();
  row["feature"] = name;
  row["level"] = level;
  Json& supported = row["supported"] = Json::array();
  for (const SurveyedBroker& broker : brokers) {
    const auto range = broker.facts.features.find(name);
    if (range == broker.facts.features.end()) continue;
    Json& support = supported.emplace_back(Json::object());
    support["broker"] = broker.facts.id;
    support["min"] = range->second.low;
    support["max"] = range->second.high;
  }
  return row;
}

Reply getFeatures(Call& call) {
  const std::vector<SurveyedBroker> brokers = co_await surveyBrokers(call, {});
  std::map<std::string, int16_t> levels = finalizedLevels(call.context.image());
  for (const SurveyedBroker& broker : brokers)  // a newer broker may know more features
    for (const auto& feature : broker.facts.features) levels.emplace(feature.first, 0);
  Json result = Json::object();
  for (const auto& [name, level] : levels) result["features"].push_back(featureRow(name, level, brokers));
  result["unavailable_brokers"] = silentBrokers(brokers);
  co_return std::move(result);
}

Reply patchFeatures(Call& call) {
  using Kind = planner::UpdateFeaturesRequest::Kind;
  const std::string& downgrade = call.text("downgrade");
  const Kind kind = downgrade == "no"     ? Kind::upgrade
                    : downgrade == "safe" ? Kind::safeDowngrade
                                          : Kind::unsafeDowngrade;
  planner::UpdateFeaturesRequest request{.validateOnly = call.isDryRun()};
  for (const auto& [name, level] : call.at("levels").get_ref<const Json::object_t&>())
    request.features.push_back({name, level.get<int16_t>(), kind});
  const Result<void> updated = co_await admin::updateFeatures(call.context, call.principal, std::move(request));
  if (!updated) co_return updated.failure();
  co_await whenBrokersCaughtUp(call);
  Json result = Json::object();
  result["levels"] = finalizedLevels(call.context.image());
  result["levels"].update(call.at("levels"));
  result["dry_run"] = call.isDryRun();
  co_return std::move(result);
}

// --- the table

constexpr Field kClusterResult[] = {
    field("id", text(), "The cluster id."),
    field("broker", integer(0), "The broker that answered."),
    field("version", text(), "The version of that broker."),
    field("controller", integer(0).orNull(),
          "The active controller; null if none answered within a second. Needs Describe on the cluster."),
    field("brokers", integer(0), "The number of brokers that are online."),
    field("brokers_down", integer(0), "The number of registered brokers that are fenced."),
    field("topics", integer(0), "The number of topics, without the internal ones."),
    field("internal_topics", integer(0), "The number of internal topics."),
    field("partitions", integer(0), "The number of partitions of both kinds of topics."),
    field("features", mapOf(integer(0)), "The finalized level of each feature; 0 is off."),
};

constexpr Field kQuorumMemberRow[] = {
    field("node", integer(0), "The node id."),
    field("role", oneOf("leader|voter|observer"), "An observer copies the metadata log, but does not vote."),
    field("lag", integer(0).orNull(), "How many committed entries the node lacks."),
    field("directory", text(), "The id of the node's metadata log. A new disk has another one."),
    field("last_contact_ms", integer().orNull(), "When the node last answered the leader, by the leader's clock."),
};
constexpr Field kQuorumResult[] = {
    field("leader", integer(), "The active controller."),
    field("term", integer(), "The term, which grows with each election."),
    field("committed", integer(), "The number of committed entries of the metadata log."),
    field("members", listOf(object("QuorumMember", kQuorumMemberRow)), "The voters, and then the observers."),
};
constexpr Field kQuorumNode = field("node", integer(0, INT32_MAX), "The node id.");
constexpr Field kVoterArguments[] = {kQuorumNode, kDryRunArgument};
constexpr Field kVoterResult[] = {kQuorumNode, field("voters", integer(0), "The number of voters afterwards."),
                                  kDryRunResult};

constexpr Field kFeatureSupportRow[] = {field("broker", integer(0), "The node id."),
                                        field("min", integer(0), "The lowest level that the broker supports."),
                                        field("max", integer(0), "The highest level that it supports.")};
constexpr Field kFeatureRow[] = {field("feature", text(), "The name of the feature."),
                                 field("level", integer(0), "The finalized level; 0 is off."),
                                 field("supported", listOf(object(kFeatureSupportRow)), "The levels of each broker.")};
constexpr Field kFeaturesResult[] = {
    field("features", listOf(object("Feature", kFeatureRow)), "The features, by name."), kUnavailableResult};
constexpr Field kFinalizeArguments[] = {
    field("levels", mapOf(integer(0, INT16_MAX), 1, 20), "The new levels, by feature. Either all are set or none."),
    optional("downgrade", oneOf("no|safe|unsafe"), "Whether a level may fall; with unsafe, even if metadata is lost.",
             R"("no")"),
    kDryRunArgument,
};
constexpr Field kFinalizeResult[] = {field("levels", mapOf(integer(0)), "The levels of all features afterwards."),
                                     kDryRunResult};

constexpr Route kClusterRoutes[] = {
    {.name = "cluster.describe",
     .path = "/cluster",
     .summary = "Show the cluster's id, controller, size and feature levels.",
     .needs = "Describe on each counted topic",
     .result = kClusterResult,
     .handle = getCluster},
    {.name = "cluster.quorum",
     .path = "/cluster/quorum",
     .summary = "Show the voters and observers of the controller quorum, and their lag.",
     .needs = "Describe on the cluster",
     .result = kQuorumResult,
     .handle = getQuorum},
    {.name = "cluster.add-voter",
     .method = Method::post,
     .path = "/cluster/quorum/voters",
     .summary = "Make a running observer a voter.",
     .needs = "Alter on the cluster",
     .admit = needsAccess<Operation::alter>,
     .arguments = kVoterArguments,
     .result = kVoterResult,
     .handle = postVoter},
    {.name = "cluster.remove-voter",
     .method = Method::remove,
     .path = "/cluster/quorum/voters/{node}",
     .summary = "Make a voter an observer.",
     .needs = "Alter on the cluster",
     .arguments = kVoterArguments,
     .result = kVoterResult,
     .handle = deleteVoter},
    {.name = "cluster.features",
     .path = "/cluster/features",
     .summary = "List the finalized and the supported levels of each feature.",
     .needs = "no permission",
     .result = kFeaturesResult,
     .handle = getFeatures},
    {.name = "cluster.finalize",
     .method = Method::patch,
     .path = "/cluster/features",
     .summary = "Upgrade or downgrade feature levels.",
     .needs = "Alter on the cluster",
     .admit = needsAccess<Operation::alter>,
     .arguments = kFinalizeArguments,
     .result = kFinalizeResult,
     .handle = patchFeatures},
};

}  // namespace

std::span<const Route> clusterRoutes() { return kClusterRoutes; }

}  // namespace mq::api
