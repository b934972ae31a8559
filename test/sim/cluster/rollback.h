// Rollback: one node comes back with an earlier copy of its disk. The copy is a cold backup, or a snapshot taken while
// the node ran. The other nodes run meanwhile, or all are down and start in any order.
//
// The usual checks apply: no record that a client saw committed and no metadata entry may be lost. That can be promised
// only if the rolled-back disk was not the last holder of anything, so these runs keep to three rules:
//   - Topics have at least three replicas and min.insync.replicas of at least two.
//   - One disk is rolled back at a time, and only after all replicas were in sync.
//   - A rolled-back voter may form a majority with voters that lack entries it had committed. It then starts last,
//     unless those voters have heard that it acknowledged more than the copy holds, and have not lost power since.
//     Otherwise it looks to them like a voter that was killed while it lagged.
#pragma once
#include <map>
#include <optional>
#include <string>

#include "fleet.h"

namespace mq::sim {

class Rollback {
 public:
  explicit Rollback(Fleet& fleet) : fleet_(fleet) {}

  Co<void> takeCopy();
  Co<void> restore();  // does nothing without a copy

 private:
  // By path, a directory before its content. No value: a directory.
  using DiskCopy = std::map<std::string, std::optional<std::string>>;

  Co<bool> outgrowCopy();
  void crash(Broker& broker);
  Co<void> stopOrCrash(Broker& broker);
  // Each returns the newest metadata entry that any node had applied when the copied node went down.
  Co<int64_t> takeDownOne();
  Co<int64_t> takeDownAll();
  void putBack();
  bool couldOutvote(int64_t committed) const;
  Co<void> startInAnyOrder(int64_t committed);

  Fleet& fleet_;
  Broker* copied_ = nullptr;
  DiskCopy copy_;
  bool isCold_ = false;
  bool isKnownStale_ = false;  // every other voter can tell that the copy lacks acknowledged metadata entries
};

}  // namespace mq::sim
