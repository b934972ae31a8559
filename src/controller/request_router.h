// RequestRouter: takes this node's requests to the active controller, and carries them over a change of controller.
//
// An attempt is bound to one term by its Ticket. Once this node has applied an entry of a later term, it has seen all
// that the attempt can ever do. It then either has the receipt, which holds the response, or may safely try again.
#pragma once
#include <map>
#include <memory>

#include "controller/active_controller.h"

namespace mq::controller {

class RequestRouter {
 public:
  // `peers` is null on a node that is alone. All arguments outlive this object.
  RequestRouter(Shard& shard, NodeId self, LocalReplica& local, ActiveController& active, Peers* peers)
      : shard_(shard), self_(self), local_(local), active_(active), peers_(peers) {}

  // As those of Controller.
  Co<Result<Answered>> ask(Request request, Duration limit, planner::Author author = {});
  Co<Result<Answered>> askWithoutApplying(Request request, Duration limit, planner::Author author = {});
  int64_t answeredOffset() const { return answeredOffset_; }  // in the last response of an active controller

  void applying(const raft::Entry& entry);
  void skippedEntries();  // a snapshot has replaced them, and with them their receipts

 private:
  using Outcome = std::optional<Result<Answered>>;  // as far as the log tells it

  Co<Result<Answered>> attempt(const Request& request, Instant end, const planner::Author& author);
  Co<Result<Answered>> attemptOnce(const Request& request, Instant end, const planner::Author& author);
  kj::Promise<Result<Answered>> send(const Request& request, Instant end, SignedTicket ticket);
  Co<Result<Answered>> whenTermIsOver(int64_t term);

  Shard& shard_;
  const NodeId self_;
  LocalReplica& local_;
  ActiveController& active_;
  Peers* const peers_;
  int64_t answeredOffset_ = 0;
  // By ticket. Shared with the attempts, because a caller may drop its promise after the controller is destroyed.
  const std::shared_ptr<std::map<uint64_t, Outcome>> outcomes_ = std::make_shared<std::map<uint64_t, Outcome>>();
};

}  // namespace mq::controller
