#include "runtime/uv/pool.h"

#include <pthread.h>
#include <unistd.h>

#include <ctime>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "runtime/uv/allocator.h"

namespace mq {

namespace {

// A thread releases its free memory once after its last job, and then sleeps without a timer.
void waitForJob(sem_t& wake, timespec& releaseAt) {
  if (::sem_clockwait(&wake, CLOCK_MONOTONIC, &releaseAt) == 0) return;
  releaseFreeMemory();
  while (::sem_wait(&wake) != 0) {  // interrupted by a signal
  }
  ::clock_gettime(CLOCK_MONOTONIC, &releaseAt);
  releaseAt.tv_sec += kMemoryReleaseInterval.count();
}

}  // namespace

std::string threadRefusal(std::string_view name, const std::system_error& error) {
  return fmt::format("cannot start a thread {}: {}; check the limit of tasks (TasksMax, pids.max, ulimit -u)", name,
                     error.code().message());
}

void WorkerPool::submit(Home& home, Task job, Task done) {
  std::unique_lock lock(mutex_);
  queue_.push_back({&home, std::move(job), std::move(done)});
  if (stopping_) return;
  if (idle_ > 0) {
    --idle_;
    lock.unlock();  // else who is woken goes to sleep on it
    ::sem_post(&wake_);
  } else {
    grow(home, 1);
  }
}

void WorkerPool::retry(Home& home) {
  const std::scoped_lock lock(mutex_);
  isRetryDue_ = false;
  if (!stopping_) grow(home, queue_.size());
}

void WorkerPool::grow(Home& home, size_t threads) try {
  for (; threads > 0 && threads_.size() < threadsMax_; --threads) {
    threads_.emplace_back([this] { serve(); });
    isRefused_ = false;
  }
} catch (const std::system_error& error) {
  // Also a pool that has threads tries again, because their jobs may hang.
  if (std::exchange(isRetryDue_, true)) return;
  const bool isKnown = std::exchange(isRefused_, true);
  home.retryLater(*this, isKnown ? "" : threadRefusal(name_, error));
}

void WorkerPool::serve() {
  pthread_setname_np(pthread_self(), name_.c_str());
  // Linux applies it to this thread alone. If a sandbox refuses it, the jobs only run at the normal priority.
  if (niceness_ > 0) std::ignore = ::nice(niceness_);
  std::unique_lock lock(mutex_);
  for (timespec releaseAt{};;) {
    if (stopping_) return;
    if (queue_.empty()) {
      ++idle_;
      lock.unlock();
      waitForJob(wake_, releaseAt);
      lock.lock();
      continue;
    }
    Work work = std::move(queue_.front());
    queue_.pop_front();
    lock.unlock();
    work.job();
    work.job = nullptr;  // what it holds goes before the answer is known
    work.home->deliver(std::move(work.done));
    lock.lock();
  }
}

void WorkerPool::stop() {
  std::vector<std::thread> threads;
  {
    std::lock_guard lock(mutex_);
    stopping_ = true;
    threads.swap(threads_);
  }
  for (size_t i = 0; i < threads.size(); ++i) ::sem_post(&wake_);
  for (auto& thread : threads) thread.join();
  for (auto& work : queue_) work.home->deliver(std::move(work.done));
  queue_.clear();
}

}  // namespace mq
