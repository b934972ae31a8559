// The module "share": the leader side of share groups.
#include "admin/topic_defaults.h"
#include "broker/module.h"
#include "share/dead_letters.h"
#include "share/service.h"

namespace mq::broker {
namespace {

class ShareModule final : public Module {
 public:
  using Module::Module;

  Co<void> build() override {
    co_await node_.buildOnShards(node_.shares, [this](Shard& shard, ShardBase& base) {
      auto service = std::make_unique<share::Service>(
          share::Environment{.shard = shard,
                             .feed = base.feed,
                             .metrics = base.metrics,
                             .node = {node_.id, node_.coordinators, node_.neighbours.get()},
                             .config = node_.options.config,
                             .createTopic = std::bind_front(&ShareModule::createTopic, this, std::ref(shard)),
                             .append = std::bind_front(&ShareModule::append, this, std::ref(shard))});
      base.gauges.add([service = service.get(), isFirst = shard.index() == 0](metrics::ShardMetrics& shown, auto&) {
        if (isFirst) shown.shareSessions.set(gaugeValue(service->sessionCount()));
        shown.sharePartitions.set(gaugeValue(service->partitionCount()));
      });
      return service;
    });
    co_await node_.onShards(node_.shares, [this](share::Service& service) { service.connect(node_.shares); });
    node_.peerHandlers.on(peer::kAppendLetters, [this](coordinator::LettersRequest request) {
      return append(node_.first, node_.id, request.partition, std::move(request.batch));
    });
  }

  Co<void> interrupt() override {
    co_await node_.onShards(node_.shares, [](share::Service& service) { service.stop(); });
  }

 private:
  kj::Promise<Result<void>> createTopic(Shard& from, planner::NewTopic topic) {
    admin::takeBrokerDefaults(node_.options.config, *node_.shards[from.index()]->feed.image(), topic);
    auto client = kj::heap<controller::ControllerClient>(from, *node_.controller);
    auto creating = client->createTopics({.topics = {std::move(topic)}});
    return creating.attach(kj::mv(client)).then([](const planner::CreateTopicsResponse& response) {
      const auto& result = response.topics.front().result;
      return result ? Result<void>() : result.failure();
    });
  }

  kj::Promise<Result<void>> append(Shard& from, NodeId leader, TopicIdPartition id, Buffer batch) {
    if (leader == node_.id || !node_.isClustered())
      return share::appendHere(from, node_.coordinators, id, std::move(batch));
    return from.call(0, [this, leader, request = coordinator::LettersRequest{id, std::move(batch)}] {
      return node_.neighbours->call(peer::kAppendLetters, leader, request, share::kAppendWithin);
    });
  }
};

}  // namespace

std::unique_ptr<Module> makeShareModule(NodeParts& node) { return std::make_unique<ShareModule>(node); }

}  // namespace mq::broker
