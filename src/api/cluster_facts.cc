#include "api/cluster_facts.h"

#include "admin/enforced_configs.h"
#include "api/cluster_access.h"
#include "api/controller_survey.h"
#include "api/topic_lookup.h"
#include "metadata/image.h"
#include "monitor/rules/diagnosis.h"
#include "runtime/pace.h"

namespace mq::api {
namespace {

constexpr int32_t kQuorumProofWithinMs = 5000;  // longer than a controller election takes

// The active controller responds only after a majority has confirmed it, so this notices a loss that no broker knows
// of.
Co<void> addQuorumFacts(Call& call, admin::Facts& facts) {
  facts.noQuorum = monitor::reportedQuorumLoss(facts);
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
  for (const quorum::QuorumState::Replica& voter : state->voters) {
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
    facts.partitions.push_back({index, partition.leader.value(), plainIds(partition.replicas), plainIds(partition.isr),
                                plainIds(partition.eligibleLeaders), plainIds(partition.adding),
                                plainIds(partition.removing), partition.moveGoal != metadata::MoveGoal::none});
  }
  return facts;
}

}  // namespace

Co<ClusterFacts> gatherClusterFacts(Call& call, SurveyParts parts) {
  // Health does not ask for disks, and judges a controller only by its vote.
  using Controllers = kj::Promise<std::vector<admin::NodeFacts>>;
  Controllers controllers = parts.disk ? Controllers(surveyControllers(call)) : std::vector<admin::NodeFacts>();
  std::vector<SurveyedBroker> brokers = co_await surveyBrokers(call, parts);
  ClusterFacts gathered;
  admin::Facts& facts = gathered.facts;
  facts.gatheredBy = call.context.node().value();
  for (SurveyedBroker& broker : brokers) {
    if (!broker.hasAnswered) gathered.unavailableBrokers.emplace_back(broker.facts.id);
    facts.nodes.push_back(std::move(broker.facts));
  }
  if (isAllowedOnCluster(call, admin::Operation::describe)) co_await addQuorumFacts(call, facts);
  facts.controllers = co_await controllers;

  const config::TopicSettings defaults = admin::describedTopicDefaults(call.context);
  const std::vector<metadata::TopicRef> topics = describableTopics(call);
  Pace pace(call.context.shard());
  for (const metadata::TopicRef& topic : topics) {
    const bool mayShow =
        call.context.allows(call.principal, security::onTopic(admin::Operation::describeConfigs, topic->name));
    const metadata::ConfigsRef overrides = call.context.image().topicConfigs(topic->name);
    facts.topics.push_back(
        factsOfTopic(*topic, mayShow ? config::resolveTopic(defaults, *overrides).minInSyncReplicas : 0));
    if (pace.isDue()) co_await pace.pause();
  }
  co_return std::move(gathered);
}

}  // namespace mq::api
