#include "disk_caps.h"

#include "runtime/disk_scheduler.h"

namespace mq::sim {

Co<void> changeDiskCaps(Fleet& fleet) {
  KJ_DEFER(for (auto& broker : fleet.brokers) broker->node.disk().setCaps(std::nullopt));
  std::map<uint32_t, bool> hasLeft;
  for (;;) {
    co_await fleet.sleepMs(100, 500);
    for (auto& broker : fleet.brokers) {
      if (fleet.random.chance(1, 10)) {
        const DiskCaps caps{fleet.random.between(60'000, 400'000), fleet.random.between(30, 300), 1ms};
        broker->node.disk().setCaps(fleet.random.chance(1, 4) ? std::nullopt : std::optional(caps));
      }
      if (fleet.areCapsLifted) broker->node.disk().setCaps(std::nullopt);
      if (!broker->node.running()) continue;
      const bool leaves = broker->node.shard(0).scheduler().figures().bypassFromBytes > 0;
      if (std::exchange(hasLeft[broker->node.id()], leaves) != leaves)
        ++fleet.marks[leaves ? "journal-left" : "journal-rejoined"];
    }
  }
}

}  // namespace mq::sim
