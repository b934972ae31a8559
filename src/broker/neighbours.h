// Neighbours: the other nodes of the cluster, as the modules of this one see them: links to them, and the server that
// answers theirs. On shard 0; it speaks to the replication links of every shard.
#pragma once
#include <map>
#include <memory>
#include <vector>

#include "controller/controller.h"
#include "coordinator/remote.h"
#include "peer/raft_links.h"
#include "peer/replication_links.h"
#include "peer/replication_server.h"
#include "peer/server.h"
#include "runtime/shard.h"
#include "runtime/tasks.h"

namespace mq::broker {

class Neighbours final : public controller::Peers, public coordinator::RemoteCoordinators {
 public:
  Neighbours(Shard& first, peer::Identity self);
  // For each shard in turn, before serve(). The links outlive this object.
  void addShard(peer::ReplicationLinks& links);

  // Once the controller is there; it outlives this->stop(). Whose log this is becomes known with it. `handlers` has
  // those of the other modules.
  void serve(kj::Own<Listener> socket, controller::Controller& controller, peer::Handlers handlers);
  using PrepareHandOvers =
      std::function<kj::Promise<std::vector<elections::HandOver>>(const std::vector<elections::HandOver>&)>;
  void setOwnLeaders(PrepareHandOvers prepare) { prepareHere_ = std::move(prepare); }  // of a node that is a broker
  using Measure = std::function<kj::Promise<Result<balance::SpaceReport>>()>;
  void setOwnMeasure(Measure measure) { measureHere_ = std::move(measure); }  // likewise
  void setCluster(const Uuid& cluster);
  // A broker that has just started may be unable to resolve this broker's name. A greeting shows it the host.
  void greetNewBrokers(const metadata::Image& image, const metadata::Delta& delta);
  void stop();  // answers nobody any more

  void setPeers(const std::map<NodeId, Address>& peers) override;
  void setVoters(std::set<NodeId> voters) override { links_.setVoters(std::move(voters)); }
  void send(const raft::Message& message) override { links_.send(message); }
  std::vector<NodeId> stillReceiving() const override { return links_.stillReceiving(); }
  kj::Promise<quorum::NodeStatus> status(NodeId node, Duration limit) override;
  kj::Promise<quorum::NodeStatus> join(NodeId node, quorum::JoinRequest request, Duration limit) override;
  kj::Promise<Result<controller::Answered>> ask(NodeId node, const controller::Request& request, Duration limit,
                                                controller::SignedTicket ticket) override;
  kj::Promise<std::vector<elections::HandOver>> prepareHandOvers(
      NodeId leader, const std::vector<elections::HandOver>& handOvers) override;
  kj::Promise<Result<balance::SpaceReport>> measure(NodeId broker) override;
  Buffer encode(const Result<controller::Answered>& answer) const override;
  Result<controller::Answered> decode(Bytes answer) const override;
  std::optional<Uuid> directoryOf(NodeId node) const override;
  std::optional<Instant> refusedAt(NodeId node) const override;
  std::optional<Instant> lostAt(NodeId node) const override;
  bool hasReplacedUs(NodeId node) const override;

  kj::Promise<Result<void>> writeMarker(NodeId node, coordinator::MarkerRequest request, Duration limit) override;
  kj::Promise<Result<void>> mayEnter(NodeId node, coordinator::EntryRequest request, Duration limit) override;
  kj::Promise<Result<std::vector<Error>>> writeMarkers(NodeId node, coordinator::MarkerRequests requests,
                                                       Duration limit) override;
  kj::Promise<Result<void>> mayAllEnter(NodeId node, coordinator::EntryRequests requests, Duration limit) override;
  kj::Promise<Result<coordinator::ShareStateResults>> shareStates(NodeId node, coordinator::ShareStateCalls calls,
                                                                  Duration limit) override;
  kj::Promise<Result<coordinator::GroupOffsets>> groupOffsets(NodeId node, coordinator::GroupOffsetsRequest request,
                                                              Duration limit) override;

  // Opens the link if necessary, and calls it with what is left of `limit`.
  template <class Request, class Response>
  Co<Result<Response>> call(const peer::Method<Request, Response>& method, NodeId node, Request request,
                            Duration limit) {
    const Instant end = first_.now() + limit;
    auto link = [&] { return method.channel == peer::Channel::bulk ? links_.bulk(node) : links_.control(node); };
    if (link() != nullptr) co_await link()->open(limit);
    if (link() == nullptr)
      co_return failure(method.lost.value_or(Error::brokerNotAvailable), "the address of node {} is unknown", node);
    co_return co_await link()->call(method, std::move(request), std::max<Duration>(end - first_.now(), 1ms));
  }

 private:
  peer::Link& reach(NodeId node);
  void sessionBroke(NodeId node);
  void changed(NodeId node);
  void noteOrigin(NodeId node, const std::string& host);
  void tellShards();

  Shard& first_;
  peer::Identity self_;
  std::vector<peer::ReplicationLinks*> shards_;
  mutable peer::RaftLinks links_;
  std::map<NodeId, Instant> refused_, lost_;
  controller::Controller* controller_ = nullptr;
  std::unique_ptr<peer::Server> server_;
  PrepareHandOvers prepareHere_;
  Measure measureHere_;
  Tasks tasks_;
};

}  // namespace mq::broker
