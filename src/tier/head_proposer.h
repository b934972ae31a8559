// HeadProposer: sends one shard's changes of heads to the controller. One request is under way at a time, and it
// carries all changes that have waited for it.
#pragma once
#include <deque>
#include <functional>

#include "planner/requests.h"
#include "runtime/shard.h"
#include "runtime/tasks.h"

namespace mq::tier {

// Resolves when this node's image shows the outcome, as ControllerClient::alterTier() does.
using AlterTier = std::function<kj::Promise<Result<planner::AlterPartitionsResponse>>(planner::AlterTierRequest)>;

class HeadProposer {
 public:
  using Change = planner::AlterTierRequest::Partition;

  HeadProposer(Shard& shard, NodeId self, AlterTier alter);

  // requestTimedOut: the change may still be committed. Any other failure: it never will be.
  // Dropping the promise withdraws a change that has not been sent.
  kj::Promise<Result<void>> propose(Change change);
  Co<Result<void>> reportPurged(TopicId topic);
  Co<Result<void>> proposeClaim(metadata::StoreClaim claim);  // the image then shows whether it was accepted
  void close();                                               // later and waiting proposals fail

 private:
  struct Waiting {
    Change change;
    kj::Own<kj::PromiseFulfiller<Result<void>>> outcome;
  };
  Co<void> sendAll();
  Co<Result<void>> send(planner::AlterTierRequest request);

  const NodeId self_;
  AlterTier alter_;  // null once closed
  std::deque<Waiting> waiting_;
  std::vector<Waiting> sent_;
  bool isSending_ = false;
  Tasks tasks_;
};

}  // namespace mq::tier
