// RemoteReader: how a partition reads the records that only tiered storage has, which are those from its log start to
// its local start. tier/ implements it, once for each shard.
//
// read() and epochs() never wait. They start the downloads that they need, and Partition::downloaded() is called when
// one has ended. A failure of the store is kafkaStorageError, never offsetOutOfRange.
#pragma once
#include <optional>
#include <vector>

#include <kj/async.h>

#include "storage/log.h"

namespace mq::replica {

class Partition;

struct RemoteRead {
  OffsetRange offsets;
  uint32_t bytesMax = 0;
  bool atLeastOne = false;
  storage::Disk disk = storage::Disk::await;
};

struct RemoteSlice {
  // Without bytes, `slice.end` is an offset below which there is no record to read: compaction leaves gaps.
  storage::LogSlice slice;
  std::vector<storage::AbortedTransaction> aborted;  // exactly those that overlap the slice
};

class RemoteReader {
 public:
  virtual ~RemoteReader() noexcept(false) {}

  // As storage::Log::read(). nullopt: a download is under way.
  virtual Result<std::optional<RemoteSlice>> read(Partition& partition, const RemoteRead& request) = 0;
  // The leader epochs of the tiered records. nullopt: a download is under way.
  virtual Result<std::optional<std::vector<storage::EpochStart>>> epochs(Partition& partition) = 0;
  virtual kj::Promise<void> whenDownloaded(Partition& partition) = 0;  // resolves with the next downloaded()

  // The first record of `range` with a timestamp at or after this one, or with the largest one for
  // storage::kMaxTimestamp. Offset -1: there is none.
  virtual kj::Promise<Result<storage::TimestampedOffset>> offsetForTime(Partition& partition, int64_t timestamp,
                                                                        OffsetRange range) = 0;
};

}  // namespace mq::replica
