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
  PipeReader(const Output& out, const char* presumption);  // what it means that unread bytes count as taken

  uint64_t taken();  // of Output::accepted()
  // Call it while the command cannot end before the reader takes more. A parent that alone holds the pipe and has read
  // nothing for some seconds is waiting for the exit, so all that is written counts as taken until it reads.
  void noteWaiting();
  bool hasStalled();  // the command has waited long enough
  // Returns when the pipe is empty or closed, or after `limit`. `meanwhile` is called every few milliseconds.
  bool drain(std::chrono::milliseconds limit, const std::function<void()>& meanwhile);
  void drainBeforeExit(const std::function<void()>& meanwhile);  // for as long as the reader works

 private:
  using Clock = std::chrono::steady_clock;
  void measure();
  struct Holders {  // of the other end
    bool hasAncestor = false, hasOther = false;
  };
  const Holders& holders();
  void presumeIfParentReads();

  const Output& out_;
  const char* const presumption_;
  bool isPipe_ = false, isSocket_ = false;
  ino_t peer_ = 0;                     // the other end of a socket; zero if the kernel does not tell
  uint64_t taken_ = 0, presumed_ = 0;  // bytes that were read; that a parent is expected to read after the exit
  int unread_ = 0;
  bool hasRead_ = false, hasDropped_ = false, readsAfterExit_ = false;
  std::optional<Holders> holders_;
  std::optional<Clock::time_point> stalledSince_;
};

}  // namespace mq::cli
