#include "controller/minimum_level.h"

#include <algorithm>
#include <utility>

#include "quorum/discovery.h"
#include "quorum/quorum.h"
#include "quorum/quorum_recovery.h"

namespace mq::controller {
namespace {

constexpr Duration kLookAgainAfter = 500ms;
constexpr Duration kRemindEvery = 5s;
constexpr Duration kOthersElectWithin = 3s;
constexpr size_t kReadBytes = 4_MiB;

// Every start calls this, so it decodes only what names the feature, and applies nothing.
std::optional<int16_t> levelSetBy(const quorum::LogEntry& entry) {
  std::optional<int16_t> level;
  if (entry.type != raft::EntryType::records || !asText(entry.data).contains(metadata::kClusterVersion)) return level;
  for (const metadata::Record& record : quorum::storedRecordsOf(entry)) {
    const auto* feature = std::get_if<metadata::FeatureRecord>(&record);
    if (feature != nullptr && feature->name == metadata::kClusterVersion) level = feature->level;
  }
  return level;
}

int16_t storedLevel(const quorum::RaftLog& log) {
  int16_t level = 0;
  quorum::forEachStoredEntry(log, [&](const quorum::LogEntry& entry) { level = levelSetBy(entry).value_or(level); });
  return level;
}

// No status names the level. But an older controller accepts this preview of a downgrade only if its level is not
// lower.
Co<bool> hasMinimumLevel(Peers& peers, NodeId controller) {
  const Request preview =
      planner::UpdateFeaturesRequest{.features = {{metadata::kClusterVersion, metadata::kClusterVersionMin,
                                                   planner::UpdateFeaturesRequest::Kind::safeDowngrade}},
                                     .validateOnly = true};
  const Result<Answered> response = co_await peers.ask(controller, preview, kRemindEvery, {});
  co_return response.has_value();
}

bool isMajorityWith(const raft::Replica& self, const std::vector<raft::Replica>& voters,
                    const std::vector<quorum::NodeStatus>& reached) {
  const auto responds = [&](const raft::Replica& voter) {
    return voter == self || std::ranges::count(reached, voter, &quorum::NodeStatus::replica) > 0;
  };
  return std::ranges::count(voters, self) > 0 && 2 * std::ranges::count_if(voters, responds) > std::ssize(voters);
}

// Another node may know of voters that this one's log does not name yet.
bool canElect(const LowLevelNode& node, const std::vector<quorum::NodeStatus>& reached) {
  for (const quorum::NodeStatus& status : reached) {
    std::vector<raft::Replica> voters;
    for (const raft::Member& member : status.members.members)
      if (member.isVoter) voters.push_back(member.replica);
    if (isMajorityWith(node.status.replica, voters, reached)) return true;
  }
  return isMajorityWith(node.status.replica, node.voters, reached);
}

}  // namespace

bool isBelowMinimumLevel(const metadata::Image& image) {
  return image.level(metadata::kClusterVersion) < metadata::kClusterVersionMin;
}

void warnOfLowLevel(Logger& log, NodeId self) {
  log.warning("level-awaited",
              "node {0} needs {1} {2}, and the active controller runs below it. Upgrade the controllers, or run: mq "
              "cluster finalize {1}={2}",
              self, metadata::kClusterVersion, metadata::kClusterVersionMin);
}

int64_t coveredLowering(const quorum::RaftLog& log) {
  int64_t loweredAt = 0;
  int16_t level = 0;  // if the raise was dropped, a node that lacks it gets the snapshot anyway
  for (int64_t next = log.firstIndex(); next <= log.snapshot().index;) {
    for (const quorum::LogEntry& entry : log.read(next, log.snapshot().index + 1, kReadBytes)) {
      next = entry.index + 1;
      const int16_t before = std::exchange(level, levelSetBy(entry).value_or(level));
      if (level < before) loweredAt = entry.index;
    }
  }
  return loweredAt;
}

std::optional<LowLevelNode> findLowLevel(Shard& shard, const ControllerOptions& options) try {
  const auto log = quorum::RaftLog::load(shard.files(), shard.log(),
                                         {.directory = options.directory, .node = options.node, .isReadOnly = true});
  if (log == nullptr || storedLevel(*log) >= metadata::kClusterVersionMin) return std::nullopt;
  const metadata::ImageRef image = quorum::imageOfWholeLog(*log);
  if (image->clusterId().isZero()) return std::nullopt;
  LowLevelNode node{.status = quorum::statusOutsideQuorum(options.config.settings(), log->directoryId(), *image),
                    .others = {}};
  node.others.insert(node.status.controllers.begin(), node.status.controllers.end());
  for (const auto& [id, broker] : image->brokers())
    if (!broker->peer.host.empty()) node.others.emplace(id, broker->peer);
  node.others.erase(options.node);
  for (const metadata::Voter& voter : image->voters()) node.voters.push_back({voter.id, voter.directory});
  return node;
} catch (const kj::Exception&) {
  return std::nullopt;
}

void LowLevelNode::greeted(NodeId node, const Address& address) {
  const bool isListed =
      std::ranges::any_of(status.controllers, [&](const auto& listed) { return listed.first == node; });
  if (!isListed && node != status.replica.id && !address.host.empty()) others[node] = address;
}

quorum::NodeStatus LowLevelNode::statusWithAddresses() const {
  quorum::NodeStatus told = status;
  told.addresses.assign(others.begin(), others.end());
  return told;
}

Co<void> awaitMinimumLevel(Shard& shard, Peers& peers, LowLevelNode& node) {
  const NodeId self = node.status.replica.id;
  const auto isActive = [](const quorum::NodeStatus& status) { return status.leader == status.replica.id; };
  const auto isTooOld = [&peers](const auto& other) { return peers.isTooOld(other.first); };
  Instant joinAt = shard.now() + kOthersElectWithin, remindAt = shard.now() + kLookAgainAfter;
  while (true) {
    peers.setPeers(node.others);
    const std::vector<quorum::NodeStatus> reached = co_await quorum::statusesOf(peers, node.others);
    const auto active = std::ranges::find_if(reached, isActive);
    const auto tooOld = std::ranges::find_if(node.others, isTooOld);
    if (active != reached.end()) {
      // A controller that supports a higher level has raised a lower one when it took office.
      if (active->clusterVersionMax > metadata::kClusterVersionMin) co_return;
      const bool isRaised = co_await hasMinimumLevel(peers, active->leader);
      if (isRaised) co_return;
    }
    if (active != reached.end() || tooOld != node.others.end() || !canElect(node, reached))
      joinAt = shard.now() + kOthersElectWithin;
    else if (node.others.empty() || shard.now() >= joinAt)
      co_return;

    if (shard.now() >= remindAt) {
      remindAt = shard.now() + kRemindEvery;
      if (active != reached.end())
        warnOfLowLevel(shard.log(), self);
      else
        shard.log().warning("quorum-awaited", "node {} waits for its cluster: {}", self,
                            tooOld != node.others.end()
                                ? fmt::format("node {} runs a release that is too old", tooOld->first)
                                : "no active controller is known");
    }
    for (const quorum::NodeStatus& status : reached)
      for (const auto& [id, address] : status.addresses)
        if (id != self) node.others.emplace(id, address);
    co_await shard.after(kLookAgainAfter);
  }
}

}  // namespace mq::controller
