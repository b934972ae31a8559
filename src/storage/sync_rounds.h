// SyncRounds: group commit of one shard's logs in one log directory.
//
// A log that wrote says so (request). A round is one job: it takes what some of the waiting logs have unsynced at that
// moment, and syncs each one's files and then its directories. Up to `parallel` rounds run beside each other, and none
// waits for another, so a log with megabytes to sync does not hold up the rest. A log is in one round at a time; what
// it writes meanwhile goes into its next one. Its `synced` is called only when all that it handed over is safe, so its
// durable end cannot skip a file, and a new segment's name is as safe as what is in it.
//
// Syncs that no acknowledgement waits for have a queue of their own (requestLater). One such round runs at a time, and
// it is small, so that it takes little of the disk from the others. It writes a large log back in steps, because a
// sync puts all dirty pages into the disk's queue at once, and the journal's next frame would wait behind them.
//
// An error goes to the log concerned (it decides whether it matters: a partition that is being deleted does not care)
// and nothing is retried. Belongs to its shard.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <kj/async.h>

#include "metrics/histogram.h"
#include "runtime/file.h"
#include "runtime/shard.h"

namespace mq::storage {

struct Unsynced {
  std::vector<FileRef> files;
  std::vector<std::string> directories;  // in which names appeared or vanished
  bool isCold = false;                   // the files leave the page cache afterwards, but for their ends
  uint64_t bytes = 0;                    // written since the last round
};

class Syncable {
 public:
  virtual ~Syncable() noexcept(false) {}
  // What has to be synced so that everything written so far survives. The log remembers how far that is.
  virtual Unsynced takeUnsynced() = 0;
  virtual void synced() = 0;  // what the last takeUnsynced() gave is safe
  virtual void syncFailed(const kj::Exception& reason) = 0;

 private:
  friend class SyncRounds;
  bool waiting_ = false;
  bool waitingLater_ = false;
  std::shared_ptr<Syncable*> round_;  // its place in the round that runs; null: in none
};

class SyncRounds {
 public:
  struct Figures {
    uint64_t rounds = 0;
    uint64_t files = 0;
    metrics::Histogram time;
  };

  SyncRounds(Shard& shard, uint32_t parallel);
  ~SyncRounds();
  KJ_DISALLOW_COPY(SyncRounds);

  void request(Syncable& who);  // more than once does no harm
  void requestLater(Syncable& who);
  void hurry();                // the running round of requestLater() takes no more steps, but syncs at once
  void forget(Syncable& who);  // it is going away: none of its methods is called any more
  bool busy() const;
  const Figures& figures() const;

 private:
  struct State;
  struct Round;
  void startSoon();
  void start();
  void run(size_t logs, bool isLater);
  void finish(Round& round);
  std::shared_ptr<State> state_;
};

}  // namespace mq::storage
