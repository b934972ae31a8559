// A call of mq/plugin.h in C++: its deadline, and its failure as an exception.
#pragma once
#include <fmt/format.h>
#include <mq/plugin.h>

#include <chrono>
#include <functional>
#include <memory>
#include <span>
#include <stdexcept>
#include <string>

namespace mq::support {

using namespace std::chrono_literals;

// guarded() turns it into the status and the message of the call.
class Failure : public std::runtime_error {
 public:
  Failure(mq_status status, const std::string& message) : std::runtime_error(message), status_(status) {}
  mq_status status() const { return status_; }

 private:
  mq_status status_;
};

template <class... Args>
[[noreturn]] void fail(mq_status status, fmt::format_string<Args...> format, Args&&... args) {
  throw Failure(status, fmt::format(format, std::forward<Args>(args)...));
}

// The deadline of one call from mq. Cancelling the call makes it expire.
class Deadline {
 public:
  static constexpr std::chrono::milliseconds kPollInterval = 100ms;  // of a call that waits

  explicit Deadline(mq_call& call) : call_(call) {}
  bool hasExpired() const { return call_.remaining_ms(&call_) <= 0; }
  // Restarts the time limit.
  void noteProgress() const {
    if (MQ_HAS(mq_call, &call_, progress)) call_.progress(&call_);
  }
  void check() const {
    if (hasExpired()) fail(MQ_TRY_AGAIN, "the call timed out or was cancelled");
  }

 private:
  mq_call& call_;
};

// Runs one call. mq adds the operation and its subject to the message.
mq_status guarded(mq_call* call, auto step) noexcept {
  try {
    Deadline(*call).check();
    step(Deadline(*call));
    return MQ_OK;
  } catch (const Failure& failure) {
    return call->fail(call, failure.status(), failure.what());
  } catch (const std::exception& exception) {
    return call->fail(call, MQ_TRY_AGAIN, exception.what());
  }
}

// The content of a put. `read` fills the whole buffer or throws.
struct Content {
  uint64_t size = 0;
  std::function<void(uint64_t offset, std::span<char> buffer)> read;
};

}  // namespace mq::support
