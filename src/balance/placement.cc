#include "balance/placement.h"

#include <algorithm>
#include <tuple>

#include "base/wording.h"
#include "config/text.h"
#include "elections/elections.h"

namespace mq::balance {
namespace {

using Broker = Placement::Broker;

int reluctanceOf(const Broker& broker) { return broker.isDown ? 2 : broker.isSpare ? 1 : 0; }

// The partitions of one topic as they are placed, one after the other.
class TopicSpread {
 public:
  TopicSpread(const std::map<NodeId, Broker>& brokers, int64_t replicasMax) : replicasMax_(replicasMax) {
    std::map<std::optional<std::string>, size_t> racks;
    for (const auto& [id, broker] : brokers) {
      size_t rack = racks.emplace(broker.rack, racks.size()).first->second;
      row_.push_back({.broker = &broker, .rack = rack});
    }
    std::ranges::sort(row_, {}, [](const Seat& seat) {
      return std::tuple(reluctanceOf(*seat.broker), seat.broker->leads, seat.broker->holds, seat.broker->id);
    });
    for (size_t i = 0; i < row_.size(); ++i) places_[row_[i].broker->id] = i;
    inRack_.resize(racks.size());
    partners_.resize(row_.size() * row_.size());
  }

  // Replicas that are there already.
  void add(const std::vector<NodeId>& replicas) {
    for (size_t i = 0; i < replicas.size(); ++i) {
      auto found = places_.find(replicas[i]);
      if (found == places_.end()) continue;
      row_[found->second].leads += i == 0;
      ++row_[found->second].holds;
    }
  }

  // The replicas of one more partition; fewer than asked for: there is room for no more.
  std::vector<NodeId> place(int32_t replicationFactor, size_t minInSync) {
    std::ranges::fill(inRack_, 0);
    std::vector<size_t> taken;
    while (taken.size() < static_cast<size_t>(replicationFactor)) {
      const auto down = std::ranges::count_if(taken, [&](size_t place) { return row_[place].broker->isDown; });
      const bool mustBeLive = replicationFactor - down <= static_cast<int64_t>(minInSync);
      std::optional<size_t> best;
      Rank rankOfBest;
      for (size_t place = 0; place < row_.size(); ++place) {
        if (std::ranges::find(taken, place) != taken.end() || !hasRoom(row_[place])) continue;
        if (taken.empty() && row_[place].broker->isDown) continue;
        Rank rank = taken.empty() ? asLeader(place) : asFollower(place, taken.front(), taken.size() == 1, mustBeLive);
        if (best && rank >= rankOfBest) continue;
        best = place;
        rankOfBest = rank;
      }
      if (!best) break;
      take(*best, taken);
    }
    std::vector<NodeId> replicas;
    for (size_t place : taken) replicas.push_back(row_[place].broker->id);
    return replicas;
  }

 private:
  struct Seat {
    const Broker* broker;
    size_t rack;
    int64_t leads = 0, holds = 0;  // of the topic
    int64_t added = 0;             // replicas, by us
  };
  struct Partner {
    int64_t first = 0, any = 0;  // partitions of a leader whose first follower, or any, it is
  };
  using Rank = std::tuple<int, int64_t, bool, int64_t, int64_t, int64_t, int64_t, size_t>;  // the least is the best

  bool hasRoom(const Seat& seat) const { return seat.broker->holds + seat.added < replicasMax_; }

  Rank asLeader(size_t place) const {
    const Seat& seat = row_[place];
    return {reluctanceOf(*seat.broker), seat.leads, false, 0, 0, 0, 0, place};
  }
  Rank asFollower(size_t place, size_t leader, bool isFirst, bool mustBeLive) const {
    const Seat& seat = row_[place];
    const Partner& partner = partners_[leader * row_.size() + place];
    size_t behind = (place + row_.size() - leader) % row_.size();
    const int reluctance = seat.broker->isSpare ? reluctanceOf(*seat.broker) : 0;
    return {mustBeLive && seat.broker->isDown ? reluctance + 2 : reluctance,
            inRack_[seat.rack],
            seat.broker->isDown,
            seat.holds,
            isFirst ? partner.first : 0,
            partner.any,
            seat.broker->holds,
            behind};
  }

  void take(size_t place, std::vector<size_t>& taken) {
    Seat& seat = row_[place];
    if (taken.empty()) {
      ++seat.leads;
    } else {
      Partner& partner = partners_[taken.front() * row_.size() + place];
      partner.first += taken.size() == 1;
      ++partner.any;
    }
    ++seat.holds;
    ++seat.added;
    ++inRack_[seat.rack];
    taken.push_back(place);
  }

  const int64_t replicasMax_;
  std::vector<Seat> row_;
  std::map<NodeId, size_t> places_;  // in the row
  std::vector<int64_t> inRack_;      // replicas of the partition that is being placed
  std::vector<Partner> partners_;    // by leader's place, then follower's
};

std::vector<Broker> registered(const metadata::Image& image) {
  std::vector<Broker> brokers;
  for (const auto& [id, broker] : image.brokers()) {
    brokers.push_back({.id = id,
                       .rack = broker->rack,
                       .leads = image.preferredCount(id),
                       .holds = image.replicaCount(id),
                       .isSpare = elections::isDrained(image, id) || isCordoned(image, *broker),
                       .isDown = !broker->mayHold()});
  }
  return brokers;
}

}  // namespace

bool isCordoned(const metadata::Image& image, const metadata::Broker& broker) {
  for (const std::string& resource : {fmt::to_string(broker.id.value()), std::string()}) {
    const metadata::ConfigsRef configs = image.configs({metadata::ResourceType::broker, resource});
    const auto cordoned = configs->find("cordoned.log.dirs");
    if (cordoned == configs->end()) continue;
    std::vector<std::string> paths;
    return !config::splitList(cordoned->second, paths) && std::ranges::count(paths, "*") > 0;
  }
  return broker.isCordoned;
}

Placement::Placement(const metadata::Image& image, int64_t replicasMax) : Placement(registered(image), replicasMax) {}

Placement::Placement(std::vector<Broker> brokers, int64_t replicasMax) : replicasMax_(replicasMax) {
  for (Broker& broker : brokers) {
    NodeId id = broker.id;
    brokers_.emplace(id, std::move(broker));
  }
}

Failure Placement::overBudget(int64_t asked, const Broker& broker) const {
  return failure(
      Error::policyViolation,
      "{} not fit on broker {}, which holds {} of at most {}: delete topics, add brokers or raise max.partitions",
      counted(asked, "more replica does", "more replicas do"), broker.id, broker.holds, replicasMax_);
}

Failure Placement::overBudget(int64_t asked) const {
  int64_t held = 0;
  for (const auto& [id, broker] : brokers_) held += broker.holds;
  return failure(Error::policyViolation,
                 "{} not fit on {} ({} in use, at most {} per broker): delete topics, add brokers or raise "
                 "max.partitions",
                 counted(asked, "more replica does", "more replicas do"), counted(brokers_.size(), "broker"), held,
                 replicasMax_);
}

Result<std::vector<std::vector<NodeId>>> Placement::place(int32_t count, int32_t replicationFactor, size_t minInSync,
                                                          const metadata::Topic* topic) {
  if (replicationFactor > static_cast<int64_t>(brokers_.size()))
    return failure(Error::invalidReplicationFactor, "Unable to replicate the partition {}: only {} registered",
                   counted(replicationFactor, "time"), counted(brokers_.size(), "broker is", "brokers are"));
  if (std::ranges::all_of(brokers_, [](const auto& row) { return row.second.isDown; }))
    return failure(Error::invalidReplicationFactor,
                   "Unable to place the partition: all brokers are fenced or stopping");
  // Said before a list of billions is made.
  const int64_t asked = int64_t{count} * replicationFactor;
  int64_t room = 0;
  for (const auto& [id, broker] : brokers_)
    room += std::clamp<int64_t>(replicasMax_ - broker.holds, 0, count);  // no two replicas of a partition on one
  if (room < asked) return overBudget(asked);

  TopicSpread spread(brokers_, replicasMax_);
  if (topic)
    for (const metadata::PartitionRef& partition : topic->partitions) spread.add(partition->replicas);
  std::vector<std::vector<NodeId>> placed;
  placed.reserve(static_cast<size_t>(count));
  while (placed.size() < static_cast<size_t>(count)) {
    placed.push_back(spread.place(replicationFactor, minInSync));
    if (placed.back().size() < static_cast<size_t>(replicationFactor)) return overBudget(asked);
  }
  for (const std::vector<NodeId>& replicas : placed) {
    ++brokers_.at(replicas.front()).leads;
    for (NodeId id : replicas) ++brokers_.at(id).holds;
  }
  return placed;
}

Result<void> Placement::take(const std::vector<std::vector<NodeId>>& replicas) {
  std::map<NodeId, int64_t> added;
  for (auto& list : replicas)
    for (NodeId id : list) ++added[id];
  for (auto& [id, more] : added)
    if (!hasRoom(brokers_.at(id), more)) return overBudget(more, brokers_.at(id));
  for (auto& [id, more] : added) brokers_.at(id).holds += more;
  return {};
}

}  // namespace mq::balance
