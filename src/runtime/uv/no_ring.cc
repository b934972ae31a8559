// Takes the place of ring.cc in a build without io_uring.
#include "runtime/uv/ring.h"
#include "runtime/uv/uv_shard.h"

namespace mq {

std::unique_ptr<SyncedWriter> openRing(UvShard& shard) {
  shard.log().info("io-uring-off", "this build has no io_uring, so a thread writes the journal frames of shard {}",
                   shard.index());
  return nullptr;
}

}  // namespace mq
