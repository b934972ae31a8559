// What the two stores share: the segment store interface of mq/plugin.h in C++, with failures as exceptions.
#pragma once
#include <fmt/format.h>
#include <mq/plugin.h>

#include <chrono>
#include <functional>
#include <memory>
#include <span>
#include <stdexcept>
#include <string>

namespace mq::stores {

using namespace std::chrono_literals;

// plugin.cc turns it into the status and the message of the call.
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

// The content of a put. `read` fills the whole buffer or throws.
struct Content {
  uint64_t size = 0;
  std::function<void(uint64_t offset, std::span<char> buffer)> read;
};

struct Copied {
  size_t bytes = 0;
  uint64_t objectSize = 0;
};

struct ListedObject {
  std::string key;
  uint64_t size = 0;
  int64_t modifiedMs = -1;
};
using ListCallback = std::function<void(const ListedObject&)>;

using Warn = std::function<void(const std::string& message)>;

// Several threads call a store at once. plugin.cc has checked the keys.
class Store {
 public:
  virtual ~Store() = default;
  virtual void put(Deadline deadline, const std::string& key, const Content& content) = 0;
  virtual Copied get(Deadline deadline, const std::string& key, uint64_t offset, std::span<char> buffer) = 0;
  virtual void remove(Deadline deadline, const std::string& key) = 0;
  virtual void list(Deadline deadline, const std::string& prefix, const ListCallback& found) = 0;
};

}  // namespace mq::stores
