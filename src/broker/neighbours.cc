#include "broker/neighbours.h"

#include <kj/debug.h>

namespace mq::broker {

Neighbours::Neighbours(Shard& first, peer::Identity self)
    : first_(first), self_(std::move(self)), links_(first, self_, {}), tasks_(first.log(), "neighbours") {
  links_.onChange([this](NodeId node) { changed(node); });
}

void Neighbours::serve(kj::Own<Listener> socket, controller::Controller& controller, peer::Handlers handlers) {
  controller_ = &controller;
  self_.directory = controller.directoryId();
  tellShards();
  handlers.greeted = [&controller](const peer::Identity& caller) { controller.greeted(caller.node, caller.address); };
  handlers.isKnown = [&controller](const peer::Identity& caller) {
    return controller.status().members.has({caller.node, caller.directory});
  };
  handlers.raft = [&controller](raft::Message message) { controller.receive(std::move(message)); };
  handlers.status = [&controller] { return controller.status(); };
  handlers.join = [&controller](const controller::JoinRequest& request) { controller.join(request); };
  handlers.ask = [&controller](NodeId, controller::Request request) { return controller.askHere(std::move(request)); };
  server_ = std::make_unique<peer::Server>(first_, kj::mv(socket), self_, std::move(handlers), peer::ServerOptions());
}

void Neighbours::setCluster(const Uuid& cluster) {
  if (self_.cluster == cluster) return;
  self_.cluster = cluster;
  tellShards();
}

void Neighbours::stop() {
  server_ = nullptr;
  links_.setPeers({});
  tasks_.cancelAll();
}

void Neighbours::tellShards() {
  for (uint32_t i = 0; i < shards_.size(); ++i)
    first_.post(i, [links = shards_[i], self = self_]() mutable { links->setIdentity(std::move(self)); });
}

void Neighbours::setPeers(const std::map<NodeId, Address>& peers) {
  links_.setPeers(peers);
  for (uint32_t i = 0; i < shards_.size(); ++i)
    first_.post(i, [links = shards_[i], peers]() mutable { links->setPeers(std::move(peers)); });
}

peer::Link& Neighbours::reach(NodeId node) {
  peer::Link* link = links_.control(node);
  KJ_REQUIRE(link != nullptr, "the address of this node is unknown", node.value());
  return *link;
}

kj::Promise<controller::NodeStatus> Neighbours::status(NodeId node, Duration limit) {
  return kj::evalNow([&] { return reach(node).status(limit); });
}

kj::Promise<controller::NodeStatus> Neighbours::join(NodeId node, controller::JoinRequest request, Duration limit) {
  return kj::evalNow([&] { return reach(node).join(request, limit); });
}

kj::Promise<Result<controller::Answered>> Neighbours::ask(NodeId node, const controller::Request& request,
                                                          Duration limit) {
  peer::Link* link = links_.control(node);
  if (link == nullptr)
    return Result<controller::Answered>(failure(Error::notController, "the address of node {} is unknown", node));
  return link->ask(request, limit);
}

kj::Promise<Result<void>> Neighbours::writeMarker(NodeId node, coordinator::MarkerRequest request, Duration limit) {
  peer::Link* link = links_.control(node);
  if (link == nullptr) return Result<void>(failure(Error::networkException, "the address of node {} is unknown", node));
  return link->writeMarker(request, limit);
}

kj::Promise<Result<void>> Neighbours::mayEnter(NodeId node, coordinator::EntryRequest request, Duration limit) {
  peer::Link* link = links_.control(node);
  if (link == nullptr)
    return Result<void>(failure(Error::coordinatorNotAvailable, "the address of node {} is unknown", node));
  return link->mayEnter(request, limit);
}

kj::Promise<Result<coordinator::GroupOffsets>> Neighbours::groupOffsets(NodeId node,
                                                                        coordinator::GroupOffsetsRequest request,
                                                                        Duration limit) {
  peer::Link* link = links_.control(node);
  if (link == nullptr) {
    return Result<coordinator::GroupOffsets>(
        failure(Error::coordinatorNotAvailable, "the address of node {} is unknown", node));
  }
  return link->groupOffsets(request, limit);
}

kj::Promise<Result<Buffer>> Neighbours::copy(NodeId node, const replica::CopyRequest& request) {
  constexpr Duration kCopyWithin = 10s;
  peer::Link* link = links_.bulk(node);
  if (link == nullptr)
    return Result<Buffer>(failure(Error::networkException, "the address of node {} is unknown", node));
  return link->copy(request, kCopyWithin);
}

kj::Promise<Result<std::string>> Neighbours::callApi(NodeId node, const peer::ApiCall& call, Duration limit) {
  peer::Link* link = links_.bulk(node);
  if (link == nullptr)
    return Result<std::string>(failure(Error::brokerNotAvailable, "The address of broker {} is unknown.", node));
  return link->callApi(call, limit);
}

std::optional<Uuid> Neighbours::directoryOf(NodeId node) const {
  const peer::Link* link = links_.control(node);
  if (link == nullptr || !link->isUp() || !link->reached()) return std::nullopt;
  return link->reached()->directory;
}

std::optional<Instant> Neighbours::refusedAt(NodeId node) const {
  const peer::Link* link = links_.control(node);
  auto found = refused_.find(node);
  if (link == nullptr || !link->wasRefused() || found == refused_.end()) return std::nullopt;
  return found->second;
}

std::optional<Instant> Neighbours::lostAt(NodeId node) const {
  auto found = lost_.find(node);
  return found == lost_.end() ? std::nullopt : std::optional(found->second);
}

bool Neighbours::hasReplacedUs(NodeId node) const {
  const peer::Link* link = links_.control(node);
  return link != nullptr && link->reached() && link->problem().contains(peer::idInUse(self_.node));
}

void Neighbours::changed(NodeId node) {
  const peer::Link* link = links_.control(node);
  if (link == nullptr || link->isUp())
    lost_.erase(node);
  else
    lost_.try_emplace(node, first_.now());
  if (link != nullptr && link->isUp() && controller_ != nullptr) controller_->peerReached();
  if (link == nullptr || !link->wasRefused()) return;
  refused_[node] = first_.now();
  if (controller_ != nullptr) controller_->peerDied();
}

}  // namespace mq::broker
