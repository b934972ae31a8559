// What all modes share: clocks, record contents and the arithmetic of the results.
#pragma once
#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "modes.h"

namespace mq::loadgen {

using Clock = std::chrono::steady_clock;

inline Clock::time_point after(Clock::time_point start, double seconds) {
  return start + std::chrono::duration_cast<Clock::duration>(std::chrono::duration<double>(seconds));
}

inline double secondsOf(Clock::duration duration) { return std::chrono::duration<double>(duration).count(); }

// Prints the message and ends the process, from any thread.
[[noreturn]] void fail(const std::string& message);

// Calls work(0) to work(count - 1), each on its own thread, and waits for all.
void inParallel(size_t count, const std::function<void(size_t)>& work);

// Record values. Unless they are all random, half of every 64 bytes is constant text, so lz4 shrinks them to 0.58.
class Payload {
 public:
  explicit Payload(const Options& options);
  MutableBytes next();  // valid as long as the Payload

 private:
  Buffer pool_;
  size_t recordBytes_;
  size_t position_ = 0;
};

// Measures wall time and this process's CPU time from its construction.
class Stopwatch {
 public:
  Stopwatch();
  Clock::time_point start() const { return start_; }
  Figures throughput(int64_t records, int64_t bytes, int64_t errors) const;

 private:
  Clock::time_point start_ = Clock::now();
  double cpuSeconds_;
};

// Adds PREFIX_p50_us, PREFIX_p99_us, PREFIX_p999_us and PREFIX_max_us.
void addPercentiles(Figures& figures, const std::string& prefix, std::vector<Clock::duration> samples);

}  // namespace mq::loadgen
