#include "broker/replica_logs.h"

#include <algorithm>

namespace mq::broker {

std::vector<TopicIdPartition> awaitingComparison(const metadata::Image& image, NodeId self) {
  std::vector<TopicIdPartition> ids;
  if (image.leaderlessCount() == 0) return ids;
  for (const auto& [name, topic] : image.topics()) {
    for (int32_t index = 0; index < topic->partitionCount(); ++index) {
      const metadata::Partition& partition = *topic->partition(index);
      if (partition.leader == kNoNode && std::ranges::count(partition.replicas, self) > 0 && !partition.isAway(self))
        ids.push_back({topic->id, index});
    }
  }
  return ids;
}

std::vector<elections::ReplicaLog> describeLogs(replica::Partitions& partitions, const metadata::Image& image,
                                                const std::vector<TopicIdPartition>& ids) {
  std::vector<elections::ReplicaLog> logs;
  if (partitions.isOffline()) return logs;  // the next start may find them whole
  for (const TopicIdPartition& id : ids) {
    const replica::Partition* partition = partitions.find(id);
    if (partition != nullptr && partition->absence() != storage::Absence::none) continue;  // unknown, not damaged
    if (partition ? partition->offlineReason().has_value() : partitions.hasFailedToOpen(id)) {
      logs.push_back({.id = id, .leaderEpoch = image.partition(id)->leaderEpoch});
    } else if (partition && partition->leader() == kNoNode) {
      logs.push_back({.id = id,
                      .leaderEpoch = partition->leaderEpoch(),
                      .lastEpoch = partition->lastEpoch(),
                      .lastEpochStart = partition->lastEpochStart(),
                      .start = partition->localStart(),
                      .highWatermark = partition->highWatermark(),
                      .end = partition->logEnd()});
    }
  }
  return logs;
}

}  // namespace mq::broker
