#include "controller/hand_overs.h"

#include "controller/elections.h"

namespace mq::controller {

std::map<NodeId, std::vector<HandOver>> unpreparedHandOvers(const metadata::Image& image,
                                                            const std::vector<metadata::Record>& records,
                                                            const std::set<HandOver>& prepared) {
  std::map<NodeId, std::vector<HandOver>> byLeader;
  for (const metadata::Record& record : records) {
    const auto* changed = std::get_if<metadata::PartitionsRecord>(&record);
    if (changed == nullptr) continue;
    int32_t index = changed->first;
    for (const auto& next : changed->partitions) {
      const TopicIdPartition id{changed->topicId, index++};
      const metadata::Partition* present = image.partition(id);
      const NodeId successor(next.leader);
      if (present == nullptr || present->leader == kNoNode || successor == kNoNode || successor == present->leader)
        continue;
      const HandOver handOver{id, present->leaderEpoch, successor};
      if (!prepared.contains(handOver)) byLeader[present->leader].push_back(handOver);
    }
  }
  return byLeader;
}

std::vector<HandOver> handOversAtStop(const metadata::Image& image, NodeId broker) {
  std::vector<HandOver> handOvers;
  for (const auto& [name, topic] : image.topics()) {
    for (int32_t index = 0; index < topic->partitionCount(); ++index) {
      const metadata::Partition& partition = *topic->partition(index);
      if (partition.leader != broker) continue;
      for (const NodeId node : Elections::candidatesOf(partition))
        if (node != broker && mayLead(image, node) != MayLead::no)
          handOvers.push_back({{topic->id, index}, partition.leaderEpoch, node});
    }
  }
  return handOvers;
}

}  // namespace mq::controller
