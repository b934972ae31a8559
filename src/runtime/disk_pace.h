// DiskPace: the decisions of a disk's scheduler, from completions and time alone. Pure. README.md has the reasons.
#pragma once
#include <optional>
#include <vector>

#include "runtime/disk_work.h"

namespace mq {

class DiskPace {
 public:
  explicit DiskPace(DiskSizes sizes) : sizes_(sizes) {}

  // --- what the disk does
  void begin(Instant now);
  void end(DiskWork work, DiskCost cost, Instant began, Instant now);
  void advance(Instant now);

  // --- what its users report
  void setJournalPressure(double pressure) { journalPressure_ = pressure; }  // from 0 to 1
  void setBacklog(uint64_t bytes) { figures_.backlogBytes = bytes; }
  void noteCommits(uint64_t largestInJournal, bool hasAnyLeft);

  // --- steps
  struct Step {
    uint64_t id = 0;
    uint64_t bytes = 0;  // at most those that were wanted
  };
  std::optional<Step> admit(DiskWork work, uint64_t wanted, Instant now);  // nullopt: it waits for a release
  void release(uint64_t id);

  // --- conclusions
  bool isFast() const;
  bool isScarce() const { return limitedPeriods_ > 1 || bypassFrom_ != UINT64_MAX; }
  uint64_t bypassFrom() const { return bypassFrom_; }  // logs with commits of this size leave the journal
  uint64_t stepBytes() const;                          // that a step of write-back is worth waiting for
  uint64_t burstBytes() const;                         // that one sync may put into the disk's queue at a time
  uint64_t backlogBytesMax() const;
  const DiskFigures& figures() const { return figures_; }

 private:
  struct Period {
    Instant start;
    Duration idle{0};
    std::array<uint64_t, kDiskWorkCount> bytes{}, operations{};
    uint64_t samples = 0, quickSamples = 0;  // of work that does nothing but wait for the disk
    Duration roundTrips{0};                  // their sum
    std::optional<Duration> shortestFrame;
    uint64_t syncs = 0;
    Duration syncTrips{0};  // their sum
    double awaitedByteSeconds = 0;
    uint64_t largestInJournal = 0;
    bool hasAnyLeft = false;
  };
  struct Load {  // per second
    double bytes = 0, operations = 0;
    double neededBytes = 0;  // with the write-back that the journal's bytes will need
    double logBytes = 0;     // that appends need: syncs, frames, and as much write-back
  };
  struct Running {
    uint64_t id;
    DiskWork work;
    uint64_t bytes;
    Instant since;
  };

  Duration latencyGoal() const;
  double pressure() const;
  uint64_t leastStepOf(DiskWork work) const;
  double weightOf(DiskWork work) const;
  void adjustWindow(DiskCost cost, Duration took, Instant now);
  void endPeriod(Instant now);
  bool hasStandingQueue() const;
  void learnLatency(bool isLimited);
  DiskLimit judgeLimit(Load load, bool areOperationsLarge);
  void moveThreshold(DiskLimit limit, double logBytesPerSecond, Instant now);

  const DiskSizes sizes_;
  std::optional<Period> period_;
  uint32_t inFlight_ = 0;
  Instant lastEnd_;
  std::optional<Duration> latency_;  // of a small synced write to the idle disk
  bool hasFrames_ = false;

  std::vector<Running> steps_;
  uint64_t nextStep_ = 0;
  uint64_t window_ = 0;  // bytes of steps in flight
  bool isWindowFull_ = false;
  Instant nextShrink_;
  double awaitedBytes_ = 0;  // in flight, on average
  double journalPressure_ = 0;

  uint32_t limitedPeriods_ = 0;  // in a row
  Load limitedLoad_;             // on average in them
  double limitedShare_ = 0, operationsShare_ = 0;
  std::optional<Instant> lastSlow_;
  uint64_t bypassFrom_ = UINT64_MAX;
  double operationsMax_ = 0;        // per second; 0: they were not short since the disk last had room
  double operationsInJournal_ = 0;  // per second, when the disk was last at its limit with all logs in the journal
  Instant staysInJournalUntil_;
  DiskFigures figures_;
};

}  // namespace mq
