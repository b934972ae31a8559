// DiskFaults: gives each broker several disks of unequal size. One at a time fails, fills, pauses, hangs, is absent,
// changes its mount point, is drained and removed, is replaced, or is put back from a snapshot. Most faults wait until
// a move is about to commit.
//
//   absent-untouched   nothing is written to the mount point of an absent disk
//   disk-released      a failed disk has no open file, so it can be unmounted
//   disk-online        a disk that works again is online after a restart, and a replacement without one
//   disk-recovers      a disk that has paused takes replicas again without a restart
//   copies-fit         moves and refills take no more than the room that a healthy disk has above its floor
//   one-copy           at the end no move is left, and each replica has files on one disk at most
#pragma once
#include "fleet.h"
#include "workload.h"

namespace mq::sim {

class DiskFaults {
 public:
  explicit DiskFaults(Fleet& fleet);

  Co<void> strike(Workload& workload);  // loses no data
  // Loses the data of one disk, at a moment when all replicas are in sync. Each partition needs a second replica.
  Co<void> destroyOne(Broker& broker);
  Co<void> heal();
  Co<void> checkAtRest();

 private:
  void addDisk(Broker& broker);
  void attachNewDisk(Broker& broker, const std::string& path);
  std::string anyMount(const Broker& broker);
  Co<void> waitUntil(std::function<bool()> isDone, std::string violation);
  Co<void> nearCommit(Broker& broker);
  Co<void> endProcess(Broker& broker);
  Co<void> bringOnline(Broker& broker);
  Co<void> keepOnline(Broker& broker);

  Co<void> cutPower(Broker& broker);
  Co<void> fail(Broker& broker);
  Co<void> fill(Broker& broker);
  Co<void> squeeze(Broker& broker);
  Co<void> pause(Broker& broker);
  Co<void> slowDown(Broker& broker);
  Co<void> startWithoutOne(Broker& broker);
  Co<void> swapMounts(Broker& broker);
  Co<void> drainAndRemove(Broker& broker, Workload& workload);
  Co<void> replace(Broker& broker);
  Co<void> restoreSnapshot(Broker& broker);

  Fleet& fleet_;
  Prng random_;
  int mounts_ = 0;
};

}  // namespace mq::sim
