#include "balance_moves.h"

#include "elections/elections.h"

namespace mq::sim {
namespace {

constexpr Duration kDelaySlack = 1s;

// Without the replicas in `but`.
size_t racksSpanned(const metadata::Image& image, const metadata::Partition& partition,
                    const std::vector<NodeId>& but) {
  std::set<std::optional<std::string>> racks;
  for (const NodeId node : partition.replicas)
    if (std::ranges::count(but, node) == 0) racks.insert(image.broker(node)->rack);
  return racks.size();
}

bool looksLikeOutage(const metadata::Image& image) {
  size_t down = 0, all = 0;
  for (const auto& [id, broker] : image.brokers()) {
    down += !broker->mayHold() && image.replicaCount(id) > 0;
    all += broker->mayHold() || image.replicaCount(id) > 0;
  }
  return down > 1 && 3 * down >= all;
}

bool isBalancingOff(const metadata::Image& image) {
  const metadata::ConfigsRef configs = image.configs({metadata::ResourceType::broker, ""});
  return configs->contains("balance.mode") && configs->at("balance.mode") == "off";
}

bool lagsBehindLeader(const metadata::Image& image, NodeId node) {
  return std::ranges::any_of(image.topics(), [&](const auto& topic) {
    const metadata::Partition& one = *topic.second->partition(0);
    return one.leader != kNoNode && std::ranges::count(one.replicas, node) >
                                        std::ranges::count(one.isr, node) + std::ranges::count(one.adding, node);
  });
}

}  // namespace

// Several entries may lie between the two images, so a rule is broken only if both show it.
void MoveRules::checkBeginning(const metadata::Image& before, const metadata::Image& after, const std::string& name) {
  const metadata::Partition &was = *before.topic(name)->partition(0), &is = *after.topic(name)->partition(0);
  const NodeId from = is.removing.front(), to = is.adding.front();
  const bool isRepair = is.moveGoal == metadata::MoveGoal::repair;
  ++fleet_.marks[fmt::format("moved-for-{}", nameOf(is.moveGoal))];
  fleet_.world.tell("{} moves from node {} to node {} for {}", name, from, to, nameOf(is.moveGoal));
  const auto always = [&](const auto& holds) { return holds(before) && holds(after); };
  const auto isUnfit = [&](const metadata::Image& at) {
    return at.broker(to) == nullptr || !at.broker(to)->mayHold() || elections::isDrained(at, to) ||
           (to == cutOff && lagsBehindLeader(at, to));
  };
  if (always(isBalancingOff) || (isRepairOnly && !isRepair) || (was.leader == kNoNode && is.leader == kNoNode) ||
      always(isUnfit))
    complain_(fmt::format("sound-move: {} moves to node {}", name, to));
  if (name == foreign) complain_(fmt::format("foreign-untouched: {} moves to node {}", name, to));
  if (always(looksLikeOutage) &&
      (!isRepair || std::min(was.isr.size(), is.isr.size()) >= (is.replicationFactor() > 2 ? 2 : 1)))
    complain_(fmt::format("outage-waits: {} moves to node {}", name, to));

  const size_t had = racksSpanned(after, is, is.adding), gets = racksSpanned(after, is, is.removing);
  const Absence& absence = absences_[from];
  const Duration down = absence.earlier + (absence.isDown ? fleet_.world.now() - absence.since : 0s);
  const bool isReturn = isRepair && had < gets && chosen_[name].contains(from) && !absence.isDown;
  chosen_[name].insert(to);
  began(name, from, to, isRepair && !isReturn);
  fleet_.marks["rack-given-up"] += gets < had;
  fleet_.marks["rack-returned"] += isReturn;
  const bool isOutOfSync = std::ranges::count(was.isr, from) == 0 || std::ranges::count(is.isr, from) == 0;
  if (!isRepair && gets < had && !(is.moveGoal == metadata::MoveGoal::disk && isOutOfSync))
    complain_(fmt::format("racks-kept: {} loses one", name));
  if (isRepair && !isReturn && down + kDelaySlack < kRepairDelay)
    complain_(fmt::format("not-early: {} leaves node {} after {} ms", name, from, down / 1ms));
}

void MoveRules::watch(const metadata::Image& before, const metadata::Image& after) {
  const Instant now = fleet_.world.now();
  for (const auto& [id, broker] : after.brokers()) {
    Absence& absence = absences_[id];
    if (absence.isDown != broker->mayHold()) continue;
    if (absence.isDown) absence.earlier += now - absence.since;
    // A controller that was down has not seen all of the time in between.
    else if (now - std::max(absence.since, controllerFailedAt) > 3 * kRepairDelay)
      absence.earlier = 0s;
    absence = {!absence.isDown, now, absence.earlier};
  }
  for (const auto& [name, topic] : after.topics()) {
    const metadata::Partition& is = *topic->partition(0);
    const size_t racks = racksSpanned(after, is, is.adding);
    const bool isByHand = is.moveGoal == metadata::MoveGoal::none && !is.adding.empty();
    racksOwed_[name] = isByHand ? 0 : std::max(racksOwed_[name], racks);
    if (!before.topic(name)) continue;
    const metadata::Partition& was = *before.topic(name)->partition(0);
    if (was.replicas != is.replicas) lastMoveAt_ = now;
    if (was.moveGoal == metadata::MoveGoal::none && !was.adding.empty() && is.adding.empty() &&
        std::ranges::count(is.replicas, was.adding.front()) > 0)
      chosen_.erase(name);
    if (is.moveGoal != metadata::MoveGoal::none && was.adding != is.adding) checkBeginning(before, after, name);
    if (was.moveGoal != metadata::MoveGoal::none && std::ranges::count(is.replicas, was.adding.front()) == 0)
      ++fleet_.marks["move-cancelled"];
  }
}

std::string MoveRules::lackOfRacks() const {
  const metadata::Image& image = fleet_.metadata.latest();
  for (const auto& [name, owed] : racksOwed_) {
    const metadata::Partition& partition = *image.topic(name)->partition(0);
    if (const size_t racks = racksSpanned(image, partition, partition.adding); racks < owed)
      return fmt::format("{} spans {} racks instead of {}", name, racks, owed);
  }
  return "";
}

}  // namespace mq::sim
