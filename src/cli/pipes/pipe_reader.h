// PipeReader: how much of stdout the next program has taken. A file or a terminal takes everything at once.
#pragma once
#include <sys/types.h>

#include <chrono>
#include <functional>
#include <optional>

#include "cli/output.h"

namespace mq::cli {

class PipeReader {
 public:
  explicit PipeReader(const Output& out, bool offersExec = true);  // the command has --exec

  bool isPipe() const { return isPipe_; }
  uint64_t taken();    // of Output::accepted()
  void noteWaiting();  // call it while the command cannot end before the reader takes more
  void noteBlocked();  // call it while a write waits; it warns once of a parent that seems to wait for the exit
  bool hasStalled();   // the command has waited long enough
  // Returns when the pipe is empty or closed, or after `limit`. `meanwhile` is called every few milliseconds.
  bool drain(std::chrono::milliseconds limit, const std::function<void()>& meanwhile);
  void drainBeforeExit(const std::function<void()>& meanwhile);  // for as long as the reader works

 private:
  using Clock = std::chrono::steady_clock;
  void measure();
  bool isHeldByAncestor();  // the other end
  void warn(std::string_view what) const;

  const Output& out_;
  const bool offersExec_;
  bool isPipe_ = false, isSocket_ = false;
  ino_t peer_ = 0;  // the other end of a socket; zero if the kernel does not tell
  uint64_t taken_ = 0;
  int unread_ = 0;
  bool hasRead_ = false, hasDropped_ = false, hasJudgedBlock_ = false;
  std::optional<bool> isHeldByAncestor_;
  std::optional<Clock::time_point> stalledSince_, blockedSince_;
};

}  // namespace mq::cli
