// DiskMeter: what a disk does and can do, from completions and time alone. Pure. README.md has the reasons.
#pragma once
#include <optional>

#include "runtime/disk_work.h"

namespace mq {

inline uint64_t scaledBytes(uint64_t bytes, double factor) {
  return static_cast<uint64_t>(static_cast<double>(bytes) * factor);
}

struct DiskLoad {  // per second
  double bytes = 0, operations = 0;
  double neededBytes = 0;  // with the write-back that the journal's bytes will need
  double logBytes = 0;     // that appends need: syncs, frames, and as much write-back
};

struct JournalUse {
  uint64_t largestCommit = 0;  // of those that could have left the journal
  bool hasAnyLeft = false;
};

// What the meter has found in one period.
struct DiskReading {
  double periods = 1;  // more if nobody has looked for a while
  bool isLimited = false;
  DiskLimit limit = DiskLimit::none;  // that has lasted for some periods
  DiskLoad limitedLoad = {};          // on average in those
  double logBytesPerSecond = 0, bytesPerSecondMax = 0;
  JournalUse journal = {};
};

class DiskMeter {
 public:
  explicit DiskMeter(DiskSizes sizes) : sizes_(sizes) {}

  // Comes before begin(). `operationsMax` is the disk's cap for a second, if that is known.
  std::optional<DiskReading> advance(Instant now, std::optional<double> operationsMax);
  void begin() { ++inFlight_; }
  bool end(DiskWork work, DiskCost cost, Instant began, Instant now);  // false: it was served from memory
  void note(JournalUse use);

  bool isFast() const;
  bool isAtLimit() const { return limitedPeriods_ > 1; }
  std::optional<Duration> latency() const { return latency_; }  // of a small synced write to the idle disk
  uint64_t bytesPerLatency() const;                             // that the busy disk moves in that time
  double awaitedBytes() const { return awaitedBytes_; }         // in flight, on average
  const DiskFigures& figures() const { return figures_; }

 private:
  struct Period {
    Instant start;
    Duration idle{0};
    std::array<uint64_t, kDiskWorkCount> bytes{}, operations{};
    uint64_t samples = 0, quickSamples = 0;  // of work that does nothing but wait for the disk
    Duration roundTrips{0};                  // their sum
    std::optional<Duration> shortestFrame;
    uint64_t calls = 0, syncs = 0;
    Duration syncTrips{0};  // their sum
    double awaitedByteSeconds = 0;
    JournalUse journal;
  };

  DiskReading endPeriod(Instant now, std::optional<double> operationsMax);
  void addToFigures(Duration span, bool isCapped, DiskLimit limit);
  bool hasStandingQueue() const;
  void learnRate(double bytesPerBusySecond, uint64_t bytesPerCall);
  void learnLatency(bool isLimited);
  DiskLimit judgeLimit(DiskLoad load, bool areOperationsLarge, std::optional<double> operationsMax);

  const DiskSizes sizes_;
  std::optional<Period> period_;
  uint32_t inFlight_ = 0;
  Instant lastEnd_;
  std::optional<Duration> latency_;
  bool hasFrames_ = false;
  double rate_ = 40e6;  // in bytes per busy second; that of a slow disk until it is measured
  double awaitedBytes_ = 0;
  uint32_t limitedPeriods_ = 0;  // in a row
  DiskLoad limitedLoad_;
  double limitedShare_ = 0, operationsShare_ = 0;
  std::optional<Instant> lastSlow_;
  DiskFigures figures_;
};

}  // namespace mq
