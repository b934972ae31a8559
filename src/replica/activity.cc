#include "replica/activity.h"

#include <algorithm>

namespace mq::replica {

const Duration StageTime::kSlow = 100ms;

void StageTime::add(Duration time) {
  ++batches;
  slowBatches += time >= kSlow ? 1 : 0;
  total += time;
}

StageTime& StageTime::operator+=(const StageTime& other) {
  batches += other.batches;
  slowBatches += other.slowBatches;
  total += other.total;
  return *this;
}

StageTime& Activity::follower(NodeId node) {
  const auto found = std::ranges::find(followers, node, &std::pair<NodeId, StageTime>::first);
  return found != followers.end() ? found->second : followers.emplace_back(node, StageTime()).second;
}

Activity& Activity::operator+=(const Activity& other) {
  bytesIn += other.bytesIn;
  recordsIn += other.recordsIn;
  bytesOut += other.bytesOut;
  bytesCopied += other.bytesCopied;
  queue += other.queue;
  sync += other.sync;
  replication += other.replication;
  for (const auto& [node, time] : other.followers) follower(node) += time;
  return *this;
}

}  // namespace mq::replica
