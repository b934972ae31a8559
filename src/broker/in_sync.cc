#include "broker/in_sync.h"

#include <algorithm>

#include "base/wording.h"
#include "broker/node_parts.h"
#include "quorum/members.h"

namespace mq::broker {
namespace {

// Each of these functions returns an empty text if its check passes.

std::string whyMetadataIsStale(const controller::Controller& replica, const controller::ControllerHealth& health) {
  if (health.noQuorum) return *health.noQuorum;
  return replica.vitals().pace >= elections::Pace::slow ? replica.vitals().cause : "";
}

std::string whyVoteIsMissing(const controller::Controller& replica, const controller::ControllerHealth& health,
                             NodeId self) {
  if (quorum::hasLostVote(*replica.image(), self)) return "this node has a new disk and has not regained its vote";
  const std::string prefix = fmt::format("node {}: ", self);
  for (const std::string& line : health.voterProblems)
    if (line.starts_with(prefix)) return line;
  return "";
}

std::string whyReplicasAreBehind(const metadata::Image& image, NodeId self, const Uuid& incarnation) {
  const metadata::Broker* broker = image.broker(self);
  if (broker == nullptr || broker->incarnation != incarnation) return "this broker is not registered";
  if (!broker->mayHold()) return "this broker is fenced, stalled or stopping";
  auto isIn = [self](const std::vector<NodeId>& nodes) { return std::ranges::count(nodes, self) > 0; };
  size_t behind = 0;
  std::string first;
  for (const auto& [name, topic] : image.topics()) {
    for (int32_t index = 0; index < topic->partitionCount(); ++index) {
      const metadata::Partition& partition = *topic->partition(index);
      if (partition.leader == kNoNode || !isIn(partition.replicas) || isIn(partition.adding) || isIn(partition.isr))
        continue;
      if (behind++ == 0) first = fmt::format("{}-{}", name, index);
    }
  }
  if (behind == 0) return "";
  return fmt::format("this broker is not in the ISR of {}, such as {}", counted(behind, "partition"), first);
}

}  // namespace

std::vector<http::Check> inSyncChecks(const NodeParts& node) {
  std::vector<http::Check> checks;
  if (node.phase != Phase::serving) return checks;  // the plain check fails
  auto add = [&](const char* name, const std::string& reason) { checks.push_back({name, reason.empty(), reason}); };
  const controller::Controller& replica = *node.controller;
  const controller::ControllerHealth health = replica.health();
  add("metadata", whyMetadataIsStale(replica, health));
  add("vote", whyVoteIsMissing(replica, health, node.id));
  if (node.settings.roles.broker) add("replicas", whyReplicasAreBehind(*replica.image(), node.id, node.incarnation));
  return checks;
}

}  // namespace mq::broker
