// Node: one mq process. It builds the modules that its roles select (module.h) and takes them through their start and
// stop. It lives on shard 0; what belongs to another shard is built, used and destroyed there.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/gauges.h"
#include "config/broker_settings.h"
#include "controller/metadata_feed.h"
#include "metrics/registry.h"
#include "plugin/plugin_set.h"
#include "runtime/shard.h"
#include "security/login/given_users.h"

namespace mq::admin {
struct Declarations;
}

namespace mq::controller {
class Controller;
}

namespace mq::storage {
class Disks;
}

namespace mq::broker {

struct NodeOptions {
  config::BrokerConfig config;
  std::string dataDirectory;  // absolute
  std::string version;        // shown in the metrics
  ProcessProbe process;       // for the metrics
  std::shared_ptr<plugin::PluginSet> plugins = std::make_shared<plugin::PluginSet>();
  uint64_t memoryBytesMax = 0;  // what the system allows the process; 0: unknown
  std::pair<uint64_t, uint64_t> (*inodeUse)(const std::string& path) = nullptr;
  // What apply.files and apply.topics declare. A broker that has one of these settings needs it.
  std::shared_ptr<const admin::Declarations> declared = nullptr;
  security::GivenUsers givenUsers = {};
  std::vector<std::string> (*hostNames)() = nullptr;  // of this machine; it may block
};

// What a person wants to know once it serves.
struct Serving {
  Uuid clusterId;
  NodeId node;
  std::vector<std::string> modules;
  std::vector<std::string> plugins;
  bool newDirectory = false;
  bool wasClean = true;
  size_t topics = 0;
  uint64_t bytes = 0;                   // of their logs
  std::vector<std::string> listening;   // "NAME=HOST:PORT", with real ports
  std::vector<std::string> advertised;  // "" where it is the address that the client connects to
  std::string http;                     // empty: off
  bool hasApi = false;                  // `http` also serves the API and the console
  size_t offlinePartitions = 0;
  std::string peers;  // where other nodes reach it; empty: alone
};

struct RecoveryProgress {
  size_t opened = 0;
  size_t total = 0;
};

class Node {
 public:
  // Takes its addresses, then locks and claims the data directory: blocks. Throws kj::Exception with one line of
  // reason; a port in use is found before the directory is touched.
  Node(Shard& first, NodeOptions options);
  KJ_DISALLOW_COPY(Node);

  // Resolves when clients are served. `progress` is called while logs are being recovered.
  kj::Promise<Serving> start(std::function<void(RecoveryProgress)> progress);
  // Clients get their answers, data is flushed and sealed; what is not done within shutdown.timeout.ms is left to the
  // next start's recovery, and then this rejects. Also after a start that failed half-way. False: the next start has
  // something to recover, because the log directory failed or was not recovered yet.
  kj::Promise<bool> stop();
  // Resolves with the reason when the node cannot go on: its metadata log failed, or, where others can lead, its
  // log directory. At most once.
  kj::Promise<std::string> failed();
  // After start(); as MetadataFeed::subscribe.
  kj::Own<void> watchMetadata(controller::MetadataFeed::Subscriber subscriber);
  storage::Disks& disks();                       // between start() and stop()
  const controller::Controller& quorumMember();  // likewise
  const metrics::Registry& metrics();            // of shard 0; likewise

 private:
  class Impl;
  Impl* impl_;  // owned by shard 0, until the node has ended
};

}  // namespace mq::broker
