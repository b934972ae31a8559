// RemoteReader: how a partition reads the records that only tiered storage has, which are those from its log start to
// its local start. tier/ implements it, once for each shard.
#pragma once
#include <vector>

#include <kj/async.h>

#include "storage/log.h"

namespace mq::replica {

class Partition;

struct RemoteSlice {
  storage::LogSlice slice;
  std::vector<storage::AbortedTransaction> aborted;  // exactly those that overlap the slice
};

// A failure of the store is kafkaStorageError, never offsetOutOfRange.
class RemoteReader {
 public:
  virtual ~RemoteReader() noexcept(false) {}

  // As storage::Log::read(). It never waits: it returns no bytes, downloads, and calls Partition::remoteReadable().
  virtual Result<RemoteSlice> read(Partition& partition, Offset from, uint32_t bytesMax, Offset upTo,
                                   bool atLeastOne) = 0;
  // The first record of `range` with a timestamp at or after this one, or with the largest one for
  // storage::kMaxTimestamp. Offset -1: there is none.
  virtual kj::Promise<Result<storage::TimestampedOffset>> offsetForTime(Partition& partition, int64_t timestamp,
                                                                        OffsetRange range) = 0;
  // The leader epochs of the tiered records.
  virtual kj::Promise<Result<std::vector<storage::EpochStart>>> epochs(Partition& partition) = 0;
};

}  // namespace mq::replica
