// LeaderAppends: takes the appends of one partition to their acknowledgements. Part of Partition.
//
//   the log ──▶ acks=0 ───────────────────────────────────────┬──▶ due ──▶ Append::ended()
//           ├─▶ acks=1: syncing ──▶ the successors, if any ───┤
//           └─▶ acks=all: committing ─────────────────────────┘
//
// An append becomes due when its wait is over, for any reason. verdict() alone decides what its caller is told.
#pragma once
#include <optional>
#include <vector>

#include "replica/append.h"
#include "runtime/later.h"

namespace mq::replica {

class LeaderAppends {
 public:
  LeaderAppends(Partition& replica, Shard& shard) : replica_(replica), shard_(shard) {}

  void submit(AppendRef append);
  void awaitCommit(AppendRef empty, Offset end);  // of records that are in the log already

  void appended(AppendRef append, Result<storage::Appended> outcome);  // inside a call of the log
  void durable(Offset end);                                            // on this node
  void notDurable(Offset from, const kj::Exception& reason);
  void committed(Offset highWatermark, NodeId reporter);
  void endAll();

  bool isWaiting() const { return since_.has_value(); }
  Duration stalledFor() const;  // the high watermark; zero if no caller waits

 private:
  using Queue = std::vector<AppendRef>;  // by end, ascending

  static Queue::iterator firstAbove(Queue& queue, Offset end);
  static void enqueue(Queue& queue, AppendRef append);
  void beginCommitWait(AppendRef append);
  void synced(AppendRef append);
  void expire();
  void makeDue(AppendRef append);
  void endDue();
  Result<Produced> verdict(Append& append);

  Partition& replica_;
  Shard& shard_;
  Queue syncing_, committing_;
  std::vector<AppendRef> due_;
  Alarm timeout_{shard_, [this] { expire(); }};
  std::optional<Instant> since_;  // callers have waited since then, and the high watermark has not moved
  Instant lastAdded_;
};

}  // namespace mq::replica
