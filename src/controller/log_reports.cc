#include "controller/log_reports.h"

#include <utility>

namespace mq::controller {

void LogReports::add(const metadata::Image& image, const elections::BrokerHeartbeat& heartbeat) {
  for (const elections::ReplicaLog& log : heartbeat.logs) {
    const metadata::Partition* partition = image.partition(log.id);
    if (partition == nullptr || partition->leaderEpoch != log.leaderEpoch) continue;
    hasNew_ |= elections::reportOf(logs_, heartbeat.id, log.id, log.leaderEpoch) == nullptr;
    logs_[heartbeat.id][log.id] = log;
  }
}

bool LogReports::review(const metadata::Image& image, Instant now, int timeoutFactor) {
  if (image.leaderlessCount() > 0 && now >= nextScan_) {
    const Duration dueWithin = kDueWithin * timeoutFactor;
    nextScan_ = now + dueWithin / 10;
    for (auto& [broker, logs] : logs_)
      std::erase_if(logs, [&](const auto& row) { return image.partition(row.first) == nullptr; });
    markOverdue(image, now, dueWithin);
  }
  return std::exchange(hasNew_, false);
}

void LogReports::markOverdue(const metadata::Image& image, Instant now, Duration dueWithin) {
  Awaited before = std::exchange(awaitedSince_, {});
  for (const auto& [name, topic] : image.topics()) {
    for (int32_t index = 0; index < topic->partitionCount(); ++index) {
      const metadata::Partition& partition = *topic->partition(index);
      if (partition.leader != kNoNode) continue;
      const TopicIdPartition id{topic->id, index};
      for (NodeId node : partition.replicas) {
        if (elections::reportOf(logs_, node, id, partition.leaderEpoch) != nullptr ||
            elections::mayLead(image, node) == elections::MayLead::no || partition.isAway(node))
          continue;
        const auto awaited = before.try_emplace({node, id, partition.leaderEpoch}, now).first;
        if (now - awaited->second < dueWithin) {
          awaitedSince_.insert(*awaited);
        } else {
          logs_[node][id] = {.id = id, .leaderEpoch = partition.leaderEpoch, .isOverdue = true};
          hasNew_ = true;
        }
      }
    }
  }
}

}  // namespace mq::controller
