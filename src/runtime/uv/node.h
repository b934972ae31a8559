// UvNode: the real world of one process. N shards on N threads, shard 0 on the caller's; pools shared by the shards;
// the real clock, disk and network.
//
//   auto log = stderrLogger(LogLevel::info);
//   UvNode node({.shards = 4}, *log);
//   node.run([&](Shard& first) -> Co<void> {
//     Broker broker(first, ...);          // builds its parts on the other shards with first.call()
//     co_await broker.start();
//     co_await node.signal();
//     co_await broker.stop();
//   });
//
// The body lives in the frame of run(), so its captures outlive its promise. When the promise settles, the node ends as
// shard.h describes, and run() returns or rethrows.
#pragma once
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include "runtime/shard.h"

namespace mq {

class UvShard;
class WorkerPool;

struct UvNodeOptions {
  uint32_t shards = 0;       // 0: one per usable processor (limits.h)
  uint32_t syncThreads = 8;  // bounds; a thread starts when it is first needed
  uint32_t readThreads = 4;
  uint32_t computeThreads = 0;  // 0: one per usable processor (limits.h)
  uint32_t backgroundThreads = 2;
  uint32_t uploadThreads = 8;  // twice what the upload of one partition uses
  uint32_t downloadThreads = 16;
  uint32_t pluginThreads = 4096;  // callers limit their calls of each plugin, so that no plugin waits for another
  bool usesIoUring = true;
  uint64_t seed = 0;  // of Shard::random(); 0: the system's entropy
  // Descriptors that accepted connections leave free, as far as the limit allows (Network::isReserved).
  uint64_t storageDescriptors = 0;
  uint64_t peerDescriptors = 0;
};

class UvNode {
 public:
  using Body = std::move_only_function<kj::Promise<void>(Shard& first)>;

  UvNode(UvNodeOptions options, Logger& log);
  ~UvNode();
  UvNode(const UvNode&) = delete;
  UvNode& operator=(const UvNode&) = delete;

  void run(Body body);  // once
  // The number of the next SIGINT, SIGTERM or SIGHUP (unless that is ignored, as under nohup). Without such a promise
  // waiting, they do what the system does by default. Shard 0, while run() runs.
  kj::Promise<int> signal();
  uint32_t shards() const { return static_cast<uint32_t>(shards_.size()); }

 private:
  friend class UvShard;
  friend class UvNetwork;
  bool isReserved(int descriptor, Port port) const;
  WorkerPool& poolOf(DiskIndex disk, Pool pool);
  void limitThreads(Pool pool, uint32_t threads);
  DiskScheduler& schedulerOf(DiskIndex disk);
  void serve(uint32_t index);
  void arrive(uint32_t index);  // this shard has stopped; returns when it is its turn to be destroyed
  void leave(uint32_t index);

  UvNodeOptions options_;
  uint64_t descriptorsAtStart_ = 0;
  Logger& log_;
  std::unique_ptr<FileSystem> files_;
  const std::unique_ptr<DiskScheduler> homeScheduler_;
  std::map<DiskIndex, std::unique_ptr<DiskScheduler>> schedulers_;  // of the other disks, under diskPoolsMutex_
  std::unique_ptr<WorkerPool> pools_[kPoolCount];                   // by Pool
  std::unique_ptr<WorkerPool> resolver_;  // getaddrinfo may take many seconds: not with the others
  std::mutex diskPoolsMutex_;
  bool areDiskPoolsStopped_ = false;
  std::map<std::pair<DiskIndex, Pool>, std::unique_ptr<WorkerPool>> diskPools_;  // of the disks besides the home
  std::vector<std::unique_ptr<UvShard>> shards_;

  std::mutex mutex_;  // of what follows: the end
  std::condition_variable changed_;
  uint32_t stopped_ = 0;  // shards whose loop runs no more
  int64_t turn_ = -1;     // the shard to be destroyed next; -1: not yet, or all gone
};

}  // namespace mq
