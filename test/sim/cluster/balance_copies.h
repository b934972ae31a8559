// QuarantineAudit: compares what the brokers of `--balance` have in quarantine/ with the replicas and with what the
// producers were told. It reads the segments from the disks, and uses no epochs, as mq does.
#pragma once
#include <map>
#include <set>
#include <string>

#include "balance_moves.h"

namespace mq::sim {

class QuarantineAudit {
 public:
  using Batch = std::pair<int64_t, uint32_t>;  // its offset and checksum

  QuarantineAudit(Fleet& fleet, Complain complain) : fleet_(fleet), complain_(std::move(complain)) {}

  void watch(Broker& broker);  // checks each segment that it deletes from quarantine/
  void acknowledged(const std::string& topic, Batch batch) { acknowledged_[topic].insert(batch); }
  bool isSetAside(const std::string& topic, Batch batch) const;
  std::string needlessCopy() const;  // one whose records the leader has all; empty: there is none

  std::set<std::string> withRetention;  // topics

 private:
  struct Copy {
    NodeId node;
    std::string name, topic;
    std::set<Batch> batches;
  };

  std::vector<Copy> copies() const;
  std::set<Batch> lackedBy(NodeId node, const std::string& topic, std::set<Batch> batches) const;
  void checkDeletion(Broker& broker, const std::string& segment);

  Fleet& fleet_;
  const Complain complain_;
  std::map<std::string, std::set<Batch>> acknowledged_;  // by topic
};

// The files below /data, as a snapshot of a running broker has them. A directory has no value.
using DataSnapshot = std::map<std::string, std::optional<std::string>>;
DataSnapshot snapshotOf(Broker& broker);
void restoreSnapshot(Broker& broker, const DataSnapshot& snapshot);  // no process may run

}  // namespace mq::sim
