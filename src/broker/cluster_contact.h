// ClusterContact: sends clients to other brokers while this one is stalled or cut off from its cluster. On shard 0.
#pragma once
#include "broker/node_parts.h"
#include "elections/broker_reports.h"
#include "kafka/serving.h"
#include "runtime/tasks.h"

namespace mq::broker {

class ClusterContact {
 public:
  explicit ClusterContact(NodeParts& node) : node_(node) {}

  // After each heartbeat, with the last state that the controller has told.
  void follow(const elections::BrokerState& state, Duration quorumSilence);
  void stop() { tasks_.cancelAll(); }

 private:
  void judgeContact(Duration quorumSilence);
  Co<void> judgeLeaders(bool isQuorumSilent);

  NodeParts& node_;
  kafka::ServerState::Metadata metadata_ = kafka::ServerState::Metadata::current;  // as the servers were last told
  bool wasQuorumSilent_ = false;                                                   // as the partitions were last told
  Tasks tasks_{node_.first.log(), "leader-contact-failed"};
};

}  // namespace mq::broker
