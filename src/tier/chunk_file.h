// A downloaded chunk as a local file: finding batches by offset and records by time. Any thread.
#pragma once
#include <memory>
#include <vector>

#include "storage/log.h"

namespace mq::tier {

struct ChunkIndex {
  struct Entry {
    Offset base;
    uint32_t position = 0;
  };
  std::vector<Entry> entries;  // the first batch, and then one for every few KiB
  uint32_t bytes = 0;
};

// Fails unless the bytes are whole batches with ascending offsets, the last of which ends at `end`.
Result<ChunkIndex> indexChunk(Bytes chunk, Offset end);

// The functions throw if the file cannot be read.
struct ChunkFile {
  FileRef file;
  std::shared_ptr<const ChunkIndex> index;

  // As storage::Log::read(). `from` is below the chunk's end.
  storage::LogSlice read(Offset from, uint32_t bytesMax, Offset upTo, bool atLeastOne, storage::Disk disk) const;
  // As replica::RemoteReader::offsetForTime(). It reads the whole file, so it belongs on a pool.
  Result<storage::TimestampedOffset> offsetForTime(int64_t timestamp, OffsetRange range) const;
};

}  // namespace mq::tier
