// What a running command does about errors: which ones end it, when it reports the others, and when it gives up.
#pragma once
#include <algorithm>
#include <chrono>
#include <optional>

#include "cli/command.h"
#include "cli/output.h"

namespace mq::cli {

// A refusal by a broker or by the identity provider is final, and so are damaged records and another cluster.
// Any other error may pass. The errors of librdkafka come here through LibraryCheck.
inline bool isFinal(const CommandError& error) {
  return error.exitCode == exitDenied || error.exitCode == exitUnhealthy || error.endsRetries;
}

// Is due at a first time, and then at growing intervals.
class Reminder {
 public:
  using Clock = std::chrono::steady_clock;
  explicit Reminder(Clock::time_point first) : dueAt_(first) {}

  bool takeIfDue(Clock::time_point now) {
    if (now < dueAt_) return false;
    dueAt_ = now + interval_;
    interval_ = std::min<std::chrono::seconds>(2 * interval_, std::chrono::minutes(10));
    return true;
  }

 private:
  Clock::time_point dueAt_;
  std::chrono::seconds interval_{30};
};

// An error that comes again with each attempt.
class Trouble {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::seconds kQuiet{5};  // an election or a restart usually ends sooner

  explicit Trouble(std::chrono::milliseconds requestTimeout, Clock::duration quiet = kQuiet)
      : timeout_(requestTimeout), quiet_(quiet) {}

  // `waited`: how long the attempt took to fail.
  void note(std::string message, Clock::duration waited = {}) {
    const Clock::time_point now = Clock::now();
    if (!isPresent()) {
      since_ = idleSince_ = now;
      reminder_.emplace(now + quiet_ - std::min<Clock::duration>(waited, timeout_));
    }
    message_ = std::move(message);
    latest_ = now;
  }
  void noteProgress() { idleSince_ = Clock::now(); }  // of other work, so the command does not give up yet
  void clear() { reminder_.reset(); }
  void clearIfNoneFor(Clock::duration time) {
    if (Clock::now() - latest_ > time) clear();
  }

  bool isPresent() const { return reminder_.has_value(); }
  Clock::duration age() const { return latest_ - since_; }
  const std::string& message() const { return message_; }

  std::optional<std::string> takeNotice() {
    if (!reminder_ || !reminder_->takeIfDue(latest_)) return std::nullopt;
    return "still trying: " + message_;
  }
  // Prints the notice when it is due. A command that has an end fails after three request timeouts without progress.
  void report(bool mayGiveUp) {
    if (mayGiveUp && isPresent() && latest_ - idleSince_ >= 3 * timeout_) fail(exitFailed, "{}", message_);
    if (const auto notice = takeNotice()) complain(*notice);
  }

 private:
  const std::chrono::milliseconds timeout_;
  const Clock::duration quiet_;
  std::string message_;
  Clock::time_point since_, idleSince_, latest_;
  std::optional<Reminder> reminder_;
};

}  // namespace mq::cli
