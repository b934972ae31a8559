#include "balance/replica_layout.h"

#include <array>
#include <tuple>

namespace mq::balance {

ReplicaLayout::ReplicaLayout(const Racks& open, const Racks& others, const Assignment& present, const Sizes& sizes,
                             const std::set<TopicPartition>* chosen)
    : highPercent_(sizes.highPercent) {
  std::map<std::optional<std::string>, int32_t> racks;
  for (const Racks* known : {&open, &others})
    for (const auto& [id, rack] : *known) brokers_[id].rack = racks.emplace(rack, racks.size()).first->second;
  for (const auto& [id, rack] : open) open_.push_back(id);
  // The replicas of partitions that the caller does not know stay in the broker's bytes.
  std::map<TopicPartition, int64_t> largest;
  for (const auto& [id, space] : sizes.brokers) {
    Broker& broker = brokers_[id];
    broker.space = &space;
    broker.bytes = space.logBytes;
    for (const auto& [name, bytes] : space.replicas) {
      if (!present.contains(name)) continue;
      broker.bytes -= bytes;
      int64_t& size = largest[name];
      size = std::max(size, bytes);
    }
  }
  chosen_.reserve(present.size());
  const std::string* topic = nullptr;
  for (const auto& [name, replicas] : present) {
    if (topic == nullptr || *topic != name.topic) ++topics_;
    topic = &name.topic;
    const auto size = largest.find(name);
    const Partition partition{name, topics_ - 1, replicas, replicas, size == largest.end() ? 0 : size->second};
    count(partition, 1);
    if (chosen != nullptr && !chosen->contains(name)) continue;
    enqueue(chosen_.emplace_back(partition));
  }
}

bool ReplicaLayout::isOpen(int32_t node) const { return std::ranges::binary_search(open_, node); }

const ReplicaLayout::Share& ReplicaLayout::shareOf(int32_t node, size_t topic) const {
  const auto& shares = brokers_.at(node).topics;
  const auto found = shares.find(topic);
  return found == shares.end() ? noShare_ : found->second;
}

// A broker that is not registered has no known rack; it is taken for one of its own.
int32_t ReplicaLayout::rackOf(int32_t node) const { return brokers_.at(node).rack.value_or(-1 - node); }

int64_t ReplicaLayout::inRackOf(int32_t node, const Replicas& replicas) const {
  return std::ranges::count(replicas, rackOf(node), [&](int32_t other) { return rackOf(other); });
}

bool ReplicaLayout::keepsRacks(const Partition& partition, Replacement move) const {
  return rackOf(move.from) == rackOf(move.to) ||
         inRackOf(move.to, partition.next) < inRackOf(move.from, partition.next);
}

bool ReplicaLayout::isAbove(int32_t node, int32_t percent, int64_t moreBytes) const {
  const Broker& broker = brokers_.at(node);
  return broker.space != nullptr && broker.bytes + moreBytes > broker.capacity() / 100 * percent;
}

bool ReplicaLayout::hasRoom(int32_t node, const Partition& partition, int32_t percent) const {
  const Sizes::Broker* space = brokers_.at(node).space;
  if (space == nullptr) return true;
  const bool fitsOnDisk = partition.bytes < space->diskFreeBytes || hasBroker(partition.present, node);
  return fitsOnDisk && !isAbove(node, percent, partition.bytes);
}

std::optional<int32_t> ReplicaLayout::best(const Partition& partition, const Replicas& beside, int32_t percent,
                                           const BrokerFilter& accepts) const {
  std::optional<int32_t> best;
  std::tuple<int64_t, int64_t, int64_t> rankOfBest;
  for (const int32_t node : open_) {
    if (hasBroker(beside, node) || !hasRoom(node, partition, percent) || (accepts && !accepts(node))) continue;
    const std::tuple rank(inRackOf(node, beside), shareOf(node, partition.topic).holds, brokers_.at(node).weight());
    if (best && rank >= rankOfBest) continue;
    best = node;
    rankOfBest = rank;
  }
  return best;
}

std::optional<ReplicaLayout::Replacement> ReplicaLayout::lessCrowded(const Partition& partition,
                                                                     const BrokerFilter& accepts) const {
  const Replicas& now = partition.next;
  const auto crowded = std::ranges::max_element(now, {}, [&](int32_t node) {
    return std::tuple(inRackOf(node, now), !isOpen(node), shareOf(node, partition.topic).holds,
                      brokers_.at(node).weight());
  });
  if (crowded == now.end() || inRackOf(*crowded, now) == 1) return std::nullopt;
  Replicas others = now;
  std::erase(others, *crowded);
  const std::optional<int32_t> better = best(partition, others, lowMark(), accepts);
  if (!better || inRackOf(*better, others) >= inRackOf(*crowded, others)) return std::nullopt;
  return Replacement{*crowded, *better};
}

std::optional<int32_t> ReplicaLayout::relief(const Partition& partition, int32_t from,
                                             const BrokerFilter& accepts) const {
  Replicas others = partition.next;
  std::erase(others, from);
  return best(partition, others, lowMark(),
              [&](int32_t to) { return to != from && keepsRacks(partition, {from, to}) && (!accepts || accepts(to)); });
}

Replicas ReplicaLayout::fullBrokers() const {
  Replicas full;
  for (const auto& [id, broker] : brokers_)
    if (isAbove(id, highMark())) full.push_back(id);
  std::ranges::stable_sort(full, std::greater(), [&](int32_t node) {
    const Broker& broker = brokers_.at(node);
    return static_cast<double>(broker.bytes) / static_cast<double>(broker.capacity() + 1);
  });
  return full;
}

std::vector<ReplicaLayout::Partition*> ReplicaLayout::largestOn(int32_t node) const {
  std::vector<Partition*> held;
  for (const auto& [topic, share] : brokers_.at(node).topics)
    for (const auto& [key, partition] : share.chosen)
      if (partition->bytes > 0) held.push_back(partition);
  std::ranges::stable_sort(held, std::greater(), &Partition::bytes);
  return held;
}

void ReplicaLayout::count(const Partition& partition, int64_t by) {
  for (const int32_t node : partition.next) {
    Broker& broker = brokers_[node];
    broker.bytes += by * partition.bytes;
    for (PlannedLoad* load : std::array<PlannedLoad*, 2>{&broker, &broker.topics[partition.topic]}) {
      load->holds += by;
      if (node == partition.next.front()) load->leads += by;
    }
  }
}

// A new replica is the first to move again, which copies nothing more. The partition's old ones are the last, so that
// new brokers do not share all their partitions with each other.
int64_t ReplicaLayout::keyOf(const Partition& partition, int32_t node) {
  return hasBroker(partition.present, node) ? partition.turn : -partition.turn;
}

void ReplicaLayout::enqueue(Partition& partition) {
  partition.turn = ++turns_;
  for (const int32_t node : partition.next) {
    auto& chosen = brokers_[node].topics[partition.topic].chosen;
    chosen.emplace_hint(chosen.end(), keyOf(partition, node), &partition);
  }
}

void ReplicaLayout::set(Partition& partition, Replicas replicas) {
  const bool changesBrokers = !std::ranges::is_permutation(replicas, partition.next);
  if (changesBrokers)
    for (const int32_t node : partition.next)
      brokers_[node].topics[partition.topic].chosen.erase(keyOf(partition, node));
  count(partition, -1);
  partition.next = std::move(replicas);
  count(partition, 1);
  if (changesBrokers) enqueue(partition);
}

void ReplicaLayout::replace(Partition& partition, Replacement move) {
  Replicas replicas = partition.next;
  std::ranges::replace(replicas, move.from, move.to);
  set(partition, std::move(replicas));
}

}  // namespace mq::balance
