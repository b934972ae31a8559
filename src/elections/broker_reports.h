// What a broker tells the controller about itself, in its registration and its heartbeats, and the responses.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/disk_shortage.h"
#include "base/types.h"
#include "elections/hand_overs.h"
#include "metadata/image.h"

namespace mq::elections {

// A `stoppedIncarnation` that matches no registration: files of the data directory have changed since the stop.
inline const Uuid kAlteredDirectory = Uuid::fromHalves(0, 1);

struct BrokerRegistration {
  NodeId id = kNoNode;
  Uuid clusterId;    // zero: whichever it is
  Uuid incarnation;  // drawn anew at each start
  std::vector<metadata::Listener> listeners;
  std::optional<std::string> rack;
  std::vector<Uuid> directories;
  bool mayLack = false;  // its last stop was not clean: it may have lost what it acknowledged without syncing it
  Address peer;          // where other nodes reach it; host empty: it is alone
  // The cluster is this node: it lives from now on, without heartbeats. Else it is fenced until its first one.
  bool isAlone = false;
  // The incarnation whose clean stop left this data directory; zero: the last stop was not clean. If it is the
  // registered one, the directory is proven current.
  Uuid stoppedIncarnation = {};
  std::vector<TopicIdPartition> away = {};  // its replicas on disks that have failed or are missing
  bool hasSeveralDisks = false;
  bool isCordoned = false;  // as in metadata::Broker
  std::optional<metadata::FileRetention> retention = {};
};
struct RegisteredBroker {
  int64_t epoch = -1;
};

// What clients have written and read of late at the partitions that a broker leads.
struct BrokerLoad {
  struct Partition {
    TopicIdPartition id;
    int64_t bytesPerSecond = 0;
  };
  static constexpr size_t kHottestMax = 100;
  int64_t bytesPerSecond = 0;  // of all
  std::vector<Partition> hottest;
};

// The log of a replica, reported while its partition has no leader.
struct ReplicaLog {
  TopicIdPartition id;
  LeaderEpoch leaderEpoch = kNoLeaderEpoch;  // of the partition at that time; the log does not change within it
  LeaderEpoch lastEpoch = kNoLeaderEpoch;    // of the log's last record
  Offset lastEpochStart{-1};
  Offset start{-1};
  Offset highWatermark{-1};
  Offset end{-1};          // -1: the log cannot be read
  bool isOverdue = false;  // set by the controller: the broker is alive, but has not reported this log in time
};

// The defaults for topics on which the controller and every leader must agree.
struct SafetySettings {
  int32_t minInSyncReplicas = 0;  // 0: by the number of replicas
  bool isSynced = true;           // durability=fsync
  bool isUncleanAllowed = false;
  bool isBalanceOff = false, isRepairOnly = false;  // balance.mode; 0.10.0 does not tell it
  friend bool operator==(const SafetySettings&, const SafetySettings&) = default;
};
// What a node was started with. It is a request too: the node asks the controller to record it.
struct NodeSettings {
  NodeId node = kNoNode;
  SafetySettings safety;
};

// Whether a node's disk, shards and metadata make progress, measured against node.stall.timeout.ms.
enum class Pace : uint8_t {
  normal,
  recovering,  // it was slow a short time ago
  slow,        // something has waited for a third of the timeout
  stalled,     // for all of it
};
// One of a node's several disks that is slow or short of space, or the lack of any disk.
struct ImpairedDisk {
  Pace pace = Pace::normal;  // from `slow` on, its replicas give way to others
  DiskShortage shortage = DiskShortage::none;
  std::vector<TopicIdPartition> replicas = {};  // sorted
};
struct Vitals {
  Pace pace = Pace::normal;
  std::string cause = {};                      // from `slow` on: "shard 1 does not respond"
  bool hasSlowDisk = false;                    // its syncs return, but each takes seconds
  DiskShortage shortage = DiskShortage::none;  // of the disk with the least
  std::vector<ImpairedDisk> disks = {};        // only in heartbeats
};

// From a registered broker, several times within its session: without, it is fenced.
struct BrokerHeartbeat {
  NodeId id = kNoNode;
  int64_t epoch = -1;      // of its registration
  int64_t offset = 0;      // of its image
  bool wantsStop = false;  // asks for its leaderships to be moved
  BrokerLoad load;
  std::vector<ReplicaLog> logs = {};
  Vitals vitals = {};
  // With wantsStop: the stop begins only if it needs no other hand-overs. Unset: it begins in any case.
  std::optional<std::vector<HandOver>> prepared = {};
};
struct BrokerState {
  bool isFenced = false;
  bool mayStop = false;    // it leads nothing any more
  bool isStalled = false;  // Broker::whyStalled is set
};

}  // namespace mq::elections
