// Successors: the replicas that may soon lead in place of this leader. A successor truncates the records that it
// lacks, so acks=1 waits until all of them have the batch. Part of LeaderRole.
#pragma once
#include <map>
#include <vector>

#include <kj/async.h>

#include "replica/followers.h"

namespace mq::replica {

class Successors {
 public:
  // Longer than the controller may take to decide (elections/hand_overs.h), and this broker to hear of it.
  static constexpr Duration kExpectedFor = 15s;

  explicit Successors(const Followers& followers) : followers_(followers) {}

  // Returns up to where the successor must copy: the log end of the first attempt, because later batches wait for it.
  Offset add(NodeId node, Offset logEnd, Instant now);
  bool isEmpty() const { return expected_.empty(); }
  // Resolves in a later release() or clear(). kNoNode: all successors.
  kj::Promise<void> whenCopied(Offset end, NodeId by);
  void release(Offset highWatermark, Instant now);
  void clear();  // each caller finds out why

 private:
  struct Expected {
    Offset firstEnd;
    Instant until;
  };
  struct Wait {
    Offset end;
    NodeId by;
    kj::Own<kj::PromiseFulfiller<void>> copied;
  };

  const Followers& followers_;
  std::map<NodeId, Expected> expected_;
  std::vector<Wait> waits_;
};

}  // namespace mq::replica
