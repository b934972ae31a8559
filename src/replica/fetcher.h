// Fetcher: brings what one shard of this node follows from one leader. A line to each shard of the leader that leads
// some of it: one follow() in flight, the next one as soon as what came is written; what becomes durable is reported
// apart.
//
//   places to name ──▶ follow() ──▶ appends ──▶ written: to be named ──▶ follow() ...
//                                       └────▶ synced: report()
//
// A lost session tears all lines down; after a back-off they are opened anew, and everything is named again.
#pragma once
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "replica/catch_up.h"
#include "replica/partition.h"
#include "replica/replication.h"
#include "replica/shard_map.h"
#include "replica/throttle.h"
#include "runtime/shard.h"
#include "runtime/tasks.h"

namespace mq::replica {

class Fetcher {
 public:
  struct Options {
    Duration waitMax;
    uint32_t bytesMax;
    Duration backoff;
    Throttle& throttle;
    Throttle& balanceThrottle;
    DiskShare& diskShare;
    Duration lagMax;
  };
  using Find = std::function<Partition*(const TopicIdPartition&)>;

  Fetcher(Shard& shard, LeaderSessions& sessions, NodeId leader, Options options, Find find);
  ~Fetcher();
  KJ_DISALLOW_COPY(Fetcher);

  void follow(const TopicIdPartition& id);  // from its followPlace(); also when that has changed otherwise than by us
  void drop(const TopicIdPartition& id);
  void durable(const TopicIdPartition& id);  // its durable end moved
  bool isEmpty() const { return followed_.empty(); }
  bool hasSession() const;

 private:
  struct Line {
    uint32_t shard = 0;
    kj::Own<LeaderSession> session;  // null: not open
    bool isAsking = false;
    bool isRetrying = false;            // the next request names a replica that could not take its last response
    std::set<TopicIdPartition> places;  // that are followed over this line
    std::set<TopicIdPartition> toName;
    std::set<TopicIdPartition> throttled;  // named, and any later response may bring their records
    std::set<TopicIdPartition> behind;     // the same, for replicas that catch up outside the ISR
    std::set<TopicIdPartition> dropped;
    std::set<TopicIdPartition> durable;  // to be reported at the end of the turn
    bool reports = false;                // then
    Signal changed;
  };
  using Lines = std::vector<std::unique_ptr<Line>>;
  struct Copy;
  struct Copies;

  Co<void> serve();
  Co<void> serveLine(Line& line);
  bool awaitsSync(const Line& line) const;  // every partition of the next request does
  FollowRequest requestOf(Line& line);
  std::shared_ptr<Copies> take(Line& line, FollowResponse response);
  void goOn(const Copy& copy, FollowerRole::Next next);
  Line* lineOf(const TopicIdPartition& id);
  void name(Line& line, const TopicIdPartition& id);
  void nameLater(const TopicIdPartition& id);
  void nameWhenPaid(const TopicIdPartition& id);
  Throttle* throttleOf(const TopicIdPartition& id) const;  // null: none applies now
  Co<void> releaseThrottled();
  void reportLater(Line& line);
  void sendReports(uint32_t shard);

  Shard& shard_;
  LeaderSessions& sessions_;
  const NodeId leader_;
  const Options options_;
  const Find find_;
  std::map<TopicIdPartition, uint64_t>
      followed_;                          // with the number of the follow(): an answer to an earlier one is old
  std::set<TopicIdPartition> appending_;  // their log end is about to move, so no request names them
  uint64_t lastFollow_ = 0;
  std::deque<TopicIdPartition> throttled_;  // to be named, one after the other
  CatchUp catchUp_;
  ShardMap leaderMap_;
  Lines lines_;                                                              // none: no connection
  const std::shared_ptr<Fetcher*> self_ = std::make_shared<Fetcher*>(this);  // a copy may outlive this object
  Tasks tasks_;
};

}  // namespace mq::replica
