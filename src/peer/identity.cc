#include "peer/identity.h"

#include <fmt/format.h>

#include <cstring>

namespace mq::peer {
namespace {

bool differ(const std::optional<Uuid>& a, const std::optional<Uuid>& b) { return a && b && *a != *b; }

constexpr const char* kOldestPeer = "0.10.0";

std::optional<std::string> whyTooOld(const Identity& peer) {
  if (peer.version.empty() || strverscmp(peer.version.c_str(), kOldestPeer) >= 0) return std::nullopt;
  return fmt::format(
      "node {0} runs release {1}, and the oldest supported peer is {2}. Upgrade all nodes to {2} first, or stop "
      "them all for this upgrade; see: mq help upgrading",
      peer.node, peer.version, kOldestPeer);
}

}  // namespace

std::optional<std::string> refusalOf(const Identity& self, const Greeting& greeting) {
  const Identity& caller = greeting.identity;
  if (caller.node.value() < 0) return fmt::format("node id {} is invalid", caller.node);
  if (differ(self.cluster, caller.cluster)) {
    return fmt::format("node {} belongs to cluster {}, but node {} belongs to cluster {}", self.node, *self.cluster,
                       caller.node, *caller.cluster);
  }
  if (greeting.wanted != kNoNode && greeting.wanted != self.node)
    return fmt::format("this is node {}, not node {}: check the settings controllers and peer.listen", self.node,
                       greeting.wanted);
  if (caller.incarnation == self.incarnation) return fmt::format("node {} connected to itself", self.node);
  if (caller.node == self.node) {
    return fmt::format("node id {} is taken by the node that was called (directory {}, the caller's is {})", self.node,
                       self.directory, caller.directory);
  }
  return whyTooOld(caller);
}

std::optional<std::string> mismatch(const Identity& self, NodeId wanted, const Identity& reached) {
  if (wanted != kNoNode && reached.node != wanted)
    return fmt::format("the address belongs to node {}, not node {}: check the settings controllers and peer.listen",
                       reached.node, wanted);
  if (differ(self.cluster, reached.cluster))
    return fmt::format("node {} belongs to cluster {}, not to cluster {}", reached.node, *reached.cluster,
                       *self.cluster);
  return whyTooOld(reached);
}

}  // namespace mq::peer
