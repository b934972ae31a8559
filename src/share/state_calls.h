// StateCalls: a shard's loads and stores. One call is in flight to each coordinator partition, and the next one carries
// all states that have changed meanwhile.
#pragma once
#include <deque>
#include <map>
#include <memory>

#include "runtime/tasks.h"
#include "share/environment.h"

namespace mq::share {

class SharePartition;

class StateCalls {
 public:
  explicit StateCalls(Environment& environment)
      : environment_(environment), tasks_(environment.shard.log(), "share-store-failed") {}

  // Calls beginCall() of the partition in a later turn, and endCall() with the result.
  void enqueue(std::shared_ptr<SharePartition> partition);

 private:
  Co<void> serve(int32_t coordinator);

  Environment& environment_;
  std::map<int32_t, std::deque<std::shared_ptr<SharePartition>>> queues_;  // each has a task
  Tasks tasks_;
};

}  // namespace mq::share
