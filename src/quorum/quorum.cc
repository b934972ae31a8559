#include "quorum/quorum.h"

#include <algorithm>
#include <set>

#include "quorum/members.h"
#include "runtime/tasks.h"

#include "elections/safety_settings.h"

namespace mq::quorum {

using metadata::Record;

metadata::ClusterRecord clusterRecord(const Uuid& cluster, const raft::Membership& members) {
  metadata::ClusterRecord record;
  record.clusterId = cluster;
  for (const raft::Member& member : members.members)
    (member.isVoter ? record.voters : record.observers)
        .push_back({member.replica.id.value(), member.replica.directory, {}});
  return record;
}

raft::Membership membershipOf(const metadata::ClusterRecord& record) {
  raft::Membership members;
  for (auto& voter : record.voters) members.members.push_back({{NodeId(voter.nodeId), voter.directoryId}, true});
  for (auto& other : record.observers) members.members.push_back({{NodeId(other.nodeId), other.directoryId}, false});
  std::ranges::sort(members.members, {}, [](const raft::Member& member) { return member.replica.id; });
  return members;
}

const metadata::ClusterRecord* findCluster(const std::vector<Record>& records) {
  const metadata::ClusterRecord* found = nullptr;
  for (const Record& record : records)
    if (auto* cluster = std::get_if<metadata::ClusterRecord>(&record)) found = cluster;
  return found;
}

QuorumState quorumState(const raft::Core& core, Instant now, WallMs wall) {
  QuorumState state;
  state.leader = core.leader();
  state.term = core.term();
  state.highWatermark = core.commitIndex();
  for (const raft::Member& member : core.membership().members) {
    QuorumState::Replica row{.id = member.replica.id, .directory = member.replica.directory};
    if (member.replica.id == core.leader()) {
      row.logEnd = core.log().lastIndex();
      row.lastFetch = row.lastCaughtUp = wall;
    } else if (const raft::Progress* progress = core.progressOf(member.replica.id)) {
      row.logEnd = progress->match;
      row.lastFetch = wall - static_cast<int64_t>((now - progress->heardAt) / 1ms);
      if (progress->match == core.log().lastIndex()) row.lastCaughtUp = row.lastFetch;
    }
    (member.isVoter ? state.voters : state.observers).push_back(row);
  }
  return state;
}

std::optional<std::string> whyNoQuorum(const raft::Core& core, NodeId self, const Peers& peers) {
  size_t reached = 0;
  for (const raft::Member& member : core.membership().members)
    reached += member.isVoter && (member.replica.id == self || peers.directoryOf(member.replica.id));
  const size_t voters = core.membership().voterCount();
  if (reached <= voters / 2) return fmt::format("node {} reaches only {} of the {} voters", self, reached, voters);
  if (core.leader() != kNoNode) return std::nullopt;
  if (core.rolledBack() != kNoNode)
    return fmt::format(
        "no controller is elected; the vote of node {} did not count because it has an older copy of the metadata",
        core.rolledBack());
  return fmt::format("node {} knows no active controller", self);
}

NodeStatus statusOutsideQuorum(const config::BrokerSettings& settings, const Uuid& directory,
                               const metadata::Image& image) {
  NodeStatus status;
  status.replica = {NodeId(settings.nodeId), directory};
  if (!image.clusterId().isZero()) status.cluster = image.clusterId();
  status.isEmpty = false;
  for (const config::Voter& voter : settings.controllers)
    status.controllers.emplace_back(NodeId(voter.id), voter.address);
  for (const ConfirmedFeature& feature : kConfirmedFeatures) status.*feature.supported = feature.levelMax;
  status.settings = {status.replica.id, elections::safetyOf(settings.topicDefaults)};
  return status;
}

Co<Result<void>> checkOthersSupport(Peers& peers, metadata::ImageRef image, NodeId self, ConfirmedFeature feature,
                                    int16_t level) {
  std::set<NodeId> others;
  for (const auto* members : {&image->voters(), &image->observers()})
    for (const metadata::Voter& member : *members) others.insert(member.id);
  for (const auto& [id, broker] : image->brokers()) others.insert(id);
  others.erase(self);
  for (NodeId node : others) {
    try {
      const NodeStatus status = co_await peers.status(node, 2s);
      if (status.*feature.supported < level)
        co_return failure(Error::invalidUpdateVersion, "Node {} does not support {} {}. Upgrade it first.", node,
                          feature.name, level);
    } catch (...) {
      co_return failure(
          Error::invalidUpdateVersion,
          "Node {} must confirm that it supports {} {}, and cannot be reached ({}). Start or decommission it.", node,
          feature.name, level, describe(caughtException()));
    }
  }
  co_return Result<void>();
}

bool votes(const raft::Membership& members, NodeId node) {
  const raft::Member* member = members.find(node);
  return member != nullptr && member->isVoter;
}

std::vector<NodeId> whomToJoin(const raft::Core& core, NodeId named, const std::vector<config::Voter>& listed) {
  std::vector<NodeId> whom;
  auto add = [&](NodeId node) {
    if (node != kNoNode && std::ranges::count(whom, node) == 0) whom.push_back(node);
  };
  add(core.leader());
  add(named);
  for (const config::Voter& voter : listed) add(NodeId(voter.id));
  for (const raft::Member& member : core.membership().members)
    if (member.isVoter) add(member.replica.id);
  return whom;
}

NodeId silentObserver(const raft::Core& core, const metadata::Image& image, Instant since) {
  for (const raft::Member& member : core.membership().members) {
    if (member.isVoter || image.broker(member.replica.id) != nullptr || hasLostVote(image, member.replica.id)) continue;
    const raft::Progress* progress = core.progressOf(member.replica.id);
    if (progress != nullptr && progress->heardAt < since) return member.replica.id;
  }
  return kNoNode;
}

NodeId replacedAt(const raft::Core& core, NodeId named, const Peers& peers) {
  const NodeId leader = core.leader() != kNoNode ? core.leader() : named;
  if (peers.hasReplacedUs(leader)) return leader;
  size_t count = 0;
  for (const raft::Member& member : core.membership().members)
    if (member.isVoter && peers.hasReplacedUs(member.replica.id) && ++count > core.membership().voterCount() / 2)
      return member.replica.id;
  return kNoNode;
}

}  // namespace mq::quorum
