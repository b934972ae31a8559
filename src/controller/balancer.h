// Balancer: the duty of the active controller that repairs and balances replicas. Each round asks the brokers for their
// sizes, plans (balance_round.h), and commits the moves as reassignments that carry their goal. It stores no plan, and
// a round without moves writes nothing. On shard 0.
#pragma once
#include <functional>

#include "balance/balance_clocks.h"
#include "balance/partition_growth.h"
#include "controller/peers.h"
#include "planner/planner.h"
#include "runtime/coro.h"
#include "runtime/shard.h"
#include "storage/waiters.h"

namespace mq::controller {

// The reports of the brokers that are up and respond.
Co<std::vector<balance::SpaceReport>> measureBrokers(Peers& peers, metadata::ImageRef image);
balance::Sizes sizesOf(const metadata::Image& image, const std::vector<balance::SpaceReport>& reports,
                       int32_t highPercent);

class Balancer {
 public:
  struct Office {
    std::function<bool()> lasts;
    std::function<kj::Promise<bool>(std::function<planner::Plan<std::monostate>(planner::Now)>)>
        commit;  // false: it may have failed
  };

  // `committed` is the node's image at any time. All arguments outlive this object.
  Balancer(Shard& shard, const planner::Planner& planner, const metadata::ImageRef& committed, Peers* peers);

  void observe();  // on every node, whenever the image has changed
  Co<void> run(Office office);
  void noteRequest(const planner::AlterReassignmentsResponse& response,
                   const planner::AlterReassignmentsRequest& request);  // an operator's
  Co<Result<balance::BalanceStatus>> describe();
  std::vector<std::string> blocked() const;

 private:
  // What one term of office knows of a partition beyond its metadata.
  struct Memo {
    Instant heldUntil;
    Instant repairsFrom, movesFrom;  // after an operator has cancelled its move
    std::string whyHeld;
    Duration pause{0};  // after its last failed move
    int32_t avoided = -1;
    std::optional<Instant> awaySince;
    std::optional<std::pair<int64_t, Instant>> leastLag;  // of its move, in bytes, and since when
  };
  struct Term {
    std::map<TopicIdPartition, Memo> memos;
    std::map<TopicIdPartition, balance::PartitionGrowth> growth;  // a round borrows it
    std::optional<Instant> foreignMoveAt;
    std::vector<TopicIdPartition> running;
    balance::BalanceStatus status;
    std::optional<std::pair<Instant, balance::BalanceStatus>>
        described;  // the last round that was asked for, and its beginning
    bool isAsked = false;
    bool hasChanged = false;  // the last round has planned something
  };
  struct Round;

  config::BalanceMode modeOf(const metadata::Image& image, const config::BrokerSettings& settings) const;
  std::vector<int64_t> triggers(const config::BrokerSettings& settings) const;
  Co<void> runRound(Office& office, Term& term);
  planner::Plan<std::monostate> decide(planner::Now now, Round& round) const;
  balance::BalanceStatus statusOf(const Round& round) const;
  void remember(Term& term, const Round& round, const balance::RoundPlan::Change& change);

  Shard& shard_;
  const planner::Planner& planner_;
  const metadata::ImageRef& committed_;
  Peers* const peers_;
  balance::BalanceClocks clocks_;
  std::shared_ptr<Term> term_;  // null: this node is not the active controller
  storage::Waiters asked_;
};

}  // namespace mq::controller
