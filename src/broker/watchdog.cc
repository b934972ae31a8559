#include "broker/watchdog.h"

#include <algorithm>

#include "base/saturating.h"
#include "broker/node_parts.h"

namespace mq::broker {
namespace {

using elections::Pace;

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

bool Watchdog::DiskJudge::hasSlowSyncs() const { return slowSyncs >= kSlowSyncsMax; }

Pace Watchdog::DiskJudge::tick(std::optional<int64_t> sync, int longest, int slowTicks) {
  longest = std::max(longest, running.tick(sync));
  slowSyncs += running.ticks == slowTicks;
  quietTicks = running.ticks >= slowTicks ? 0 : quietTicks + 1;
  if (quietTicks > kProbeTicks + slowTicks + 2) slowSyncs = 0;
  const bool isSlow = longest >= kSlowTicks || hasSlowSyncs();
  recoveryTicksLeft = isSlow ? kRecoveryTicks : std::max(recoveryTicksLeft - 1, 0);
  if (isSlow) return longest >= kStalledTicks ? Pace::stalled : Pace::slow;
  return recoveryTicksLeft > 0 || slowSyncs >= kSlowSyncsSuspect ? Pace::recovering : Pace::normal;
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
    const bool probes = tick % kProbeTicks == 0;
    if (probes) node_.controller->probeDisk();
    elections::Vitals vitals = judge();
    if (vitals.pace == Pace::stalled && node_.controller->vitals().pace != Pace::stalled)
      node_.first.log().error("node-stalled", "node {} is stalled: {}", node_.id, vitals.cause);
    vitals.shortage = node_.disks->shortage();
    if (node_.disks->isSeveral()) vitals.disks = judgeDisks(probes);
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
  std::vector<int> syncs =
      co_await node_.first.call(index, [logs] { return logs != nullptr ? logs->checkLogs() : std::vector<int>(); });
  shards_[index] = {.response = std::nullopt, .syncs = std::move(syncs)};
}

// In a second.
int Watchdog::slowTicks() const {
  const Duration tick = durationOfMs(node_.settings.stallTimeoutMs) / kStalledTicks;
  return static_cast<int>((1s + tick - 1ns) / tick) * node_.first.timeoutFactor();
}

int Watchdog::longestSyncWait(DiskIndex disk) const {
  int longest = 0;
  for (const ShardWaits& shard : shards_)
    if (disk < shard.syncs.size()) longest = std::max(longest, shard.syncs[disk]);
  return longest;
}

elections::Vitals Watchdog::judge() {
  const controller::ControllerWaits waits = node_.controller->waits();
  const auto slowest = std::ranges::max_element(shards_, {}, [](const auto& one) { return one.response.value_or(0); });
  const int shard = slowest->response.value_or(0), logs = longestSyncWait(kHomeDisk);
  const int metadata = metadata_.tick(waits.staleOffset) / node_.first.timeoutFactor();
  DiskJudge& home = disks_[kHomeDisk];
  const Pace pace = home.tick(waits.diskJob, std::max({shard, logs, metadata}), slowTicks());
  if (pace < Pace::slow) return {pace};
  // The first slow part is named, because it holds up those after it.
  std::string cause = shard >= kSlowTicks ? silentShard(static_cast<size_t>(slowest - shards_.begin()))
                      : std::max(logs, home.running.ticks) >= kSlowTicks ? "its disk does not complete writes"
                      : metadata >= kSlowTicks                           ? "it does not apply new metadata"
                                                                         : "its disk takes over a second for each sync";
  return {pace, std::move(cause), home.hasSlowSyncs()};
}

std::vector<elections::ImpairedDisk> Watchdog::judgeDisks(bool probes) {
  std::vector<elections::ImpairedDisk> impaired;
  for (const storage::DiskStatus& disk : node_.disks->status()) {
    if (disk.state != storage::DiskState::online) continue;
    const Pace pace = disk.isHome ? Pace::normal : judgeDisk(disk.index, disk.path, probes);
    if (pace != Pace::normal || disk.shortage != DiskShortage::none)
      impaired.push_back({pace, disk.shortage, node_.disks->replicasOn(disk.index)});
  }
  if (std::vector<TopicIdPartition> ids = node_.disks->withoutDisk(); !ids.empty())
    impaired.push_back({Pace::stalled, DiskShortage::exhausted, std::move(ids)});
  return impaired;
}

// As a node does, a disk gives up its work once it is stalled or each sync is slow, and until its pace is normal again.
Pace Watchdog::judgeDisk(DiskIndex index, const std::string& path, bool probes) {
  DiskJudge& disk = disks_[index];
  const Pace pace = disk.tick(node_.disks->sampledCall(index), longestSyncWait(index), slowTicks());
  if (probes && (pace != Pace::normal || disk.slowSyncs > 0)) node_.disks->probe(index);
  const bool isWithdrawn = pace == Pace::stalled || disk.hasSlowSyncs() || (disk.isWithdrawn && pace != Pace::normal);
  if (std::exchange(disk.isWithdrawn, isWithdrawn) != isWithdrawn) {
    node_.disks->setSlow(index, isWithdrawn);
    if (isWithdrawn)
      node_.first.log().error("disk-slow", "{} takes seconds for each sync, so other replicas take over where they can",
                              path);
    else
      node_.first.log().info("disk-recovered", "{} has its normal pace again", path);
  }
  return isWithdrawn ? Pace::slow : std::min(pace, Pace::recovering);
}

}  // namespace mq::broker
