#include "runtime/uv/uv_shard.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <thread>
#include <utility>

#include "base/check.h"
#include "runtime/uv/ring.h"

namespace mq {

UvShard::UvShard(UvNode& node, uint32_t index, uint64_t seed)
    : node_(node),
      index_(index),
      loop_(port_),
      drain_(*this, loop_),
      wakeUp_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      wakeUpPoll_(new uv_poll_t),
      random_(seed),
      network_(*this),
      spawned_(node.log_, "shard_task") {
  MQ_CHECK(wakeUp_ >= 0, errno);
  int failed = uv_poll_init(port_.loop(), wakeUpPoll_, wakeUp_);
  MQ_CHECK(failed == 0, failed);
  wakeUpPoll_->data = this;
  uv_poll_start(wakeUpPoll_, UV_READABLE, [](uv_poll_t* handle, int, int) {
    auto& self = *static_cast<UvShard*>(handle->data);
    self.port_.noteWork();
    if (self.isEdgeTriggered_) return;
    uint64_t count;
    [[maybe_unused]] ssize_t got = ::read(self.wakeUp_, &count, sizeof count);  // only to clear it
    // Edge-triggered, every write wakes the loop and no read is needed. libuv cannot ask for that, but it leaves the
    // registration alone once it has made it.
    epoll_event event{.events = EPOLLIN | EPOLLET, .data = {.fd = self.wakeUp_}};
    self.isEdgeTriggered_ = ::epoll_ctl(uv_backend_fd(handle->loop), EPOLL_CTL_MOD, self.wakeUp_, &event) == 0;
  });
  port_.setMail(this);
}

UvShard::~UvShard() noexcept(false) {
  closeHandle(wakeUpPoll_);
  ::close(wakeUp_);
}

WallMs UvShard::wallNow() const {
  auto since = std::chrono::system_clock::now().time_since_epoch();
  return WallMs(std::chrono::duration_cast<std::chrono::milliseconds>(since).count());
}

SyncedWriter* UvShard::syncedWriter() {
  if (!ring_) ring_ = node_.options_.usesIoUring ? openRing(*this) : nullptr;
  return ring_->get();
}

void UvShard::post(uint32_t shard, Task task) {
  if (ended_) return;
  if (shard == index_) {
    own_.push_back(std::move(task));
    drain_.armBreadthFirst();
  } else {
    node_.shards_[shard]->deliver(std::move(task));
  }
}

void UvShard::deliver(Task task) {
  bool wake;
  {
    std::lock_guard lock(mutex_);
    mailbox_.push_back(std::move(task));
    wake = std::exchange(asleep_, false);
  }
  if (!wake) return;
  uint64_t one = 1;
  [[maybe_unused]] ssize_t wrote = ::write(wakeUp_, &one, sizeof one);  // fails only when it is set already
}

void UvShard::retryLater(WorkerPool& pool, std::string problem) {
  static constexpr Duration kPause = 100ms;
  deliver([this, &pool, problem = std::move(problem)] {
    if (!problem.empty()) log().warning("thread-refused", "{}. Its work waits", problem);
    spawn(after(kPause).then([this, &pool] { pool.retry(*this); }));
  });
}

bool UvShard::maySleep() {
  std::lock_guard lock(mutex_);
  asleep_ = mailbox_.empty();
  return asleep_;
}

void UvShard::awake() {
  bool news;
  {
    std::lock_guard lock(mutex_);
    asleep_ = false;
    news = !mailbox_.empty();
  }
  if (news) drain_.armBreadthFirst();
}

void UvShard::drain() {
  // What these tasks post in turn makes the next batch, after the events that they cause.
  batch_.swap(own_);
  for (auto& task : batch_) task();
  batch_.clear();
  {
    std::lock_guard lock(mutex_);
    batch_.swap(mailbox_);
  }
  port_.countReceived(batch_.size());
  for (auto& task : batch_) task();
  batch_.clear();
}

void UvShard::offload(Pool pool, Task job, Task done) {
  node_.pools_[static_cast<size_t>(pool)]->submit(*this, std::move(job), std::move(done));
}

void UvShard::offloadTo(DiskIndex disk, Pool pool, Task job, Task done) {
  node_.poolOf(disk, pool).submit(*this, std::move(job), std::move(done));
}

void UvShard::limitThreads(Pool pool, uint32_t threads) { node_.limitThreads(pool, threads); }

kj::Own<void> UvShard::startWatchdog(Duration interval, std::function<bool()> check) try {
  return kj::heap<std::jthread>([interval, check = std::move(check)](const std::stop_token& stop) {
    pthread_setname_np(pthread_self(), "mq-watchdog");
    std::mutex mutex;
    std::unique_lock lock(mutex);
    for (std::condition_variable_any wait; !wait.wait_for(lock, stop, interval, [&] { return stop.stop_requested(); });)
      if (!check()) ::_exit(1);
  });
} catch (const std::system_error& error) {
  throw kj::Exception(kj::Exception::Type::FAILED, __FILE__, __LINE__,
                      kj::str(threadRefusal("mq-watchdog", error).c_str()));
}

void UvShard::resolve(Task job, Task done) { node_.resolver_->submit(*this, std::move(job), std::move(done)); }

kj::Promise<void> UvShard::untilStopped() {
  auto pair = kj::newPromiseAndFulfiller<void>();
  stopped_ = kj::mv(pair.fulfiller);
  return kj::mv(pair.promise);
}

void UvShard::stop() {
  deliver([this] { stopped_->fulfill(); });
}

void UvShard::end() {
  ended_ = true;
  ring_ = nullptr;
  spawned_.cancelAll();
  {
    std::lock_guard lock(mutex_);
    batch_.swap(mailbox_);
  }
  batch_.clear();
  own_.clear();
  while (!atEnd_.empty()) {
    Task task = std::move(atEnd_.back());
    atEnd_.pop_back();
    task();
  }
  spawned_.cancelAll();
  stopped_ = nullptr;
}

}  // namespace mq
