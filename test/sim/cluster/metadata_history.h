// MetadataHistory: the images that any node has acted on.
//
//   metadata-linear   whoever has applied an entry, in whichever life, has the same image there
//   one-leader        a leader epoch of a partition has one leader
//   replicas-only     the leader is in sync; who is in sync or eligible is a replica
#pragma once
#include <functional>
#include <map>
#include <set>
#include <string>

#include "coordinator/led_partitions.h"
#include "metadata/image.h"
#include "metadata/print.h"

namespace mq::sim {

class MetadataHistory {
 public:
  void published(NodeId node, const metadata::ImageRef& published, const metadata::Delta& delta) {
    const metadata::Image& image = *published;
    known_[node] = published;
    if (advanced && latest_ && image.offset() > latest_->offset()) advanced(*latest_, image);
    if (!latest_ || image.offset() > latest_->offset()) latest_ = published;
    // Of a large one, printing would be most of the run.
    const size_t hash = std::hash<std::string>()(image.partitionCount() < 1000
                                                     ? metadata::print(image)
                                                     : fmt::format("{} {}", image.epoch(), image.partitionCount()));
    if (images_.try_emplace(image.offset(), hash).first->second != hash)
      violation = fmt::format("metadata-linear: there are two images of entry {}", image.offset());
    for (const auto& changed : delta.changed)
      for (int32_t index : changed.partitions) look(*changed.after, index);
  }

  void beganToServe(const metadata::Image& image) {
    for (const auto& [name, topic] : image.topics())
      for (int32_t index = 0; index < topic->partitionCount(); ++index) noteHolders(*topic, index);
  }

  // Who coordinates the group by the latest image that anybody has; kNoNode also while it has not heard of that itself.
  NodeId coordinatorOf(std::string_view group) const {
    auto partitionIn = [&](const metadata::Image& image) -> const metadata::Partition* {
      const metadata::TopicRef topic = image.topic("__consumer_offsets");
      return topic ? topic->partition(coordinator::partitionOf(group, topic->partitionCount())) : nullptr;
    };
    const metadata::Partition* latest = partitionIn(*latest_);
    if (latest == nullptr || !known_.contains(latest->leader)) return kNoNode;
    const metadata::Partition* own = partitionIn(*known_.at(latest->leader));
    return own != nullptr && own->leaderEpoch == latest->leaderEpoch ? latest->leader : kNoNode;
  }

  // The newest image that any node has applied. There is one as soon as a node serves.
  bool isEmpty() const { return !latest_; }
  const metadata::Image& latest() const { return *latest_; }
  // The last entry that the node applied while it served; -1: none.
  int64_t appliedBy(NodeId node) const { return known_.contains(node) ? known_.at(node)->offset() : -1; }
  // Whether a partition that had left this node may have been without a leader, or has listed the node as diverged.
  bool mayHaveHadLastCopy(NodeId node, const std::string& directory) const {
    return lastCopies_.contains({node, directory});
  }

  std::function<void(const metadata::Image& was, const metadata::Image& is)> advanced;  // before latest() changes
  std::string violation;  // empty: none. Not thrown, since a subscriber must not

 private:
  void look(const metadata::Topic& topic, int32_t index) {
    const metadata::Partition& partition = *topic.partition(index);
    if (leaders_.try_emplace({{topic.id, index}, partition.leaderEpoch}, partition.leader).first->second !=
        partition.leader)
      violation = fmt::format("one-leader: {}-{} in epoch {}", topic.name, index, partition.leaderEpoch);
    auto isReplica = [&](NodeId node) { return std::ranges::count(partition.replicas, node) == 1; };
    if (!std::ranges::all_of(partition.isr, isReplica) || !std::ranges::all_of(partition.eligibleLeaders, isReplica) ||
        (partition.leader != kNoNode && std::ranges::count(partition.isr, partition.leader) != 1))
      violation =
          fmt::format("replicas-only: {}-{} in partition epoch {}", topic.name, index, partition.partitionEpoch);
    noteHolders(topic, index);
  }

  // While all nodes start, nobody sees the leader epochs go by.
  void noteHolders(const metadata::Topic& topic, int32_t index) {
    const metadata::Partition& partition = *topic.partition(index);
    Holders& holders = holders_[{topic.id, index}];
    const bool mayHaveLackedLeader =
        partition.leader == kNoNode || partition.leaderEpoch.value() > holders.epoch.value() + 1;
    holders.epoch = std::max(holders.epoch, partition.leaderEpoch);
    holders.nodes.insert(partition.replicas.begin(), partition.replicas.end());
    for (const NodeId node : holders.nodes)
      if (std::ranges::count(partition.replicas, node) == 0 &&
          (mayHaveLackedLeader || std::ranges::count(partition.diverged, node) > 0))
        lastCopies_.emplace(node, fmt::format("{}-{}", topic.name, index));
  }

  struct Holders {
    std::set<NodeId> nodes;  // at any time
    LeaderEpoch epoch{0};    // the latest that was seen
  };

  metadata::ImageRef latest_;
  std::map<NodeId, metadata::ImageRef> known_;
  std::map<int64_t, size_t> images_;
  std::map<std::pair<TopicIdPartition, LeaderEpoch>, NodeId> leaders_;
  std::map<TopicIdPartition, Holders> holders_;
  std::set<std::pair<NodeId, std::string>> lastCopies_;
};

}  // namespace mq::sim
