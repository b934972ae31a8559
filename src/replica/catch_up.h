// CatchUp: when the replicas of one Fetcher that are behind their leader's high watermark may ask for more. Left alone
// they would write faster than the disk, and the syncs that producers wait for would stand behind all that.
//
//   a piece is written ──▶ durable ──▶ its turn (DiskShare) ──▶ release
//
// Without producers, a replica asks for the next piece while the last one is synced, which keeps a long link busy.
// With producers, the pieces are as large as the disk writes in a moment. A replica that loses ground so is neither
// held nor limited until it has won that back. On the fetcher's shard.
#pragma once
#include <deque>
#include <functional>
#include <map>
#include <optional>

#include "replica/replication.h"
#include "replica/throttle.h"
#include "runtime/coro.h"
#include "runtime/shard.h"
#include "runtime/tasks.h"

namespace mq::replica {

class CatchUp {
 public:
  using Release = std::function<void(const TopicIdPartition&)>;  // may name one that was forgotten

  CatchUp(Shard& shard, DiskShare& share, Release release);

  // An answer that came at `came` has brought a replica to `place`. True: it waits for its release.
  bool holds(const FollowPlace& place, Offset leaderHighWatermark, Instant came);
  bool losesGround(const TopicIdPartition& id) const;
  uint32_t pieceBytesMax() const;  // of one that does not
  void durable(const TopicIdPartition& id);
  void forget(const TopicIdPartition& id) { behind_.erase(id); }

 private:
  struct Behind {
    int64_t lag = INT64_MAX;      // the least so far, in offsets
    Offset end{0};                // of the last piece
    std::optional<Instant> came;  // of the piece that is not durable yet
    bool losesGround = false;
  };
  Co<void> giveTurns();

  Shard& shard_;
  DiskShare& share_;
  const Release release_;
  std::map<TopicIdPartition, Behind> behind_;
  std::deque<TopicIdPartition> queue_;  // for a turn
  Duration cost_{0};                    // of the last piece
  Duration leastCost_{0};               // of these catch-ups: a sync, which no smaller piece makes shorter
  uint32_t pieceBytes_ = 0;
  Tasks tasks_;
};

}  // namespace mq::replica
