#include "broker/node.h"

#include <kj/debug.h>

#include <algorithm>

#include "admin/plans/apply.h"
#include "base/saturating.h"
#include "base/wording.h"
#include "broker/disk_reports.h"
#include "broker/module.h"
#include "broker/options.h"
#include "broker/plugin_status.h"

namespace mq::broker {

Co<admin::Conditions> NodeParts::conditions(Shard& from) {
  constexpr Duration kRefreshWithin = 500ms;
  if (controller.get() != nullptr)
    co_await from.call(0, [this] { return controller->refreshHealth(); }).exclusiveJoin(from.after(kRefreshWithin));
  std::vector<const ShardConditions*> all;
  all.reserve(shards.size());
  for (const ShardBase* base : shards) all.push_back(&base->conditions);
  co_return co_await gatherConditions(from, id, std::move(all));
}

Co<std::vector<metrics::Condition>> NodeParts::conditionTexts(Shard& from) {
  const admin::Conditions all = co_await conditions(from);
  std::vector<metrics::Condition> texts;
  for (const auto& [condition, items] : all) texts.push_back(admin::conditionText(condition, items));
  co_return texts;
}

class Node::Impl {
 public:
  Impl(Shard& first, NodeOptions options) : node_(first, std::move(options)) {
    for (const ModuleRow& row : modulesFor(node_.settings)) {
      names_.emplace_back(row.name);
      modules_.all.push_back(row.make(node_));
    }
    makeDisks();
  }

  Co<Serving> start(std::function<void(RecoveryProgress)> progress) {
    if (!node_.disks->isOpen()) co_await node_.disks->open();
    storage::LogDirectory& directory = node_.directory();
    Serving serving;
    serving.node = node_.id;
    serving.modules = names_;
    for (const plugin::PluginInfo& info : node_.options.plugins->describe()) serving.plugins.push_back(info.name);
    serving.wasClean = node_.disks->wasClean();
    serving.newDirectory = directory.isNew();
    node_.onProgress = std::move(progress);
    checkHoldsNothing();

    for (uint32_t i = 0; i < shard().count(); ++i) {
      ShardBase* built = co_await shard().call(i, [&directory, process = node_.options.process](Shard& there) {
        auto base = std::make_unique<ShardBase>(there, directory, process);
        ShardBase* pointer = base.get();
        there.atEnd([base = std::move(base)] {});  // destroyed on its own thread
        return pointer;
      });
      node_.shards.push_back(built);
    }
    ShardBase& base = *node_.shards[0];
    reportDisks(base, *node_.disks);
    shard().atEnd([status = std::make_unique<PluginStatus>(node_.options.plugins, base.metrics, base.conditions)] {});
    co_await inOrder(&Module::build);
    node_.phase = Phase::joining;
    co_await inOrder(&Module::join);
    serving.clusterId = node_.controller->image()->clusterId();
    co_await node_.disks->adopt(serving.clusterId);
    if (const std::string& given = node_.settings.clusterId; !given.empty() && given != serving.clusterId.toString())
      shard().log().warning("config-notice", "cluster.id {} is ignored: this cluster already has the ID {}", given,
                            serving.clusterId);
    node_.phase = Phase::recovering;
    co_await inOrder(&Module::recover);
    co_await inOrder(&Module::serve);
    node_.phase = Phase::serving;
    node_.hasServed = true;
    for (const auto& module : modules_.all) co_await module->describe(serving);
    co_return serving;
  }

  Co<bool> stop() {
    // A cancelled start may have left calls on other shards. Their results arrive before these do.
    if (!node_.hasServed) co_await node_.onShards(node_.shards, [](ShardBase&) {});
    node_.phase = Phase::stopping;
    co_await inOrder(&Module::leave);
    co_await inOrder(&Module::interrupt);
    node_.options.plugins->stop();
    co_await inReverse(&Module::drain);
    co_await inReverse(&Module::close);
    co_await node_.disks->close();
    const bool recovered = node_.hasServed || !node_.disks->isOpen() || node_.disks->wasClean();
    co_return recovered && !node_.disks->offlineReason();
  }

  kj::Promise<std::string> failed() {
    auto metadata = node_.controller->failed().then(
        [](kj::Exception&& exception) { return std::string(exception.getDescription().cStr()); });
    if (!node_.isClustered() && !node_.disks->isSeveral()) return metadata;
    // Others hold what is here: they get its leaderships, and a restart gets what it missed from them.
    return metadata.exclusiveJoin(node_.disks->whenOffline())
        .exclusiveJoin(node_.disks->whenDiskReturns())
        .exclusiveJoin(kj::mv(node_.fatal.promise));
  }

  Duration stopWithin() const { return durationOfMs(node_.settings.shutdownTimeoutMs); }
  storage::Disks& disks() { return *node_.disks; }
  const controller::Controller& quorumMember() { return *node_.controller; }
  Shard& shard() { return node_.first; }
  const metrics::Registry& metrics() { return node_.shards[0]->metrics; }
  controller::MetadataFeed& feed() { return node_.shards[0]->feed; }

 private:
  using Step = Co<void> (Module::*)();
  Co<void> inOrder(Step step) {
    for (const auto& module : modules_.all) co_await (*module.*step)();
  }
  Co<void> inReverse(Step step) {
    for (size_t left = modules_.all.size(); left > 0; --left) co_await (*modules_.all[left - 1].*step)();
  }

  void makeDisks() {
    const uint64_t descriptors = node_.options.process ? node_.options.process().maxDescriptors : 0;
    const bool takesIdFromMetadata = node_.isClustered() || !node_.settings.clusterId.empty();
    storage::Options logs = storageOptions(node_.settings, node_.options.dataDirectory, shard().count(), descriptors);
    logs.producerMemory = node_.clientMemory;
    storage::DisksOptions disks{std::move(logs), node_.settings.logDirs.items,
                                durationOfMs(node_.settings.logDirFailureTimeoutMs), node_.isClustered()};
    node_.disks = std::make_unique<storage::Disks>(
        shard(), std::move(disks), storage::DirectoryOwner{std::nullopt, node_.id, takesIdFromMetadata});
  }

  // What lies here would be served by nobody, and its replicas would be missing without a word.
  void checkHoldsNothing() {
    if (size_t count = node_.disks->partitionCount(); !node_.settings.roles.broker && count > 0)
      throw kj::Exception(
          kj::Exception::Type::FAILED, __FILE__, __LINE__,
          kj::str(fmt::format(
                      "{} holds {}, which a node without the role broker does not serve: start it as a broker, move "
                      "them to others (mq help reassign) and unregister it, or give this node another directory",
                      node_.options.dataDirectory, counted(count, "partition"))
                      .c_str()));
  }

  struct Modules {
    ~Modules() {
      while (!all.empty()) all.pop_back();
    }
    std::vector<std::unique_ptr<Module>> all;
  };

  NodeParts node_;
  std::vector<std::string> names_;
  Modules modules_;
};

// The parts of the other shards live until all loops have stopped, and use what is here: so it goes last.
Node::Node(Shard& first, NodeOptions options) {
  auto impl = std::make_unique<Impl>(first, std::move(options));
  impl_ = impl.get();
  first.atEnd([impl = std::move(impl)] {});
}

kj::Promise<Serving> Node::start(std::function<void(RecoveryProgress)> progress) {
  return impl_->start(std::move(progress));
}
kj::Promise<bool> Node::stop() { return impl_->shard().within(impl_->stopWithin(), kj::Promise<bool>(impl_->stop())); }
kj::Own<void> Node::watchMetadata(controller::MetadataFeed::Subscriber subscriber) {
  return impl_->feed().subscribe(std::move(subscriber));
}
storage::Disks& Node::disks() { return impl_->disks(); }
const metrics::Registry& Node::metrics() { return impl_->metrics(); }
const controller::Controller& Node::quorumMember() { return impl_->quorumMember(); }
kj::Promise<std::string> Node::failed() { return impl_->failed(); }

}  // namespace mq::broker
