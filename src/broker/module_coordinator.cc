// The module "coordinator": consumer groups, transactions, and the retention policies that read groups' offsets.
#include "base/saturating.h"
#include "broker/module.h"
#include "broker/options.h"
#include "coordinator/group_coordinator.h"
#include "coordinator/group_offsets.h"
#include "coordinator/marker_writer.h"
#include "coordinator/policy_retention.h"
#include "coordinator/transaction_coordinator.h"
#include "coordinator/transaction_gate.h"
#include "planner/dynamic_config.h"
#include "tier/tiering.h"

namespace mq::broker {
namespace {

void showGroups(coordinator::GroupCoordinator& source, metrics::ShardMetrics& shown) {
  const coordinator::GroupCoordinator::Figures groups = source.figures();
  shown.groups.set(gaugeValue(groups.groups));
  shown.committedOffsets.set(gaugeValue(groups.offsets));
  shown.groupPartitionsLoading.set(gaugeValue(groups.loading));
  shown.groupAnswersWaiting.set(gaugeValue(groups.waiting));
  const coordinator::Groups::Counters& counted = source.counters();
  shown.groupRebalances.value = counted.rebalances;
  shown.offsetCommits.value = counted.commits;
  shown.offsetsExpired.value = counted.expired;
  shown.groupRecordsSkipped.value = counted.unknown;
  shown.pendingOffsets.set(gaugeValue(groups.pending));
}

void showTransactions(const coordinator::TransactionCoordinator& source, metrics::ShardMetrics& shown) {
  const coordinator::TransactionCoordinator::Figures transactions = source.figures();
  shown.transactionalIds.set(gaugeValue(transactions.ids));
  shown.transactionsOpen.set(gaugeValue(transactions.ongoing));
  shown.transactionsEnding.set(gaugeValue(transactions.ending));
  shown.transactionPartitionsLoading.set(gaugeValue(transactions.loading));
  const coordinator::Transactions::Counters& ended = source.counters();
  shown.transactionsCommitted.value = ended.committed;
  shown.transactionsAborted.value = ended.aborted;
  shown.transactionsTimedOut.value = ended.timedOut;
  shown.transactionalIdsExpired.value = ended.expired;
  shown.transactionRecordsSkipped.value = ended.unknown;
}

std::vector<plugin::SegmentInfo> tieredObjectsOf(const tier::Tiering* tiering, const TopicIdPartition& id) {
  const tier::TieredPartition* partition = tiering != nullptr ? tiering->find(id) : nullptr;
  std::vector<plugin::SegmentInfo> objects;
  if (partition == nullptr || !partition->hasManifest()) return objects;
  for (const tier::ObjectEntry& object : partition->objects())
    objects.push_back({object.offsets, object.bytes, object.maxTimestamp});
  return objects;
}

template <class Options>
Options withExpiryEvents(Options options, Shard& shard, NodeParts& node) {
  options.settings.onExpiry = [&shard, &node](std::string_view kind, planner::Changes changes) {
    planner::Event event{
        .time = shard.wallNow(), .kind = std::string(kind), .author = {fmt::format("Node:{}", node.id)}};
    for (const planner::Change& change : changes)
      if (!change.topic.empty()) event.topics.try_emplace(change.topic);
    event.changes = std::move(changes);
    shard.post(0, [&node, event = std::move(event)] {
      if (node.recordEvent) node.recordEvent(event);
    });
  };
  return options;
}

struct ShardCoordinators {
  ShardCoordinators(Shard& shard, ShardBase& base, replica::Partitions& partitions, NodeParts& node)
      : index(shard.index()),
        groups(shard, partitions, base.feed,
               withExpiryEvents(coordinatorOptions(node.settings, node.clientMemory), shard, node)),
        transactions(shard, partitions, base.feed,
                     withExpiryEvents(transactionOptions(node.settings, node.clientMemory), shard, node)),
        gate(shard, partitions, base.feed),
        retention(shard, partitions, base.feed,
                  {.plugins = node.options.plugins,
                   .interval = std::clamp<Duration>(durationOfMs(node.settings.retentionCheckMs), 10ms, 30s),
                   .callTimeout = durationOfMs(node.settings.pluginCallTimeoutMs)}) {
    subscription = base.feed.subscribe([this, &node](const metadata::ImageRef& image, const metadata::Delta& delta) {
      if (!planner::changesConfigOf(node.id, delta)) return;
      const config::BrokerConfig config = planner::configOf(node.id, node.options.config, *image);
      groups.setOffsetsRetention(durationOf(config.settings().offsetsRetentionMinutes, 1min));
      transactions.setIdExpiration(durationOfMs(config.settings().transactionalIdExpirationMs));
    });
    base.conditions.add([this](ConditionReport& report) {
      for (const auto& problems : {groups.loadProblems(), transactions.loadProblems()})
        for (const coordinator::LoadProblem& problem : problems)
          report.add(ConditionId::coordinatorNotLoaded, problem.partition, problem.reason);
      for (const auto& [topic, reason] : retention.problems())
        report.add(ConditionId::retentionPolicyFailed, ConditionItem{reason, topic});
    });
    base.gauges.add([this](metrics::ShardMetrics& shown, auto&) {
      showGroups(groups, shown);
      showTransactions(transactions, shown);
    });
  }

  const uint32_t index;
  coordinator::GroupCoordinator groups;
  coordinator::TransactionCoordinator transactions;
  coordinator::TransactionGate gate;
  coordinator::PolicyRetention retention;
  kj::Own<void> subscription;
};

class CoordinatorModule final : public Module {
 public:
  using Module::Module;

  Co<void> build() override {
    co_await node_.buildOnShards(shards_, [this](Shard& shard, ShardBase& base) {
      return std::make_unique<ShardCoordinators>(shard, base, *node_.partitions[shard.index()], node_);
    });
    for (size_t i = 0; i < shards_.size(); ++i)
      node_.coordinators.push_back(
          {node_.partitions[i], &shards_[i]->groups, &shards_[i]->transactions, &shards_[i]->gate});
    node_.peerHandlers.on(peer::kWriteMarker, [this](const coordinator::MarkerRequest& request) {
      return coordinator::writeMarkerHere(node_.first, node_.coordinators, request);
    });
    node_.peerHandlers.on(peer::kMayEnter, [this](const coordinator::EntryRequest& request) {
      return coordinator::mayEnterHere(node_.first, node_.coordinators, *node_.controller->image(), {request});
    });
    node_.peerHandlers.on(peer::kMayAllEnter, [this](coordinator::EntryRequests requests) {
      return coordinator::mayEnterHere(node_.first, node_.coordinators, *node_.controller->image(),
                                       std::move(requests));
    });
    node_.peerHandlers.on(peer::kWriteMarkers, [this](coordinator::MarkerRequests requests) {
      // Another shard hands them out, because this one carries all calls of the node.
      const uint32_t shard = requests.empty() ? 0 : node_.partitions[0]->shardOf(requests.front().partition);
      return node_.first.call(shard, [&shards = node_.coordinators, requests = std::move(requests)](Shard& there) {
        return coordinator::writeMarkersHere(there, shards, requests);
      });
    });
    node_.peerHandlers.on(peer::kShareStates, [this](coordinator::ShareStateCalls calls) {
      return coordinator::shareStatesHere(node_.first, node_.coordinators, *node_.controller->image(),
                                          std::move(calls));
    });
    node_.peerHandlers.on(peer::kGroupOffsets, [this](const coordinator::GroupOffsetsRequest& request) {
      return coordinator::groupOffsetsHere(node_.first, node_.coordinators, *node_.controller->image(), request);
    });
  }

  Co<void> join() override {
    co_await node_.onShards(shards_, [self = self()](ShardCoordinators& shard) {
      shard.transactions.connect(self);
      shard.gate.connect(self);
    });
  }

  Co<void> serve() override {
    co_await node_.onShards(shards_, [self = self(), tiering = node_.tiering](ShardCoordinators& shard) {
      shard.retention.start(self, std::bind_front(tieredObjectsOf, tiering.empty() ? nullptr : tiering[shard.index]));
    });
  }

  Co<void> interrupt() override {
    co_await node_.onShards(shards_, [](ShardCoordinators& shard) {
      shard.retention.stop();
      shard.gate.stop();
      shard.transactions.stop();
      shard.groups.stop();
    });
  }

 private:
  coordinator::CoordinatorNode self() {
    return {node_.id, node_.coordinators, node_.neighbours.get(), node_.controller.get()};
  }

  std::vector<ShardCoordinators*> shards_;
};

}  // namespace

std::unique_ptr<Module> makeCoordinatorModule(NodeParts& node) { return std::make_unique<CoordinatorModule>(node); }

}  // namespace mq::broker
