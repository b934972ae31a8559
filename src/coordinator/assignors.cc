#include "coordinator/assignors.h"

#include <algorithm>
#include <queue>
#include <ranges>
#include <utility>

namespace mq::coordinator {
namespace {

using Assignments = std::map<std::string, Assignment>;
using Place = std::pair<TopicId, int32_t>;  // topic, partition

struct Load {
  const std::string* member;
  const AssignorInput::Member* from;
  std::vector<Place> has;  // what it keeps comes first
};

// Partitions that somebody reads, none of them owned yet; each member with what it had and may keep, at most `quota` of
// it where the quota is known.
struct Start {
  std::vector<Load> loads;  // by member id
  std::vector<Place> free;
};

Start startOf(const AssignorInput& input) {
  Start start;
  std::map<Place, bool> taken;
  for (const auto& [topic, count] : input.partitions) {
    bool isRead = std::any_of(input.members.begin(), input.members.end(),
                              [&](const auto& entry) { return entry.second.topics.contains(topic); });
    if (!isRead) continue;
    for (int32_t i = 0; i < count; ++i) taken[{topic, i}] = false;
  }
  for (const auto& [id, member] : input.members) {
    Load& load = start.loads.emplace_back(Load{&id, &member, {}});
    for (const auto& [topic, partitions] : member.before) {
      if (!member.topics.contains(topic)) continue;
      for (int32_t partition : partitions) {
        auto at = taken.find({topic, partition});
        if (at == taken.end() || at->second) continue;  // gone, or two had it
        at->second = true;
        load.has.push_back(at->first);
      }
    }
  }
  for (const auto& [place, isTaken] : taken) {
    if (!isTaken) start.free.push_back(place);
  }
  return start;
}

// Everybody reads the same: quotas are known beforehand, and nothing moves twice.
void balanceEqual(Start& start, size_t total) {
  size_t count = start.loads.size();
  size_t least = total / count, more = total % count;  // so many get one more
  // Those who have more than the least keep one more, as long as there is some to keep.
  for (Load& load : start.loads) {
    size_t quota = least;
    if (load.has.size() > least && more > 0) {
      ++quota;
      --more;
    }
    while (load.has.size() > quota) {
      start.free.push_back(load.has.back());
      load.has.pop_back();
    }
  }
  std::sort(start.free.begin(), start.free.end());
  auto next = start.free.begin();
  for (Load& load : start.loads) {
    size_t quota = least;
    if (load.has.size() > least) continue;  // has its one more
    if (more > 0) {
      ++quota;
      --more;
    }
    while (load.has.size() < quota && next != start.free.end()) load.has.push_back(*next++);
  }
}

// One topic of a group whose subscriptions differ. Members are indexes into `loads`, which counts their partitions.
struct SharedTopic {
  TopicId id;
  std::vector<size_t> readers;
  std::vector<int32_t> free;
  std::map<size_t, std::vector<int32_t>> held;  // what a member keeps comes first

  // Gives each free partition to the reader with least. Partitions then move from the holder with most, while it
  // has `gap` more than that reader. Returns whether any has moved.
  bool balance(std::vector<size_t>& loads, size_t gap) {
    using Ranked = std::pair<size_t, size_t>;  // load, member
    std::vector<Ranked> ranked;
    for (const size_t member : readers) ranked.emplace_back(loads[member], member);
    std::priority_queue takers(std::greater{}, std::move(ranked));
    const auto give = [&](int32_t partition) {
      const size_t member = takers.top().second;
      takers.pop();
      held[member].push_back(partition);
      takers.emplace(++loads[member], member);
    };
    for (const int32_t partition : std::exchange(free, {})) give(partition);
    std::priority_queue<Ranked> givers;
    for (const auto& [member, partitions] : held)
      if (!partitions.empty()) givers.emplace(loads[member], member);
    bool hasMoved = false;
    for (; !givers.empty() && givers.top().first >= takers.top().first + gap; hasMoved = true) {
      const size_t member = givers.top().second;
      givers.pop();
      give(held[member].back());
      held[member].pop_back();
      --loads[member];
      if (!held[member].empty()) givers.emplace(loads[member], member);
    }
    return hasMoved;
  }
};

constexpr size_t kBalanceStepsMax = 1 << 22;

// The member with least takes one partition at a time, from the member with most that has one for it. That moves few
// partitions, but the search is long where most members share no topic. Returns false if it has given up.
bool balanceByMember(std::vector<SharedTopic>& topics, std::vector<size_t>& loads) {
  using Ranked = std::pair<size_t, size_t>;  // load, member
  std::set<Ranked> ranked;
  for (size_t member = 0; member < loads.size(); ++member) ranked.emplace(loads[member], member);
  std::vector<std::vector<SharedTopic*>> topicsHeld(loads.size());  // the last that a member got comes last
  for (SharedTopic& topic : topics)
    for (const auto& [member, partitions] : topic.held) topicsHeld[member].push_back(&topic);
  const auto setLoad = [&](size_t member, size_t load) {
    ranked.erase({loads[member], member});
    ranked.emplace(loads[member] = load, member);
  };
  size_t steps = 0;
  const auto takeOne = [&](size_t taker) {
    for (auto [load, giver] : std::views::reverse(ranked)) {
      if (load < loads[taker] + 2) break;
      for (SharedTopic* topic : std::views::reverse(topicsHeld[giver])) {
        ++steps;
        if (!std::ranges::binary_search(topic->readers, taker)) continue;
        std::vector<int32_t>&from = topic->held[giver], &to = topic->held[taker];
        if (to.empty()) topicsHeld[taker].push_back(topic);
        to.push_back(from.back());
        from.pop_back();
        if (from.empty()) std::erase(topicsHeld[giver], topic);
        setLoad(giver, load - 1);
        setLoad(taker, loads[taker] + 1);
        return true;
      }
    }
    return false;
  };
  for (bool hasMoved = true; std::exchange(hasMoved, false);) {
    std::priority_queue takers(std::greater{}, std::vector(ranked.begin(), ranked.end()));
    while (!takers.empty()) {
      if (++steps > kBalanceStepsMax) return false;
      const size_t taker = takers.top().second;
      takers.pop();
      if (!takeOne(taker)) continue;
      takers.emplace(loads[taker], taker);
      hasMoved = true;
    }
  }
  return true;
}

// Subscriptions that form a long chain would need many rounds, so the rounds end after a fixed amount of work, as in
// Kafka.
void balanceByTopic(std::vector<SharedTopic>& topics, std::vector<size_t>& loads) {
  // The gap narrows slowly, or a member would give away too much of one topic, and then take others from its peers.
  for (size_t steps = 0, gap = std::max<size_t>(2, std::ranges::max(loads));;) {
    bool hasMoved = false;
    for (SharedTopic& topic : topics) {
      hasMoved |= topic.balance(loads, gap);
      steps += topic.readers.size();
    }
    if (gap == 2 && (!hasMoved || steps >= kBalanceStepsMax)) break;
    if (steps >= kBalanceStepsMax / 2)
      gap = 2;
    else if (!hasMoved)
      gap = std::max<size_t>(2, gap * 3 / 4);
  }
}

// Subscriptions differ. Free partitions are given out topic by topic, those with the fewest readers first.
void balanceGeneral(Start& start) {
  std::map<TopicId, SharedTopic> byId;
  std::vector<size_t> loads;
  for (Load& load : start.loads) {
    for (const TopicId& topic : load.from->topics) byId[topic].readers.push_back(loads.size());
    for (const auto& [topic, partition] : load.has) byId[topic].held[loads.size()].push_back(partition);
    loads.push_back(std::exchange(load.has, {}).size());
  }
  for (const auto& [topic, partition] : start.free) byId[topic].free.push_back(partition);
  std::vector<SharedTopic> topics;
  for (auto& [id, topic] : byId) topics.emplace_back(std::move(topic)).id = id;
  std::ranges::sort(topics, {}, [](const SharedTopic& topic) { return std::pair(topic.readers.size(), topic.id); });
  for (SharedTopic& topic : topics) topic.balance(loads, INT32_MAX);
  if (!balanceByMember(topics, loads)) balanceByTopic(topics, loads);
  for (const SharedTopic& topic : topics)
    for (const auto& [member, partitions] : topic.held)
      for (const int32_t partition : partitions) start.loads[member].has.emplace_back(topic.id, partition);
}

bool allReadTheSame(const AssignorInput& input) {
  return std::all_of(input.members.begin(), input.members.end(),
                     [&](const auto& entry) { return entry.second.topics == input.members.begin()->second.topics; });
}

Assignments uniform(const AssignorInput& input) {
  Assignments result;
  if (input.members.empty()) return result;
  Start start = startOf(input);
  if (allReadTheSame(input)) {
    size_t total = start.free.size();
    for (const Load& load : start.loads) total += load.has.size();
    balanceEqual(start, total);
  } else {
    balanceGeneral(start);
  }
  for (const Load& load : start.loads) {
    Assignment& assignment = result[*load.member];
    for (const Place& place : load.has) assignment[place.first].insert(place.second);
  }
  return result;
}

Assignments range(const AssignorInput& input) {
  Assignments result;
  // Static members by their instance, so that a process that comes back gets what it had.
  std::vector<std::pair<std::string, const std::string*>> order;
  for (const auto& [id, member] : input.members) {
    result[id];
    order.emplace_back(member.instance.value_or(id), &id);
  }
  std::sort(order.begin(), order.end(), [&](const auto& a, const auto& b) {
    bool aStatic = input.members.at(*a.second).instance.has_value();
    bool bStatic = input.members.at(*b.second).instance.has_value();
    if (aStatic != bStatic) return aStatic;
    return a.first < b.first;
  });
  const bool isEqual = allReadTheSame(input);
  std::vector<const std::string*> everybody;
  std::map<TopicId, std::vector<const std::string*>> readersOf;
  for (const auto& [name, id] : order) {
    everybody.push_back(id);
    if (!isEqual)
      for (const TopicId& topic : input.members.at(*id).topics) readersOf[topic].push_back(id);
  }
  for (const auto& [topic, count] : input.partitions) {
    const auto& readers = isEqual ? everybody : readersOf[topic];
    if (readers.empty() || !input.members.at(*readers.front()).topics.contains(topic)) continue;
    auto size = static_cast<int32_t>(readers.size());
    int32_t least = count / size, more = count % size, next = 0;
    for (int32_t i = 0; i < size && next < count; ++i) {
      int32_t end = next + least + (i < more ? 1 : 0);
      for (; next < end; ++next) result[*readers[static_cast<size_t>(i)]][topic].insert(next);
    }
  }
  return result;
}

// The partitions of all topics in a row, which wraps around.
class PartitionRing {
 public:
  explicit PartitionRing(const std::map<TopicId, int32_t>& partitions) {
    for (const auto& [topic, count] : partitions) {
      if (count > 0) topics_.push_back({topic, isTaken_.size(), static_cast<size_t>(count)});
      isTaken_.resize(isTaken_.size() + static_cast<size_t>(count));
    }
  }

  size_t size() const { return isTaken_.size(); }

  // The first `count` partitions of these topics, from a position on.
  Assignment take(const TopicSet& subscribed, size_t from, size_t count) {
    Assignment taken;
    const auto first =
        static_cast<size_t>(std::ranges::upper_bound(topics_, from, {}, &Topic::at) - topics_.begin()) - 1;
    for (size_t step = 0; step <= topics_.size() && count > 0; ++step) {
      const Topic& topic = topics_[(first + step) % topics_.size()];
      if (!subscribed.contains(topic.id)) continue;
      const size_t end = step == topics_.size() ? from - topic.at : topic.count;
      for (size_t index = step == 0 ? from - topic.at : 0; index < end && count > 0; ++index, --count) {
        taken[topic.id].insert(static_cast<int32_t>(index));
        isTaken_[topic.at + index] = true;
      }
    }
    return taken;
  }

  Assignment untaken() const {
    Assignment rest;
    for (const Topic& topic : topics_)
      for (size_t index = 0; index < topic.count; ++index)
        if (!isTaken_[topic.at + index]) rest[topic.id].insert(static_cast<int32_t>(index));
    return rest;
  }

 private:
  struct Topic {
    TopicId id;
    size_t at, count;
  };
  std::vector<Topic> topics_;
  std::vector<bool> isTaken_;
};

}  // namespace

// The members begin at even distances on the ring. So a change of the members shifts each window only a little.
Assignments assignShared(const AssignorInput& input, size_t pairsMax) {
  Assignments result;
  PartitionRing ring(input.partitions);
  const size_t members = input.members.size();
  for (const auto& [id, member] : input.members) {
    const size_t from = result.size() * ring.size() / members;
    const size_t window = std::max(pairsMax / members, (2 * ring.size() + members - 1) / members);
    result[id] = ring.size() == 0 ? Assignment() : ring.take(member.topics, from, window);
  }
  // With different subscriptions, the windows can miss a partition.
  size_t turn = 0;
  for (const auto& [topic, partitions] : ring.untaken()) {
    std::vector<Assignment*> readers;
    for (const auto& [id, member] : input.members)
      if (member.topics.contains(topic)) readers.push_back(&result[id]);
    if (readers.empty()) continue;
    for (const int32_t partition : partitions) (*readers[turn++ % readers.size()])[topic].insert(partition);
  }
  return result;
}

Assignor findAssignor(std::string_view name) {
  if (name == "uniform") return uniform;
  if (name == "range") return range;
  return nullptr;
}

}  // namespace mq::coordinator
