#include "elections/returning_leaders.h"

#include <algorithm>
#include <array>

#include "elections/elections.h"

namespace mq::elections {
namespace {

constexpr std::array<Duration, 6> kSteadyAfter = {5s, 5s, 15s, 45s, 135s, 300s};  // by the number of drop-outs
constexpr Duration kDropOutsForgottenAfter = 10min;

}  // namespace

void ReturningLeaders::observe(const metadata::Image& image, Instant now) {
  if (std::exchange(observedOffset_, image.offset()) == image.offset()) return;
  std::erase_if(watched_, [&](const auto& entry) {
    const auto& [id, was] = entry;
    const metadata::Partition* partition = image.partition(id);
    return partition == nullptr || partition->replicas.front() != was.node ||
           (was.leads && was.inSyncSince && now - *was.inSyncSince >= kDropOutsForgottenAfter);
  });
  for (const auto& [name, topic] : image.topics()) {
    for (int32_t index = 0; index < topic->partitionCount(); ++index) {
      const metadata::Partition& partition = *topic->partition(index);
      const NodeId node = partition.replicas.front();
      if (partition.leader == node && !watched_.contains({topic->id, index})) continue;
      const metadata::Broker* broker = image.broker(node);
      if (broker == nullptr) continue;
      Preferred& preferred =
          watched_.try_emplace({topic->id, index}, Preferred{node, broker->epoch, now}).first->second;
      const bool hasRestarted = std::exchange(preferred.brokerEpoch, broker->epoch) != broker->epoch;
      const bool isInSync =
          broker->mayHold() && std::ranges::count(partition.isr, node) > 0 && !partition.unverified.contains(node);
      if ((!isInSync || hasRestarted) && std::exchange(preferred.inSyncSince, std::nullopt)) ++preferred.dropOuts;
      const bool hasLed = std::exchange(preferred.leads, partition.leader == node);
      if (isInSync && (!preferred.inSyncSince || (hasLed && !preferred.leads))) preferred.inSyncSince = now;
    }
  }
}

std::set<TopicIdPartition> ReturningLeaders::due(Instant now) const {
  std::set<TopicIdPartition> ids;
  for (const auto& [id, preferred] : watched_) {
    const Duration wait = kSteadyAfter[std::min<size_t>(preferred.dropOuts, kSteadyAfter.size() - 1)];
    if (!preferred.leads && preferred.inSyncSince && now - *preferred.inSyncSince >= wait) ids.insert(ids.end(), id);
  }
  return ids;
}

}  // namespace mq::elections
