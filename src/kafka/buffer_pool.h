// BufferPool: the memory that clients can make the node spend, as one shard draws on it. It has these budgets:
//
//   data        Whole frames of Produce, and all large frames. A frame may wait for it, once, for its full size.
//   backlog     The half of `data` that connections may fill which are ahead of their disk (waits.h).
//   small       Other frames, so that heartbeats and Metadata get through when the data budget is spent. Small
//               Produce frames may use half of it.
//   oversized   Frames of many megabytes. They may arrive slowly, and must not keep ordinary ones waiting.
//   readAhead   Buffers that hold a part of a frame, or several frames. It is granted or refused at once.
//   messages    Decoded requests and unsent responses. They exist already, so they are counted and never refused.
//
// A connection that waits holds at most read-ahead memory, and no connection waits for that. So waits cannot deadlock.
// While a connection waits its socket is not read, and TCP slows the client down.
//
// Buffers of more than 4 KiB are reused, the last freed first, so that a busy connection meets warm pages; what was not
// used for a while goes back to the system (trim()). Belongs to one shard; a buffer is freed there.
#pragma once
#include <algorithm>
#include <array>
#include <atomic>
#include <utility>
#include <vector>

#include <kj/async.h>

#include "base/bytes.h"
#include "runtime/budget.h"
#include "runtime/file.h"
#include "runtime/io_buffer.h"

namespace mq::kafka {

enum class Claim : uint8_t {
  data,   // frames of Produce, and anything large
  small,  // the rest
};

// The bytes of large Produce frames that wait for each disk. Any thread may call it.
class DiskQueues {
 public:
  std::atomic<uint64_t>& bytesOf(DiskIndex disk) { return bytes_[disk % bytes_.size()]; }

 private:
  std::array<std::atomic<uint64_t>, 64> bytes_{};
};

// One for each node.
struct RequestMemory {
  // From queued.max.request.bytes and socket.request.max.bytes.
  static RequestMemory of(uint64_t bytes, uint64_t requestBytesMax) {
    return {.data = Budget(bytes / 8 * 3),
            .small = Budget(bytes / 8),
            .oversized = Budget(std::max(requestBytesMax, bytes / 2)),
            .readAhead = Budget(bytes / 8),
            .messages = Budget(bytes / 8 * 3),
            .idle = Budget(bytes / 4),
            .backlog = Budget(bytes / 16 * 3)};
  }

  Budget data{64 << 20};
  Budget small{4 << 20};
  Budget oversized{128 << 20};
  Budget readAhead{16 << 20};
  Budget messages{64 << 20};
  Budget idle{8 << 20};  // free buffers that are kept for reuse
  Budget backlog{32 << 20};
  DiskQueues diskQueues = {};
};

class BufferPool;

namespace detail {
struct PooledBuffer {
  BufferPool* pool;
  uint32_t references;
  uint32_t capacity;
  Loan loan;
  uint8_t* data() { return reinterpret_cast<uint8_t*>(this) + kIoBufferSkew; }
};
static_assert(sizeof(PooledBuffer) <= kIoBufferSkew);
}  // namespace detail

// A counted reference to a buffer. The count is plain: it never leaves its shard.
class BufferRef {
 public:
  BufferRef() = default;
  explicit BufferRef(detail::PooledBuffer* buffer) : buffer_(buffer) {}
  BufferRef(const BufferRef& other) : buffer_(other.buffer_) {
    if (buffer_ != nullptr) ++buffer_->references;
  }
  BufferRef(BufferRef&& other) noexcept : buffer_(std::exchange(other.buffer_, nullptr)) {}
  BufferRef& operator=(BufferRef other) noexcept {
    std::swap(buffer_, other.buffer_);
    return *this;
  }
  ~BufferRef() { reset(); }

  explicit operator bool() const { return buffer_ != nullptr; }
  uint8_t* data() const { return buffer_->data(); }
  size_t capacity() const { return buffer_->capacity; }
  bool onlyReference() const { return buffer_->references == 1; }
  void reset();

 private:
  detail::PooledBuffer* buffer_ = nullptr;
};

class BufferPool {
 public:
  static constexpr size_t kSlack = 4096;  // a buffer holds a power of two of records, and the request around them

  // `memory` outlives this. `shard` is as for an Account.
  explicit BufferPool(RequestMemory& memory, Shard* shard = nullptr);
  ~BufferPool();
  BufferPool(const BufferPool&) = delete;

  // At least `bytes` for a whole frame, or an empty reference if the caller has to wait with acquire().
  BufferRef take(size_t bytes, Claim claim);
  // The same, as soon as it is the caller's turn. Callers with the same claim are served in order.
  kj::Promise<BufferRef> acquire(size_t bytes, Claim claim);
  // At least `bytes`, or an empty reference if the read-ahead budget is spent.
  BufferRef takeReadAhead(size_t bytes);
  bool hasMuchReadAhead() const { return readAhead_.budget().room() > readAhead_.budget().limit() / 2; }

  bool isDataNearlySpent() const { return data_.budget().room() < data_.budget().limit() / 4; }
  DiskQueues& diskQueues() { return diskQueues_; }
  bool isBehind(DiskIndex disk) const { return diskQueues_.bytesOf(disk) > data_.budget().limit() / 8; }
  Loan tryBacklog(size_t frameBytes) { return backlog_.tryBorrow(backlogFor(frameBytes)); }
  kj::Promise<Loan> awaitBacklog(size_t frameBytes) { return backlog_.borrow(backlogFor(frameBytes)); }

  // For memory that exists already, such as an encoded response. uncount() takes the same number. One item is charged
  // half of the budget at most, so that a single slow reader slows no other client.
  void count(size_t bytes);
  void uncount(size_t bytes);
  bool spent() const { return messages_.budget().room() == 0; }
  bool isHalfSpent() const { return messages_.budget().room() < messages_.budget().limit() / 2; }
  // The memory that one response may take for its decompressed records, up to `bytesWanted`.
  Loan lendToResponse(uint64_t bytesWanted);

  void trim();  // once in a while: gives idle buffers back to the system

  size_t used() const { return used_; }  // by this shard
  size_t idle() const { return kept_.amount(); }

 private:
  friend class BufferRef;
  static constexpr size_t kPooledFrom = 4096 + 1;
  static constexpr int kClasses = 12;  // 16 KiB .. 32 MiB; larger ones are not kept

  size_t chargeFor(size_t bytes) const { return std::min<size_t>(bytes, messages_.budget().limit() / 2); }
  size_t frameBytesMax() const {
    constexpr uint64_t kOrdinaryBytesMax = 2 << 20;
    const uint64_t limit = data_.budget().limit();
    return std::max(limit / 16, std::min(limit / 2, kOrdinaryBytesMax));
  }
  size_t backlogFor(size_t bytes) const { return std::min(capacityFor(bytes), frameBytesMax()); }
  Account& accountOf(size_t bytes, Claim claim);
  size_t capacityFor(size_t bytes) const;
  static int classOf(size_t bytes);
  static size_t classBytes(int index) { return (size_t{16384} << index) + kSlack; }
  BufferRef allocate(size_t capacity, Loan loan);  // empty if the loan is
  void give(detail::PooledBuffer* buffer);

  Account data_, small_, oversized_, readAhead_, messages_, idle_, backlog_;
  DiskQueues& diskQueues_;
  Loan counted_ = messages_.overdraw(0), kept_ = idle_.overdraw(0);
  size_t used_ = 0;
  std::vector<void*> free_[kClasses];
  size_t untouched_[kClasses] = {};  // least number of free buffers since the last trim
};

}  // namespace mq::kafka
