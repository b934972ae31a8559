// Proposer: batches the changes that one shard's replicas ask of the controller.
// It repeats nothing: a replica asks again until the metadata shows the change.
#pragma once
#include <map>
#include <string>
#include <tuple>

#include "controller/controller.h"
#include "replica/partition.h"

namespace mq::link {

class Proposer {
 public:
  using Request = planner::AlterLinkRequest;

  Proposer(Shard& shard, NodeId self, controller::ControllerClient controller)
      : shard_(shard), self_(self), controller_(controller), tasks_(shard.log(), "link-task-failed") {}

  // Fills in the change's index, and the replica's leader epoch unless the change has one.
  void add(Request::Kind kind, replica::Partition& replica, Request::Partition change,
           metadata::StopReason reason = metadata::StopReason::none, std::string detail = {});
  void send();  // unless earlier requests are still under way

 private:
  struct Topic {
    TopicId id;
    std::string detail;
    std::map<int32_t, Request::Partition> partitions;
  };
  using Key = std::tuple<std::string, Request::Kind, metadata::StopReason>;  // the string is the link

  Shard& shard_;
  const NodeId self_;
  controller::ControllerClient controller_;
  std::map<Key, std::map<std::string, Topic>> queued_;
  Tasks tasks_;
};

}  // namespace mq::link
