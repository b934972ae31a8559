#include "disk_caps.h"

#include "runtime/disk_scheduler.h"

namespace mq::sim {

namespace {

uint64_t segmentBytesOf(Broker& broker) {
  const auto files = broker.node.disk().mount(std::make_shared<bool>(false), 0);
  uint64_t bytes = 0;
  for (const std::string& root : broker.directories()) {
    if (!files->exists(root)) continue;
    for (const DirectoryEntry& partition : files->list(root)) {
      if (!partition.isDirectory || !partition.name.contains('-')) continue;
      for (const DirectoryEntry& file : files->list(root + "/" + partition.name))
        if (file.name.ends_with(".log")) bytes += file.size;
    }
  }
  return bytes;
}

}  // namespace

Co<void> liftCapsAfterProgress(Fleet& fleet, Broker& broker) {
  KJ_DEFER(fleet.areCapsLifted = false);
  for (uint64_t before = UINT64_MAX; !fleet.areCapsLifted;) {
    uint64_t now = before;
    (void)kj::runCatchingExceptions([&] { now = segmentBytesOf(broker); });  // a disk may have a fault
    fleet.areCapsLifted = now > std::exchange(before, now);
    co_await fleet.world.sleep(200ms);
  }
  co_await kj::Promise<void>(kj::NEVER_DONE);
}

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
