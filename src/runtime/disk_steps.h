// DiskSteps: how many bytes of background work a disk may have in flight, and whose they are. Pure.
#pragma once
#include <vector>

#include "runtime/disk_meter.h"

namespace mq {

class DiskSteps {
 public:
  explicit DiskSteps(const DiskMeter& meter) : meter_(meter) {}

  struct WriteBack {
    double journalPressure = 0;  // from 0 to 1
    uint64_t backlogBytes = 0;
    bool savesOperations = false;
  };
  void setWriteBack(WriteBack writeBack) { writeBack_ = writeBack; }

  struct Step {
    uint64_t id = 0;
    uint64_t bytes = 0;  // at most those that were wanted
  };
  std::optional<Step> admit(DiskWork work, uint64_t wanted, Instant now);  // nullopt: it waits for a release
  void adjustWindow(uint64_t bytes, Duration took, Instant now);           // after a step's round trip to the disk
  void release(uint64_t id);

  uint64_t stepBytes() const;   // that a step of write-back is worth waiting for
  uint64_t burstBytes() const;  // that one sync may put into the disk's queue at a time
  uint64_t seekBytes() const;   // that a spinning disk moves in the time of a sync; 0 for other disks
  uint64_t backlogBytesMax() const;

 private:
  struct Running {
    uint64_t id;
    DiskWork work;
    uint64_t bytes;
    Instant since;
  };

  double pressure() const;
  uint64_t leastStepOf(DiskWork work) const;
  double weightOf(DiskWork work) const;

  const DiskMeter& meter_;
  WriteBack writeBack_;
  std::vector<Running> steps_;
  uint64_t nextStep_ = 0;
  uint64_t window_ = 0;  // bytes of steps in flight
  bool isWindowFull_ = false;
  Instant nextShrink_;
};

}  // namespace mq
