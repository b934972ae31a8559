#include "peer/raft_links.h"

#include "peer/raft_messages.h"

namespace mq::peer {

RaftLinks::Pair::Pair(const RaftLinks& owner, NodeId node, const Address& address)
    : control(owner.shard_, owner.self_, {node, address, Channel::control}, owner.optionsOf(node, Channel::control)),
      bulk(owner.shard_, owner.self_, {node, address, Channel::bulk}, owner.optionsOf(node, Channel::bulk)) {}

RaftLinks::RaftLinks(Shard& shard, const Identity& self, LinkOptions options)
    : shard_(shard), self_(self), options_(options) {}

// Voters tell a live node from its copy by its pings. A voter stays connected to every node, so that it knows which
// processes have ended when it becomes the leader.
LinkOptions RaftLinks::optionsOf(NodeId node, Channel channel) const {
  LinkOptions options = options_;
  if (voters_.empty()) return options;
  const bool isVoter = voters_.contains(self_.node);
  options.upkeep = isVoter ? Upkeep::kept : Upkeep::onDemand;
  if (voters_.contains(node) && (isVoter || channel == Channel::control)) options.upkeep = Upkeep::watched;
  return options;
}

void RaftLinks::setVoters(std::set<NodeId> voters) {
  voters_ = std::move(voters);
  for (auto& [node, pair] : peers_) {
    pair->control.setUpkeep(optionsOf(node, Channel::control).upkeep);
    pair->bulk.setUpkeep(optionsOf(node, Channel::bulk).upkeep);
  }
}

void RaftLinks::setPeers(const std::map<NodeId, Address>& peers) {
  std::erase_if(peers_, [&](const auto& peer) {
    auto wanted = peers.find(peer.first);
    return wanted == peers.end() || wanted->second != peer.second->control.target().address;
  });
  for (const auto& [node, address] : peers) {
    if (node == self_.node || peers_.contains(node)) continue;
    auto& pair = peers_.emplace(node, std::make_unique<Pair>(*this, node, address)).first->second;
    pair->control.onChange([this, peer = node] {
      if (onChange_) onChange_(peer);
    });
  }
}

void RaftLinks::send(const raft::Message& message) {
  auto peer = peers_.find(message.to.id);
  if (peer == peers_.end()) return;
  (isBulk(message) ? peer->second->bulk : peer->second->control).post(message);
}

std::vector<NodeId> RaftLinks::stillReceiving() const {
  constexpr size_t kLargeBytes = 32 << 10;
  std::vector<NodeId> nodes;
  for (const auto& [node, pair] : peers_)
    if (pair->bulk.postedBytes() >= kLargeBytes) nodes.push_back(node);
  return nodes;
}

Link* RaftLinks::control(NodeId node) {
  auto peer = peers_.find(node);
  return peer == peers_.end() ? nullptr : &peer->second->control;
}

Link* RaftLinks::bulk(NodeId node) const {
  auto peer = peers_.find(node);
  return peer == peers_.end() ? nullptr : &peer->second->bulk;
}

}  // namespace mq::peer
