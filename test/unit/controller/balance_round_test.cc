// The balancer's rounds on random clusters with unequal disks and moves in flight, and on the cases of its guards.
#include "balance/balance_round.h"

#include <numeric>
#include <ranges>

#include <doctest/doctest.h>

#include "balance/partition_growth.h"
#include "balance/reassign_plan.h"
#include "base/random.h"
#include "elections/elections.h"

namespace mq::balance {
using namespace elections;
namespace {

using metadata::MoveGoal;
constexpr int64_t kGB = 1'000'000'000;

class BalancedCluster {
 public:
  RoundInput input;
  std::map<int32_t, int64_t> capacities;
  std::map<TopicPartition, int64_t> sizes;

  void addBroker(int32_t id, int64_t capacity, std::optional<std::string> rack = std::nullopt) {
    input.brokers[id] = {.rack = std::move(rack), .delay = 30s};
    capacities[id] = capacity;
  }
  RoundInput::Partition& add(const std::string& topic, const Replicas& replicas, int64_t bytes) {
    const TopicPartition name{topic, static_cast<int32_t>(sizes.size())};
    sizes[name] = bytes;
    return input.partitions[name] = {.replicas = replicas,
                                     .inSync = replicas,
                                     .leader = replicas.front(),
                                     .minInSync = replicas.size() > 2 ? size_t{2} : 1};
  }
  void kill(int32_t id) {
    input.brokers[id].isDown = true;
    input.brokers[id].downFor = 30s;
    for (auto& [name, partition] : input.partitions) {
      std::erase(partition.inSync, id);
      partition.leader = partition.inSync.empty() ? -1 : partition.inSync.front();
    }
  }
  static void beginMove(RoundInput::Partition& partition, MoveGoal goal, int32_t from, int32_t to) {
    std::ranges::replace(partition.replicas, from, to);
    partition.isMoving = true;
    partition.goal = goal;
    partition.leaving = {from};
    partition.from = from;
    partition.to = to;
  }
  static void endMove(RoundInput::Partition& partition) {
    std::ranges::replace(partition.inSync, partition.from, partition.to);
    if (!hasBroker(partition.inSync, partition.to)) partition.inSync.push_back(partition.to);
    partition.leader = partition.inSync.front();
    partition.isMoving = false;
    partition.leaving.clear();
    partition.goal = MoveGoal::none;
  }

  void measure() {
    input.sizes.brokers.clear();
    for (const auto& [id, broker] : input.brokers)
      if (!broker.isDown) input.sizes.brokers[id].freeBytes = capacities.at(id);
    for (const auto& [name, partition] : input.partitions) {
      for (const int32_t node : partition.inSync) {
        Sizes::Broker& space = input.sizes.brokers.at(node);
        space.replicas[name] = sizes.at(name);
        space.logBytes += sizes.at(name);
        space.freeBytes -= sizes.at(name);
      }
    }
    for (auto& [id, space] : input.sizes.brokers) space.diskFreeBytes = space.freeBytes;
  }
  RoundPlan plan() {
    measure();
    return planRound(input);
  }

  // Carries out the moves of one round, and returns their number.
  size_t completeRound() {
    const RoundPlan planned = plan();
    for (const RoundPlan::Change& change : planned.changes) {
      RoundInput::Partition& partition = input.partitions.at(change.move.partition);
      partition.replicas = partition.inSync = change.replicas;
      partition.leader = change.replicas.front();
    }
    return planned.changes.size();
  }

  int64_t bytesOn(int32_t node) const {
    int64_t bytes = 0;
    for (const auto& [name, partition] : input.partitions)
      bytes += hasBroker(partition.replicas, node) ? sizes.at(name) : 0;
    return bytes;
  }
  std::tuple<int64_t, int64_t, int64_t, double> disorder() const {
    int64_t lost = 0, excess = 0, pairs = 0;
    std::map<int32_t, double> weights;
    for (const auto& [name, partition] : input.partitions) {
      for (const int32_t node : partition.replicas) {
        lost += input.brokers.at(node).isDown;
        weights[node] += static_cast<double>(sizes.at(name) + kReplicaWeight);
        pairs += std::ranges::count(partition.replicas, input.brokers.at(node).rack,
                                    [&](int32_t other) { return input.brokers.at(other).rack; });
      }
    }
    double squares = 0;
    for (const auto& [node, weight] : weights) {
      squares += weight * weight;
      if (!input.brokers.at(node).isDown)
        excess += std::max<int64_t>(bytesOn(node) - capacities.at(node) / 100 * 80, 0);
    }
    return {lost, excess, pairs, squares};
  }
};

BalancedCluster randomCluster(Prng& random) {
  BalancedCluster cluster;
  const auto brokers = static_cast<int32_t>(random.between(4, 12));
  const uint64_t racks = random.below(5);
  for (int32_t id = 1; id <= brokers; ++id)
    cluster.addBroker(id, static_cast<int64_t>(random.between(2, 10)) * 100 * kGB,
                      racks > 0 ? std::optional(std::to_string(id % racks)) : std::nullopt);
  for (uint64_t left = random.between(5, 120); left > 0; --left) {
    const auto bytes = static_cast<int64_t>(random.below(random.chance(1, 8) ? 90'000 : 9000)) * 1'000'000;
    Replicas replicas;
    for (uint64_t tries = random.between(1, 4); tries > 0; --tries) {
      const auto node = static_cast<int32_t>(random.between(1, random.chance(1, 2) ? 3 : brokers - 1));
      if (!hasBroker(replicas, node) && cluster.bytesOn(node) + bytes < cluster.capacities[node])
        replicas.push_back(node);
    }
    if (!replicas.empty()) cluster.add(fmt::format("t{}", left % 5), replicas, bytes);
  }
  if (random.chance(1, 2)) cluster.kill(static_cast<int32_t>(random.between(1, brokers)));
  cluster.input.brokers[static_cast<int32_t>(random.between(1, brokers))].isSpared = random.chance(1, 3);
  return cluster;
}

BalancedCluster fourBrokers() {
  BalancedCluster cluster;
  for (int32_t id = 1; id <= 4; ++id) cluster.addBroker(id, 100 * kGB);
  return cluster;
}

bool hasBlocked(const RoundPlan& plan, std::string_view text) {
  return std::ranges::any_of(plan.notes, [&](const auto& note) { return note.isBlocked && note.text.contains(text); });
}

}  // namespace

TEST_CASE("balance round: each move lowers the disorder, keeps the room and the pace, and the moves end") {
  std::map<MoveGoal, int> moves;
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    CAPTURE(seed);
    Prng random(seed);
    BalancedCluster cluster = randomCluster(random);
    for (int rounds = 0;; ++rounds) {
      REQUIRE(rounds < 1000);
      const RoundPlan plan = cluster.plan();
      if (plan.running.empty()) break;
      for (const RoundPlan::Change& change : plan.changes) {
        const int32_t from = change.move.from.value(), to = change.move.to.value();
        RoundInput::Partition& partition = cluster.input.partitions.at(change.move.partition);
        REQUIRE((!partition.isMoving && partition.leader >= 0 && partition.replicas.size() > 1));
        REQUIRE((!cluster.input.brokers.at(to).isDown && !cluster.input.brokers.at(to).isSpared));
        const auto before = cluster.disorder();
        BalancedCluster::beginMove(partition, change.move.goal, from, to);
        REQUIRE(partition.replicas == change.replicas);
        REQUIRE((cluster.disorder() < before));  // doctest cannot take apart < of tuples with GCC 14's library
        if (change.move.goal != MoveGoal::repair) REQUIRE(std::get<2>(cluster.disorder()) <= std::get<2>(before));
        REQUIRE(cluster.bytesOn(to) <= cluster.capacities[to] / 100 * (change.move.goal == MoveGoal::repair ? 80 : 70));
        ++moves[change.move.goal];
      }
      std::map<std::pair<NodeId, bool>, std::vector<int64_t>> incoming;
      for (const BalanceStatus::Move& move : plan.running)
        incoming[{move.to, move.goal == MoveGoal::repair}].push_back(move.bytes);
      for (const auto& [key, sizes] : incoming) {
        REQUIRE(sizes.size() <= 20);
        REQUIRE((sizes.size() == 1 || std::accumulate(sizes.begin(), sizes.end(), int64_t{0}) <= int64_t{10} << 30));
      }
      for (auto& [name, partition] : cluster.input.partitions)
        if (partition.isMoving && random.chance(1, 2)) BalancedCluster::endMove(partition);
    }
  }
  for (const MoveGoal goal : {MoveGoal::repair, MoveGoal::disk, MoveGoal::racks, MoveGoal::spread})
    CHECK(moves[goal] > 20);
}

TEST_CASE("balance round: many small replicas take few rounds to repair or to spread") {
  BalancedCluster cluster = fourBrokers();
  for (int32_t count = 0; count < 2000; ++count)
    cluster.add(fmt::format("t{}", count / 20), {1 + count % 4, 1 + (count + 1) % 4, 1 + (count + 2) % 4}, 1000);
  SUBCASE("a dead broker") { cluster.kill(4); }
  SUBCASE("a new broker") { cluster.addBroker(5, 100 * kGB); }
  SUBCASE("four new brokers") {
    for (int32_t id = 5; id <= 8; ++id) cluster.addBroker(id, 100 * kGB);
  }
  int rounds = 0;
  while (cluster.completeRound() > 0) ++rounds;
  CHECK(rounds >= 2);
  CHECK(rounds <= 12);
}

TEST_CASE("balance round: new brokers take their share of each topic's leaders, and few replicas move twice") {
  constexpr int32_t kPartitions = 60;
  for (const auto& [before, after] : {std::pair(2, 3), {3, 4}, {3, 5}, {3, 6}, {4, 5}, {6, 10}}) {
    for (uint64_t seed = 1; seed <= 10; ++seed) {
      INFO(fmt::format("from {} to {} brokers, seed {}", before, after, seed));
      Prng random(seed);
      BalancedCluster cluster;
      for (int32_t id = 1; id <= after; ++id) cluster.addBroker(id, 10'000 * kGB);
      for (int32_t count = 0; count < 2 * kPartitions; ++count) {
        Replicas replicas;
        for (int32_t i = 0; i < std::min(before, 3); ++i) replicas.push_back(1 + (count + i) % before);
        const uint64_t bytesMax = seed % 2 == 0 ? 1000 : 5 * kGB;
        cluster.add(count < kPartitions ? "a" : "b", replicas, static_cast<int64_t>(random.below(bytesMax)));
      }
      size_t moves = 0, onNewBrokers = 0;
      while (const size_t more = cluster.completeRound()) moves += more;
      std::map<std::pair<std::string, int32_t>, int32_t> leads;
      for (const auto& [name, partition] : cluster.input.partitions) {
        ++leads[{name.topic, partition.replicas.front()}];
        for (const int32_t node : partition.replicas) onNewBrokers += node > before;
      }
      CHECK(leads.size() == 2 * static_cast<size_t>(after));
      for (const auto& [where, count] : leads) {
        CHECK(count * after >= kPartitions / 2);
        CHECK(count * after <= kPartitions * 3 / 2);
      }
      CHECK(moves <= onNewBrokers + onNewBrokers / 10);
    }
  }
}

TEST_CASE("balance round: a new broker takes its share of the records beside many empty partitions") {
  BalancedCluster cluster = fourBrokers();
  const auto rotated = [](int32_t count) { return Replicas{1 + count % 3, 1 + (count + 1) % 3, 1 + (count + 2) % 3}; };
  int32_t partitionsOfTopic = 1, partitionsOfEmpty = 50;
  SUBCASE("topics of one partition") {}
  SUBCASE("topics of three") { partitionsOfTopic = 3; }
  SUBCASE("the empty topics have one partition too") { partitionsOfEmpty = 1; }
  for (int32_t count = 0; count < 100; ++count)
    cluster.add(fmt::format("empty{}", count / partitionsOfEmpty), rotated(count), 0);
  for (int32_t count = 0; count < 12; ++count)
    cluster.add(fmt::format("t{}", count / partitionsOfTopic), rotated(count), 200'000);
  while (cluster.completeRound() > 0) continue;
  CHECK(cluster.bytesOn(4) >= 7 * 200'000);
  CHECK(cluster.bytesOn(4) <= 10 * 200'000);
}

TEST_CASE("balance round: a repair waits for the delay, the mode, a leader, an operator and an outage") {
  BalancedCluster cluster = fourBrokers();
  RoundInput::Partition& partition = cluster.add("t", {1, 2, 3}, kGB);
  cluster.kill(3);
  REQUIRE(cluster.plan().changes.at(0).replicas == Replicas{1, 2, 4});
  SUBCASE("delay") { cluster.input.brokers[3].downFor = 29s; }
  SUBCASE("mode") { cluster.input.mode = config::BalanceMode::off; }
  SUBCASE("the topic's mode") { partition.mode = config::BalanceMode::off; }
  SUBCASE("leader") { partition.leader = -1; }
  SUBCASE("operator") { partition.isMoving = true; }
  SUBCASE("pause") { partition.whyHeld = "cancelled"; }
  SUBCASE("an operator's cancellation") {
    partition.isJustCancelled = true;
    CHECK(hasBlocked(cluster.plan(), "an operator has cancelled"));
  }
  SUBCASE("new target") { cluster.input.brokers[4].isSettled = false; }
  SUBCASE("limit of partitions") { cluster.input.replicasMax = 0; }
  SUBCASE("outage") { cluster.input.outage = "many are down"; }
  SUBCASE("room") {
    cluster.add("large", {4}, 80 * kGB);
    CHECK(hasBlocked(cluster.plan(), "no broker has room below 80%"));
  }
  CHECK(cluster.plan().changes.empty());
}

TEST_CASE("balance round: after an operator's cancellation, a repair waits for a round, unless writes are refused") {
  BalancedCluster cluster = fourBrokers();
  RoundInput::Partition& partition = cluster.add("t", {1, 2, 3}, kGB);
  cluster.kill(3);
  partition.isCancelled = true;
  CHECK(cluster.plan().changes.size() == 1);
  partition.isJustCancelled = true;
  partition.minInSync = 3;
  CHECK(cluster.plan().changes.size() == 1);
}

TEST_CASE("balance round: in an outage, a partition that refuses writes is repaired while most brokers run") {
  BalancedCluster cluster = fourBrokers();
  cluster.addBroker(5, 100 * kGB);
  cluster.add("t", {1, 2, 3}, kGB);
  cluster.add("u", {4, 1, 5}, kGB);
  cluster.kill(2);
  cluster.kill(3);
  cluster.input.outage = "many are down";
  CHECK(cluster.plan().changes.size() == 1);
  cluster.kill(5);
  CHECK(cluster.plan().changes.empty());
}

TEST_CASE("balance round: a dead broker holds the replica that an operator's move is to remove") {
  BalancedCluster cluster = fourBrokers();
  RoundInput::Partition& partition = cluster.add("t", {3}, kGB);
  cluster.kill(3);
  BalancedCluster::beginMove(partition, MoveGoal::none, 3, 1);
  const RoundPlan plan = cluster.plan();
  CHECK(plan.changes.empty());
  CHECK(hasBlocked(plan, "there is no leader to copy from"));
  for (const BalanceStatus::Note& note : plan.notes) CHECK_FALSE(note.text.contains("no replicas"));
}

TEST_CASE("balance round: a busy broker is no reason to lose a rack") {
  BalancedCluster cluster;
  for (int32_t id = 1; id <= 6; ++id) cluster.addBroker(id, 1000 * kGB, std::to_string(id % 3));
  for (int count = 0; count < 5; ++count) cluster.add("t", {1, 2, 3}, 30 * kGB);
  cluster.kill(3);
  const RoundPlan plan = cluster.plan();
  REQUIRE(plan.changes.size() == 1);
  CHECK(plan.changes[0].replicas == Replicas{1, 2, 6});
  cluster.input.brokers[6].isSettled = false;
  CHECK(cluster.plan().changes.empty());
}

TEST_CASE("balance round: a replica takes its space until it has left") {
  BalancedCluster cluster = fourBrokers();
  RoundInput::Partition& leaving = cluster.add("large", {1, 4}, 75 * kGB);
  BalancedCluster::beginMove(leaving, MoveGoal::disk, 4, 2);
  cluster.capacities[2] = 1000 * kGB;
  cluster.add("t", {1, 2, 3}, 20 * kGB);
  cluster.input.mode = config::BalanceMode::on;
  cluster.kill(3);
  CHECK(cluster.plan().changes.empty());
  BalancedCluster::endMove(leaving);
  CHECK(cluster.plan().changes.at(0).replicas == Replicas{1, 2, 4});
}

TEST_CASE("balance round: a move is cancelled only while its new replica does not count") {
  BalancedCluster cluster = fourBrokers();
  RoundInput::Partition& partition = cluster.add("t", {1, 2}, kGB);
  BalancedCluster::beginMove(partition, MoveGoal::spread, 2, 3);
  CHECK(cluster.plan().changes.empty());
  SUBCASE("mode") { cluster.input.mode = config::BalanceMode::repair; }
  SUBCASE("drained") { cluster.input.brokers[3].isSpared = true; }
  SUBCASE("down") { cluster.input.brokers[3].isGivenUp = true; }
  SUBCASE("down in an outage") {
    cluster.input.brokers[3].isGivenUp = true;
    cluster.input.outage = "many are down";
  }
  SUBCASE("stuck") { partition.isStuck = true; }
  SUBCASE("full") { cluster.add("large", {3}, 90 * kGB); }
  CHECK(cluster.plan().changes.at(0).replicas.empty());
  partition.eligible = {3};
  CHECK(cluster.plan().changes.empty());
  partition.eligible.clear();
  partition.leader = -1;
  CHECK(cluster.plan().changes.empty());
}

TEST_CASE("balance round: if the replica that stays is lost, the source of the move takes its place") {
  BalancedCluster cluster = fourBrokers();
  RoundInput::Partition& partition = cluster.add("t", {3, 2}, kGB);
  BalancedCluster::beginMove(partition, MoveGoal::spread, 2, 4);
  partition.inSync.push_back(4);
  cluster.kill(3);
  for (const int32_t next : {2, 4}) {
    SUBCASE(fmt::format("broker {} dies too, and is eligible", next).c_str()) {
      cluster.kill(next);
      partition.eligible = {next};
    }
  }
  SUBCASE("both run") {}
  CHECK(cluster.plan().changes.at(0).replicas == Replicas{2, 4});
}

TEST_CASE("balance round: a repair ends without its new replica in sync only if it drops no candidate") {
  const NodeId source(2), lost(3), target(4);
  metadata::Partition partition;
  partition.replicas = {target, source, lost};
  partition.isr = {source};
  partition.leader = source;
  partition.eligibleLeaders = partition.adding = {target};
  partition.unverified = metadata::UnverifiedReplicas({target});
  partition.removing = {lost};
  partition.moveGoal = MoveGoal::repair;
  bool ends = false;
  SUBCASE("all candidates stay") { ends = true; }
  SUBCASE("an operator's move") { partition.moveGoal = MoveGoal::none; }
  SUBCASE("the old replica is a candidate") { partition.eligibleLeaders.push_back(lost); }
  SUBCASE("the new replica is none") { partition.eligibleLeaders.clear(); }
  const auto judge = [&](NodeId node) { return node == source ? MayLead::yes : MayLead::no; };
  CHECK(Elections::finishReassignment(partition, judge, {.minInSync = 2}) == ends);
}

TEST_CASE("balance round: a partition that would fill the next broker too stays") {
  BalancedCluster cluster = fourBrokers();
  RoundInput::Partition& large = cluster.add("t", {1, 2}, 50 * kGB);
  cluster.add("sole", {1}, 35 * kGB);
  CHECK(cluster.plan().changes.at(0).move.goal == MoveGoal::disk);
  large.growth = 60 * kGB;
  CHECK(cluster.plan().changes.empty());
  CHECK(hasBlocked(cluster.plan(), "grow too fast"));
  for (auto& [name, partition] : cluster.input.partitions) partition.mode = config::BalanceMode::repair;
  CHECK(hasBlocked(cluster.plan(), "its topics are tiered"));
}

TEST_CASE("balance round: a target must bear a day of its own growth and of all that it gets") {
  BalancedCluster cluster = fourBrokers();
  cluster.capacities[1] = 10 * kGB;
  cluster.input.brokers[4].isSpared = true;
  cluster.input.whyResting = "only the goal disk";
  for (int count = 0; count < 90; ++count) cluster.add("t", {2, 1}, kGB / 10).growth = 20 * kGB;
  CHECK(cluster.plan().changes.size() == 3);
  cluster.add("own", {3}, kGB).growth = 60 * kGB;
  CHECK(cluster.plan().changes.empty());
  CHECK(hasBlocked(cluster.plan(), "grow too fast"));
  cluster.add("at-its-retention", {3}, kGB).growth = -500 * kGB;
  CHECK(cluster.plan().changes.size() == 3);
}

TEST_CASE("balance round: a full broker gives up its rack only for a replica that is out of sync") {
  BalancedCluster cluster;
  for (int32_t id = 1; id <= 5; ++id) cluster.addBroker(id, 100 * kGB, std::to_string(id % 3));
  cluster.add("sole", {3}, 99 * kGB);
  RoundInput::Partition& partition = cluster.add("t", {1, 2, 3}, kGB);
  CHECK(cluster.plan().changes.empty());
  partition.inSync = {1, 2};
  CHECK(cluster.plan().changes.at(0).replicas == Replicas{1, 2, 4});
  SUBCASE("its disk has room to catch up") {
    cluster.capacities[3] = 110 * kGB;
    CHECK(cluster.plan().changes.empty());
  }
  SUBCASE("its rack has another broker") {
    cluster.addBroker(6, 100 * kGB, "0");
    cluster.add("other", {6}, 50 * kGB);
    CHECK(cluster.plan().changes.at(0).replicas == Replicas{1, 2, 6});
  }
}

TEST_CASE("balance round: a partition of unknown growth stays, and the status says why") {
  BalancedCluster cluster = fourBrokers();
  for (int count = 0; count < 10; ++count) cluster.add("t", {1, 2}, 9 * kGB).growth = std::nullopt;
  RoundPlan plan = cluster.plan();
  CHECK(plan.changes.empty());
  CHECK(plan.notes.front().text.contains("full, and waits until the controller has seen how fast"));
  CHECK(plan.notes.back().text.contains("some replicas stay until the controller has seen how fast"));
  CHECK_FALSE(hasBlocked(plan, ""));
  cluster.capacities[1] = 91 * kGB;
  plan = cluster.plan();
  CHECK(plan.changes.empty());
  CHECK(hasBlocked(plan, "unknown while they refuse writes"));
}

TEST_CASE("balance round: a repair prefers a target that bears the growth, and takes any other") {
  BalancedCluster cluster = fourBrokers();
  cluster.addBroker(5, 1000 * kGB);
  cluster.add("t", {1, 2, 3}, kGB).growth = 90 * kGB;
  cluster.kill(3);
  CHECK(cluster.plan().changes.at(0).replicas == Replicas{1, 2, 5});
  cluster.capacities[5] = 100 * kGB;
  CHECK(cluster.plan().changes.at(0).replicas == Replicas{1, 2, 4});
}

TEST_CASE("balance round: moves end while retention deletes segments, and a new broker is filled all the same") {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    Prng random(seed);
    BalancedCluster cluster;
    for (int32_t id = 1; id <= 4; ++id) cluster.addBroker(id, 1000 * kGB);
    std::map<TopicPartition, std::pair<PartitionGrowth, int64_t>> logs;  // with the bytes of a round
    for (int32_t count = 0; count < 60; ++count)
      cluster.add("t", {1 + count % 3, 1 + (count + 1) % 3}, 10 * kGB + static_cast<int64_t>(random.below(kGB)));
    for (const auto& [name, bytes] : cluster.sizes) logs[name].second = static_cast<int64_t>(random.below(kGB / 2));
    size_t lateMoves = 0;
    for (int round = 0; round < 288; ++round) {
      for (auto& [name, log] : logs) {
        int64_t& bytes = cluster.sizes.at(name);
        bytes = 10 * kGB + (bytes + log.second) % kGB;
        log.first.observe(bytes, kGB, {30min}, Instant() + round * 5min);
        cluster.input.partitions.at(name).growth = log.first.perDay();
      }
      const size_t moves = cluster.completeRound();
      if (round >= 72) lateMoves += moves;
    }
    CHECK(cluster.bytesOn(4) > 250 * kGB);
    CHECK(lateMoves <= 2);
  }
}

TEST_CASE("balance round: a partition keeps its growth while it refuses writes, and for an hour afterwards") {
  const BalanceTimes times{30min};
  PartitionGrowth growth;
  const auto after = [&](Duration time, int64_t bytes) {
    growth.observe(bytes, kGB, times, Instant() + time);
    return growth.perDay();
  };
  CHECK_FALSE(after(0min, 0).has_value());
  CHECK(after(60min, 10 * kGB) == 240 * kGB);
  growth.pause();
  CHECK(after(600min, 10 * kGB) == 240 * kGB);
  CHECK(after(630min, 10 * kGB) == 240 * kGB);
  CHECK(after(660min, 10 * kGB) == 0);
  CHECK(after(720min, 0) == -24 * kGB);  // a trim counts as one segment
}

TEST_CASE("balance round: an operator's plan relieves a full broker, and fills none") {
  BalancedCluster cluster = fourBrokers();
  for (int count = 0; count < 3; ++count) cluster.add("large", {1}, 30 * kGB);
  for (int count = 0; count < 20; ++count) cluster.add("small", {2}, 3 * kGB);
  cluster.add("other", {3}, 69 * kGB);
  cluster.measure();
  Assignment present;
  for (const auto& [name, partition] : cluster.input.partitions) present[name] = partition.replicas;
  const Racks alive = {{1, {}}, {2, {}}, {3, {}}, {4, {}}};
  const Result<Assignment> emptied = planReassignment(alive, present, {.away = {3, 4}}, {}, cluster.input.sizes);
  CHECK(emptied.failure().message.contains("no broker has room"));
  const Result<Assignment> plan = planReassignment(alive, present, {.balance = true}, {}, cluster.input.sizes);
  for (const auto& [name, replicas] : *plan) cluster.input.partitions.at(name).replicas = replicas;
  for (int32_t id = 1; id <= 4; ++id) CHECK(cluster.bytesOn(id) <= 70 * kGB);
}

}  // namespace mq::balance
