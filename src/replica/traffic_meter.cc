#include "replica/traffic_meter.h"

namespace mq::replica {

void TrafficMeter::appended(const storage::Appended& appended, size_t bytes, std::optional<Instant> received,
                            Instant now) {
  bytesIn_.add(bytes, now);
  if (!appended.duplicate) {
    activity_.bytesIn += bytes;
    activity_.recordsIn += static_cast<uint64_t>(appended.offsets.end - appended.offsets.first);
  }
  if (!received || metrics_ == nullptr) return;
  activity_.queue.add(now - *received);
  metrics_->produceQueue.observe(now - *received);
}

void TrafficMeter::waited(const AppendTiming& timing, bool isReplicated, Instant now) {
  if (metrics_ == nullptr) return;
  const Instant durableAt = timing.durable.value_or(now);
  activity_.sync.add(durableAt - timing.written);
  metrics_->produceSync.observe(durableAt - timing.written);
  if (!isReplicated) return;
  activity_.replication.add(now - durableAt);
  metrics_->produceReplication.observe(now - durableAt);
  if (timing.lastFollower != kNoNode) activity_.follower(timing.lastFollower).add(now - durableAt);
}

}  // namespace mq::replica
