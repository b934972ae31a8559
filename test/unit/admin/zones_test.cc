// Random lives of clusters in racks, on the pure placement and the pure plans.
#include <algorithm>
#include <ranges>

#include <doctest/doctest.h>

#include "../seeds.h"
#include "admin/plans/moves.h"
#include "balance/placement.h"
#include "base/random.h"
#include "quorum/requests.h"

namespace mq::admin {
namespace {

class ZonedCluster {
 public:
  explicit ZonedCluster(uint64_t seed) : random_(seed), racks_(random_.between(1, 4)) {
    for (uint64_t left = random_.between(3, seed % 8 == 0 ? 54 : 9); left > 0; --left) addBroker();
  }

  void step() {
    const int32_t id = std::next(brokers_.begin(), static_cast<int64_t>(random_.below(brokers_.size())))->first;
    switch (random_.below(9)) {
      case 0: brokers_[id].isDrained = brokers_[id].isDrained == false; break;
      case 1: brokers_[id].isOnline = !brokers_[id].isOnline; break;
      case 2: setOnline(brokers_[id].rack, !brokers_[id].isOnline); break;
      case 3: decommission(id); break;
      case 4: balance(); break;
      case 5: addBroker(); break;
      default: createTopic();
    }
  }

  // With every broker back in service, each partition spans the racks, and each topic is even. Plans only reorder
  // replicas for that, so about one seed in 1,500 has a topic with two replicas whose leaders differ by two.
  void recover() {
    for (auto& [id, broker] : brokers_) broker = {.isOnline = true, .isDrained = false, .rack = broker.rack};
    balance();
    const size_t racks = racksOf(brokersThat(&ZonedCluster::isUsable)).size();
    std::map<std::string, Assignment> topics;
    for (const auto& [name, replicas] : assigned_) {
      REQUIRE(racksOf(replicas).size() == std::min(racks, replicas.size()));
      topics[name.topic][name] = replicas;
    }
    for (const auto& [topic, partitions] : topics) {
      auto loads = loadsAfter(partitions, {});
      const auto [least, most] = std::ranges::minmax(
          brokers_ | std::views::transform([&](const auto& broker) { return loads[broker.first].leads; }));
      REQUIRE_MESSAGE(most - least <= 1, topic);
    }
  }

 private:
  using Rack = std::optional<std::string>;

  bool isLive(int32_t id) const { return brokers_.at(id).isOnline; }
  bool isUndrained(int32_t id) const { return brokers_.at(id).isDrained == false; }
  bool isUsable(int32_t id) const { return isLive(id) && isUndrained(id); }
  Replicas brokersThat(bool (ZonedCluster::*is)(int32_t) const) const {
    Replicas ids;
    for (const auto& [id, broker] : brokers_)
      if ((this->*is)(id)) ids.push_back(id);
    return ids;
  }
  std::set<Rack> racksOf(const Replicas& ids) const {
    std::set<Rack> racks;
    for (const int32_t id : ids) racks.insert(brokers_.at(id).rack);
    return racks;
  }

  // The first racks get more brokers than the last.
  void addBroker() {
    const uint64_t rack = std::min(random_.below(racks_), random_.below(racks_ + 2));
    if (brokers_.size() < 60) brokers_[++lastId_] = {true, false, std::to_string(rack)};
  }
  void setOnline(const Rack& rack, bool isOnline) {
    for (auto& [id, broker] : brokers_)
      if (broker.rack == rack) broker.isOnline = isOnline;
  }

  ClusterLayout layout() const {
    ClusterLayout layout{.brokers = brokers_};
    for (const int32_t id : brokersThat(&ZonedCluster::isLive)) layout.alive[id] = brokers_.at(id).rack;
    for (const auto& [name, replicas] : assigned_) layout.add(name, {.replicas = replicas}, {});
    return layout;
  }

  void createTopic() {
    const size_t factor = random_.between(1, 4), minInSync = random_.between(1, factor);
    auto loads = loadsAfter(assigned_, {});
    std::vector<balance::Placement::Broker> row;
    row.reserve(brokers_.size());
    for (const auto& [id, broker] : brokers_)
      row.push_back({NodeId(id), broker.rack, loads[id].leads, loads[id].holds, !isUndrained(id), !isLive(id)});
    const auto placed = balance::Placement(row, INT32_MAX)
                            .place(static_cast<int32_t>(random_.between(1, random_.chance(1, 3) ? 3 : 70)),
                                   static_cast<int32_t>(factor), minInSync);
    REQUIRE(placed.has_value() == (factor <= brokers_.size() && !brokersThat(&ZonedCluster::isLive).empty()));
    if (!placed) return;
    const std::string topic = fmt::format("t{}", assigned_.size());
    for (int32_t index = 0; const std::vector<NodeId>& nodes : *placed) {
      Replicas& replicas = assigned_[{topic, index++}];
      std::ranges::transform(nodes, std::back_inserter(replicas), [](NodeId node) { return node.value(); });
      checkNewPartition(replicas, minInSync);
    }
  }

  void checkNewPartition(const Replicas& replicas, size_t minInSync) const {
    const auto live = static_cast<size_t>(std::ranges::count_if(replicas, [&](int32_t id) { return isLive(id); }));
    REQUIRE(isLive(replicas.front()));
    REQUIRE(live >= std::min(minInSync, brokersThat(&ZonedCluster::isLive).size()));
    const Replicas usable = brokersThat(&ZonedCluster::isUsable), undrained = brokersThat(&ZonedCluster::isUndrained);
    if (usable.size() < minInSync || undrained.size() < replicas.size()) return;
    REQUIRE(std::ranges::all_of(replicas, [&](int32_t id) { return isUndrained(id); }));
    const size_t reachable = racksOf(usable).size() + replicas.size() - minInSync;
    REQUIRE(racksOf(replicas).size() == std::min({replicas.size(), racksOf(undrained).size(), reachable}));
  }

  // Returns whether a partition has lost a rack.
  bool carryOut(const Assignment& plan) {
    const bool hasWarned = racksLostBy(layout(), plan).has_value();
    bool isNarrower = false;
    for (const auto& [name, replicas] : plan) {
      Replicas& now = assigned_.at(name);
      REQUIRE(std::set(replicas.begin(), replicas.end()).size() == now.size());
      for (const int32_t id : replicas) REQUIRE((isUsable(id) || std::ranges::count(now, id) > 0));
      if (const auto racks = racksOf(replicas); racks.size() < racksOf(now).size()) {
        isNarrower = true;
        REQUIRE(std::ranges::includes(racks, racksOf(brokersThat(&ZonedCluster::isUsable))));
      }
      now = replicas;
    }
    REQUIRE(hasWarned == isNarrower);
    return isNarrower;
  }

  // The emptied broker stays registered for a while, as it does until its process has stopped.
  void decommission(int32_t id) {
    const auto plan = planDecommission(layout(), {}, id, false);
    if (!plan || brokers_.size() == 1) return;
    brokers_[id].isDrained = true;
    carryOut(plan->changes);
    REQUIRE_FALSE(loadsAfter(assigned_, {}).contains(id));
    if (plan->step == Decommission::Step::unregister) brokers_.erase(id);
  }

  void balance() {
    const auto plan = random_.chance(1, 2) ? planBalance(layout()) : proposeMoves(layout(), {});
    REQUIRE(plan);
    REQUIRE_FALSE(carryOut(*plan));
    REQUIRE(planBalance(layout())->empty());
    const std::set<Rack> usable = racksOf(brokersThat(&ZonedCluster::isUsable));
    for (const auto& [name, replicas] : assigned_)
      if (const auto racks = racksOf(replicas); racks.size() < replicas.size())
        REQUIRE(std::ranges::includes(racks, usable));
  }

  Prng random_;
  uint64_t racks_;
  int32_t lastId_ = 0;
  std::map<int32_t, ClusterLayout::Broker> brokers_;
  Assignment assigned_;
};

}  // namespace

TEST_CASE("Zones: placement and plans keep the racks, spare drained brokers, and even each topic") {
  for (uint64_t seed = 0; seed < seedsToRun(100); ++seed) {
    CAPTURE(seed);
    ZonedCluster cluster(seed);
    for (int step = 0; step < 25; ++step) cluster.step();
    cluster.recover();
  }
}

}  // namespace mq::admin
