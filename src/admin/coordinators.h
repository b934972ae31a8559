// Reaches the coordinator of a group or transaction: the shard that owns its partition of the internal topic.
//
// ask(machine, now, answer, effects) runs as one step of that partition. It may run on another shard, and after the
// caller has gone, so it must own what it uses. The result is NOT_COORDINATOR if another node leads the partition.
#pragma once
#include <functional>
#include <string_view>

#include "admin/context.h"
#include "coordinator/group_coordinator.h"
#include "coordinator/transaction_coordinator.h"

namespace mq::admin {

template <class Answered, class Coordinator, class Ask>
kj::Promise<Result<Answered>> atKeyOwner(Context& context, std::string_view internalTopic, std::string_view key,
                                         Coordinator& (Context::*coordinatorOf)(uint32_t), Ask ask) {
  const metadata::TopicRef topic = context.image().topic(internalTopic);
  if (topic == nullptr) return Result<Answered>(Error::notCoordinator);
  const int32_t partition = coordinator::partitionOf(key, topic->partitionCount());
  const uint32_t owner = context.shardOf({topic->id, partition});
  Coordinator& there = (context.*coordinatorOf)(owner);
  if (owner == context.shard().index()) return there.template ask<Answered>(partition, std::move(ask));
  return context.shard().call(owner, [&there, partition, ask = std::move(ask)]() mutable {
    return there.template ask<Answered>(partition, std::move(ask));
  });
}

template <class Answered, class Ask>
kj::Promise<Result<Answered>> atCoordinator(Context& context, std::string_view group, Ask ask) {
  return atKeyOwner<Answered>(context, coordinator::kOffsetsTopic, group, &Context::coordinatorOf, std::move(ask));
}

template <class Answered, class Ask>
kj::Promise<Result<Answered>> atTransaction(Context& context, std::string_view transactionalId, Ask ask) {
  return atKeyOwner<Answered>(context, coordinator::kTransactionsTopic, transactionalId, &Context::transactionsOf,
                              std::move(ask));
}

// Joins the lists that `ask` gets from the partitions that this shard's coordinator leads.
template <class List, class Coordinator, class Ask>
Co<Result<List>> listLed(Coordinator& there, Ask ask) {
  List all;
  for (const int32_t partition : there.led()) {
    auto listed = co_await there.template ask<List>(partition, std::ref(ask));
    if (!listed && listed.failure().error == Error::notCoordinator) continue;  // it has just moved
    if (!listed) co_return listed.failure();
    std::ranges::move(*listed, std::back_inserter(all));
  }
  co_return all;
}

}  // namespace mq::admin
