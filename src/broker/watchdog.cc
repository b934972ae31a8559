#include "broker/watchdog.h"

#include "base/saturating.h"
#include "broker/node_parts.h"

namespace mq::broker {
namespace {

using controller::Pace;

constexpr int kStalledTicks = 15;  // node.stall.timeout.ms
constexpr int kSlowTicks = 5;
constexpr int kProbeTicks = 3;
constexpr int kRecoveryTicks = 10;
constexpr int kSlowSyncsSuspect = 2;  // if all disks are slow, each node is suspect before the first one hands over
constexpr int kSlowSyncsMax = 4;
// A disk that stays slow is seen to be slow again before it counts as recovered. If all disks hang at once, each node
// is slow before the first one is stalled.
static_assert(kProbeTicks + kSlowTicks + 1 < kRecoveryTicks && kRecoveryTicks < kStalledTicks);

std::string silentShard(size_t index) { return fmt::format("shard {} does not respond", index); }

}  // namespace

Watchdog::Watchdog(NodeParts& node)
    : node_(node), shards_(node.first.count()), tasks_(node.first.log(), "watchdog-failed") {
  tasks_.add(run());
}

std::string Watchdog::stuckShard() const {
  for (size_t i = 0; i < shards_.size(); ++i)
    if (shards_[i].response >= kStalledTicks) return silentShard(i);
  return "";
}

int Watchdog::Standstill::tick(std::optional<int64_t> now) {
  ticks = now && now == position ? ticks + 1 : 0;
  position = now;
  return ticks;
}

int Watchdog::SlowSyncs::tick(const Standstill& disk, int slowTicks) {
  count += disk.ticks == slowTicks;
  quietTicks = disk.ticks >= slowTicks ? 0 : quietTicks + 1;
  if (quietTicks > kProbeTicks + slowTicks + 2) count = 0;
  return count;
}

Co<void> Watchdog::run() {
  for (int64_t tick = 1;; ++tick) {
    co_await node_.first.after(durationOfMs(node_.settings.stallTimeoutMs) / kStalledTicks);
    for (uint32_t i = 0; i < shards_.size(); ++i) {
      if (std::optional<int>& waited = shards_[i].response)
        ++*waited;
      else
        tasks_.add(checkShard(i));
    }
    if (node_.controller.get() == nullptr) continue;
    if (!node_.settings.controllers.empty()) reportOverload();
    if (tick % kProbeTicks == 0) node_.controller->probeDisk();
    controller::Vitals vitals = judge();
    if (vitals.pace == Pace::stalled && node_.controller->vitals().pace != Pace::stalled)
      node_.first.log().error("node-stalled", "node {} is stalled: {}", node_.id, vitals.cause);
    vitals.shortage = node_.disks->shortage();
    node_.controller->setVitals(std::move(vitals));
  }
}

void Watchdog::reportOverload() {
  const bool isOverloaded = node_.first.timeoutFactor() > 1;
  if (std::exchange(wasOverloaded_, isOverloaded) == isOverloaded) return;
  node_.first.log().info("node-overloaded", "node {} {}", node_.id,
                         isOverloaded ? "is overloaded, so it waits longer for silent nodes; check its CPU use"
                                      : "is no longer overloaded");
}

Co<void> Watchdog::checkShard(uint32_t index) {
  shards_[index].response = 0;
  storage::LogShard* logs = index < node_.logs.size() ? node_.logs[index] : nullptr;
  const int sync = co_await node_.first.call(index, [logs] { return logs != nullptr ? logs->checkLogs() : 0; });
  shards_[index] = {.response = std::nullopt, .sync = sync};
}

controller::Vitals Watchdog::judge() {
  int longest = 0;
  std::string cause;
  // The first slow part is named, because it holds up those after it.
  auto consider = [&](int ticks, std::string_view what) {
    longest = std::max(longest, ticks);
    if (ticks >= kSlowTicks && cause.empty()) cause = what;
  };
  const controller::ControllerWaits waits = node_.controller->waits();
  int disk = metadataDisk_.tick(waits.diskJob);
  for (size_t i = 0; i < shards_.size(); ++i) {
    consider(shards_[i].response.value_or(0), silentShard(i));
    disk = std::max(disk, shards_[i].sync);
  }
  consider(disk, "its disk does not complete writes");
  consider(metadata_.tick(waits.staleOffset) / node_.first.timeoutFactor(), "it does not apply new metadata");

  const Duration tick = durationOfMs(node_.settings.stallTimeoutMs) / kStalledTicks;
  const int slowTicks = static_cast<int>((1s + tick - 1ns) / tick) * node_.first.timeoutFactor();
  const int slowSyncs = slowSyncs_.tick(metadataDisk_, slowTicks);
  const bool hasSlowDisk = slowSyncs >= kSlowSyncsMax;
  if (hasSlowDisk) consider(kSlowTicks, "its disk takes over a second for each sync");

  recoveryTicksLeft_ = longest >= kSlowTicks ? kRecoveryTicks : std::max(recoveryTicksLeft_ - 1, 0);
  if (longest >= kSlowTicks)
    return {longest >= kStalledTicks ? Pace::stalled : Pace::slow, std::move(cause), hasSlowDisk};
  return {recoveryTicksLeft_ > 0 || slowSyncs >= kSlowSyncsSuspect ? Pace::recovering : Pace::normal};
}

}  // namespace mq::broker
