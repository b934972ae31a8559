// Placement: which brokers hold the replicas of new partitions. Pure: the same brokers and loads give the same places.
//
// Brokers stand in a row: those that lead least come first, then those that hold least, then by id. What counts, in
// this order:
//
//   racks     the replicas of a partition are in as many racks as there are, and evenly over them when there are more
//             replicas than racks. Brokers that name no rack are together one more rack, as in Kafka (KRaft): so racks
//             can be named one broker after the other, and without any the rule asks for nothing.
//   topic     each broker leads, and holds, equally many partitions of a topic: its load is spread over all, also when
//             one of them is new and empty. What is left over goes to those with the least load.
//   partners  the first followers of one broker's partitions are different ones, so that the load of a dead leader
//             spreads over all others.
//
// A broker that is down gets a replica where that spreads a partition over the racks, as in Kafka, or where no other
// can take it. Drained brokers get only what the others cannot take. Both rules give way to min.insync.replicas: so
// many replicas are on live brokers, if there are enough.
// A broker with cordoned.log.dirs=* or with only full disks counts as drained. One with max.partitions gets no more.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "metadata/image.h"

namespace mq::balance {

bool isCordoned(const metadata::Image& image, const metadata::Broker& broker);

class Placement {
 public:
  struct Broker {
    NodeId id = kNoNode;
    std::optional<std::string> rack;
    int64_t leads = 0;  // partitions of which it is the preferred leader
    int64_t holds = 0;  // replicas
    bool isSpare = false;
    bool isDown = false;  // fenced or stopping; never the first replica
  };

  // A replica may not be put on a broker that has `replicasMax` already.
  Placement(const metadata::Image& image, int64_t replicasMax);
  Placement(std::vector<Broker> brokers, int64_t replicasMax);

  // Replicas of `count` new partitions, of a topic that has these already, and takes them into account from now on.
  // Refusals change nothing: invalidReplicationFactor (not enough brokers), policyViolation (the budget).
  Result<std::vector<std::vector<NodeId>>> place(int32_t count, int32_t replicationFactor, size_t minInSync,
                                                 const metadata::Topic* topic = nullptr);
  // The same for replicas chosen by hand, which are all registered: checks the budget only.
  Result<void> take(const std::vector<std::vector<NodeId>>& replicas);

  void avoid(NodeId broker) {  // as a drained one
    if (isRegistered(broker)) brokers_.at(broker).isSpare = true;
  }
  bool isRegistered(NodeId broker) const { return brokers_.contains(broker); }
  bool isUsable(NodeId broker) const { return isRegistered(broker) && !brokers_.at(broker).isDown; }

 private:
  Failure overBudget(int64_t asked, const Broker& broker) const;
  Failure overBudget(int64_t asked) const;  // of all brokers together
  bool hasRoom(const Broker& broker, int64_t more) const { return broker.holds + more <= replicasMax_; }
  int64_t replicasMax_;
  std::map<NodeId, Broker> brokers_;
};

}  // namespace mq::balance
