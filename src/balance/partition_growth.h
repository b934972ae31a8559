// PartitionGrowth: how many bytes a partition gains in a day, from its sizes in the balancer's rounds. Pure.
#pragma once
#include <optional>

#include "balance/balance_clocks.h"

namespace mq::balance {

class PartitionGrowth {
 public:
  // Retention deletes whole segments, so a partition at its limit shrinks and grows by turns. A loss counts up to
  // `segmentBytes`. A larger one, as by a trim, does not recur, and would hide the growth of the broker's other logs.
  void observe(int64_t bytes, int64_t segmentBytes, BalanceTimes times, Instant now);
  // The partition refuses writes, so its size tells nothing. It keeps at least its last rate until it has taken writes
  // for an hour.
  void pause();

  // Net, over the last one to two hours. Unknown until the partition has taken writes for half a round.
  std::optional<int64_t> perDay() const { return perDay_; }

 private:
  struct Sample {
    Instant at;
    int64_t bytes = 0;
  };

  std::optional<Sample> older_, newer_;  // an hour apart
  std::optional<int64_t> perDay_, beforePause_;
};

}  // namespace mq::balance
