// The clients of a simulated cluster: producers, readers, an administrator, and the reader of the end.
//
// Each runs until it is told to stop and retries for ever: a fault may slow it down, never end it. What it learns goes
// into the History. All live in one process of their own, which no fault touches.
#pragma once
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/random.h"
#include "cluster_client.h"
#include "history.h"
#include "runtime/shard.h"

namespace mq::sim {

struct Workload {
  Shard& shard;
  std::vector<Address> brokers;
  History& history;
  Prng random;  // each actor forks its own
  // As no client can know it: the address of the broker that is the group's coordinator just now; empty: none is.
  std::function<std::string(std::string_view group)> coordinatorOf = {};
  bool stopping = false;
  bool isExpiring = false;    // all records are to be deleted, as retention does to an idle topic
  bool isQuiet = false;       // no new records: nothing but the cluster itself stirs a partition that got stuck
  int partitions = 2;         // of each topic
  int16_t replicas = 1;       // of each partition
  bool singles = false;       // some topics have one replica nevertheless
  uint64_t replicasMin = 3;   // that a reassignment leaves
  bool isNearLimits = false;  // idempotent producers start with the last epoch and just below the last sequence
  bool hasExpiry = false;     // compaction removes tombstones and transaction markers within a second
  bool isTiered = false;      // the cluster has a segment store, and most topics use it
  uint32_t nextProducer = 0;
  uint64_t retries = 0, duplicatesAnswered = 0, deletedTopics = 0, trims = 0, belowMinInSync = 0, referrals = 0;
  uint64_t overtakings = 0, wrappedSequences = 0, changedProducerIds = 0, expiredTombstones = 0, expiredMarkers = 0;
  std::set<std::string> inDoubt = {};  // never deleted: a request to create them may still be on its way
};

// Sends rounds of batches, several under way at a time, and goes on with the next round when all are acknowledged.
Co<void> produceUntilStopped(Workload& workload, bool idempotent);
// Reads all partitions of all topics from the beginning, again and again. With `skipsAfterEmpty` it reads as brod does:
// with min_bytes 0, and an empty response below the high watermark makes it skip an offset (check: none-skipped).
Co<void> readUntilStopped(Workload& workload, bool skipsAfterEmpty = false);
// The same from any broker, as a consumer of some rack.
Co<void> readNearbyUntilStopped(Workload& workload);
// Makes topics, deletes some, trims, changes settings.
Co<void> administerUntilStopped(Workload& workload, int topicsMax);
Co<void> createTopic(Workload& workload, ClusterClient& client, std::string name);
Co<void> alterTopic(ClusterClient& client, std::string topic, std::string name, std::string value);
// When all is healed: the end of what was committed. A new leader tells it only once it knows it, though its high
// watermark is lower at first.
Co<int64_t> latestOffset(Workload& workload, ClusterClient& client, TopicPartition partition);
Co<int64_t> earliestOffset(Workload& workload, ClusterClient& client, TopicPartition partition);
// What the cluster holds, read from the log starts to the high watermarks.
Co<std::map<TopicPartition, FinalPartition>> readAll(Workload& workload);

}  // namespace mq::sim
