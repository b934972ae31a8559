#include "admin/context.h"

#include <algorithm>
#include <set>

#include "admin/lookup.h"
#include "coordinator/group_coordinator.h"
#include "coordinator/transaction_coordinator.h"
#include "planner/dynamic_config.h"
#include "security/usage.h"

namespace mq::admin {

namespace {

constexpr Duration kOpenedWithin = 1s;

// A client that finds its coordinator still loading pauses for up to 500 ms, though a new topic loads at once.
template <class Coordinator>
Co<void> awaitLoad(Context& context, Coordinator& (Context::*coordinatorOf)(uint32_t)) {
  for (Duration pause = 1ms; pause < 100ms; pause *= 2) {
    auto shards = onEachShard(context, coordinatorOf, [](auto& there) { return there.figures().loading; });
    size_t loading = 0;
    for (auto& count : shards) loading += co_await count;
    if (loading == 0) break;
    co_await context.shard().after(pause);
  }
}

// Without ACLs, the lines of clients that have not logged in would only repeat the metrics of the topics.
security::UsageTable::Options usageOptionsOf(Context& context) {
  const auto nameOfTopic = [&context](const TopicId& id) {
    const metadata::TopicRef topic = context.image().topic(id);
    return topic != nullptr ? topic->name : id.toString();  // deleted during the request
  };
  return {.nameOfTopic = nameOfTopic, .logsAnonymous = context.authorizer().policy().isOn};
}

}  // namespace

Context::Context(Shard& shard, ContextOptions options, controller::MetadataFeed& feed,
                 controller::ControllerClient controller, std::vector<coordinator::CoordinatorShard> shards,
                 metrics::Registry& registry)
    : shard_(shard),
      options_(std::move(options)),
      feed_(feed),
      controller_(controller),
      shards_(std::move(shards)),
      config_(options_.config),
      audit_(shard),
      authorizer_(security::AccessPolicy::of(settings().security), audit_),
      usage_(std::make_unique<security::UsageTable>(shard, registry, usageOptionsOf(*this))) {
  subscription_ = feed_.subscribe([this](const metadata::ImageRef& image, const metadata::Delta& delta) {
    if (planner::changesConfigOf(node(), delta)) config_ = planner::configOf(node(), options_.config, *image);
    authorizer_.setAcls(image->security().acls);
  });
}

Context::~Context() noexcept(false) {}

kj::Promise<std::vector<metrics::Condition>> Context::conditions() {
  if (!options_.conditions) return std::vector<metrics::Condition>();
  return options_.conditions(shard_);
}

Co<Result<metadata::TopicRef>> Context::offsetsTopic() {
  const config::BrokerSettings& wanted = settings();
  return internalTopic(coordinator::kOffsetsTopic, wanted.offsetsTopicPartitions, "offsets.topic.replication.factor",
                       wanted.offsetsTopicReplicationFactor, wanted.offsetsTopicSegmentBytes, "producer");
}

Co<Result<metadata::TopicRef>> Context::transactionsTopic() {
  const config::BrokerSettings& wanted = settings();
  return internalTopic(coordinator::kTransactionsTopic, wanted.transactionTopicPartitions,
                       "transaction.state.log.replication.factor", wanted.transactionTopicReplicationFactor,
                       wanted.transactionTopicSegmentBytes, "uncompressed");
}

Co<Result<metadata::TopicRef>> Context::internalTopic(std::string_view name, int32_t partitions,
                                                      std::string_view factorSetting, int32_t replicationFactor,
                                                      int32_t segmentBytes, std::string_view compression) {
  if (metadata::TopicRef topic = image().topic(name)) co_return topic;
  planner::NewTopic topic{.name = std::string(name), .partitions = partitions};
  // An explicit factor waits for its brokers. Only a node without a cluster, which never gets any, lowers it.
  const bool isExplicit = config_.isSet(factorSetting), isAlone = settings().controllers.empty();
  topic.replicationFactor =
      static_cast<int16_t>(std::clamp(replicationFactor, 1, isExplicit && !isAlone ? INT16_MAX : brokersToBe()));
  if (isExplicit && replicationFactor > (isAlone ? 1 : std::ssize(image().brokers()))) {
    shard_.log().warning("internal-topic-replicas", "{} is {}, but {}", factorSetting, replicationFactor,
                         isAlone ? fmt::format("this node has no cluster, so {} gets one replica", name)
                                 : fmt::format("fewer brokers are registered, so {} is not created yet", name));
  }
  topic.configs = {{"cleanup.policy", "compact"},
                   {"compression.type", std::string(compression)},
                   {"segment.bytes", std::to_string(segmentBytes)}};
  auto created = co_await controller_.createTopics({.topics = {std::move(topic)}});
  co_await whenOpened();
  if (image().brokers().size() == 1)  // otherwise the coordinator is likely another broker
    co_await (name == coordinator::kOffsetsTopic ? awaitLoad(*this, &Context::coordinatorOf)
                                                 : awaitLoad(*this, &Context::transactionsOf));
  if (metadata::TopicRef made = image().topic(name)) co_return made;  // by us or by another
  Result<planner::CreatedTopic>& outcome = created.topics.front().result;
  co_return failure(Error::coordinatorNotAvailable, "{} cannot be created: {}", name,
                    outcome ? "it was deleted at once" : outcome.failure().message);
}

int32_t Context::brokersToBe() const {
  std::set<NodeId> brokers;
  for (const auto& [id, broker] : image().brokers()) brokers.insert(id);
  const std::vector<config::Voter>& listed = settings().controllers;
  // As this node is, so are the others.
  if (std::ranges::any_of(listed, [&](const config::Voter& voter) { return NodeId(voter.id) == options_.node; }))
    for (const config::Voter& voter : listed) brokers.insert(NodeId(voter.id));
  return std::clamp(static_cast<int32_t>(brokers.size()), 1, int32_t{INT16_MAX});
}

Co<void> Context::whenOpened() {
  auto shards = onEachShard(*this, &Context::partitionsOf, [](auto& partitions) { return partitions.whenOpened(); });
  kj::Promise<void> late = shard_.after(kOpenedWithin);
  auto deadline = late.fork();
  for (auto& opened : shards) co_await opened.exclusiveJoin(deadline.addBranch());
}

bool Context::mayBeLinked(const std::string& group) const {
  const metadata::LinkState& links = image().links();
  for (const auto& [name, link] : links.byName)
    if (!link.groups.empty() && !links.hasMoved(name, group)) return options_.admitGroup != nullptr;
  return false;
}

}  // namespace mq::admin
