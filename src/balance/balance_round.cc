#include "balance/balance_round.h"

#include <ranges>
#include <tuple>

#include <fmt/ranges.h>

#include "base/wording.h"

namespace mq::balance {
namespace {

using metadata::MoveGoal;

constexpr int64_t kIncomingBytesMax = int64_t{10} << 30;  // of one broker, unless that is a single move
constexpr size_t kTargetsOfLeaderMax = 2;
constexpr int64_t kUnevenWeight = 4 * kReplicaWeight;

std::string bytesText(int64_t bytes) { return humanBytes(static_cast<uint64_t>(std::max<int64_t>(bytes, 0))); }
std::string durationText(Duration time) { return humanDuration(static_cast<uint64_t>(time / 1ms)); }

// A disk refuses writes somewhat before its free space is 0, and is not measured at that moment.
bool isFull(const Sizes& sizes, int32_t node) {
  const auto broker = sizes.brokers.find(node);
  return broker != sizes.brokers.end() && broker->second.freeBytes <= broker->second.logBytes / 20;
}

// The replicas that a broker receives at once. Each round plans all partitions, so with a fixed number the cost of a
// repair would grow with their square.
size_t incomingMax(const RoundInput& input) {
  size_t replicas = 0;
  for (const auto& [name, partition] : input.partitions) replicas += partition.replicas.size();
  return std::max<size_t>(20, replicas / std::max<size_t>(input.brokers.size(), 1) / 8);
}

// The copies that brokers send and receive.
class Traffic {
 public:
  explicit Traffic(size_t incomingMax) : incomingMax_(incomingMax) {}

  void add(int32_t leader, int32_t to, int64_t bytes) {
    ++incoming_[to].replicas;
    incoming_[to].bytes += bytes;
    targets_[leader].insert(to);
  }
  bool receives(int32_t to, int64_t bytes) {
    const Incoming& incoming = incoming_[to];
    return incoming.replicas == 0 || (incoming.replicas < incomingMax_ && incoming.bytes + bytes <= kIncomingBytesMax);
  }
  bool admits(int32_t leader, int32_t to, int64_t bytes) {
    return receives(to, bytes) && (targets_[leader].contains(to) || targets_[leader].size() < kTargetsOfLeaderMax);
  }

 private:
  struct Incoming {
    size_t replicas = 0;
    int64_t bytes = 0;
  };

  size_t incomingMax_;
  std::map<int32_t, Incoming> incoming_;
  std::map<int32_t, std::set<int32_t>> targets_;
};

class RoundPlanner : ReplicaLayout {
 public:
  RoundPlanner(const RoundInput& input, const Racks& targets, const Racks& others, const Assignment& assigned)
      : ReplicaLayout(targets, others, assigned, input.sizes, nullptr), input_(input) {
    states_.reserve(input.partitions.size());
    for (const auto& [name, state] : input.partitions) states_.push_back(&state);
    for (const auto& [name, state] : input.partitions)
      for (const int32_t node : state.replicas) growth_[node] += state.growth.value_or(0);
    for (auto& [node, growth] : growth_) growth = std::max<int64_t>(growth, 0);
    for (const Partition& partition : chosen_)
      replicasOfTopic_[partition.topic] += static_cast<double>(partition.next.size());
  }

  RoundPlan run() && {
    const std::map<int32_t, PlannedBytes> lost = lostByBroker();
    for (Partition& partition : chosen_)
      if (stateOf(partition).goal != MoveGoal::none) review(partition);
    if (input_.mode >= config::BalanceMode::repair) {
      repair();
      describeRepairs(lost);
      if (input_.outage.empty() && runningOf(MoveGoal::repair) == returns_)
        for (Partition& partition : chosen_) returnToRack(partition);
      if (returns_ > 0)
        note(MoveGoal::repair, fmt::format("{} to a rack that the partition has lost",
                                           counted(returns_, "replica returns", "replicas return")));
    }
    if (input_.mode == config::BalanceMode::on) balance();
    for (const auto& [key, wait] : waits_) {
      const std::string others =
          wait.count > 1 ? fmt::format(" and {} wait", counted(wait.count - 1, "other partition")) : " waits";
      note(key.first, fmt::format("{}{}: {}", wait.first, others, key.second), wait.isBlocked);
    }
    for (const auto& [goal, text] : growthNotes_) note(goal, text);
    std::ranges::stable_sort(plan_.notes, {}, &BalanceStatus::Note::goal);
    return std::move(plan_);
  }

 private:
  using State = RoundInput::Partition;
  struct PlannedBytes {
    int64_t replicas = 0, bytes = 0;
  };
  struct Wait {
    std::string first;
    size_t count = 0;
    bool isBlocked = false;
  };

  // The replicas that one broker could give to another for `spread`. A queue has a list for each topic, with the
  // largest replica last. Within a kind, the order does not depend on what the target lacks.
  struct OfferKind {
    bool isFirst = false;  // in the partition's list of replicas
    bool isLarge = false;  // above the broker's mean
    auto operator<=>(const OfferKind&) const = default;
  };
  using OfferRank = std::tuple<double, int64_t, int64_t>;
  using OfferQueue = std::multimap<OfferRank, std::vector<Partition*>, std::greater<>>;
  using Offers = std::map<OfferKind, OfferQueue>;

  const State& stateOf(const Partition& partition) const {
    return *states_[static_cast<size_t>(&partition - chosen_.data())];
  }
  bool isOverdue(int32_t node) const { return !input_.brokers.contains(node) || input_.brokers.at(node).isOverdue(); }
  bool isLost(const State& state, int32_t node) const {
    return (isOverdue(node) || hasBroker(state.lostDisks, node)) &&
           (state.leader < 0 || !hasBroker(state.inSync, node));
  }
  bool isReturn(const State& state, int32_t from) const {
    return hasBroker(state.substitutes, from) && !isLost(state, from);
  }
  std::optional<int32_t> lostReplica(const State& state) const {
    const auto found = std::ranges::find_if(state.replicas, [&](int32_t node) { return isLost(state, node); });
    return found == state.replicas.end() ? std::nullopt : std::optional(*found);
  }
  bool isMeasured(const Partition& partition) const {
    const auto leader = input_.sizes.brokers.find(stateOf(partition).leader);
    return leader != input_.sizes.brokers.end() && leader->second.replicas.contains(partition.name);
  }

  void note(MoveGoal goal, std::string text, bool isBlocked = false) {
    plan_.notes.push_back({goal, std::move(text), isBlocked});
  }
  void wait(MoveGoal goal, const Partition& partition, std::string why, bool isBlocked = false) {
    Wait& all = waits_[{goal, std::move(why)}];
    if (all.count++ == 0) all = {fmt::format("{} ({})", partition.name, bytesText(partition.bytes)), 1, isBlocked};
  }

  // --- moves

  BalanceStatus::Move moveOf(const Partition& partition, MoveGoal goal, Replacement move) const {
    return {partition.name, goal, NodeId(move.from), NodeId(move.to), partition.bytes, !input_.isPreview};
  }
  void noteRunning(const Partition& partition, MoveGoal goal, Replacement move) {
    plan_.running.push_back(moveOf(partition, goal, move));
    leavingBytes_[move.from] += partition.bytes;
    all_.add(stateOf(partition).leader, move.to, partition.bytes);
    if (goal != MoveGoal::repair) return;
    // A real repair does not wait for a return.
    if (isReturn(stateOf(partition), move.from))
      ++returns_;
    else
      repairs_.add(stateOf(partition).leader, move.to, partition.bytes);
  }
  void begin(Partition& partition, MoveGoal goal, Replacement move) {
    replace(partition, move);
    growth_[move.to] += gainOf(partition);
    plan_.changes.push_back({moveOf(partition, goal, move), partition.next});
    noteRunning(partition, goal, move);
  }
  int64_t runningOf(MoveGoal goal, std::optional<int32_t> from = std::nullopt) const {
    return std::ranges::count_if(plan_.running, [&](const BalanceStatus::Move& move) {
      return move.goal == goal && move.from.value() == from.value_or(move.from.value());
    });
  }

  int64_t gainOf(const Partition& partition) const {
    return std::max<int64_t>(stateOf(partition).growth.value_or(0), 0);
  }
  // Whether the broker stays below the mark for a day with this replica.
  bool bearsGrowth(const Partition& partition, int32_t to, int32_t percent) const {
    const auto own = growth_.find(to);
    return !isAbove(to, percent, partition.bytes + gainOf(partition) + (own == growth_.end() ? 0 : own->second));
  }
  bool isKeptOffByGrowth(const Partition& partition, int32_t to) const {
    return !stateOf(partition).growth || !bearsGrowth(partition, to, lowMark());
  }
  void noteGrowth(const Partition& partition, MoveGoal goal, int32_t to) {
    growthNotes_.emplace(goal, stateOf(partition).growth
                                   ? fmt::format("some replicas stay, because a day of growth would take broker {} "
                                                 "past {}%; they move once they grow less, or it has more room",
                                                 to, lowMark())
                                   : "some replicas stay until the controller has seen how fast they grow");
  }

  bool mayReceive(const Partition& partition, MoveGoal goal, int32_t to) const {
    if (goal != MoveGoal::repair && isKeptOffByGrowth(partition, to)) return false;
    const auto leaving = leavingBytes_.find(to);  // these take their space until their moves end
    if (leaving != leavingBytes_.end() && isAbove(to, highMark(), leaving->second + partition.bytes)) return false;
    const Broker& broker = brokers_.at(to);
    const bool evictsKept = broker.bytes + partition.bytes - broker.space->logBytes > broker.space->spareBytes;
    return broker.holds < input_.replicasMax && !(goal >= MoveGoal::racks && evictsKept);
  }
  // A repair does not wait for the moves of other goals.
  bool isFree(const Partition& partition, MoveGoal goal, int32_t to) {
    Traffic& traffic = goal == MoveGoal::repair ? repairs_ : all_;
    return input_.isPreview || traffic.admits(stateOf(partition).leader, to, partition.bytes);
  }
  // A target that has failed is tried again only where no other one is as good.
  std::optional<int32_t> freeTarget(const Partition& partition, MoveGoal goal, const auto& choose) {
    const auto accepts = [&](int32_t to) { return mayReceive(partition, goal, to); };
    const int32_t avoided = stateOf(partition).avoided;
    const bool hasOther = avoided >= 0 && choose([&](int32_t to) { return to != avoided && accepts(to); }).has_value();
    return choose(
        [&](int32_t to) { return !(hasOther && to == avoided) && accepts(to) && isFree(partition, goal, to); });
  }

  // --- the moves under way

  std::string whyCancelled(const State& state) const {
    const auto target = input_.brokers.find(state.to);
    if (target == input_.brokers.end() || target->second.isGivenUp) return fmt::format("broker {} is down", state.to);
    if (target->second.isSpared) return fmt::format("broker {} is drained or cordoned", state.to);
    if (isAbove(state.to, std::min(highMark() + 10, 100))) return fmt::format("broker {} is too full", state.to);
    return state.isStuck ? fmt::format("the copy on broker {} gains no ground", state.to) : "";
  }

  // A cancellation deletes the new replica, so that one must not have become a copy that counts.
  void review(Partition& partition) {
    const State& state = stateOf(partition);
    const Replacement move{state.from, state.to};
    const bool isAllowed = allows(std::min(input_.mode, state.mode), state.goal);
    const auto counts = [&](int32_t node) { return hasBroker(state.inSync, node) || hasBroker(state.eligible, node); };
    if (state.leader >= 0 && !counts(state.to)) {
      std::string why = isAllowed ? whyCancelled(state) : "";
      if (isAllowed && why.empty()) return noteRunning(partition, state.goal, move);
      plan_.changes.push_back({moveOf(partition, state.goal, move), {}, std::move(why)});
      return replace(partition, {state.to, state.from});
    }
    // The move cannot end without a replica that stays. If that one is lost, the source stays in its place.
    const bool hasBoth = hasBroker(state.inSync, state.to) && hasBroker(state.inSync, state.from);
    const auto lost = std::ranges::find_if(
        state.replicas, [&](int32_t node) { return isLost(state, node) && (hasBoth || !counts(node)); });
    if (state.leader >= 0 && lost != state.replicas.end() && counts(state.from) &&
        allows(std::min(input_.mode, state.mode), MoveGoal::repair)) {
      replace(partition, {*lost, state.from});
      return plan_.changes.push_back({moveOf(partition, MoveGoal::repair, {*lost, state.to}), partition.next});
    }
    noteRunning(partition, state.goal, move);
    wait(state.goal, partition, "the move ends when more replicas are in sync; start their brokers",
         lostReplica(state).has_value());
  }

  // --- repair

  std::map<int32_t, PlannedBytes> lostByBroker() const {
    std::map<int32_t, PlannedBytes> held;
    for (const Partition& partition : chosen_) {
      const State& state = stateOf(partition);
      Replicas holders = state.replicas;
      holders.insert(holders.end(), state.leaving.begin(), state.leaving.end());
      for (const int32_t node : holders) {
        if (!isLost(state, node) && !(input_.brokers.contains(node) && input_.brokers.at(node).isDown)) continue;
        ++held[node].replicas;
        held[node].bytes += partition.bytes;
      }
    }
    return held;
  }

  void describeRepairs(const std::map<int32_t, PlannedBytes>& lost) {
    for (const auto& [node, held] : lost) {
      const auto broker = input_.brokers.find(node);
      const std::string replicas = fmt::format("{} ({})", counted(held.replicas, "replica"), bytesText(held.bytes));
      const std::string cause = broker == input_.brokers.end() ? "is not registered"
                                : broker->second.isDown        ? "is down for " + durationText(broker->second.downFor)
                                                               : "has lost a disk";
      if (broker != input_.brokers.end() && broker->second.isDown && !broker->second.isOverdue())
        note(MoveGoal::repair, fmt::format("broker {} {}; after {}, other brokers replace its {}", node, cause,
                                           durationText(broker->second.delay), replicas));
      else
        note(MoveGoal::repair,
             fmt::format("broker {} {}: {} left, {} moving", node, cause, replicas, runningOf(MoveGoal::repair, node)));
    }
    for (const auto& [node, broker] : input_.brokers)
      if (broker.isOverdue() && !lost.contains(node))
        note(MoveGoal::repair,
             fmt::format(
                 "broker {0} is down and holds no replicas; if it is gone for good, run: mq broker decommission {0}",
                 node));
  }

  void repair() {
    std::vector<Partition*> broken;
    for (Partition& partition : chosen_) {
      const State& state = stateOf(partition);
      const bool hasLostSource =
          state.leader < 0 && std::ranges::any_of(state.leaving, [&](int32_t node) { return isLost(state, node); });
      if (state.goal == MoveGoal::none && (lostReplica(state) || hasLostSource)) broken.push_back(&partition);
    }
    std::ranges::stable_sort(broken, {}, [&](const Partition* partition) { return stateOf(*partition).inSync.size(); });
    int64_t up = 0, all = 0;
    for (const auto& [node, broker] : input_.brokers) {
      up += !broker.isDown;
      all += !broker.isDown || brokers_.at(node).holds > 0;
    }
    for (Partition* partition : broken) repair(*partition, 2 * up > all);
  }

  void repair(Partition& partition, bool areMostUp) {
    const State& state = stateOf(partition);
    const auto waitFor = [&](std::string why, bool isBlocked) {
      wait(MoveGoal::repair, partition, std::move(why), isBlocked);
    };
    if (state.mode == config::BalanceMode::off) return waitFor("the topic has balance.mode=off", false);
    if (state.leader < 0) return waitFor("there is no leader to copy from; bring a replica back", true);
    if (state.isMoving)
      return waitFor("an operator's reassignment is under way; finish or cancel it",
                     state.inSync.size() < state.minInSync);
    if (!input_.outage.empty() && !(areMostUp && state.inSync.size() < state.minInSync)) {
      const bool lasts = std::ranges::count_if(input_.brokers, [&](const auto& one) {
                           return one.second.isDown && brokers_.at(one.first).holds > 0;
                         }) > 1;
      return waitFor(input_.outage, lasts);
    }
    if (!state.whyHeld.empty()) return waitFor(state.whyHeld, true);
    if (state.isJustCancelled && state.inSync.size() >= state.minInSync)
      return waitFor("an operator has cancelled the last move; another one follows soon, unless balance.mode is off",
                     true);
    if (!isMeasured(partition))
      return waitFor("the leader has not told the size; check that the controller reaches it", true);

    const int32_t from = *lostReplica(state);
    Replicas others = partition.next;
    std::erase(others, from);
    const auto possible = [&](int32_t to) { return to != from && mayReceive(partition, MoveGoal::repair, to); };
    const std::optional<int32_t> ideal = best(partition, others, highMark(), possible);
    if (!ideal) return waitForTarget(partition);
    // A new or busy broker is no reason to lose a rack.
    for (const int32_t node : std::views::keys(input_.brokers))
      if (isSettling(node) && !hasBroker(partition.next, node) && state.inSync.size() >= state.minInSync &&
          inRackOf(node, others) < inRackOf(*ideal, others))
        return waitFor(fmt::format("broker {} has only just started", node), false);
    const auto suits = [&](int32_t node) {
      return possible(node) && inRackOf(node, others) == inRackOf(*ideal, others);
    };
    const auto lasts = [&](int32_t node) {
      return suits(node) && node != state.avoided && bearsGrowth(partition, node, highMark());
    };
    const bool anyLasts = best(partition, others, highMark(), lasts).has_value();
    const std::optional<int32_t> to = freeTarget(partition, MoveGoal::repair, [&](const auto& accepts) {
      return best(partition, others, highMark(),
                  [&](int32_t node) { return (anyLasts ? lasts(node) : suits(node)) && accepts(node); });
    });
    if (to) begin(partition, MoveGoal::repair, {from, *to});
  }

  // No data is in danger, so it is as careful with its target as the goal `racks`.
  void returnToRack(Partition& partition) {
    const State& state = stateOf(partition);
    if (state.substitutes.empty() || state.mode == config::BalanceMode::off || !isAtRest(partition)) return;
    if (!std::ranges::is_permutation(state.replicas, state.inSync)) return;
    for (const int32_t from : state.substitutes) {
      Replicas others = partition.next;
      std::erase(others, from);
      const auto isBetter = [&](int32_t to) { return to != from && inRackOf(to, others) < inRackOf(from, others); };
      const auto better =
          std::ranges::find_if(open_, [&](int32_t to) { return isBetter(to) && !hasBroker(others, to); });
      if (better == open_.end()) continue;
      const auto choose = [&](const auto& accepts) {
        return best(partition, others, lowMark(), [&](int32_t to) { return isBetter(to) && accepts(to); });
      };
      if (const std::optional<int32_t> to = freeTarget(partition, MoveGoal::racks, choose))
        return begin(partition, MoveGoal::repair, {from, *to});
      if (choose([&](int32_t to) { return mayReceive(partition, MoveGoal::racks, to); })) return;
      if (choose([&](int32_t to) { return isKeptOffByGrowth(partition, to); }))
        return noteGrowth(partition, MoveGoal::repair, *better);
      return wait(MoveGoal::repair, partition,
                  fmt::format("no broker of the rack that it has lost has room below {}%; add one, or free some space",
                              lowMark()),
                  true);
    }
  }

  bool isSettling(int32_t node) const {
    const RoundInput::Broker& broker = input_.brokers.at(node);
    return !broker.isDown && !broker.isSpared && !broker.isSettled;
  }

  void waitForTarget(const Partition& partition) {
    const auto isOther = [&](int32_t node) { return !hasBroker(partition.next, node); };
    for (const auto& [node, broker] : input_.brokers)
      if (isOther(node) && isSettling(node))
        return wait(MoveGoal::repair, partition, fmt::format("broker {} has only just started", node));
    for (const auto& [node, broker] : input_.brokers)
      if (isOther(node) && broker.isCutOff && !broker.isSpared)
        return wait(MoveGoal::repair, partition,
                    fmt::format("broker {} does not keep up with the others; check its network, or add a broker", node),
                    true);
    wait(MoveGoal::repair, partition,
         std::ranges::any_of(open_, isOther)
             ? fmt::format("no broker has room below {}%; add a broker, or free some space", highMark())
             : "no other broker can take a replica; add or resume one",
         true);
  }

  // --- the other goals

  bool isAtRest(const Partition& partition) const {
    const State& state = stateOf(partition);
    return !state.isMoving && partition.next == partition.present && state.leader >= 0 && state.whyHeld.empty() &&
           !state.isCancelled && isMeasured(partition);
  }

  bool mayMove(const Partition& partition, MoveGoal goal, int32_t from) const {
    const State& state = stateOf(partition);
    if (state.mode != config::BalanceMode::on || state.replicas.size() < 2 || !isAtRest(partition)) return false;
    if (goal >= MoveGoal::racks && (!input_.brokers.contains(from) || input_.brokers.at(from).isSpared)) return false;
    // A follower with a full disk has fallen out of the ISR.
    const auto isSound = [&](int32_t node) {
      return hasBroker(state.inSync, node) || (node == from && goal == MoveGoal::disk);
    };
    return std::ranges::all_of(state.replicas, isSound);
  }

  void balance() {
    if (!input_.outage.empty()) return note(MoveGoal::none, "balancing waits: " + input_.outage);
    for (const int32_t node : fullBrokers()) relieve(node);
    if (runningOf(MoveGoal::repair) > 0)
      return note(MoveGoal::none, "the spread over racks and brokers waits for the repairs");
    if (!input_.whyResting.empty())
      return note(MoveGoal::none, "the spread over racks and brokers waits: " + input_.whyResting);
    if (std::ranges::all_of(input_.brokers, [](const auto& one) { return one.second.rack.has_value(); }))
      for (Partition& partition : chosen_) restoreRacks(partition);
    spread();
    for (const MoveGoal goal : {MoveGoal::racks, MoveGoal::spread})
      if (const int64_t count = runningOf(goal); count > 0)
        note(goal, fmt::format(
                       "{} {}", counted(count, "replica moves", "replicas move"),
                       goal == MoveGoal::racks ? "into a rack that the partition lacks" : "to brokers that hold less"));
  }

  void relieve(int32_t from) {
    const Sizes::Broker& space = *brokers_.at(from).space;
    bool hasWay = false;
    for (Partition* partition : largestOn(from)) {
      if (!isAbove(from, highMark())) break;
      if (!mayMove(*partition, MoveGoal::disk, from)) continue;
      const auto possible = [&](int32_t to) { return mayReceive(*partition, MoveGoal::disk, to); };
      // A replica that its full disk keeps out of the ISR protects against the loss of no rack.
      const bool mayLoseRack = isFull(input_.sizes, from) && !hasBroker(stateOf(*partition).inSync, from) &&
                               !relief(*partition, from, possible);
      const auto choose = [&](const auto& accepts) {
        return mayLoseRack ? best(*partition, partition->next, lowMark(), accepts) : relief(*partition, from, accepts);
      };
      hasWay |= choose(possible).has_value();
      if (const std::optional<int32_t> to = freeTarget(*partition, MoveGoal::disk, choose))
        begin(*partition, MoveGoal::disk, {from, *to});
    }
    const int64_t moving = runningOf(MoveGoal::disk, from),
                  onePercent = std::max<int64_t>(brokers_.at(from).capacity() / 100, 1);
    const std::string state =
        fmt::format("broker {} is {}% full", from, std::min<int64_t>(space.logBytes / onePercent, 100));
    if (moving > 0 || hasWay)
      return note(MoveGoal::disk, fmt::format("{}: {} moving", state, counted(moving, "replica")));
    const auto [why, isBlocked] = whyNotRelieved(from);
    note(MoveGoal::disk, fmt::format("{}, and {}", state, why), isBlocked);
  }

  // With whether that needs an operator.
  std::pair<std::string, bool> whyNotRelieved(int32_t from) const {
    if (std::ranges::any_of(std::views::keys(input_.brokers), [&](int32_t node) { return isSettling(node); }))
      return {"waits for a broker that has only just started", false};
    bool isAnyAllowed = false, outgrows = false, refusesWrites = false;
    for (const Partition* partition : largestOn(from)) {
      const State& state = stateOf(*partition);
      if (state.mode != config::BalanceMode::on) continue;
      isAnyAllowed = true;
      if (state.replicas.size() < 2 ||
          !relief(*partition, from, [&](int32_t to) { return isKeptOffByGrowth(*partition, to); }))
        continue;
      if (!state.growth && !mayRefuseWrites(state, input_.sizes))
        return {"waits until the controller has seen how fast its replicas grow", false};
      (state.growth ? outgrows : refusesWrites) = true;
    }
    if (!isAnyAllowed)
      return {"its topics are tiered or have their own balance.mode; lower a local retention, or move replicas by hand",
              true};
    if (outgrows)
      return {fmt::format("its replicas or the other brokers grow too fast to stay below {}% for a day; add a broker, "
                          "lower a retention, or set a quota",
                          lowMark()),
              true};
    if (refusesWrites)
      return {"the growth of its replicas is unknown while they refuse writes; lower a retention, or move them by hand",
              true};
    return {fmt::format("none of its replicas can move to a broker below {}%; add a broker, or lower a retention",
                        lowMark()),
            true};
  }

  void restoreRacks(Partition& partition) {
    const std::optional<Replacement> ideal = lessCrowded(partition);
    if (!ideal || !mayMove(partition, MoveGoal::racks, ideal->from)) return;
    const std::optional<int32_t> to = freeTarget(partition, MoveGoal::racks, [&](const auto& accepts) {
      return lessCrowded(partition, accepts).transform([](Replacement move) { return move.to; });
    });
    if (to) return begin(partition, MoveGoal::racks, {ideal->from, *to});
    if (isKeptOffByGrowth(partition, ideal->to)) noteGrowth(partition, MoveGoal::racks, ideal->to);
  }

  // --- spread

  double fillOf(int32_t node, int64_t moreBytes) const {
    return static_cast<double>(brokers_.at(node).bytes + moreBytes) /
           static_cast<double>(brokers_.at(node).capacity() + 1);
  }

  // Of the topic: what the move takes off its unevenness, as a share of its replicas. Then the broker's surplus of its
  // leaders, up to 2, if the move takes the first replica. Then the bytes.
  OfferRank rankOf(const Partition& partition, Replacement move) const {
    const Share &source = shareOf(move.from, partition.topic), &target = shareOf(move.to, partition.topic);
    const int64_t leads = partition.next.front() == move.from ? source.leads - target.leads : 0;
    return {static_cast<double>(source.holds - target.holds - 1) / replicasOfTopic_[partition.topic],
            std::clamp<int64_t>(leads, 0, 2), partition.bytes};
  }
  double meanBytesOn(int32_t node) const {
    return static_cast<double>(brokers_.at(node).bytes) /
           static_cast<double>(std::max<int64_t>(brokers_.at(node).holds, 1));
  }

  Offers offersOf(Replacement move) const {
    Offers offers;
    const double mean = meanBytesOn(move.from);
    for (const auto& [topic, share] : brokers_.at(move.from).topics) {
      std::map<OfferKind, std::vector<Partition*>> kinds;
      for (const auto& [key, partition] : share.chosen | std::views::reverse)
        if (!hasBroker(partition->next, move.to))
          kinds[{partition->next.front() == move.from, static_cast<double>(partition->bytes) > mean}].push_back(
              partition);
      for (auto& [kind, partitions] : kinds) {
        std::ranges::stable_sort(partitions, {}, &Partition::bytes);
        const OfferRank rank = rankOf(*partitions.back(), move);
        offers[kind].emplace(rank, std::move(partitions));
      }
    }
    return offers;
  }

  bool maySpread(const Partition& partition, Replacement move) {
    const auto [from, to] = move;
    if (2 * partition.weight() > brokers_.at(from).weight() - brokers_.at(to).weight()) return false;
    if (!mayMove(partition, MoveGoal::spread, from) || !keepsRacks(partition, move)) return false;
    if (!hasRoom(to, partition, lowMark())) return false;
    if (fillOf(to, partition.bytes) > std::max(fillOf(from, -partition.bytes), 0.5)) return false;
    if (isKeptOffByGrowth(partition, to)) noteGrowth(partition, MoveGoal::spread, to);
    if (!mayReceive(partition, MoveGoal::spread, to)) return false;
    // If the partition's leader is busy, one with another leader does as well, unless the move is for the leader.
    const bool isSkipped = partition.next.front() != from && all_.receives(to, partition.bytes) &&
                           !isFree(partition, MoveGoal::spread, to);
    hasSkipped_ |= isSkipped;
    return !isSkipped;
  }

  // The ranks were right when they were stored, and the moves since then have lowered some.
  Partition* bestIn(OfferQueue& queue, Replacement move) {
    while (!queue.empty()) {
      std::vector<Partition*>& partitions = queue.begin()->second;
      while (!partitions.empty() && !maySpread(*partitions.back(), move)) partitions.pop_back();
      if (!partitions.empty() && rankOf(*partitions.back(), move) >= queue.begin()->first) return partitions.back();
      auto offer = queue.extract(queue.begin());
      if (offer.mapped().empty()) continue;
      offer.key() = rankOf(*offer.mapped().back(), move);
      queue.insert(std::move(offer));
    }
    return nullptr;
  }

  // The new replica takes the place of the old one in the list, so the choice of the partition also decides who leads.
  // Weights alone would let the target fill up with empty replicas, or take all the others. So large ones go first
  // only while its replicas are smaller than those of the source. If the best move has to wait, no other overtakes it.
  bool spreadOne(Replacement move, Offers& offers) {
    const bool lacksBytes = meanBytesOn(move.to) < meanBytesOn(move.from);
    const bool lacksLeaders = brokers_.at(move.from).leads - brokers_.at(move.to).leads >= 2;
    Partition* choice = nullptr;
    std::pair<bool, OfferRank> rankOfChoice;
    for (auto& [kind, queue] : offers) {
      Partition* partition = bestIn(queue, move);
      if (partition == nullptr) continue;
      const auto [share, leads, bytes] = rankOf(*partition, move);
      const bool evensLeaders = leads == 2 || (leads == 1 && lacksLeaders);
      const int64_t forLeaders = evensLeaders ? 1 : -int64_t{kind.isFirst};
      const std::pair rank(lacksBytes && kind.isLarge && share >= 0,
                           OfferRank(share, forLeaders, lacksBytes ? bytes : -bytes));
      if (choice != nullptr && rank <= rankOfChoice) continue;
      choice = partition;
      rankOfChoice = rank;
    }
    if (choice == nullptr || !isFree(*choice, MoveGoal::spread, move.to)) return false;
    if (hasSkipped_ && std::get<1>(rankOfChoice.second) < 0) return false;  // a skipped one may spare the leaders
    begin(*choice, MoveGoal::spread, move);
    return true;
  }

  // From the heaviest broker to the lightest. A pair without a move is not tried again.
  void spread() {
    std::map<std::pair<int32_t, int32_t>, Offers> offers;
    const auto weightOf = [&](int32_t node) { return brokers_.at(node).weight(); };
    const auto spreadNext = [&] {
      Replicas byWeight = open_;
      std::ranges::stable_sort(byWeight, {}, weightOf);
      for (const int32_t from : byWeight | std::views::reverse) {
        const int64_t tolerated = std::max(weightOf(from) / 5, kUnevenWeight);
        for (const int32_t to : byWeight) {
          if (weightOf(from) - weightOf(to) <= tolerated) break;
          const auto [entry, isNew] = offers.try_emplace({from, to});
          if (isNew) entry->second = offersOf({from, to});
          if (spreadOne({from, to}, entry->second)) return true;
          entry->second.clear();
        }
      }
      return false;
    };
    while (spreadNext()) continue;
  }

  const RoundInput& input_;
  std::vector<const State*> states_;  // in the order of chosen_
  std::vector<double> replicasOfTopic_ = std::vector<double>(topics_);
  std::map<int32_t, int64_t> growth_;  // of each broker in a day, at least 0
  std::set<std::pair<MoveGoal, std::string>> growthNotes_;
  Traffic all_{incomingMax(input_)}, repairs_{incomingMax(input_)};
  int64_t returns_ = 0;                      // the running moves of substitutes
  bool hasSkipped_ = false;                  // `spread` has passed over a partition whose leader is busy
  std::map<int32_t, int64_t> leavingBytes_;  // by broker
  std::map<std::pair<MoveGoal, std::string>, Wait> waits_;
  RoundPlan plan_;
};

}  // namespace

bool allows(config::BalanceMode mode, MoveGoal goal) {
  return mode >= (goal == MoveGoal::repair ? config::BalanceMode::repair : config::BalanceMode::on);
}

bool mayRefuseWrites(const RoundInput::Partition& partition, const Sizes& sizes) {
  const auto hasRoom = [&](int32_t node) { return sizes.brokers.contains(node) && !isFull(sizes, node); };
  return !hasRoom(partition.leader) ||
         static_cast<size_t>(std::ranges::count_if(partition.inSync, hasRoom)) < partition.minInSync;
}

RoundPlan planRound(const RoundInput& input) {
  Racks targets, others;
  for (const auto& [id, broker] : input.brokers) {
    const bool isTarget =
        !broker.isDown && !broker.isSpared && broker.isSettled && !broker.isCutOff && input.sizes.brokers.contains(id);
    (isTarget ? targets : others)[id] = broker.rack;
  }
  Assignment assigned;
  for (const auto& [name, partition] : input.partitions)
    assigned.emplace_hint(assigned.end(), name, partition.replicas);
  return RoundPlanner(input, targets, others, assigned).run();
}

}  // namespace mq::balance
