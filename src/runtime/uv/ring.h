// The SyncedWriter of a real shard: an io_uring that the shard's loop polls.
#pragma once
#include <memory>

#include "runtime/synced_writer.h"

namespace mq {

class UvShard;

// Null if io_uring cannot be used; a log line says why. Destroying the writer waits for its write.
std::unique_ptr<SyncedWriter> openRing(UvShard& shard);

}  // namespace mq
