#include "broker/neighbours.h"

#include <kj/debug.h>

#include "peer/stored_answer.h"
#include "runtime/certificates.h"

namespace mq::broker {
namespace {

// The name of this broker may still resolve to its former host (noteOrigin), or its address may be new.
// The greetings wait for the registration, because a copy that the voters refuse never gets so far.
bool needsGreetings(const controller::Request& request, const controller::Controller* controller) {
  const auto* registration = std::get_if<elections::BrokerRegistration>(&request);
  if (registration == nullptr || controller == nullptr) return false;
  const metadata::Broker* before = controller->image()->broker(registration->id);
  return !isIpAddress(registration->peer.host) || (before != nullptr && before->peer != registration->peer);
}

}  // namespace

Neighbours::Neighbours(Shard& first, peer::Identity self)
    : first_(first), self_(std::move(self)), links_(first, self_, {}), tasks_(first.log(), "neighbours") {
  links_.onChange([this](NodeId node) { changed(node); });
}

void Neighbours::addShard(peer::ReplicationLinks& links) {
  first_.post(static_cast<uint32_t>(shards_.size()), [this, &links] {
    links.onBroken([this](Shard& shard, NodeId node) { shard.post(0, [this, node] { sessionBroke(node); }); });
  });
  shards_.push_back(&links);
}

void Neighbours::serve(kj::Own<Listener> socket, controller::Controller& controller, peer::Handlers handlers) {
  controller_ = &controller;
  self_.directory = controller.directoryId();
  tellShards();
  handlers.greeted = [this, &controller](const peer::Identity& caller, const std::string& host) {
    if (host != caller.address.host) noteOrigin(caller.node, host);
    controller.greeted(caller.node, caller.address);
  };
  handlers.isKnown = [&controller](const peer::Identity& caller) {
    return controller.status().members.has({caller.node, caller.directory});
  };
  handlers.raft = [&controller](raft::Message message) { controller.receive(std::move(message)); };
  handlers.status = [&controller] { return controller.status(); };
  handlers.join = [&controller](const quorum::JoinRequest& request) { controller.join(request); };
  handlers.ask = [&controller](NodeId, controller::Request request) { return controller.askHere(std::move(request)); };
  handlers.askOnce = [&controller](controller::Request request, controller::SignedTicket ticket) {
    return controller.askHere(std::move(request), ticket);
  };
  handlers.on(peer::kPrepareHandOvers, [this](const std::vector<elections::HandOver>& handOvers) {
    return prepareHandOvers(self_.node, handOvers)
        .then([count = handOvers.size()](std::vector<elections::HandOver>&& ready) {
          return Result<peer::ReadyHandOvers>(ready.size() == count ? peer::ReadyHandOvers() : std::move(ready));
        });
  });
  handlers.on(peer::kMeasure, [this](const std::monostate&) { return measure(self_.node); });
  server_ = std::make_unique<peer::Server>(first_, kj::mv(socket), self_, std::move(handlers), peer::ServerOptions());
}

kj::Promise<std::vector<elections::HandOver>> Neighbours::prepareHandOvers(
    NodeId leader, const std::vector<elections::HandOver>& handOvers) {
  if (leader == self_.node)
    return prepareHere_ ? prepareHere_(handOvers) : kj::Promise<std::vector<elections::HandOver>>(handOvers);
  return call(peer::kPrepareHandOvers, leader, handOvers, 2 * elections::kPrepareWithin)
      .then([this, leader, handOvers](const Result<peer::ReadyHandOvers>& result) {
        if (result) return result->value_or(handOvers);
        return refusedAt(leader) ? handOvers : std::vector<elections::HandOver>();
      });
}

kj::Promise<Result<balance::SpaceReport>> Neighbours::measure(NodeId broker) {
  constexpr Duration kMeasuredWithin = 5s;
  using Report = Result<balance::SpaceReport>;
  if (broker != self_.node) return call(peer::kMeasure, broker, std::monostate(), kMeasuredWithin);
  if (!measureHere_) return Report(Error::brokerNotAvailable);
  return measureHere_().exclusiveJoin(
      first_.after(kMeasuredWithin).then([] { return Report(Error::requestTimedOut); }));
}

void Neighbours::setCluster(const Uuid& cluster) {
  if (self_.cluster == cluster) return;
  self_.cluster = cluster;
  tellShards();
}

void Neighbours::greetNewBrokers(const metadata::Image& image, const metadata::Delta& delta) {
  const metadata::Broker* own = image.broker(self_.node);
  if (!server_ || own == nullptr || own->incarnation != self_.incarnation || isIpAddress(own->peer.host)) return;
  for (const NodeId node : delta.brokers) {
    const metadata::Broker* broker = image.broker(node);
    peer::Link* link = links_.control(node);
    if (link != nullptr && broker != nullptr && broker->mayHold()) tasks_.add(link->open(0s));
  }
}

void Neighbours::stop() {
  server_ = nullptr;
  links_.setPeers({});
  tasks_.cancelAll();
}

void Neighbours::noteOrigin(NodeId node, const std::string& host) {
  peer::Origins origins = self_.greetedFrom ? *self_.greetedFrom : peer::Origins();
  if (origins[node].host == host) return;
  origins[node] = {host, first_.now()};
  self_.greetedFrom = std::make_shared<const peer::Origins>(std::move(origins));
  tellShards();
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

kj::Promise<quorum::NodeStatus> Neighbours::status(NodeId node, Duration limit) {
  return kj::evalNow([&] { return reach(node).open(limit); }).then([=, this] { return reach(node).status(limit); });
}

kj::Promise<quorum::NodeStatus> Neighbours::join(NodeId node, quorum::JoinRequest request, Duration limit) {
  return kj::evalNow([&] { return reach(node).open(limit); }).then([=, this] {
    return reach(node).join(request, limit);
  });
}

// The link to the active controller is always open.
kj::Promise<Result<controller::Answered>> Neighbours::ask(NodeId node, const controller::Request& request,
                                                          Duration limit, controller::SignedTicket ticket) {
  peer::Link* link = links_.control(node);
  if (link == nullptr)
    return Result<controller::Answered>(failure(Error::notController, "the address of node {} is unknown", node));
  if (needsGreetings(request, controller_)) {
    for (const auto& [id, broker] : controller_->image()->brokers())
      if (peer::Link* other = links_.control(id)) tasks_.add(other->open(0s));
  }
  return link->ask(request, limit, ticket);
}

Buffer Neighbours::encode(const Result<controller::Answered>& answer) const { return peer::encodeAnswer(answer); }
Result<controller::Answered> Neighbours::decode(Bytes answer) const { return peer::decodeAnswer(answer); }

kj::Promise<Result<void>> Neighbours::writeMarker(NodeId node, coordinator::MarkerRequest request, Duration limit) {
  return call(peer::kWriteMarker, node, std::move(request), limit);
}

kj::Promise<Result<void>> Neighbours::mayEnter(NodeId node, coordinator::EntryRequest request, Duration limit) {
  return call(peer::kMayEnter, node, std::move(request), limit);
}

kj::Promise<Result<std::vector<Error>>> Neighbours::writeMarkers(NodeId node, coordinator::MarkerRequests requests,
                                                                 Duration limit) {
  return call(peer::kWriteMarkers, node, std::move(requests), limit);
}

kj::Promise<Result<void>> Neighbours::mayAllEnter(NodeId node, coordinator::EntryRequests requests, Duration limit) {
  return call(peer::kMayAllEnter, node, std::move(requests), limit).then([](Result<void>&& result) {
    const bool isLost = result.errorCode() == Error::brokerNotAvailable || result.errorCode() == Error::requestTimedOut;
    return isLost ? Failure(Error::coordinatorNotAvailable, result.failure().message) : std::move(result);
  });
}

kj::Promise<Result<coordinator::ShareStateResults>> Neighbours::shareStates(NodeId node,
                                                                            coordinator::ShareStateCalls calls,
                                                                            Duration limit) {
  auto checkCount = [count = calls.size()](Result<coordinator::ShareStateResults>&& results) {
    if (results && results->size() != count)
      results = Failure(Error::coordinatorNotAvailable, "the coordinator sent the wrong number of results");
    return std::move(results);
  };
  return call(peer::kShareStates, node, std::move(calls), limit).then(kj::mv(checkCount));
}

kj::Promise<Result<coordinator::GroupOffsets>> Neighbours::groupOffsets(NodeId node,
                                                                        coordinator::GroupOffsetsRequest request,
                                                                        Duration limit) {
  return call(peer::kGroupOffsets, node, std::move(request), limit);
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
  return link != nullptr && link->reached() && link->isIdInUse();
}

// Between two brokers without an open link, replication is the first to notice a death. The link then checks it.
void Neighbours::sessionBroke(NodeId node) {
  peer::Link* link = links_.control(node);
  if (link == nullptr || !link->isDormant()) return;
  lost_[node] = first_.now();
  tasks_.add(link->open(0s));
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
