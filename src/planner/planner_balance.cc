// Decisions about leaders that nobody asks for: away from hot brokers, and back to the preferred replica where that
// makes nobody hot. One limit holds for both ways, so the one never undoes the other.
#include <algorithm>

#include "elections/elections.h"
#include "planner/impaired_replicas.h"
#include "planner/planner.h"

namespace mq::planner {
namespace {

using metadata::Partition;

constexpr size_t kMovesMax = 1000;  // at once; each partition is without a leader for a moment
constexpr size_t kReturnsMax = 200;
constexpr double kHotAboveMean = 1.5;

class Balance {
 public:
  Balance(const Now& now, const Loads& loads, int64_t hotFrom) : now_(now), image_(now.image) {
    const metadata::Image& image = now.image;
    double sum = 0;
    for (const auto& [node, broker] : image.brokers()) {
      if (elections::mayLead(image, *broker) != elections::MayLead::yes) continue;
      const elections::BrokerLoad load = loads.contains(node) ? loads.at(node) : elections::BrokerLoad();
      sum += brokers_[node] = static_cast<double>(load.bytesPerSecond);
      for (const auto& hot : load.hottest) {
        const Partition* partition = image.partition(hot.id);
        if (partition && partition->leader == node) rates_[hot.id] = static_cast<double>(hot.bytesPerSecond);
      }
    }
    const double mean = brokers_.empty() ? 0 : sum / static_cast<double>(brokers_.size());
    limit_ = std::max(static_cast<double>(hotFrom), kHotAboveMean * mean);
  }

  void relieveHot() {
    std::vector<std::pair<TopicIdPartition, double>> hottest(rates_.begin(), rates_.end());
    std::ranges::sort(hottest, std::greater(), [](const auto& hot) { return hot.second; });
    for (const auto& [id, rate] : hottest) {
      const Partition& partition = *image_.partition(id);
      NodeId coolest = partition.leader;
      for (NodeId node : partition.isr)
        if (brokers_.contains(node) && brokers_.at(node) < brokers_.at(coolest)) coolest = node;
      if (brokers_.at(partition.leader) > limit_) tryMove(id, partition, coolest);
    }
  }

  void returnLeader(const TopicIdPartition& id) {
    if (const Partition* partition = image_.partition(id)) tryMove(id, *partition, partition->replicas.front());
  }
  size_t moves() const { return moves_.size(); }

  std::vector<metadata::Record> records() {
    if (moves_.empty()) return {};
    elections::PartitionChanges changes;
    for (const auto& [name, topic] : image_.topics()) {
      for (int32_t i = 0; i < topic->partitionCount(); ++i) {
        const Partition& partition = *topic->partition(i);
        auto move = moves_.find({topic->id, i});
        if (move == moves_.end()) continue;
        Partition next = partition;
        elections::Elections::setLeader(next, move->second);
        changes.add(*topic, i, std::move(next));
      }
    }
    return std::move(changes).take();
  }

 private:
  void tryMove(const TopicIdPartition& id, const Partition& partition, NodeId to) {
    if (partition.leader == to || partition.leader == kNoNode || !partition.adding.empty()) return;
    if (partition.unverified.contains(to) || !isUnimpaired(now_, to, id)) return;
    if (!brokers_.contains(to) || std::ranges::count(partition.isr, to) == 0 || moves_.size() >= kMovesMax) return;
    if (!elections::checkHandOver(now_.prepared, id, partition, to)) return;
    const double rate = rates_.contains(id) ? rates_.at(id) : 0;
    if (brokers_.at(to) + rate > limit_ || !moves_.emplace(id, to).second) return;
    brokers_.at(to) += rate;
    if (rate != 0) brokers_.at(partition.leader) -= rate;
  }

  const Now& now_;
  const metadata::Image& image_;
  std::map<NodeId, double> brokers_;  // that may lead: bytes per second after the moves so far
  std::map<TopicIdPartition, double> rates_;
  double limit_ = 0;
  std::map<TopicIdPartition, NodeId> moves_;
};

}  // namespace

Plan<std::monostate> Planner::balance(Now now, const Loads& loads, bool returnsLeaders) const {
  if (now.space != Space::plenty) return {};
  Balance balance(now, loads, effective(now.image).settings().leaderHotBytesPerSecond);
  balance.relieveHot();
  for (const auto& [name, topic] : now.image.topics())
    for (int32_t i = 0; returnsLeaders && i < topic->partitionCount(); ++i) balance.returnLeader({topic->id, i});
  return {{}, balance.records()};
}

Plan<std::monostate> Planner::returnLeaders(Now now, const Loads& loads, const std::set<TopicIdPartition>& due) const {
  if (now.space != Space::plenty) return {};
  Balance balance(now, loads, effective(now.image).settings().leaderHotBytesPerSecond);
  for (auto id = due.begin(); id != due.end() && balance.moves() < kReturnsMax; ++id) balance.returnLeader(*id);
  return {{}, balance.records()};
}

}  // namespace mq::planner
