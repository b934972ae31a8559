// SafetySettings: min.insync.replicas, durability and unclean.leader.election.enable differ between the nodes' files,
// and a restart may change them. The safest value must be enforced.
//
// For each setting one node, drawn from the seed, always has the value that the run's faults need. The usual checks
// then find a controller or a leader that follows its own file, because records get lost. In addition:
//
//   one-truth   when all is healed, DescribeConfigs shows the safest value on every broker; a topic's own value wins
#pragma once
#include "config/broker_settings.h"
#include "fault_kinds.h"
#include "workload.h"

namespace mq::sim {

class SafetySettings {
 public:
  struct Needs {
    bool fsync = false;      // the run cuts the power
    bool twoCopies = false;  // the run rolls a disk back
  };

  SafetySettings(Prng random, size_t nodes, Needs needs, Marks& marks);

  // For each start of a node. Nodes count from 0.
  void configure(size_t node, config::StartInput& input);
  Co<void> check(Workload& workload) const;

 private:
  struct File {
    uint64_t minInSync = 0;  // 0: not set
    bool fsync = true;
    bool unclean = false;
    friend bool operator==(const File&, const File&) = default;
  };

  File draw(size_t node);
  std::string safest(size_t replicas) const;

  Prng random_;
  const Needs needs_;
  Marks& marks_;
  const size_t twoCopiesNode_, fsyncNode_, cleanNode_;
  std::vector<std::optional<File>> files_;  // as of each node's last start
};

}  // namespace mq::sim
