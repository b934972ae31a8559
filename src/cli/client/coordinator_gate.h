// CoordinatorGate: keeps a silent coordinator from holding up a member's fetches again and again. After a call has
// failed slowly, later calls fail at once with the same error, until a connection in the background has succeeded.
#pragma once
#include <optional>

#include "cli/client/background.h"
#include "cli/client/client.h"

namespace mq::cli {

class CoordinatorGate {
 public:
  template <class Call>
  void pass(Client& client, const std::string& group, Call call) {
    if (search_ && !search_->isDone()) throw CommandError(failure_);
    const auto began = std::chrono::steady_clock::now();
    try {
      if (search_) search_->take();
      search_.reset();
      call();
    } catch (const CommandError& error) {
      if (search_ || std::chrono::steady_clock::now() - began >= client.timeout() / 2) close(client, group, error);
      throw;
    }
  }
  // Also for a silent broker that may be the coordinator.
  void close(const Client& client, const std::string& group, const CommandError& failure) {
    failure_ = failure;
    search_.emplace([options = client.options(), group] { Client(options).coordinatorOf(group); });
  }

 private:
  std::optional<Background<void>> search_;
  CommandError failure_{};
};

}  // namespace mq::cli
