#include "elections/hand_overs.h"

#include <algorithm>

#include "elections/elections.h"

namespace mq::elections {
namespace {

bool needsHandOver(const metadata::Partition& present, NodeId successor) {
  return present.leader != kNoNode && successor != kNoNode && successor != present.leader;
}

}  // namespace

Result<void> checkHandOver(const std::set<HandOver>* prepared, const TopicIdPartition& id,
                           const metadata::Partition& present, NodeId successor) {
  if (prepared == nullptr || !needsHandOver(present, successor) ||
      prepared->contains({id, present.leaderEpoch, successor}))
    return {};
  return failure(
      Error::requestTimedOut,
      "The leader has not changed, because broker {} has not copied all acknowledged records yet. Try again.",
      successor);
}

std::map<NodeId, std::vector<HandOver>> handOversOf(const metadata::Image& image,
                                                    const std::vector<metadata::Record>& records) {
  std::map<NodeId, std::vector<HandOver>> byLeader;
  for (const metadata::Record& record : records) {
    const auto* changed = std::get_if<metadata::PartitionsRecord>(&record);
    if (changed == nullptr) continue;
    int32_t index = changed->first;
    for (const auto& next : changed->partitions) {
      const TopicIdPartition id{changed->topicId, index++};
      const metadata::Partition* present = image.partition(id);
      const NodeId successor(next.leader);
      if (present != nullptr && needsHandOver(*present, successor))
        byLeader[present->leader].push_back({id, present->leaderEpoch, successor});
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
      for (const NodeId node : candidatesOf(partition))
        if (node != broker && mayLead(image, node) != MayLead::no)
          handOvers.push_back({{topic->id, index}, partition.leaderEpoch, node});
    }
  }
  return handOvers;
}

bool isStopPrepared(const metadata::Image& image, NodeId broker, const std::vector<HandOver>& prepared) {
  const std::set<HandOver> known(prepared.begin(), prepared.end());
  return std::ranges::all_of(handOversAtStop(image, broker),
                             [&](const HandOver& each) { return known.contains(each); });
}

}  // namespace mq::elections
