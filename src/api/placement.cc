#include "api/placement.h"

#include "admin/coordinators.h"
#include "api/topic_lookup.h"
#include "base/escape.h"

namespace mq::api {
namespace {

Result<NodeId> leaderOf(admin::Context& context, const security::Principal& principal, const Json& arguments) {
  const auto name = arguments.at("topic").get<std::string>();
  const auto index = arguments.at("partition").get<int32_t>();
  const auto topic = admin::findTopic(context, principal, admin::Operation::describe, name);
  if (topic.errorCode() == Error::unknownTopicOrPartition) return unknownTopic(name);
  if (!topic) return topic.failure();
  const metadata::Partition* partition = (*topic)->partition(index);
  if (partition == nullptr) return unknownPartition(**topic, index);
  if (partition->leader == kNoNode)
    return failure(Error::leaderNotAvailable, "The partition {}:{} has no leader.", name, index);
  return partition->leader;
}

Result<NodeId> coordinatorOf(const metadata::Topic& internalTopic, std::string_view key) {
  const int32_t index = coordinator::partitionOf(key, internalTopic.partitionCount());
  const NodeId leader = internalTopic.partition(index)->leader;
  if (leader != kNoNode) return leader;
  return failure(Error::coordinatorNotAvailable, "{} has no coordinator, because the partition {}:{} has no leader.",
                 quoteShort(key), internalTopic.name, index);
}

Co<Result<NodeId>> groupCoordinator(admin::Context& context, const Route& route, const security::Principal& principal,
                                    const Json& arguments) {
  const auto group = arguments.at("group").get<std::string>();
  if (auto allowed = context.authorize(principal, security::onGroup(admin::Operation::describe, group)); !allowed)
    co_return allowed.failure();
  const bool mayCreateGroup = route.method != Method::get && route.method != Method::remove;
  if (!mayCreateGroup && context.image().topic(coordinator::kOffsetsTopic) == nullptr)
    co_return failure(Error::groupIdNotFound, "The group {} does not exist.", quoteShort(group));
  const auto offsets = co_await context.offsetsTopic();
  if (!offsets) co_return offsets.failure();
  co_return coordinatorOf(**offsets, group);
}

Result<NodeId> transactionCoordinator(admin::Context& context, const security::Principal& principal,
                                      const Json& arguments) {
  const auto id = arguments.at("transaction").get<std::string>();
  if (auto allowed = context.authorize(principal, security::onTransaction(admin::Operation::describe, id)); !allowed)
    return allowed.failure();
  const metadata::TopicRef transactions = context.image().topic(coordinator::kTransactionsTopic);
  if (transactions == nullptr)
    return failure(Error::transactionalIdNotFound, "The transactional id {} does not exist.", quoteShort(id));
  return coordinatorOf(*transactions, id);
}

}  // namespace

Co<Result<NodeId>> placeOf(admin::Context& context, const Route& route, const security::Principal& principal,
                           const Json& arguments) {
  switch (route.place) {
    case RunsAt::here: break;
    case RunsAt::leader: co_return leaderOf(context, principal, arguments);
    case RunsAt::group: co_return co_await groupCoordinator(context, route, principal, arguments);
    case RunsAt::transaction: co_return transactionCoordinator(context, principal, arguments);
    case RunsAt::broker: co_return NodeId(arguments.at("broker").get<int32_t>());
  }
  co_return context.node();
}

bool isMisplaced(RunsAt place, Error error) {
  if (place == RunsAt::here || place == RunsAt::broker) return false;
  if (error == Error::brokerNotAvailable) return true;
  if (place == RunsAt::leader) return error == Error::notLeaderOrFollower || error == Error::leaderNotAvailable;
  return error == Error::notCoordinator || error == Error::coordinatorNotAvailable ||
         error == Error::coordinatorLoadInProgress;
}

}  // namespace mq::api
