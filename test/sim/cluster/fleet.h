// Fleet: the brokers of one simulated cluster and their processes. Faults start, stop and crash them through it.
#pragma once
#include <functional>
#include <memory>
#include <vector>

#include "config/broker_settings.h"
#include "fault_kinds.h"
#include "metadata_history.h"
#include "plugin/plugin_set.h"
#include "sim_world.h"

namespace mq::storage {
class Disks;
}

namespace mq::sim {

// One broker of the cluster, and its process if it has one.
struct Broker {
  SimNode& node;
  config::StartInput input = {};
  bool mayMove = false;  // no node lists it, so it listens for peers on another port after each start
  Duration clockOffset{0};
  uint64_t starts = 0;
  // A leader that is cut off forgets its share state, as at a start. The broker logs only its first and its last such
  // partition, so any other may come and go in between.
  uint64_t cutOffChanges = 0;
  std::optional<uint64_t> cutOffInStart;
  bool isCutOff() const { return cutOffInStart == starts; }
  void toggleCutOff() {
    ++cutOffChanges;
    cutOffInStart = isCutOff() ? std::nullopt : std::optional<uint64_t>(starts);
  }
  bool ready = false;
  int64_t startedAtEntry = -1;  // of the metadata log
  bool hasOpenedLog = false;    // since its start
  kj::Own<kj::PromiseFulfiller<void>> stop;
  std::vector<std::string> logDirs = {};  // of the next start; empty: the home alone
  storage::Disks* lastDisks = nullptr;
  std::function<bool()> hasPendingMetadata = {};  // while disks() is not null

  NodeId id() const { return NodeId(static_cast<int32_t>(node.id())); }
  bool isServing() const { return ready && node.running(); }
  storage::Disks* disks() const { return isServing() ? lastDisks : nullptr; }  // also null once it begins to stop
  std::set<std::string> directories() const;                                   // the home and logDirs
};

class Fleet {
 public:
  Fleet(SimWorld& inWorld, Prng& withRandom, Marks& toMarks) : world(inWorld), random(withRandom), marks(toMarks) {}

  bool isAlone() const { return brokers.size() == 1; }
  bool isLarge() const { return brokers.size() > 5; }
  Broker& anyBroker() { return *brokers[random.below(brokers.size())]; }
  std::vector<Broker*> shuffled();
  kj::Promise<void> sleepMs(uint64_t shortest, uint64_t longest);
  // Sometimes long enough for the other nodes to fence the one that is down.
  Duration downTime();

  void start(Broker& broker);  // unless it runs
  void startAll();
  // Starts every broker that has no process, until all of them serve.
  Co<void> ensureServing();
  void liftCapsForLateStart(const Broker& broker);
  Co<bool> stop(Broker& broker);  // false: it did not serve, or the stop was not clean
  void takeDown(Broker& broker, bool power);

  // Heals the network, and waits until all brokers serve, all replicas are in sync and all nodes have applied all their
  // metadata. That state holds until the caller next waits. False: it was not reached in time.
  Co<bool> settle();
  // Whether any partition of the newest metadata that a node has applied matches.
  bool anyPartition(const std::function<bool(const metadata::Partition&)>& matches) const;

  SimWorld& world;
  Prng& random;
  Marks& marks;
  std::vector<std::unique_ptr<Broker>> brokers;
  MetadataHistory metadata;
  bool isSynced = true;  // durability=fsync is enforced, so a power cut loses no acknowledged record
  // The load is more than a capped disk takes, so a copy that has a deadline needs time without caps.
  bool areCapsLifted = false;
  uint32_t shardsMin = 1;
  uint32_t shardsMax = 3;  // each start draws its number of shards
  // Adds the settings that change from one start of a broker to the next. May be null.
  std::function<void(const Broker&, config::StartInput&)> configure;
  std::function<std::shared_ptr<plugin::PluginSet>(const Broker&)> pluginsOf;  // null: no plugins

 private:
  Co<void> process(Broker& broker, Shard& first, kj::Promise<void> stopped, uint64_t number);
  bool isSettled() const;
};

}  // namespace mq::sim
