// SyncRounds: group commit and write-back of one shard's logs in one log directory.
//
// A log that wrote says so (request). A round is one job: it takes what some of the waiting logs have unsynced at that
// moment, and syncs each one's files and then its directories. Up to `parallel` rounds run beside each other, and none
// waits for another, so a log with megabytes to sync does not hold up the rest. A log is in one round at a time; what
// it writes meanwhile goes into its next one. Its `synced` is called only when all that it handed over is safe, so its
// durable end cannot skip a file, and a new segment's name is as safe as what is in it.
//
// What no acknowledgement waits for goes in the steps that the disk's scheduler allows: the write-back of a log's dirty
// bytes, and syncs (requestLater) once few of those are left. A step is a round too, because a write-back consumes the
// error that a sync beside it would have to report.
//
// An error goes to the log concerned (it decides whether it matters: a partition that is being deleted does not care)
// and nothing is retried. Belongs to its shard.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <kj/async.h>

#include "metrics/histogram.h"
#include "runtime/disk_scheduler.h"
#include "runtime/file.h"
#include "runtime/shard.h"

namespace mq::storage {

struct DirtyRange {
  FileRef file;
  uint64_t first = 0, end = 0;
};

struct Unsynced {
  std::vector<FileRef> files;
  std::vector<std::string> directories;  // in which names appeared or vanished
  std::vector<DirtyRange> dirty;         // of those files
};

class Syncable {
 public:
  virtual ~Syncable() noexcept(false) {}
  // What has to be synced so that everything written so far survives. The log remembers how far that is.
  virtual Unsynced takeUnsynced() = 0;
  virtual void synced() = 0;  // what the last takeUnsynced() gave is safe
  virtual void syncFailed(const kj::Exception& reason) = 0;

  virtual uint64_t dirtyBytes() const = 0;
  // The oldest dirty bytes. Unless there are none now, wroteBack() or syncFailed() follows.
  virtual std::optional<DirtyRange> takeDirty(uint64_t bytesMax) = 0;
  virtual void wroteBack() = 0;

  virtual bool isCold() const = 0;  // it catches up: its files leave the page cache after a sync, but for their ends
  virtual bool isInternal() const = 0;  // its syncs go first

 private:
  friend class SyncRounds;
  bool waiting_ = false;
  bool waitingLater_ = false;
  bool wantsStep_ = false;
  bool isQueuedForStep_ = false;
  uint64_t bytesBeforeSync_ = 0;      // of those that were dirty at requestLater()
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
  void requestWriteBack(Syncable& who);  // one step
  void forget(Syncable& who);            // it is going away: none of its methods is called any more
  const Figures& figures() const;

 private:
  struct State;
  struct Round;
  struct StepQueue;
  void startSoon();
  void start();
  void queueUrgent(Syncable& who);
  void queueForStep(Syncable& who);
  Co<void> runSteps(StepQueue& queue);
  void fillStep(const std::shared_ptr<Round>& round, StepQueue& queue);
  void addSync(const std::shared_ptr<Round>& round, Syncable& who);
  void run(std::shared_ptr<Round> round);
  void finish(Round& round);
  std::shared_ptr<State> state_;
};

}  // namespace mq::storage
