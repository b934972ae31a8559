#include "balance/reassign_plan.h"

#include <ranges>
#include <tuple>

#include <fmt/ranges.h>

#include "base/wording.h"

namespace mq::balance {
namespace {

bool mayStay(const PlanWish& wish, int32_t node) {
  return !wish.away.contains(node) && (!wish.to || wish.to->contains(node));
}

class WishPlanner : ReplicaLayout {
 public:
  WishPlanner(const Racks& alive, const Racks& others, const Assignment& present, const PlanWish& wish,
              const Sizes& sizes)
      : ReplicaLayout(alive, others, present, sizes, wish.chosen ? &*wish.chosen : nullptr), wish_(wish) {
    std::erase_if(open_, [&](int32_t node) { return !mayStay(wish, node); });
  }

  Result<Assignment> run() {
    for (Partition& partition : chosen_)
      if (auto ok = repair(partition); !ok) return ok.failure();
    if (wish_.balance) {
      for (const int32_t node : fullBrokers()) relieve(node);
      for (Partition& partition : chosen_) spreadOverRacks(partition);
      evenOut(&PlannedLoad::holds, &WishPlanner::moveOne);
    }
    evenOut(&PlannedLoad::leads, &WishPlanner::moveLeader);
    Assignment changed;
    for (const Partition& partition : chosen_)
      if (partition.next != partition.present) changed.emplace(partition.name, partition.next);
    return changed;
  }

 private:
  Result<void> repair(Partition& partition) {
    const Replicas& present = partition.present;
    const size_t wanted = wish_.replicas.value_or(present.size());
    Replicas kept;
    for (int32_t node : present)
      if (mayStay(wish_, node)) kept.push_back(node);
    // Of too many, one in the fullest rack goes, there the one that holds most; the preferred leader is the last to go.
    while (kept.size() > wanted) {
      kept.erase(std::ranges::max_element(kept.begin() + 1, kept.end(), {}, [&](int32_t node) {
        return std::tuple(inRackOf(node, kept), !isOpen(node), brokers_.at(node).holds);
      }));
    }
    Replicas replicas;
    for (int32_t node : present) {
      if (hasBroker(kept, node)) {
        replicas.push_back(node);
        continue;
      }
      if (kept.size() >= wanted) continue;
      auto added = best(partition, kept, highMark());
      if (!added) break;
      kept.push_back(*added);
      replicas.push_back(*added);
    }
    while (replicas.size() < wanted) {
      auto added = best(partition, replicas, highMark());
      if (!added && mayHold(present).size() >= wanted)
        return failure(Error::invalidReplicaAssignment,
                       "no broker has room for a replica of {} ({}) below balance.disk.percent, which is {}",
                       fmt::to_string(partition.name), humanBytes(static_cast<uint64_t>(partition.bytes)), highMark());
      if (!added)
        return failure(Error::invalidReplicationFactor, "{} needs {}, but the number of available brokers is {} ({})",
                       fmt::to_string(partition.name), counted(wanted, "replica"), mayHold(present).size(),
                       fmt::join(mayHold(present), ", "));
      replicas.push_back(*added);
    }
    if (replicas != present) set(partition, std::move(replicas));
    if (wanted < present.size() && racksOf(partition.next) < std::min(racksOf(present), wanted))
      spreadOverRacks(partition);
    return {};
  }
  size_t racksOf(const Replicas& replicas) const {
    std::set<int32_t> racks;
    for (int32_t node : replicas) racks.insert(rackOf(node));
    return racks.size();
  }
  std::set<int32_t> mayHold(const Replicas& present) const {
    std::set<int32_t> all(open_.begin(), open_.end());
    for (int32_t node : present)
      if (mayStay(wish_, node)) all.insert(node);
    return all;
  }

  void relieve(int32_t from) {
    for (Partition* partition : largestOn(from)) {
      if (!isAbove(from, highMark())) return;
      if (const std::optional<int32_t> to = relief(*partition, from)) replace(*partition, {from, *to});
    }
  }

  void spreadOverRacks(Partition& partition) {
    while (const std::optional<Replacement> move = lessCrowded(partition)) replace(partition, *move);
  }

  // Each move brings down the squares of a topic's loads, or leaves those and brings down the squares of the totals. So
  // it ends, and no move is left for a second plan.
  void evenOut(int64_t PlannedLoad::* load, bool (WishPlanner::*move)(size_t topic, int32_t from, int32_t to)) {
    const auto total = [&](int32_t node) { return brokers_.at(node).*load; };
    const auto moveOfAnyTopic = [&](int32_t from, int32_t to) {
      const std::map<size_t, Share>& shares = brokers_.at(from).topics;
      size_t& topic = nextTopic_[{from, to}];
      for (auto share = shares.lower_bound(topic); share != shares.end(); ++share) {
        topic = share->first;
        if (share->second.*load > shareOf(to, topic).*load && (this->*move)(topic, from, to)) return true;
      }
      return false;
    };
    for (bool hasMoved = true; hasMoved;) {
      hasMoved = false;
      for (size_t topic = 0; topic < topics_; ++topic)
        hasMoved |= moveWhileUneven([&](int32_t node) { return shareOf(node, topic).*load; }, total,
                                    [&](int32_t from, int32_t to) { return (this->*move)(topic, from, to); });
      hasMoved |= moveWhileUneven(total, total, moveOfAnyTopic);
    }
  }
  // From the broker with most to the one with least. A pair without a move is not tried again.
  bool moveWhileUneven(const auto& loadOf, const auto& totalOf, const auto& move) {
    nextTopic_.clear();
    nextPartition_.clear();
    std::set<std::pair<int32_t, int32_t>> tried;
    const auto moveNext = [&] {
      std::vector<std::tuple<int64_t, int64_t, int32_t>> byLoad;
      for (int32_t node : open_) byLoad.emplace_back(loadOf(node), totalOf(node), node);
      std::ranges::sort(byLoad);
      for (const auto& [most, fromTotal, from] : byLoad | std::views::reverse) {
        for (const auto& [least, toTotal, to] : byLoad) {
          if (most - least < 2) break;
          if (!tried.contains({from, to}) && move(from, to)) return true;
          tried.emplace(from, to);
        }
      }
      return false;
    };
    bool hasMoved = false;
    while (moveNext()) hasMoved = true;
    return hasMoved;
  }

  // The next partition of the topic on `from` that suits a move to `to`, or null.
  Partition* findNext(size_t topic, Replacement move, const auto& suits) {
    const std::map<int64_t, Partition*>& chosen = shareOf(move.from, topic).chosen;
    int64_t& key = nextPartition_.try_emplace({topic, move.from, move.to}, INT64_MIN).first->second;
    const auto found =
        std::find_if(chosen.lower_bound(key), chosen.end(), [&](const auto& entry) { return suits(*entry.second); });
    key = found == chosen.end() ? INT64_MAX : found->first;
    return found == chosen.end() ? nullptr : found->second;
  }

  bool moveOne(size_t topic, int32_t from, int32_t to) {
    Partition* partition = findNext(topic, {from, to}, [&](const Partition& one) {
      return !hasBroker(one.next, to) && keepsRacks(one, {from, to}) && hasRoom(to, one, lowMark());
    });
    if (partition != nullptr) replace(*partition, {from, to});
    return partition != nullptr;
  }

  // The brokers that share a partition of the topic with this one. Moving leaders does not change them.
  const std::set<int32_t>& followersOf(size_t topic, int32_t leader) {
    const auto [entry, isNew] = followers_.try_emplace({topic, leader});
    if (isNew)
      for (const auto& [key, partition] : shareOf(leader, topic).chosen)
        entry->second.insert(partition->next.begin(), partition->next.end());
    return entry->second;
  }

  // If `to` follows none of the partitions of `from`, brokers in between each take one partition and give another.
  bool moveLeader(size_t topic, int32_t from, int32_t to) {
    if (shareOf(to, topic).chosen.empty()) return false;
    const auto isLedBy = [&](const Partition& partition, int32_t node) {
      return partition.next.front() == node && (wish_.balance || partition.next != partition.present);
    };
    std::map<int32_t, Partition*> taken = {{from, nullptr}};
    Replicas reached = {from};
    for (size_t i = 0; i < reached.size() && !taken.contains(to); ++i) {
      const int32_t leader = reached[i];
      const auto reaches = [&](int32_t node) {
        Partition* partition = findNext(topic, {leader, node}, [&](const Partition& one) {
          return isLedBy(one, leader) && hasBroker(one.next, node);
        });
        if (partition != nullptr) taken.emplace(node, partition);
        return partition != nullptr;
      };
      if (reaches(to)) break;
      for (const int32_t node : followersOf(topic, leader))
        if (isOpen(node) && !taken.contains(node) && reaches(node)) reached.push_back(node);
    }
    if (!taken.contains(to)) return false;
    for (int32_t node = to; node != from;) {
      Partition& partition = *taken.at(node);
      Replicas replicas = partition.next;
      std::iter_swap(replicas.begin(), std::ranges::find(replicas, node));
      node = partition.next.front();
      set(partition, std::move(replicas));
    }
    return true;
  }

  const PlanWish& wish_;
  // Where the searches of one moveWhileUneven() go on. Beginning anew for each move would take quadratic time.
  std::map<std::pair<int32_t, int32_t>, size_t> nextTopic_;
  std::map<std::tuple<size_t, int32_t, int32_t>, int64_t> nextPartition_;
  std::map<std::pair<size_t, int32_t>, std::set<int32_t>> followers_;
};

}  // namespace

Result<Assignment> planReassignment(const Racks& alive, const Assignment& present, const PlanWish& wish,
                                    const Racks& others, const Sizes& sizes) {
  return WishPlanner(alive, others, present, wish, sizes).run();
}

}  // namespace mq::balance
