#include "kafka/plain_batches.h"

#include <algorithm>
#include <utility>

#include "record/recompress.h"

namespace mq::kafka {
namespace {

constexpr size_t kFrameFlagsAt = record::Layout::kHeaderBytes + 4;  // in a batch that holds an lz4 frame
constexpr size_t kKeptFromBytes = 2_KiB;                            // a smaller batch is cheaper to decode again
constexpr size_t kReadAheadBytes = 32_KiB;

// Only the broker's lz4 frames, and those of a few Python clients, state their content size (record/compression.cc).
// `head` begins with a batch's header, and need not hold the whole batch.
bool statesContentSize(Bytes head) {
  constexpr uint8_t kHasContentSize = 0x08;
  return head.size() > kFrameFlagsAt && (head[kFrameFlagsAt] & kHasContentSize) != 0;
}

bool needsDecompression(Bytes head, Decompress what) {
  return record::BatchView(head).codec() == record::Codec::lz4 &&
         (what == Decompress::allLz4 || statesContentSize(head));
}

constexpr size_t kContentSizeAt = kFrameFlagsAt + 2, kSizedHeadBytes = kContentSizeAt + sizeof(uint64_t);

uint64_t growthOfBatch(Bytes head, size_t size) {
  if (head.size() < kSizedHeadBytes || !needsDecompression(head, Decompress::brokerLz4)) return 0;
  const uint64_t plain = std::byteswap(loadBigEndian<uint32_t>(head.data() + kContentSizeAt));
  return std::max(record::Layout::kHeaderBytes + plain, size) - size;
}

// Reads a range from front to back, and does not read what is skipped.
class RangeWindow {
 public:
  explicit RangeWindow(const StoredRange& range) : file_(*range.file), position_(range.position), left_(range.length) {}

  size_t left() const { return left_; }
  // The next `count` bytes, or fewer at the end. They are valid until the next call.
  Bytes peek(size_t count) {
    if (window_.size() < std::min(count, left_)) {
      const size_t wanted = std::min(left_, count + (isSkipping_ ? kFrameFlagsAt : kReadAheadBytes));
      const MutableBytes room = memory_.room(wanted).first(wanted);
      window_ = room.first(file_.read(position_, room));
    }
    return window_.first(std::min(count, window_.size()));
  }
  void skip(size_t count) {
    position_ += count;
    left_ -= count;
    window_ = window_.subspan(std::min(count, window_.size()));
    isSkipping_ = count > kReadAheadBytes / 2;
  }

 private:
  const File& file_;
  uint64_t position_;
  size_t left_;
  record::Scratch memory_;
  Bytes window_;
  bool isSkipping_ = false;
};

}  // namespace

Decompress whatToDecompress(Lz4Support client, config::CompressionType topic) {
  using Type = config::CompressionType;
  if (client == Lz4Support::yes || topic == Type::lz4) return Decompress::nothing;
  if (client == Lz4Support::usually)
    return topic == Type::producer || topic == Type::uncompressed ? Decompress::brokerLz4 : Decompress::nothing;
  return topic == Type::producer ? Decompress::brokerLz4 : Decompress::allLz4;
}

uint64_t growthOf(const StoredRange& range) {
  uint64_t growth = 0;
  for (RangeWindow window(range); window.left() > 0;) {
    const Bytes head = window.peek(kSizedHeadBytes);
    const size_t size = record::nextBatch(head).sizeBytes;
    if (std::min(size, head.size()) < record::Layout::kHeaderBytes || size > window.left()) break;
    growth += growthOfBatch(head, size);
    window.skip(size);
  }
  return growth;
}

float sampleRatio(const StoredRange& range) {
  constexpr int kSampledBatches = 4;
  std::array<uint8_t, kSizedHeadBytes> buffer{};
  uint64_t stored = 0, growth = 0;
  // A tail begins with a batch, and its headers cost no system call. So they come first, unless much lies before them.
  uint64_t onDisk = range.file->frontOf(range.position, range.length).onDisk;
  if (onDisk > 128_KiB) onDisk = range.length;
  int sampled = 0;
  for (auto [at, end] : {std::pair<uint64_t, uint64_t>(onDisk, range.length), {0, onDisk}}) {
    for (; sampled < kSampledBatches && at < end; ++sampled) {
      const Bytes head = Bytes(buffer).first(range.file->readCached(range.position + at, buffer));
      const size_t size = record::nextBatch(head).sizeBytes;
      if (std::min(size, head.size()) < record::Layout::kHeaderBytes) break;
      at += size;
      stored += size;
      growth += growthOfBatch(head, size);
    }
  }
  return stored == 0 ? 1 : 1 + static_cast<float>(growth) / static_cast<float>(stored);
}

bool isSendableAsStored(const StoredRange& range, size_t& readsLeft) {
  std::array<uint8_t, 4_KiB> buffer;
  Bytes window;
  for (uint64_t position = range.position; position < range.position + range.length;) {
    if (window.size() <= kFrameFlagsAt) {
      if (readsLeft == 0) return false;
      --readsLeft;
      window = Bytes(buffer).first(range.file->readCached(position, buffer));
      if (window.size() <= kFrameFlagsAt) return false;
    }
    const size_t size = record::nextBatch(window).sizeBytes;
    if (size < record::Layout::kHeaderBytes || needsDecompression(window, range.what)) return false;
    position += size;
    window = window.subspan(std::min(size, window.size()));
  }
  return true;
}

struct PlainBatches::Batch {
  std::mutex decoding;  // a second reader waits here for the first
  bool isDecoded = false;
  Header header{};
  record::Scratch records;
  size_t charged = 0;  // under the cache's mutex

  // A damaged batch is not decoded, because its new checksum would hide the damage.
  bool decode(Bytes stored, record::Decompressor& decompressor) {
    if (record::nextBatch(stored).kind != record::NextBatch::Kind::whole) return false;
    const record::BatchView batch(stored);
    isDecoded = batch.crcOk() && record::decompressedApart(batch, decompressor, header, records).has_value();
    if (!isDecoded) records.releaseAbove(0);
    return isDecoded;
  }
};

PlainRange PlainBatches::read(const StoredRange& range, uint64_t bytesMax) {
  PlainRange plain;
  if (size_t unlimited = SIZE_MAX; isSendableAsStored(range, unlimited)) return plain;
  record::Workspace workspace;
  Buffer copied;  // the batches since the last kept one
  auto addCopied = [&] {
    if (copied.empty()) return;
    auto owner = std::make_shared<const Buffer>(std::exchange(copied, {}));
    plain.pieces.emplace_back(*owner);
    plain.bytes += owner->size();
    plain.owners.push_back(std::move(owner));
  };
  RangeWindow window(range);
  auto decodeKept = [&](Bytes head, size_t size) {
    Key key{range.id, {}};
    std::ranges::copy(head.first(key.second.size()), key.second.begin());
    std::shared_ptr<Batch> batch = find(key);
    if (const std::scoped_lock lock(batch->decoding); !batch->isDecoded) {
      if (!batch->decode(window.peek(size), workspace.decompressor)) return std::shared_ptr<Batch>();
      charge(key, *batch);
    }
    return batch;
  };
  for (size_t total = 0; total == 0 || total < bytesMax; total = plain.bytes + copied.size()) {
    const Bytes head = window.peek(kFrameFlagsAt + 1);
    const size_t size = record::nextBatch(head).sizeBytes;
    if (std::min(size, head.size()) < record::Layout::kHeaderBytes || size > window.left()) break;
    const Offset end = record::BatchView(head).nextOffset();
    const bool isWanted = needsDecompression(head, range.what);
    if (const auto kept = isWanted && size >= kKeptFromBytes ? decodeKept(head, size) : nullptr) {
      const size_t bytes = kept->header.size() + kept->records.size();
      if (total > 0 && total + bytes > bytesMax) break;
      addCopied();
      plain.pieces.insert(plain.pieces.end(), {Bytes(kept->header), kept->records.bytes()});
      plain.bytes += bytes;
      plain.owners.push_back(kept);
      ++plain.changed;
    } else {
      const Bytes stored = window.peek(size);
      if (record::nextBatch(stored).kind != record::NextBatch::Kind::whole) break;
      const record::BatchView batch(stored);
      const size_t before = copied.size();
      const bool isChanged =
          isWanted && size < kKeptFromBytes && batch.crcOk() && record::decompressed(batch, workspace, copied);
      if (isWanted && !isChanged && !batch.crcOk()) plain.damaged = batch.baseOffset();
      if (!isChanged) copied.insert(copied.end(), stored.begin(), stored.end());
      if (total > 0 && plain.bytes + copied.size() > bytesMax) {
        copied.resize(before);
        break;
      }
      plain.changed += isChanged ? 1 : 0;
    }
    plain.end = end;
    window.skip(size);
  }
  addCopied();
  return plain;
}

std::shared_ptr<PlainBatches::Batch> PlainBatches::find(const Key& key) {
  const std::scoped_lock lock(mutex_);
  std::shared_ptr<Batch>& batch = kept_[key];
  if (batch == nullptr) {
    batch = std::make_shared<Batch>();
    order_.push_back(key);
    isIdle_ = false;
  }
  return batch;
}

void PlainBatches::charge(const Key& key, Batch& batch) {
  const std::scoped_lock lock(mutex_);
  const auto at = kept_.find(key);
  if (at == kept_.end() || at->second.get() != &batch) return;  // it was evicted meanwhile
  batch.charged = batch.records.capacity();
  for (keptBytes_ += batch.charged; keptBytes_ > keptBytesMax_; order_.pop_front())
    keptBytes_ -= kept_.extract(order_.front()).mapped()->charged;
}

void PlainBatches::trim() {
  const std::scoped_lock lock(mutex_);
  if (!std::exchange(isIdle_, true)) return;
  kept_.clear();
  order_.clear();
  keptBytes_ = 0;
}

}  // namespace mq::kafka
