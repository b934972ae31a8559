#include "api/explain/sweep.h"

#include "admin/enforced_configs.h"
#include "admin/group_status.h"
#include "api/cluster_access.h"
#include "api/cluster_facts.h"
#include "api/explain/client_activity.h"
#include "api/explain/shares.h"
#include "api/lag_memory.h"
#include "api/service.h"
#include "api/topic_lookup.h"
#include "base/escape.h"
#include "base/text_file.h"
#include "monitor/groups/group_sweep.h"
#include "monitor/history/client_history.h"
#include "monitor/history/event_store.h"
#include "monitor/resources/resource_watch.h"
#include "monitor/rules/cluster.h"
#include "monitor/rules/shares.h"
#include "monitor/rules/slow_produce.h"
#include "monitor/silences.h"
#include "planner/topic_limits.h"
#include "plugin/names.h"
#include "runtime/pace.h"

namespace mq::api {

using monitor::GroupSweep;
template <>
inline constexpr auto kMembers<GroupSweep> =
    std::array{member<&GroupSweep::concerns>("findings"), member<&GroupSweep::omitted>("omitted"),
               member<&GroupSweep::isComplete>("complete")};

namespace {

constexpr Duration kOwnSweepTimeout = 8s;  // the broker itself may wait twice for a silent one

// A leader reports that as a condition. Any other broker would show it only after a failover or a reassignment.
void addMissingPolicies(Call& call, const security::Principal* principal, std::vector<Finding>& into) {
  admin::Context& context = call.context;
  std::map<std::string, std::set<std::string>> topicsByPolicy;
  for (const auto& [name, topic] : context.image().topics()) {
    const metadata::ConfigsRef own = context.image().topicConfigs(name);
    const auto setting = own->find("retention.policy");
    if (setting == own->end()) continue;
    const std::string policy = plugin::parsePolicyChoice(trimBlanks(setting->second)).name;
    if (policy.empty() || context.plugins().retentionPolicy(policy) != nullptr) continue;
    if (principal == nullptr || context.allows(*principal, security::onTopic(admin::Operation::describeConfigs, name)))
      topicsByPolicy[policy].insert(name);
  }
  for (const auto& [policy, topics] : topicsByPolicy)
    into.push_back(
        {.cause = "plugin-missing",
         .summary =
             fmt::format("Broker {} has no plugin for the retention policy {}.", context.node(), quoteShort(policy)),
         .evidence = {fmt::format("Where it leads {}, retention deletes nothing.", monitor::someNames(topics)),
                      "Put the plugin into its plugin.dir, and restart it."},
         .next = "mq help plugin"});
}

Co<void> sweepLimits(Call& call, Explanation& into) {
  admin::Context& context = call.context;
  if (!planner::hasLimits(context.image())) co_return;
  const config::TopicSettings defaults = admin::describedTopicDefaults(context);
  if (isAllowedOnCluster(call, admin::Operation::describeConfigs))
    into.add(monitor::explainLimits({}, planner::TopicLimits(context.image(), defaults).exceededTotals()));
  const std::vector<metadata::TopicRef> topics = describableTopics(call);
  Pace pace(context.shard());
  for (const metadata::TopicRef& topic : topics) {
    if (pace.isDue()) co_await pace.pause();
    if (!context.allows(call.principal, security::onTopic(admin::Operation::describeConfigs, topic->name))) continue;
    const planner::TopicLimits limits(context.image(), defaults);  // a pause may have replaced the image
    into.add(monitor::explainLimits({monitor::Subject::Kind::topic, topic->name},
                                    limits.violationsOf(planner::shapeOf(context.image(), *topic))));
  }
}

// A null principal sees everything.
Co<monitor::GroupSweep> ownConcerns(Call& call, const security::Principal* principal) {
  Service& service = call.service;
  // In an idle cluster, scrapes must not make every broker call every other.
  monitor::ClientActivity activity{.isComplete = false};
  if (principal != nullptr || service.groups().hasLag()) activity = co_await gatherClientActivity(call);
  monitor::GroupSweep sweep =
      co_await sweepGroups(call.context, service.groups(), service.events(), activity, principal);
  std::vector<Finding> ofShares = co_await ownShareConcerns(call, principal);
  std::ranges::move(ofShares, std::back_inserter(sweep.concerns));
  if (principal != nullptr && !isAllowedOnCluster(call, admin::Operation::describe)) co_return std::move(sweep);

  std::vector<Finding> findings = co_await explainOwnProduce(call.context, service.sampler(), std::nullopt);
  const std::vector<Finding> ofResources = co_await service.resources().findings();
  findings.insert(findings.end(), ofResources.begin(), ofResources.end());
  addMissingPolicies(call, principal, findings);
  for (const auto& [topic, concerns] : service.resources().concernsOfLogs())
    if (principal == nullptr ||
        call.context.allows(*principal, security::onTopic(admin::Operation::describeConfigs, topic)))
      findings.insert(findings.end(), concerns.begin(), concerns.end());
  for (Finding& finding : findings) {
    if (!finding.subject) finding.subject = Subject::broker(call.context.node());
    if (finding.isConcern()) sweep.concerns.push_back(std::move(finding));
  }
  co_return std::move(sweep);
}

}  // namespace

Co<void> sweepDiagnosis(Call& call, Explanation& into) {
  ClusterFacts gathered = co_await gatherClusterFacts(call, {.conditions = true, .disk = true, .settings = true});
  into.unavailableBrokers = std::move(gathered.unavailableBrokers);
  auto judge = [facts = std::move(gathered.facts)] { return monitor::diagnose(facts).findings; };
  into.add(co_await call.context.shard().run(Pool::compute, std::move(judge)));
  co_await sweepLimits(call, into);
  if (!isAllowedOnCluster(call, admin::Operation::describe)) co_return;
  const WallMs now = call.context.shard().wallNow();
  into.add(explainElections(call.service.events().find(monitor::electionsQuery(now))));
  into.add(explainCrashes(call.service.events().find(monitor::startsQuery(now)), now));
}

Co<void> sweepBrokers(Call& call, Explanation& into) {
  const std::vector<BrokerReply> replies = co_await call.askBrokers("explain.own-sweep", {}, kOwnSweepTimeout);
  for (const auto& [broker, answer] : replies) {
    const auto result = decoded<GroupSweep>(answer);
    if (!result) {
      into.unavailableBrokers.push_back(broker);
    } else {
      into.add(result->concerns);
      into.omitted += result->omitted;
      if (!result->isComplete) into.gaps.push_back(fmt::format("Broker {} has not loaded all of its groups.", broker));
    }
  }
  monitor::mergeShareFindings(into.findings);
}

Co<void> sweepTransactions(Call& call, Explanation& into) {
  std::vector<metadata::TopicRef> topics = describableTopics(call);
  std::ranges::sort(topics, {}, &metadata::Topic::name);
  std::vector<TopicPartition> partitions;
  for (const metadata::TopicRef& topic : topics)
    for (int32_t index = 0; index < topic->partitionCount(); ++index) partitions.push_back({topic->name, index});
  co_await explainTransactions(call, std::move(partitions), into);
}

Reply sweepOwnBroker(Call& call) {
  const admin::GroupSizes all = co_await admin::groupSizes(call.context);
  co_await reserveLagMemory(call, monitor::batchesOf(all.groups));
  monitor::GroupSweep sweep = co_await ownConcerns(call, &call.principal);
  sweep.omitted = rankConcerns(sweep.concerns, kFindingsMax);
  co_return encoded(sweep);
}

Reply countOwnFindings(Call& call) {
  monitor::GroupSweep sweep = co_await ownConcerns(call, nullptr);
  const WallMs now = call.context.shard().wallNow();
  const monitor::Silences silences = monitor::storedSilences(call.service.events(), now);
  for (const auto& [incident, entry] : call.service.options().clients->entries())
    if (incident.error != Error::none && monitor::severityOfRefusal(incident, entry.tally, now) != Severity::info)
      sweep.concerns.push_back(
          monitor::explainIncidents({{call.context.node(), incident, entry.tally, ""}}, now).front());
  silences.apply(sweep.concerns, now);
  std::map<Severity, int64_t> counts;
  for (const Finding& finding : sweep.concerns) ++counts[finding.severity];
  metrics::ShardMetrics& gauges = call.service.options().registries.front()->shard;
  gauges.findingProblems.set(counts[Severity::problem]);
  gauges.findingWarnings.set(counts[Severity::warning]);
  co_return Json::object();
}

}  // namespace mq::api
