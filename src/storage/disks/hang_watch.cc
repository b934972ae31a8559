#include "storage/disks/hang_watch.h"

namespace mq::storage {

HangWatch::HangWatch(Shard& shard0, Duration timeout)
    : log_(shard0.log()), timeout_(timeout), thread_(shard0.startWatchdog(tick(), [this] { return check(); })) {}

std::string HangWatch::reason(const std::string& path) const {
  return fmt::format("log directory {} is offline: a call has not returned within {} ms (log.dir.failure.timeout.ms)",
                     path, timeout_ / 1ms);
}

void HangWatch::watch(DiskIndex disk, std::shared_ptr<WatchedFiles> files, std::string path) {
  const std::scoped_lock lock(mutex_);
  watched_[disk] = {std::move(files), std::move(path)};
}

bool HangWatch::check() {
  using Hang = WatchedFiles::Hang;
  const std::scoped_lock lock(mutex_);
  for (const auto& [index, disk] : watched_) {
    const Hang hang = disk.files->tick();
    if (hang == Hang::none || (hang == Hang::inPool && !isStopped_ && index != kHomeDisk)) continue;
    log_.error("node-failed", "{}. The process ends without waiting for that call", reason(disk.path));
    return false;
  }
  return true;
}

}  // namespace mq::storage
