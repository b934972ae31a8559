// The facts for the plans of plans/disk_moves.h.
#pragma once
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

}  // namespace mq::admin
