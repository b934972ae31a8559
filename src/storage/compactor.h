// Compactor: cleans the compacted logs of one shard, the dirtiest first, one at a time, under an I/O budget
// (log.cleaner.*). Works on Pool::background in the steps of the disk's scheduler, so that it stops soon and shares the
// pool; only the renames of finished segments happen on the loop. The shards and disks of a node get the cleaner in
// turn (Options::cleans).
//
// A log that cannot be cleaned (a damaged batch, an unreadable file) is left alone with a reason until it is repaired,
// or for a while; the others go on. Lack of space puts a clean off. Failed writes take the directory offline. Belongs
// to its ShardLogs.
#pragma once
#include <optional>
#include <string>

#include "base/types.h"
#include "runtime/budget.h"
#include "runtime/coro.h"
#include "runtime/tasks.h"
#include "storage/clean_job.h"
#include "storage/log_locks.h"

namespace mq::storage {

class LogParts;
class ShardLogs;

class Compactor {
 public:
  explicit Compactor(ShardLogs& logs);
  void tuned();                      // looks again at once
  kj::Promise<void> stop();          // resolves when nothing is under way any more
  void giveUpTurn() { turn_ = {}; }  // a step may hang on a failed disk
  size_t uncleanable() const;        // logs

 private:
  Co<void> run();
  Co<bool> cleanDirtiest();
  Co<void> pause(Duration wait);
  Co<void> unlessWoken(kj::Promise<void> wait);
  bool enabled() const;
  LogParts* dirtiest();
  Co<bool> clean(LogParts& log);
  // The lock is paused between steps, and `log` may be used only while it is not cancelled.
  Co<bool> work(LogParts& log, LogLock& lock, std::shared_ptr<CleanJob> job, Offset first);

  ShardLogs& logs_;
  Account cleans_;
  Loan turn_;
  bool stopping_ = false;
  kj::Own<kj::PromiseFulfiller<void>> wake_;
  kj::ForkedPromise<void> ended_;
  Tasks tasks_;
};

}  // namespace mq::storage
