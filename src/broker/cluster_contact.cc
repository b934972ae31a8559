#include "broker/cluster_contact.h"

#include "base/saturating.h"
#include "base/wording.h"
#include "kafka/server.h"

namespace mq::broker {
namespace {

// Whether this shard leads a partition that an in-sync replica still follows.
bool hasFollower(replica::Partitions& partitions, const metadata::Image& image, NodeId self) {
  for (const auto& [name, topic] : image.topics()) {
    for (int32_t index = 0; index < static_cast<int32_t>(topic->partitions.size()); ++index) {
      if (topic->partition(index)->leader != self || topic->partition(index)->isr.size() < 2) continue;
      const replica::Partition* led = partitions.find({topic->id, index});
      if (led != nullptr && !led->isCutOff()) return true;
    }
  }
  return false;
}

}  // namespace

void ClusterContact::follow(const elections::BrokerState& state, Duration quorumSilence) {
  using enum kafka::ServerState::Metadata;
  judgeContact(quorumSilence);
  node_.isRelieved = state.isStalled;
  auto next = current;
  if (state.isStalled && node_.controller->waits().staleOffset) next = state.isFenced ? staleAndFenced : stale;
  if (std::exchange(metadata_, next) == next) return;
  for (uint32_t i = 0; i < node_.servers.size(); ++i)
    node_.first.post(i, [server = node_.servers[i], next] { server->setMetadataState(next); });
}

// By then the quorum has replaced this broker, and an idle follower has fetched several times.
void ClusterContact::judgeContact(Duration quorumSilence) {
  const Duration limit =
      2 * durationOfMs(node_.settings.brokerSessionTimeoutMs) + durationOfMs(node_.settings.replicaLagMaxMs);
  const bool isQuorumSilent = quorumSilence >= limit;
  if (!tasks_.isEmpty()) return;
  if (std::exchange(wasQuorumSilent_, isQuorumSilent) || isQuorumSilent) tasks_.add(judgeLeaders(isQuorumSilent));
}

Co<void> ClusterContact::judgeLeaders(bool isQuorumSilent) {
  size_t cutOff = 0;
  bool isFollowed = false;
  for (uint32_t i = 0; i < node_.first.count(); ++i) {
    auto judge = [partitions = node_.partitions[i], image = node_.controller->image(), self = node_.id,
                  isQuorumSilent] {
      const size_t count = partitions->judgeContact(isQuorumSilent);
      return std::pair(count, hasFollower(*partitions, *image, self));
    };
    const std::pair<size_t, bool> found = co_await node_.first.call(i, std::move(judge));
    cutOff += found.first;
    isFollowed |= found.second;
  }
  // With one follower left, the broker may be on the side of the cut where its clients should stay.
  node_.isIsolated = cutOff > 0 && !isFollowed;
  for (uint32_t i = 0; i < node_.servers.size(); ++i)
    node_.first.post(i, [server = node_.servers[i], is = node_.isIsolated] { server->setCutOff(is); });
  if ((std::exchange(node_.cutOffLeaders, cutOff) > 0) == (cutOff > 0)) co_return;
  if (cutOff > 0) {
    node_.first.log().error("leader-cut-off",
                            "broker {} hears neither the controllers nor the in-sync followers of {}, which may have "
                            "new leaders. It refuses their clients until it hears either; check its network",
                            node_.id, counted(cutOff, "partition"));
  } else {
    node_.first.log().info("leader-cut-off", "broker {} is no longer cut off", node_.id);
  }
}

}  // namespace mq::broker
