// How fast records flow: a limit to it, and reports of it on stderr.
#pragma once
#include <chrono>
#include <functional>

#include "cli/command.h"

namespace mq::cli {

// Keeps a rate. A stall is not made up for by a burst.
class Pace {
 public:
  // What was just done takes so long at the wanted rate.
  void spend(std::chrono::duration<double> time);
  // Until the next may go. `meanwhile` is called before each nap; its false, or a signal, ends the wait with false.
  bool wait(const std::function<bool()>& meanwhile) const;

 private:
  std::optional<std::chrono::steady_clock::time_point> due_;
};

inline constexpr Flag kProgress = {
    .name = "progress",
    .value = "auto|never|json",
    .help = "progress on stderr: on a terminal only (auto), never, or as JSON lines; SIGUSR1 prints it once"};

class Progress {
 public:
  // `doneName` is what became of the records that were read: "acknowledged". `mayDraw`: nothing else writes to the
  // terminal.
  Progress(const Arguments& arguments, std::string_view doneName, bool mayDraw);
  ~Progress() { clear(); }
  void show(uint64_t read, uint64_t done, uint64_t bytes);  // at most twice a second
  void clear();

 private:
  std::string_view doneName_;
  bool isJson_ = false;
  bool isDrawing_ = false;
  bool isDrawn_ = false;
  std::chrono::steady_clock::time_point begin_ = std::chrono::steady_clock::now(), shown_ = begin_;
};

}  // namespace mq::cli
