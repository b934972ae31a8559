// ActiveController: what a node does while it leads the quorum. It turns requests into log entries, and fences and
// balances brokers. It owns the decisions that are not committed yet, and forgets them with its term. On shard 0.
#pragma once
#include <deque>
#include <map>
#include <memory>

#include "controller/balancer.h"
#include "controller/broker_sessions.h"
#include "controller/local_replica.h"
#include "elections/unsynced_brokers.h"
#include "planner/planner.h"
#include "quorum/long_turn.h"
#include "quorum/members.h"
#include "quorum/voter_watch.h"
#include "storage/steady_wall.h"

namespace mq::controller {

class ActiveController final : private quorum::Members::Office {
 public:
  // `peers` is null on a node that is alone. All arguments outlive this object.
  ActiveController(Shard& shard, const ControllerOptions& options, LocalReplica& local,
                   const quorum::VoterWatch& voters, Peers* peers);

  void followed(NodeId leader);  // a message of another leader has arrived
  void leads(int64_t term);      // as in StateMachine
  void follows();
  void fail(const kj::Exception& reason);
  bool isLeading() const { return isLeading_; }
  Co<void> handOver();               // saves the other voters an election timeout
  kj::Promise<void> whenAnswered();  // the requests under way
  Co<void> whenRetired();            // after follows(): no task uses the driver any more

  // `request` outlives the promise.
  Co<Result<Answered>> perform(const Request& request, SignedTicket ticket);
  // The result of a committed entry, if this node has decided it.
  std::optional<metadata::Applied> takeDecided(const raft::Entry& entry);
  void wakeCommitted();
  std::vector<std::string> blockedMoves() const { return balancer_.blocked(); }

  Co<void> fenceGone();
  void admit(const raft::Replica& replica) { members_.admit(replica, *peers_); }
  Co<void> returnVotes();

 private:
  struct Decided {
    raft::Position position;
    metadata::Applied applied;
  };
  // Shared with the requests under way: a caller may drop its promise after the controller is destroyed.
  struct Performing {
    size_t count = 0;
    kj::Own<kj::PromiseFulfiller<void>> idle;
  };
  struct Dispatch;
  using Decision = std::function<planner::Plan<Result<Answered>>(planner::Now)>;
  // At once, or as hand_overs.h says. A decision that is repeated anyway does not wait for slow successors.
  enum class Leaders : uint8_t { replace, handOver, handOverReady };

  void beginLeading(int64_t term);
  void takeOffice(planner::Space space);
  Co<void> watch(int64_t term);
  Co<void> relieveCutOffLeaders(int64_t term);
  Co<void> expire();
  Co<void> moveLeaders(int64_t term);
  Co<void> moveReplicas(int64_t term);
  int timeoutFactor() const;
  Duration balanceEvery() const;
  Result<void> mayDecide(SignedTicket ticket) const;
  Co<Result<Answered>> changeVoter(const quorum::ChangeVoterRequest& request);
  Co<Result<Answered>> describeQuorum();
  Co<Result<Answered>> describeBalance();
  Co<Result<Answered>> updateFeatures(planner::UpdateFeaturesRequest request, SignedTicket ticket);
  Co<Result<Answered>> electLeaders(planner::ElectLeadersRequest request, SignedTicket ticket);
  template <class Decide>
  kj::Promise<Result<Answered>> decide(Decide decision, SignedTicket ticket = {}, Leaders leaders = Leaders::replace);
  Co<Result<Answered>> commit(Decision decision, SignedTicket ticket);
  Co<Result<Answered>> commitWhenPrepared(Decision decision, SignedTicket ticket, Duration patience);
  kj::Promise<bool> committedUpTo(int64_t offset);

  quorum::RaftDriver* activeDriver() override;
  const metadata::Image& decided() const override { return *decided_; }
  kj::Promise<Result<raft::Position>> propose(std::vector<metadata::Record> records) override;
  void note(const std::vector<metadata::Record>& records, raft::Position position) override;

  Shard& shard_;
  const ControllerOptions& options_;
  const config::BrokerSettings& settings_;
  LocalReplica& local_;
  const quorum::VoterWatch& voters_;
  Peers* const peers_;
  planner::Planner planner_;
  BrokerSessions sessions_;
  Balancer balancer_;
  elections::UnsyncedBrokers unsynced_;
  quorum::DecisionPacer pacer_;
  quorum::Members members_;
  storage::SteadyWall steadyWall_{shard_};
  metadata::ImageRef decided_ = metadata::emptyImage();  // includes the uncommitted entries
  std::deque<Decided> queue_;                            // those entries, by index
  int64_t leadsIn_ = 0;                                  // term; 0: does not lead
  bool isLeading_ = false;                               // and has taken up its office
  bool isFirstEntryDue_ = false;                         // that of Planner::takeOffice()
  int64_t reviewedAt_ = -1;  // the image whose leaders were last checked against the settings
  NodeId predecessor_ = kNoNode;
  Instant predecessorHeardAt_;
  const std::shared_ptr<Performing> performing_ = std::make_shared<Performing>();
  std::multimap<int64_t, kj::Own<kj::PromiseFulfiller<bool>>> undecided_;
  Tasks tasks_;
};

}  // namespace mq::controller
