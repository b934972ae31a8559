// The facts for the plans of plans/disk_moves.h.
#pragma once
#include <algorithm>

#include "admin/context.h"
#include "admin/plans/disk_moves.h"

namespace mq::admin {

// Of this broker. Only on shard 0. The caller checks access.
inline Co<DiskLayout> readDiskLayout(Context& context) {
  // The moves come first: one that ends meanwhile must not look as if it was cancelled.
  DiskLayout layout;
  layout.moves = context.disks().moves();
  layout.replicas = co_await context.disks().replicas();
  layout.disks = context.disks().status();
  co_return std::move(layout);
}

// Disks::status(), and a home without logs too, unless a listed disk seems to be the same file system.
inline std::vector<storage::DiskStatus> disksThatCanFill(const storage::Disks& disks) {
  std::vector<storage::DiskStatus> all = disks.status();
  const storage::DirectoryUsage home = disks.home().usage();
  const auto coversHome = [&](const storage::DiskStatus& disk) {
    const auto [less, more] = std::minmax(disk.usage.availableBytes, home.availableBytes);
    return disk.isHome || (disk.usage.totalBytes == home.totalBytes && more - less <= home.totalBytes / 100);
  };
  if (std::ranges::none_of(all, coversHome))
    all.push_back(
        {.index = kHomeDisk, .path = disks.home().options().path, .isHome = true, .isCordoned = true, .usage = home});
  return all;
}

}  // namespace mq::admin
