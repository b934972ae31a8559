#include "balance/balance_clocks.h"

#include <fmt/ranges.h>

#include "balance/placement.h"
#include "base/wording.h"
#include "elections/elections.h"

namespace mq::balance {
namespace {

bool holdsRepairable(const metadata::Image& image, NodeId broker) {
  if (image.replicaCount(broker) == 0) return false;
  for (const auto& [name, topic] : image.topics()) {
    const metadata::ConfigsRef configs = image.topicConfigs(name);
    if (const auto mode = configs->find("balance.mode"); mode != configs->end() && mode->second == "off") continue;
    for (const auto& partition : topic->partitions)
      if (partition->replicas.size() > 1 && std::ranges::count(partition->replicas, broker) > 0) return true;
  }
  return false;
}

// Several brokers that make up a rack or a third of all have more likely lost their power or network than their data.
// Copying all that would fill the others. Brokers that leave nothing to repair do not count.
Replicas brokersOfOutage(const metadata::Image& image) {
  Replicas down;
  std::map<std::string, std::pair<size_t, size_t>> racks;  // those that are down, and all
  size_t all = 0;
  for (const auto& [id, broker] : image.brokers()) {
    const bool isDown = !broker->mayHold();
    if (isDown && !holdsRepairable(image, id)) continue;
    ++all;
    if (isDown) down.push_back(id.value());
    if (!broker->rack) continue;
    racks[*broker->rack].first += isDown;
    ++racks[*broker->rack].second;
  }
  const bool isRack = std::ranges::any_of(
      racks, [](const auto& rack) { return rack.second.first > 1 && rack.second.first == rack.second.second; });
  return isRack || (down.size() > 1 && 3 * down.size() >= all) ? down : Replicas();
}

}  // namespace

bool BalanceClocks::hasNews(const metadata::Image& image) const {
  return !std::ranges::equal(clocks_, image.brokers(), [](const auto& clock, const auto& broker) {
    return clock.first == broker.first && clock.second.isDown != broker.second->mayHold();
  });
}

void BalanceClocks::observe(const metadata::Image& image, BalanceTimes times, Instant now) {
  std::erase_if(clocks_, [&](const auto& clock) { return image.broker(clock.first) == nullptr; });
  for (const auto& [id, broker] : image.brokers()) {
    const bool isDown = !broker->mayHold();
    Clock& clock = clocks_.try_emplace(id, Clock{isDown, now}).first->second;
    if (clock.isDown == isDown) continue;
    // Only short, unplanned absences add up. Otherwise the first restart after maintenance would empty the broker.
    const Duration lasted = now - clock.since;
    if (clock.isDown ? lasted >= times.delay || elections::isDrained(image, id) : lasted >= times.hour())
      clock.earlier = 0s;
    else if (clock.isDown)
      clock.earlier += lasted;
    clock.isDown = isDown;
    clock.since = now;
  }
  const bool wasOutage = !outageOf_.empty();
  outageOf_ = brokersOfOutage(image);
  if (!wasOutage) outageBegan_ = now;
  // A restart beside a dead broker looks like an outage while it lasts, but must not put off the repair afterwards.
  if (wasOutage && outageOf_.empty() && now - outageBegan_ >= times.round()) outageEnded_ = now;
}

std::map<int32_t, RoundInput::Broker> BalanceClocks::brokers(const metadata::Image& image, BalanceTimes times,
                                                             Instant now) const {
  std::map<int32_t, RoundInput::Broker> all;
  for (const auto& [id, clock] : clocks_) {
    const metadata::Broker& broker = *image.broker(id);
    const Duration lasts = now - clock.since;
    all[id.value()] = {.rack = broker.rack,
                       .isDown = clock.isDown,
                       .downFor = clock.isDown ? clock.earlier + lasts : 0s,
                       .delay = elections::isDrained(image, id) ? times.drainedDelay() : times.delay,
                       .isSpared = elections::isDrained(image, id) || isCordoned(image, broker),
                       .isSettled = !clock.isDown && lasts >= times.settling(),
                       .isGivenUp = clock.isDown && lasts >= times.round()};
  }
  return all;
}

std::string BalanceClocks::outage(BalanceTimes times, Instant now) const {
  if (!outageOf_.empty())
    return fmt::format(
        "brokers {} are down together, which looks like an outage; start them, or decommission those that are gone for "
        "good",
        fmt::join(outageOf_, ", "));
  if (!outageEnded_ || now - *outageEnded_ >= times.delay) return "";
  return fmt::format("several brokers were down together, and the others get {} more to return",
                     humanDuration(static_cast<uint64_t>((*outageEnded_ + times.delay - now) / 1ms)));
}

std::string BalanceClocks::recentAbsence(const metadata::Image& image, BalanceTimes times, Instant now) const {
  for (const auto& [id, broker] : brokers(image, times, now)) {
    if (broker.isDown && !broker.isOverdue() && image.replicaCount(NodeId(id)) > 0)
      return fmt::format("broker {} is down", id);
    if (!broker.isDown && !broker.isSettled) return fmt::format("broker {} has only just started", id);
  }
  return "";
}

}  // namespace mq::balance
