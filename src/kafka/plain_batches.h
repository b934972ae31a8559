// Decompresses lz4 batches for clients that may lack the codec. A batch is decoded into the memory that is sent, and is
// kept for a moment, so readers that are close together decode it once.
#pragma once
#include <array>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include "base/types.h"
#include "config/topic_settings.h"
#include "kafka/session.h"
#include "record/compression.h"
#include "runtime/file.h"

namespace mq::kafka {

// Which lz4 batches of a topic a client gets decompressed. A topic whose compression.type is no longer auto may still
// hold batches that the broker has compressed.
enum class Decompress : uint8_t { nothing, brokerLz4, allLz4 };
Decompress whatToDecompress(Lz4Support client, config::CompressionType topic);

// Whole batches in a segment file.
struct StoredRange {
  TopicIdPartition id;
  FileRef file;
  uint64_t position = 0;
  uint32_t length = 0;
  Decompress what = Decompress::allLz4;
};

// Whether the headers show that the range can be sent as it is. False also if that takes more than `readsLeft` reads,
// or if a header is not in the page cache.
bool isSendableAsStored(const StoredRange& range, size_t& readsLeft);

// By how many bytes the range grows for the client, as far as its headers tell. Blocks, and throws I/O errors.
uint64_t growthOf(const StoredRange& range);

// The produced size of a few batches over their stored size. It reads only from the page cache.
float sampleRatio(const StoredRange& range);

struct PlainRange {
  std::vector<Bytes> pieces;
  std::vector<std::shared_ptr<const void>> owners;  // of the pieces
  size_t bytes = 0;
  size_t changed = 0;             // batches
  Offset end;                     // of the last batch
  std::optional<Offset> damaged;  // the base of a batch that could not be decompressed
};

// A node has one. Any thread may call it.
class PlainBatches {
 public:
  explicit PlainBatches(size_t keptBytesMax = 24_MiB) : keptBytesMax_(keptBytesMax) {}

  // The first batch of the range, and the next ones that fit into `bytesMax`: a small range can grow a thousandfold. A
  // batch that cannot be decompressed stays as it is, and the client reports it. No bytes: the range can be sent as it
  // is. Blocks, and throws I/O errors.
  PlainRange read(const StoredRange& range, uint64_t bytesMax);
  // Frees all batches if none was added since the last call.
  void trim();

 private:
  using Header = std::array<uint8_t, record::Layout::kHeaderBytes>;
  // The header has the offset, the leader epoch and the checksum. So truncation and compaction need not tell the cache.
  using Key = std::pair<TopicIdPartition, Header>;
  struct Batch;

  std::shared_ptr<Batch> find(const Key& key);
  void charge(const Key& key, Batch& batch);

  const size_t keptBytesMax_;
  std::mutex mutex_;  // for all below
  std::map<Key, std::shared_ptr<Batch>> kept_;
  std::deque<Key> order_;  // the oldest first
  size_t keptBytes_ = 0;
  bool isIdle_ = true;
};

}  // namespace mq::kafka
