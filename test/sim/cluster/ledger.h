// Ledger: a producer of numbered records, and the account of where each acknowledged one is.
//
//   accounted-for      an acknowledged record is readable, or set aside where health reports it, unless the run has
//                      destroyed its only copy
//   producer-id-once   no producer id is issued twice
//   replicas-equal     all replicas of a partition hold the same records in the same order
#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cluster_client.h"
#include "fleet.h"

namespace mq::sim {

std::unique_ptr<FileSystem> mountDiskOf(Broker& broker);
// The files below a directory, by path.
std::map<std::string, std::string> readTree(FileSystem& files, const std::string& directory);

class Ledger {
 public:
  static constexpr char kReplicated[] = "replicated", kSingle[] = "single";  // topics with three replicas, and with one
  static constexpr int32_t kPartitions = 2;

  Ledger(Shard& shard, Fleet& fleet, std::vector<Address> brokers)
      : shard_(shard), fleet_(fleet), brokers_(std::move(brokers)) {}

  Co<void> createTopics();
  Co<void> produceForever();
  // Before a disk is wiped: its records are no longer expected, unless another replica has them.
  void writeOff(Broker& broker);
  bool holdsRecords(Broker& broker, const TopicPartition& partition) const;
  // When all partitions have leaders. Pauses the producer.
  Co<void> check();
  uint64_t acknowledged() const { return acknowledged_; }

 private:
  Co<void> produceAsNewProducer(ClusterClient& client);
  Co<void> read(TopicPartition partition, std::set<uint64_t>& into);
  Co<std::string> findProblem();

  Shard& shard_;
  Fleet& fleet_;
  const std::vector<Address> brokers_;
  std::map<uint64_t, TopicPartition> expected_;
  std::set<int64_t> producerIds_;
  uint64_t sent_ = 0, acknowledged_ = 0;
  bool isPaused_ = false;
};

}  // namespace mq::sim
