// Asks the leaders for what only they know about their partitions.
#include "api/cluster_access.h"
#include "api/explain/rules.h"
#include "api/routes/tables.h"
#include "api/service.h"
#include "monitor/rules/brokers.h"

namespace mq::api {
namespace {

constexpr std::string_view kLeaderReportRoute = "explain.own-partitions";
constexpr std::string_view kAllLedRoute = "explain.all-own-partitions";  // without a topic
constexpr Duration kLeaderReportTimeout = 4s;
constexpr size_t kWaitsShown = 10;

// Leaves the access check to its caller.
Reply reportAsLeader(Call& call) {
  std::optional<TopicScope> scope;
  if (call.has("topic")) scope = {.topic = call.text("topic")};
  if (scope && call.has("partition")) scope->partition = call.integer32("partition");
  monitor::LeaderReport report = co_await judgeLedPartitions(call.context, call.service.sampler(), scope);
  if (scope && isAllowedOnCluster(call, admin::Operation::describe)) {
    admin::Conditions conditions = co_await call.service.options().conditions();
    monitor::addConditions(call.context.node(), *scope, std::move(conditions), report.findings);
  }
  co_return encoded(report);
}

constexpr Route kLeaderReportRoutes[] = {{.name = kLeaderReportRoute, .handle = reportAsLeader},
                                         {.name = kAllLedRoute, .handle = reportAsLeader}};

}  // namespace

Co<FollowerEvidence> askLeaders(Call& call, metadata::TopicRef topic, TopicScope scope, Explanation& into) {
  std::set<NodeId> leaders;
  for (const int32_t index : partitionsIn(*topic, scope)) leaders.insert(topic->partition(index)->leader);
  leaders.erase(kNoNode);
  const Json arguments = {{"topic", scope.topic}, {"partition", orNull(scope.partition)}};
  std::vector<std::pair<NodeId, kj::Promise<Result<Json>>>> pending;
  pending.reserve(leaders.size());
  for (const NodeId leader : leaders)
    pending.emplace_back(leader, call.askBroker(leader, kLeaderReportRoute, arguments, kLeaderReportTimeout));

  FollowerEvidence evidence;
  for (auto& asked : pending) {
    const auto report = decoded<LeaderReport>(co_await asked.second);
    if (!report || !report->followers) {
      into.unavailableBrokers.push_back(asked.first);
      continue;
    }
    into.add(report->findings);
    for (const auto& [follower, line] : *report->followers) evidence[follower].push_back(line);
  }
  co_return std::move(evidence);
}

Co<std::vector<Finding>> askLeadersAbout(Call& call, NodeId broker) {
  const std::vector<BrokerReply> replies = co_await call.askBrokers(kAllLedRoute, {});
  std::vector<Finding> findings;
  for (const BrokerReply& reply : replies)
    if (auto report = decoded<LeaderReport>(reply.result))
      std::ranges::move(report->findings, std::back_inserter(findings));
  std::erase_if(findings, [&](const Finding& finding) { return finding.subject != Subject::broker(broker); });
  monitor::rankConcerns(findings, kWaitsShown);
  for (Finding& finding : findings) finding.next = fmt::format("mq broker describe {}", broker);
  co_return findings;
}

std::span<const Route> leaderReportRoutes() { return kLeaderReportRoutes; }

}  // namespace mq::api
