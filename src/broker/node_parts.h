// What the modules of one node share. Each module fills in its own entries and reads those of the modules that it
// needs.
//
// It lives on shard 0. A vector has one entry for each shard, and only that shard may use the entry. The vector of a
// module that the node does not have stays empty.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <type_traits>
#include <vector>

#include "broker/conditions.h"
#include "broker/gauges.h"
#include "broker/neighbours.h"
#include "broker/node.h"
#include "broker/watchdog.h"
#include "controller/controller.h"
#include "controller/metadata_feed.h"
#include "coordinator/coordinator_shard.h"
#include "runtime/client_memory.h"
#include "runtime/coro.h"
#include "runtime/tls_context.h"
#include "storage/disks.h"

namespace mq::api {
class Service;
}

namespace mq::kafka {
class Server;
}

namespace mq::link {
class Copier;
class Sync;
}  // namespace mq::link

namespace mq::security {
class CredentialChecker;
class QuotaLedger;
class TlsPorts;
}  // namespace mq::security

namespace mq::share {
class Service;
}

namespace mq::tier {
class Tiering;
}

namespace mq::broker {

// What every shard of every node has. It outlives the modules' objects on that shard.
struct ShardBase {
  ShardBase(Shard& shard, const storage::LogDirectory& directory, ProcessProbe process)
      : gauges(shard, metrics, directory, conditions, std::move(process)) {}

  metrics::Registry metrics;
  controller::MetadataFeed feed;
  ShardConditions conditions;
  ShardGauges gauges;
};

enum class Phase : uint8_t { starting, joining, recovering, serving, stopping };

struct NodeParts {
  NodeParts(Shard& shard0, NodeOptions given)
      : first(shard0),
        options(std::move(given)),
        settings(options.config.settings()),
        id(settings.nodeId),
        incarnation(first.random().uuid()) {}

  bool isClustered() const { return !settings.controllers.empty(); }

  // The node's conditions. Other shards may call it once the node serves.
  Co<admin::Conditions> conditions(Shard& from);
  Co<std::vector<metrics::Condition>> conditionTexts(Shard& from);

  // Calls `subscriber` on shard 0 with each image, until the node ends.
  void followMetadata(controller::MetadataFeed::Subscriber subscriber) {
    first.atEnd([subscription = shards[0]->feed.subscribe(std::move(subscriber))] {});
  }

  // Calls make(shard, base) on each shard and appends the objects to `into`. A shard owns its object, and destroys it
  // after all event loops have stopped, the newest first. An object is appended even if the start is cancelled
  // meanwhile, because the stop must close it.
  template <class T, class Make>
  Co<void> buildOnShards(std::vector<T*>& into, Make make) {
    for (uint32_t i = 0; i < first.count(); ++i) {
      co_await first.call(i, [&into, make, base = shards[i]](Shard& shard) mutable {
        std::unique_ptr<T> object = make(shard, *base);
        shard.post(0, [&into, built = object.get()] { into.push_back(built); });
        shard.atEnd([object = std::move(object)] {});
      });
    }
  }

  // Calls work(object) for each object on its shard, all at the same time. A failure is reported when all have ended.
  template <class T, class Work>
  kj::Promise<void> onShards(const std::vector<T*>& objects, Work work) {
    auto working = kj::heapArrayBuilder<kj::Promise<void>>(objects.size());
    for (uint32_t i = 0; i < objects.size(); ++i)
      working.add(first.call(i, [object = objects[i], work]() mutable { return work(*object); }));
    return kj::joinPromises(working.finish());
  }

  Shard& first;
  const NodeOptions options;
  const config::BrokerSettings& settings;
  const NodeId id;
  const Uuid incarnation;
  const std::shared_ptr<ClientMemory> clientMemory =
      std::make_shared<ClientMemory>(settings.clientStateBytes, options.memoryBytesMax);
  Phase phase = Phase::starting;
  bool hasServed = false;
  std::string applying;  // not empty: why the module "apply" holds up the start
  RecoveryProgress recovered;
  std::function<void(RecoveryProgress)> onProgress;

  std::unique_ptr<storage::Disks> disks;  // open before build()
  storage::LogDirectory& directory() const { return disks->home(); }
  std::vector<ShardBase*> shards;

  TlsPortsByName tlsPorts;  // by listener name, or security::kPeerPort or kHttpPort
  const security::TlsPorts* tls = nullptr;

  peer::Handlers peerHandlers;             // what other nodes may request; modules add theirs in build()
  std::unique_ptr<Neighbours> neighbours;  // null without a cluster
  kj::Own<controller::Controller> controller;

  security::CredentialChecker* credentials = nullptr;  // any shard may use these two
  security::QuotaLedger* quotas = nullptr;

  std::vector<storage::LogShard*> logs;
  std::vector<replica::Partitions*> partitions;
  std::vector<coordinator::CoordinatorShard> coordinators;
  std::vector<share::Service*> shares;
  std::vector<tier::Tiering*> tiering;
  std::vector<link::Copier*> copiers;
  std::vector<kafka::Server*> servers;
  api::Service* api = nullptr;                             // null unless the node serves as a broker
  std::function<void(const planner::Event&)> recordEvent;  // see admin/changes.h; null without an event store
  link::Sync* linkSync = nullptr;                          // likewise

  bool isMetadataContinued = false;  // RollbackGuard::isContinued()
  size_t cutOffLeaders = 0;          // replica::Partition::judgeContact()
  bool isIsolated = false;           // some are, and no other leader has a follower
  bool isRelieved = false;           // the controller has moved partitions away because this broker is stalled
  kj::PromiseFulfillerPair<std::string> fatal = kj::newPromiseAndFulfiller<std::string>();  // see Node::failed()
  Watchdog watchdog{*this};
};

}  // namespace mq::broker
