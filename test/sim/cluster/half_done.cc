#include "half_done.h"

#include "answers.h"
#include "kafka_client.h"
#include "storage/partition_directories.h"
#include "wire/list_groups_request.h"
#include "wire/list_groups_response.h"
#include "wire/list_transactions_request.h"
#include "wire/list_transactions_response.h"

namespace mq::sim {
namespace {

using Unfinished = std::vector<std::string>;

Co<void> askCoordinators(Shard& shard, const Broker& broker, Unfinished& found) {
  KafkaClient client(shard, {broker.node.host(), 9092});
  wire::ListTransactionsRequest open;
  open.stateFilters = {"Ongoing", "PrepareCommit", "PrepareAbort", "PrepareEpochFence"};
  const auto transactions = co_await client.call(open, 0, kPatience);
  for (const auto& each : transactions.message.transactionStates)
    found.push_back(fmt::format("the transaction of {} is in {}", each.transactionalId, each.transactionState));
  const auto groups = co_await client.call(wire::ListGroupsRequest(), 4, kPatience);
  for (const auto& each : groups.message.groups)
    if (each.groupState != "Stable" && each.groupState != "Empty")
      found.push_back(fmt::format("group {} is in {}", each.groupId, each.groupState));
  for (const Error error : {transactions.message.errorCode, groups.message.errorCode})
    if (error != Error::none) found.push_back(fmt::format("node {} answers {}", broker.id(), error));
}

bool isOnlyController(const Broker& broker) {
  return std::ranges::any_of(broker.input.flags,
                             [](const auto& flag) { return flag.name == "roles" && flag.value == "controller"; });
}

void lookAtDirectories(Broker& broker, Unfinished& found) {
  const auto files = broker.node.disk().mount(std::make_shared<bool>(false), 0);
  for (const std::string& root : broker.directories())
    for (const DirectoryEntry& entry : files->list(root))
      if (storage::isDeletedName(entry.name) || storage::isFutureName(entry.name))
        found.push_back(fmt::format("node {} has {}/{}", broker.id(), root, entry.name));
}

}  // namespace

Co<void> checkNothingHalfDone(Shard& shard, Fleet& fleet) {
  const auto isMoving = [](const metadata::Partition& each) { return !each.adding.empty() || !each.removing.empty(); };
  for (const Instant limit = shard.now() + 2 * kAnsweredWithin;; co_await shard.after(500ms)) {
    Unfinished found;
    if (fleet.anyPartition(isMoving)) found.emplace_back("a partition is being reassigned");
    for (const auto& broker : fleet.brokers) {
      if (!broker->isServing() || isOnlyController(*broker)) continue;
      lookAtDirectories(*broker, found);
      if (!co_await attempted(askCoordinators(shard, *broker, found)))
        found.push_back(fmt::format("node {} does not answer", broker->id()));
    }
    if (found.empty()) co_return;
    if (shard.now() > limit) violated("half-done: {}", fmt::join(found, "; "));
  }
}

}  // namespace mq::sim
