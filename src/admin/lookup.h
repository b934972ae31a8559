// Finds the topics and partitions that a client names, and reaches the shard that owns a partition.
#pragma once
#include <string_view>

#include "admin/context.h"

namespace mq::admin {

// The topic, if the principal may perform the operation on it. The permission is checked first, so a refusal does not
// show whether the topic exists. Otherwise UNKNOWN_TOPIC_OR_PARTITION.
inline Result<metadata::TopicRef> findTopic(Context& context, const Principal& principal, Operation operation,
                                            std::string_view name) {
  if (auto allowed = context.authorize(principal, security::onTopic(operation, name)); !allowed)
    return allowed.failure();
  if (metadata::TopicRef topic = context.image().topic(name)) return topic;
  return Error::unknownTopicOrPartition;
}

// An unknown id is UNKNOWN_TOPIC_ID for every principal. A refusal does not show the topic's name.
inline Result<metadata::TopicRef> findTopic(Context& context, const Principal& principal, Operation operation,
                                            const TopicId& id) {
  metadata::TopicRef topic = context.image().topic(id);
  if (topic == nullptr) return Error::unknownTopicId;
  if (context.authorizer().authorizeUnnamed(principal, security::onTopic(operation, topic->name))) return topic;
  return failure(Error::topicAuthorizationFailed, "The permission {} on the topic with id {} is missing.",
                 metadata::nameOf(operation), id);
}

// One partition of a topic that findTopic() returned, or the error for it.
struct Located {
  Error error = Error::none;
  TopicIdPartition id;
};
inline Located locate(const Result<metadata::TopicRef>& topic, int32_t partition) {
  if (!topic) return {.error = topic.failure().error};
  if ((*topic)->partition(partition) == nullptr) return {.error = Error::unknownTopicOrPartition};
  return {.id = {(*topic)->id, partition}};
}

// Runs fn(partitions) on the shard that owns the partition, and returns its promise on this shard. Calls to one shard
// start in the order in which they were made. fn outlives the returned promise, so it must own what it uses.
template <class Fn>
auto atOwner(Context& context, const TopicIdPartition& id, Fn fn) {
  const uint32_t owner = context.shardOf(id);
  replica::Partitions& partitions = context.partitionsOf(owner);
  using Promise = decltype(fn(partitions));
  if (owner == context.shard().index()) return Promise(fn(partitions));
  return Promise(context.shard().call(owner, [&partitions, fn = std::move(fn)]() mutable { return fn(partitions); }));
}

// Starts fn(part) on each shard, with that shard's part of the node, and returns the promises.
template <class Part, class Fn>
auto onEachShard(Context& context, Part& (Context::*partOf)(uint32_t), Fn fn) {
  const auto start = [&](uint32_t shard) {
    return context.shard().call(shard, [&part = (context.*partOf)(shard), fn] { return fn(part); });
  };
  std::vector<decltype(start(0))> pending;
  pending.reserve(context.shard().count());
  for (uint32_t shard = 0; shard < context.shard().count(); ++shard) pending.push_back(start(shard));
  return pending;
}

using metadata::isInternal;

}  // namespace mq::admin
