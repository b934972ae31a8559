#include "runtime/uv/node.h"

#include <pthread.h>
#include <sys/random.h>

#include <algorithm>
#include <csignal>
#include <future>
#include <optional>
#include <thread>

#include "base/check.h"
#include "runtime/disk_scheduler.h"
#include "runtime/process.h"
#include "runtime/uv/allocator.h"
#include "runtime/uv/file_system.h"
#include "runtime/uv/limits.h"
#include "runtime/uv/uv_shard.h"
#include "runtime/watched_files.h"

namespace mq {

namespace {

// KJ looks for I/O only when its queue is empty, unless told otherwise; then a busy shard would starve its timers.
// An event takes about 0.1 us and a look 1 us.
constexpr kj::uint kEventsBetweenPolls = 256;

constexpr uint32_t kWriteBackThreads = 12;  // for all steps that the scheduler allows at a time
constexpr uint32_t kResolverThreads = 16;   // names are looked up side by side; a thread starts when it is needed
constexpr uint64_t kHttpDescriptors = 8;    // so that probes are answered while Kafka clients are refused

uint64_t entropy() {
  uint64_t seed = 0;
  ssize_t count = getrandom(&seed, sizeof seed, 0);
  MQ_CHECK(count == sizeof seed, count);
  return seed;
}

// Waits for a signal that stops the node; the handlers are installed only while a promise waits.
class SignalWaiter {
 public:
  SignalWaiter(kj::PromiseFulfiller<int>& fulfiller, EventPort& port) : fulfiller_(fulfiller), port_(port) {
    for (int wanted : {SIGINT, SIGTERM, SIGHUP}) {
      struct sigaction present{};
      if (wanted == SIGHUP && ::sigaction(SIGHUP, nullptr, &present) == 0 && present.sa_handler == SIG_IGN) continue;
      uv_signal_t* added = handles_.emplace_back(new uv_signal_t);
      uv_signal_init(port.loop(), added);
      added->data = this;
      uv_signal_start(
          added,
          [](uv_signal_t* handle, int number) {
            auto& self = *static_cast<SignalWaiter*>(handle->data);
            self.port_.noteWork();
            self.fulfiller_.fulfill(kj::mv(number));
          },
          wanted);
    }
  }
  ~SignalWaiter() {
    for (auto* handle : handles_) closeHandle(handle);
  }

 private:
  kj::PromiseFulfiller<int>& fulfiller_;
  EventPort& port_;
  std::vector<uv_signal_t*> handles_;
};

}  // namespace

UvNode::UvNode(UvNodeOptions options, Logger& log)
    : options_(options),
      log_(log),
      files_(realFileSystem()),
      homeScheduler_(std::make_unique<DiskScheduler>(&EventPort::now)) {
  // sendfile has no flag to leave this signal out; every write checks for EPIPE anyway.
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);  // the call fails with EFBIG instead
  configureAllocator();
  auto pool = [&](Pool which, const char* name, uint32_t threads, int niceness = 0) {
    pools_[static_cast<size_t>(which)] = std::make_unique<WorkerPool>(name, threads, niceness);
  };
  pool(Pool::sync, "mq-sync", options.syncThreads);
  pool(Pool::writeBack, "mq-write-back", kWriteBackThreads);
  pool(Pool::metadata, "mq-metadata", 1);
  pool(Pool::read, "mq-read", options.readThreads);
  pool(Pool::compute, "mq-compute", options.computeThreads == 0 ? usableProcessors() : options.computeThreads);
  pool(Pool::background, "mq-background", options.backgroundThreads, 5);
  pool(Pool::journal, "mq-journal", 1);
  pool(Pool::upload, "mq-upload", options.uploadThreads);
  pool(Pool::download, "mq-download", options.downloadThreads);
  pool(Pool::login, "mq-login", std::max<uint32_t>(usableProcessors() / 4, 1));
  pool(Pool::browse, "mq-browse", 2, 5);
  pool(Pool::search, "mq-search", 1, 10);
  pool(Pool::plugin, "mq-plugin", options.pluginThreads);
  resolver_ = std::make_unique<WorkerPool>("mq-resolve", kResolverThreads);

  Prng seeds(options.seed == 0 ? entropy() : options.seed);
  uint32_t count = options.shards == 0 ? usableProcessors() : options.shards;
  for (uint32_t i = 0; i < count; ++i) shards_.push_back(std::make_unique<UvShard>(*this, i, seeds.next()));
  descriptorsAtStart_ = processUsage().openDescriptors;
}

// The system hands out the lowest free number. If connections keep only numbers below a ceiling, those above it are
// always left for files, and nothing has to be counted.
bool UvNode::isReserved(int descriptor, Port port) const {
  if (options_.storageDescriptors == 0 && options_.peerDescriptors == 0) return false;
  const uint64_t limit = descriptorLimit();
  const uint64_t quarter = (limit - std::min(limit, descriptorsAtStart_)) / 4;
  uint64_t reserved = std::min(options_.storageDescriptors, 2 * quarter);
  if (port != Port::peer) reserved += std::min(options_.peerDescriptors, quarter);
  if (port == Port::kafka) reserved += std::min(kHttpDescriptors, quarter / 4);
  return static_cast<uint64_t>(descriptor) >= limit - reserved;
}

WorkerPool& UvNode::poolOf(DiskIndex disk, Pool pool) {
  WorkerPool& shared = *pools_[static_cast<size_t>(pool)];
  const bool usesDisk = pool == Pool::sync || pool == Pool::writeBack || pool == Pool::read ||
                        pool == Pool::background || pool == Pool::journal;
  if (disk == kHomeDisk || !usesDisk) return shared;
  const std::scoped_lock lock(diskPoolsMutex_);
  if (areDiskPoolsStopped_) return shared;
  std::unique_ptr<WorkerPool>& own = diskPools_[{disk, pool}];
  if (own == nullptr) own = shared.another();
  return *own;
}

void UvNode::limitThreads(Pool pool, uint32_t threads) {
  const std::scoped_lock lock(diskPoolsMutex_);
  pools_[static_cast<size_t>(pool)]->limitThreads(threads);
  for (const auto& [key, own] : diskPools_)
    if (key.second == pool) own->limitThreads(threads);
}

DiskScheduler& UvNode::schedulerOf(DiskIndex disk) {
  if (disk == kHomeDisk) return *homeScheduler_;
  const std::scoped_lock lock(diskPoolsMutex_);
  std::unique_ptr<DiskScheduler>& own = schedulers_[disk];
  if (own == nullptr) own = std::make_unique<DiskScheduler>(&EventPort::now);
  return *own;
}

UvNode::~UvNode() = default;

void UvNode::run(Body body) {
  // A shard can end only together with all others, so none begins until each has its thread.
  std::promise<bool> haveAllStarted;
  std::vector<std::thread> threads;
  try {
    const std::shared_future<bool> mayBegin = haveAllStarted.get_future();
    for (uint32_t i = 1; i < shards_.size(); ++i) {
      threads.emplace_back([this, i, mayBegin] {
        if (mayBegin.get()) serve(i);
      });
    }
  } catch (const std::system_error& error) {
    haveAllStarted.set_value(false);
    for (auto& thread : threads) thread.join();
    throw kj::Exception(kj::Exception::Type::FAILED, __FILE__, __LINE__,
                        kj::str(threadRefusal("mq-shard", error).c_str()));
  }
  haveAllStarted.set_value(true);

  std::optional<kj::Exception> failure;
  {
    markEventLoopThread();
    UvShard& first = *shards_[0];
    kj::WaitScope scope(first.loop());
    scope.setBusyPollInterval(kEventsBetweenPolls);
    try {
      kj::Promise<void> promise = body(first);
      promise.wait(scope);
    } catch (...) {
      failure.emplace(caughtException());
    }
    for (uint32_t i = 1; i < shards_.size(); ++i) shards_[i]->stop();
    arrive(0);
    first.end();
  }
  shards_[0] = nullptr;
  leave(0);
  for (auto& thread : threads) thread.join();
  if (failure) kj::throwFatalException(kj::mv(*failure));
}

void UvNode::serve(uint32_t index) {
  pthread_setname_np(pthread_self(), fmt::format("mq-shard-{}", index).c_str());
  {
    markEventLoopThread();
    UvShard& shard = *shards_[index];
    kj::WaitScope scope(shard.loop());
    scope.setBusyPollInterval(kEventsBetweenPolls);
    shard.untilStopped().wait(scope);
    arrive(index);
    shard.end();
  }
  shards_[index] = nullptr;
  leave(index);
}

void UvNode::arrive(uint32_t index) {
  std::unique_lock lock(mutex_);
  ++stopped_;
  changed_.notify_all();
  if (index == 0) {
    changed_.wait(lock, [this] { return stopped_ == shards_.size(); });
    // Nothing submits work any more, and until the first shard goes its mailbox can take what jobs deliver.
    lock.unlock();
    for (auto& pool : pools_) pool->stop();
    for (auto& [key, pool] : diskPools_) pool->stop();
    areDiskPoolsStopped_ = true;
    resolver_->stop();
    lock.lock();
    turn_ = static_cast<int64_t>(shards_.size()) - 1;
    changed_.notify_all();
  }
  changed_.wait(lock, [this, index] { return turn_ == static_cast<int64_t>(index); });
}

void UvNode::leave(uint32_t index) {
  std::lock_guard lock(mutex_);
  turn_ = static_cast<int64_t>(index) - 1;
  changed_.notify_all();
}

kj::Promise<int> UvNode::signal() { return kj::newAdaptedPromise<int, SignalWaiter>(shards_[0]->port()); }

}  // namespace mq
