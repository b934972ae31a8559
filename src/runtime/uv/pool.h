// WorkerPool: threads for jobs that must not run on a loop. A thread starts when a job finds none idle, up to the
// bound, and then stays; an idle pool costs nothing. Shared by the shards of a node.
// If the system refuses a thread, the job stays queued: another thread takes it, or a later attempt starts one.
#pragma once
#include <semaphore.h>

#include <atomic>
#include <deque>
#include <functional>
#include <mutex>
#include <string>
#include <system_error>
#include <thread>
#include <vector>

#include "runtime/shard.h"

namespace mq {

std::string threadRefusal(std::string_view name, const std::system_error& error);  // a message

class WorkerPool {
 public:
  // Brings `done` to where it has to run. Any thread.
  class Home {
   public:
    virtual void deliver(Task done) = 0;
    // Calls pool.retry() a little later. `problem` is for the log, and is empty if it was reported before.
    virtual void retryLater(WorkerPool& pool, std::string problem) = 0;

   protected:
    ~Home() = default;
  };

  // `niceness` lowers the priority of its threads, as nice(1) does.
  WorkerPool(std::string name, uint32_t threadsMax, int niceness = 0)
      : name_(std::move(name)), threadsMax_(threadsMax), niceness_(niceness) {
    ::sem_init(&wake_, 0, 0);
  }
  ~WorkerPool() {
    stop();
    ::sem_destroy(&wake_);
  }

  std::unique_ptr<WorkerPool> another() const { return std::make_unique<WorkerPool>(name_, threadsMax_, niceness_); }
  void limitThreads(uint32_t threads) { threadsMax_ = threads; }
  void submit(Home& home, Task job, Task done);  // any thread
  void retry(Home& home);                        // starts threads for the queued jobs
  // Lets running jobs end and joins the threads. Jobs that did not start never will: their `done` is delivered unrun,
  // for the home to destroy.
  void stop();

 private:
  struct Work {
    Home* home;
    Task job;
    Task done;
  };
  void grow(Home& home, size_t threads);  // needs the mutex
  void serve();

  const std::string name_;
  std::atomic<uint32_t> threadsMax_;
  const int niceness_;
  std::mutex mutex_;
  sem_t wake_;  // a condition variable would cost one more system call for each job
  std::deque<Work> queue_;
  std::vector<std::thread> threads_;
  uint32_t idle_ = 0;  // threads that wait, and that nobody has woken yet
  bool stopping_ = false;
  bool isRefused_ = false;  // the last thread did not start
  bool isRetryDue_ = false;
};

}  // namespace mq
