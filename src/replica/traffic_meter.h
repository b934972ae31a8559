// TrafficMeter: counts the traffic of one replica and the waits of its producers, as rates, as Activity and as metrics.
#pragma once
#include "metrics/registry.h"
#include "replica/activity.h"
#include "replica/append.h"
#include "replica/rate.h"
#include "storage/log.h"

namespace mq::replica {

class TrafficMeter {
 public:
  void setMetrics(metrics::ShardMetrics* metrics) { metrics_ = metrics; }  // while null, no waits are counted

  void appended(const storage::Appended& appended, size_t bytes, std::optional<Instant> received, Instant now);
  // A wait that has timed out counts too, against the stage in which it was.
  void waited(const AppendTiming& timing, bool isReplicated, Instant now);
  void copied(uint64_t bytes) { activity_.bytesCopied += bytes; }
  void sent(uint64_t bytes, Instant now) {
    bytesOut_.add(bytes, now);
    activity_.bytesOut += bytes;
  }
  void sentFromTier(uint64_t bytes, Instant now) { bytesOut_.add(bytes, now); }

  const Rate& bytesIn() const { return bytesIn_; }
  const Rate& bytesOut() const { return bytesOut_; }
  Activity takeActivity() { return std::exchange(activity_, {}); }
  bool isIdle(Instant now) const {
    return activity_.isEmpty() && bytesIn_.perSecond(now) + bytesOut_.perSecond(now) == 0;
  }

 private:
  Rate bytesIn_, bytesOut_;
  Activity activity_;
  metrics::ShardMetrics* metrics_ = nullptr;
};

}  // namespace mq::replica
