#include "monitor/groups/group_view.h"

namespace mq::monitor {

std::map<TopicPartition, const coordinator::MemberStatus*> GroupView::owners() const {
  std::map<TopicPartition, const coordinator::MemberStatus*> owners;
  for (const coordinator::MemberStatus& member : status.members)
    for (const auto& [topic, partitions] : member.assigned)
      for (const int32_t partition : partitions) owners[{topic, partition}] = &member;
  return owners;
}

std::map<TopicPartition, const coordinator::GroupPosition*> GroupView::positions() const {
  std::map<TopicPartition, const coordinator::GroupPosition*> all;
  for (const auto& [topic, positions] : status.offsets)
    for (const coordinator::GroupPosition& position : positions)
      all.try_emplace(all.end(), {topic, position.partition}, &position);
  return all;
}

}  // namespace mq::monitor
