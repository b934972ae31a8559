// Turns: lets the threads of Client::forEach() run one at a time, in the order in which they asked. So they share the
// client and the caller's variables without further locks, and read their responses in the order of their requests.
#pragma once
#include <condition_variable>
#include <list>
#include <mutex>

namespace mq::cli {

class Turns {
 public:
  using Waiter = std::list<std::condition_variable>::iterator;

  Turns() : line_(1) {}  // the thread that makes it has the turn

  Waiter lineUp() {
    const std::scoped_lock lock(mutex_);
    return line_.emplace(line_.end());
  }
  void await(Waiter waiter) {
    std::unique_lock lock(mutex_);
    waiter->wait(lock, [&] { return line_.begin() == waiter; });
  }
  void leave(Waiter waiter) {  // for a thread that could not start
    const std::scoped_lock lock(mutex_);
    line_.erase(waiter);
  }
  void end() {
    const std::scoped_lock lock(mutex_);
    line_.pop_front();
    if (!line_.empty()) line_.front().notify_one();
  }
  void yield() {
    const auto waiter = lineUp();
    end();
    await(waiter);
  }

 private:
  std::mutex mutex_;
  std::list<std::condition_variable> line_;
};

}  // namespace mq::cli
