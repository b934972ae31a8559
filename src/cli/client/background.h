// Background: one blocking call on a thread of its own, so that the command can go on, or end without the result.
// The call must own all that it uses, because it may outlive the object.
#pragma once
#include <atomic>
#include <chrono>
#include <csignal>
#include <future>
#include <memory>
#include <thread>

namespace mq::cli {

// The process must then end without the destructors of static objects, which such a thread may be using.
inline std::atomic<bool> hasAbandonedThread = false;

template <class Value>
class Background {
 public:
  template <class Call>
  explicit Background(Call call) {
    const auto task = std::make_shared<std::packaged_task<Value()>>(std::move(call));
    result_ = task->get_future();
    sigset_t all, before;
    ::sigfillset(&all);
    ::pthread_sigmask(SIG_SETMASK, &all, &before);  // the thread inherits the mask, so signals reach the command's own
    try {
      thread_ = std::thread([task] { (*task)(); });
    } catch (const std::system_error&) {
      (*task)();
    }
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  }
  Background(Background&&) noexcept = default;
  ~Background() {
    if (!thread_.joinable()) return;
    if (!result_.valid() || isDone()) {
      thread_.join();
    } else {
      hasAbandonedThread = true;
      thread_.detach();
    }
  }

  bool isDone(std::chrono::milliseconds wait = {}) const { return result_.wait_for(wait) == std::future_status::ready; }
  Value take() { return result_.get(); }  // waits, and throws what the call has thrown; only once

 private:
  std::future<Value> result_;
  std::thread thread_;
};

}  // namespace mq::cli
