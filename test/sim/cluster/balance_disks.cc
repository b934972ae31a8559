#include "balance_disks.h"

#include <fmt/ranges.h>

namespace mq::sim {
namespace {

constexpr uint64_t kSmallDiskBytes = 3'000'000, kLargeDiskBytes = 300'000'000;
constexpr uint64_t kNearFloorBytes = 100'000;  // a broker refuses a batch that might not fit

uint64_t replicaBytesOn(Broker& broker, const std::string& topic) {
  const auto files = broker.node.disk().mount(std::make_shared<bool>(false), 0);
  const std::string folder = fmt::format("/data/{}-0", topic);
  uint64_t bytes = 0;
  if (files->exists(folder))
    for (const DirectoryEntry& entry : files->list(folder)) bytes += entry.name.ends_with(".log") ? entry.size : 0;
  return bytes;
}

}  // namespace

void UnequalDisks::resize(Broker& broker, uint64_t usable) {
  spaces_[broker.id()].usable = usable;
  broker.node.disk().setCapacity(usable + kFloorBytes);
  fleet_.world.tell("the disk of node {} has {} bytes above its floor", broker.id(), usable);
}

void UnequalDisks::draw(Broker& broker) {
  const uint64_t small = fleet_.random.between(kSmallDiskBytes, 2 * kSmallDiskBytes);
  resize(broker, spaces_[broker.id()].drawn = fleet_.random.chance(1, 4) ? kLargeDiskBytes : small);
}

uint64_t UnequalDisks::shrink(Broker& broker, uint64_t percent) {
  const uint64_t logs = logBytesOf(broker);
  spaces_[broker.id()].isShrunk = true;
  resize(broker, broker.node.disk().used() - logs + logs * 100 / percent);
  return spaces_[broker.id()].usable;
}

void UnequalDisks::makeRoom() {
  uint64_t all = 0;
  for (const auto& [name, topic] : fleet_.metadata.latest().topics()) all += largestCopyOf(name);
  for (const auto& broker : fleet_.brokers) {
    if (!spaces_.contains(broker->id())) continue;
    Space& space = spaces_.at(broker->id());
    space.isShrunk = false;
    resize(*broker, std::max(space.drawn, 2 * all + kSmallDiskBytes / 2));
  }
}

uint64_t UnequalDisks::largestCopyOf(const std::string& topic) const {
  uint64_t bytes = 0;
  for (const auto& broker : fleet_.brokers) bytes = std::max(bytes, replicaBytesOn(*broker, topic));
  return bytes;
}

uint64_t UnequalDisks::logBytesOf(Broker& broker) const {
  uint64_t bytes = 0;
  for (const auto& [name, topic] : fleet_.metadata.latest().topics())
    if (std::ranges::count(topic->partition(0)->replicas, broker.id()) > 0) bytes += replicaBytesOn(broker, name);
  return bytes;
}

bool UnequalDisks::wasFullWithin(NodeId node, Duration time) const {
  const std::optional<Instant> at = spaces_.at(node).fullAt;
  return at && fleet_.world.now() - *at <= time;
}

void UnequalDisks::noteMove(const std::string& topic, NodeId from, NodeId to, bool isUrgent) {
  moves_[to].hasRepair |= isUrgent;
  if (moves_[to].left.erase(topic) == 0) moves_[to].arrived.insert(topic);
  if (moves_[from].arrived.erase(topic) == 0) moves_[from].left.insert(topic);
}

// Without the moves, the broker would lack what has arrived, and still hold what has left.
void UnequalDisks::blameMoves(Broker& full) {
  const Moves& moves = moves_[full.id()];
  uint64_t gained = 0, shed = 0;
  for (const std::string& topic : moves.arrived) gained += replicaBytesOn(full, topic);
  for (const std::string& topic : moves.left) shed += largestCopyOf(topic);
  if (!moves.hasRepair && gained > shed + kNearFloorBytes)
    complain_(fmt::format("not-spread: node {} is full, since it has got {} bytes with {}", full.id(), gained,
                          fmt::join(moves.arrived, ", ")));
}

Co<void> UnequalDisks::keepWatching() {
  for (;; co_await fleet_.world.sleep(200ms)) {
    for (const auto& broker : fleet_.brokers) {
      const auto space = spaces_.find(broker->id());
      if (space == spaces_.end() || broker->node.disk().used() + kNearFloorBytes < space->second.usable) continue;
      if (!space->second.isShrunk) {
        fleet_.marks["broker-full"] += !space->second.fullAt;
        blameMoves(*broker);
      }
      space->second.fullAt = fleet_.world.now();
    }
  }
}

}  // namespace mq::sim
