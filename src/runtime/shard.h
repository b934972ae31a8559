// Shard: one loop and the part of the world its code may touch. A shard is a thread with one libuv loop and shares no
// mutable state with another; in simulation all shards of all nodes take turns on one thread. Code above runtime/ gets
// its Shard in the constructor and uses no other clock, thread, socket, file or source of chance.
//
// Between shards: post() moves a task into the other's mailbox, drained in batches in the order of sending (per
// sender). call() is post() with an answer. What a task carries must be safe to use there: no promise, kj::Own or plain
// refcount crosses; raw pointers to another shard's objects may be carried and used only by tasks on that shard. A
// buffer is freed on its home shard.
//
// A node ends in this order: all its shards stop (no task, timer or socket runs any more), then shard by shard, the
// last first, what spawn() still holds is cancelled, tasks that never ran are destroyed, and the atEnd() tasks run. A
// simulated crash is the same, with a world that no longer answers.
#pragma once
#include <functional>
#include <type_traits>
#include <utility>

#include <kj/async.h>
#include <kj/timer.h>

#include "base/random.h"
#include "base/types.h"
#include "metrics/histogram.h"
#include "runtime/coro.h"
#include "runtime/file.h"
#include "runtime/logger.h"
#include "runtime/socket.h"

namespace mq {

using Task = std::move_only_function<void()>;  // must not throw

// Pools of threads for what must not run on a loop. Each has a bound of threads, shared by the shards of a node; its
// queue is bounded by what the senders allow themselves.
enum class Pool {
  sync,        // fsync and its kin
  writeBack,   // writes and syncs that no acknowledgement waits for
  metadata,    // the metadata log, which must not wait behind the syncs of partitions
  read,        // cold reads, time look-ups
  compute,     // compression and checks of more than 64 KiB
  background,  // recovery, scrubbing, compaction, deletion; at a low priority
  journal,     // one thread, for the journal's synced writes
  upload,      // writes to a segment store, and its deletions
  download,    // reads from a segment store
  login,       // TLS handshakes, password hashes and token signatures; few threads, to leave processors free
  browse,      // the API's reads of records, at a low priority
  search,      // the API's searches and clients' costly patterns, at a low priority
  plugin,      // the other calls into plugins
};
inline constexpr size_t kPoolCount = static_cast<size_t>(Pool::plugin) + 1;

// A turn: what a loop does between two looks at the outside world.
struct TurnStats {
  uint64_t count = 0;
  uint64_t overOneMs = 0;
  Duration longest{0};
  metrics::Histogram lengths;
  uint64_t tasksReceived = 0;  // from other shards
};

class DiskScheduler;
class Shard;
class SyncedWriter;

namespace shard_detail {
template <class Fn>
decltype(auto) invokeOn(Fn& fn, Shard& there) {
  if constexpr (std::is_invocable_v<Fn&, Shard&>) {
    return fn(there);
  } else {
    return fn();
  }
}
template <class Fn>
using CallResult = ResultOf<decltype(invokeOn(std::declval<Fn&>(), std::declval<Shard&>()))>;
}  // namespace shard_detail

class Shard {
 public:
  virtual ~Shard() noexcept(false) {}  // closing sockets may throw

  virtual uint32_t index() const = 0;
  virtual uint32_t count() const = 0;  // shards of this node
  virtual Instant now() const = 0;     // monotonic, at this moment
  virtual WallMs wallNow() const = 0;  // may jump in both directions
  virtual kj::Timer& timer() = 0;      // counts from the same zero as now(); its own now() is the turn's start
  virtual Prng& random() = 0;
  virtual Logger& log() = 0;
  virtual FileSystem& files() = 0;
  virtual DiskScheduler& scheduler(DiskIndex disk = kHomeDisk) = 0;  // the same one on all shards
  virtual Network& network() = 0;
  virtual SyncedWriter* syncedWriter() { return nullptr; }  // null: io_uring is off or not available

  virtual void post(uint32_t shard, Task task) = 0;  // also to itself: runs in a later turn
  // Runs the job on a pool thread, then `done` in a turn of this shard. Jobs of one pool may run at the same time and
  // in any order. A job must not touch the shard; it owns, or shares by FileRef, whatever it uses.
  virtual void offload(Pool pool, Task job, Task done) = 0;
  // The same for a job that uses a disk. Each disk has its own sync, write-back, read, background and journal
  // threads.
  virtual void offloadTo(DiskIndex /*disk*/, Pool pool, Task job, Task done) {
    offload(pool, std::move(job), std::move(done));
  }
  // Changes the bound of a pool for the whole node. Threads that have started stay.
  virtual void limitThreads(Pool /*pool*/, uint32_t /*threads*/) {}
  // Calls `check` at this interval on a thread of its own, also while every loop is stuck, until the result is dropped.
  // If it returns false, the process ends at once with exit code 1. The simulation never calls it.
  virtual kj::Own<void> startWatchdog(Duration /*interval*/, std::function<bool()> /*check*/) { return {}; }

  // Owns the promise until it ends or the shard stops; a failure is logged. An object's own background work belongs
  // into its Tasks instead, so that it ends with the object.
  virtual void spawn(kj::Promise<void> task) = 0;
  // Runs the task on this shard's thread once every shard of the node has stopped, the latest first: where what was
  // built on this shard is destroyed.
  virtual void atEnd(Task task) = 0;
  virtual const TurnStats& turns() const = 0;
  virtual Duration turnLength();  // for how long the shard has not looked at its sockets
  // Multiplies the timeouts of links, elections and broker sessions. It is above 1 under overload (overload.h).
  virtual int timeoutFactor() const { return 1; }

  // Resolves a moment after `wait` from now (never before). Takes any value: a wait is cut to [0, 100 years].
  kj::Promise<void> after(Duration wait);
  // The job's result or exception, on this shard. Dropping the promise lets the job run to its end unobserved.
  template <class Job>
  auto run(Pool pool, Job job, DiskIndex disk = kHomeDisk) -> kj::Promise<decltype(job())>;
  // fn() or fn(there) on the other shard, its result (or that of the promise it returns) or exception here. A plain
  // function makes no promise there. Dropping the promise lets fn run to its end unobserved. fn is destroyed at home.
  template <class Fn>
  auto call(uint32_t shard, Fn fn) -> kj::Promise<shard_detail::CallResult<Fn>>;
  // The promise, or a rejection as OVERLOADED ("deadline passed") and its cancellation after `limit`.
  template <class T>
  kj::Promise<T> within(Duration limit, kj::Promise<T> promise);

 protected:
  friend class DiskScheduler;
  friend class DiskShard;
  virtual Shard& at(uint32_t shard) = 0;  // another shard of this node: for tasks that run there
};

kj::Exception deadlinePassed();

}  // namespace mq

#include "runtime/shard_inl.h"
