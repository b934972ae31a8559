#include "admin/group_partitions.h"

#include <algorithm>
#include <numeric>

#include "coordinator/group_status.h"

namespace mq::admin {

PartitionsByTopic partitionsOfGroup(PartitionsByTopic named, std::string_view protocolType,
                                    const std::function<int32_t(const std::string&)>& countOf) {
  for (auto& [topic, partitions] : named) {
    const int32_t count = coordinator::readsWholeTopics(protocolType) ? countOf(topic) : 0;
    // The count may come from a broker whose metadata lags, so the named partitions beyond it stay.
    std::erase_if(partitions, [count](int32_t partition) { return partition < count; });
    std::ranges::sort(partitions);
    partitions.erase(std::ranges::unique(partitions).begin(), partitions.end());
    partitions.insert(partitions.begin(), static_cast<size_t>(count), 0);
    std::iota(partitions.begin(), partitions.begin() + count, 0);
  }
  std::erase_if(named, [](const auto& topic) { return topic.second.empty(); });
  return named;
}

std::vector<TopicPartition> partitionsToReset(const PartitionsByTopic& partitions, const GroupToReset& group,
                                              const OffsetPoint& point) {
  std::vector<TopicPartition> chosen;
  for (const auto& [topic, numbers] : partitions)
    for (const int32_t number : numbers)
      if (point.kind != OffsetPoint::Kind::stored || group.committed.contains({topic, number}))
        chosen.push_back({topic, number});
  return chosen;
}

}  // namespace mq::admin
