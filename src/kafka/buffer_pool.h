// BufferPool: the memory that clients can make one shard spend. A buffer comes from one of three accounts.
//
//   main         Whole frames, decoded requests and unsent responses. A frame may wait for it, once, for its full size.
//                Produce and large frames leave a reserve, so heartbeats and Metadata get through when they cannot.
//   read-ahead   Buffers that hold a part of a frame, or several frames. A request for it is granted or refused at
//   once. borrowed     Frames that are too large for the shard's share. They wait for the node's LargeRequestBudget.
//
// A connection that waits holds at most read-ahead memory, and no connection waits for that. So waits cannot deadlock.
// While a connection waits its socket is not read, and TCP slows the client down.
//
// Buffers of more than 4 KiB are reused, the last freed first, so that a busy connection meets warm pages; what was not
// used for a while goes back to the system (trim()). Belongs to one shard; a buffer is freed there.
#pragma once
#include <algorithm>
#include <deque>
#include <functional>
#include <utility>
#include <vector>

#include <kj/async.h>

#include "base/bytes.h"

namespace mq::kafka {

enum class Claim : uint8_t {
  data,   // frames of Produce, and anything large
  small,  // the rest: may use the reserve
};

class BufferPool;

// Memory that is borrowed from the node until this is destroyed.
class MemoryLoan {
 public:
  virtual ~MemoryLoan() = default;
};

namespace detail {
enum class Account : uint8_t { data, small, readAhead, borrowed };

struct PooledBuffer {
  BufferPool* pool;
  uint32_t references;
  uint32_t capacity;
  Account account;
  kj::Own<MemoryLoan> loan;  // Account::borrowed: destroying it repays the node's budget
  uint8_t* data() { return reinterpret_cast<uint8_t*>(this + 1); }
};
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
  struct Options {
    size_t bytesMax = 64 << 20;           // of the main account
    size_t reserveBytes = 4 << 20;        // of bytesMax, for small requests
    size_t readAheadBytesMax = 16 << 20;  // in addition
    size_t idleBytesMax = 8 << 20;        // kept for reuse while nobody uses them
  };
  static constexpr size_t kSlack = 4096;  // a buffer holds a power of two of records, and the request around them
  // Resolves with a loan of that many bytes, which lasts until it is destroyed.
  using Borrow = std::function<kj::Promise<kj::Own<MemoryLoan>>(size_t bytes)>;

  explicit BufferPool(const Options& options) : options_(options) {}
  ~BufferPool();
  BufferPool(const BufferPool&) = delete;

  // Must be set before acquire() is asked for more than half of what data may use.
  void borrowWith(Borrow borrow) { borrow_ = std::move(borrow); }

  // At least `bytes` for a whole frame, or an empty reference if the caller has to wait with acquire().
  BufferRef take(size_t bytes, Claim claim);
  // The same, as soon as it is the caller's turn. Callers with the same claim are served in order.
  kj::Promise<BufferRef> acquire(size_t bytes, Claim claim);
  // At least `bytes`, or an empty reference if the read-ahead account is spent.
  BufferRef takeReadAhead(size_t bytes);

  // For memory that exists already, such as an encoded response: counted, never refused. uncount() takes the same
  // number. One item is charged an eighth of the account at most, so that a single slow reader blocks no other client.
  void count(size_t bytes);
  void uncount(size_t bytes);

  // Once in a while: gives idle buffers back to the system, and serves waiters that stood behind a cancelled one.
  void trim();

  const Options& options() const { return options_; }
  size_t used() const { return used_; }  // in all accounts
  size_t idle() const { return idle_; }
  size_t waiting() const { return dataWaiters_.size() + smallWaiters_.size(); }
  bool spent() const { return charged() + options_.reserveBytes >= options_.bytesMax; }
  // Frames wait, and counted memory is a large part of the reason.
  bool isBlockedByCounted() const { return waiting() > 0 && counted_ >= options_.bytesMax / 2; }

 private:
  friend class BufferRef;
  static constexpr size_t kPooledFrom = 4096 + 1;
  static constexpr int kClasses = 12;  // 16 KiB .. 32 MiB; larger ones are not kept

  struct Waiter {
    size_t capacity;
    kj::Own<kj::PromiseFulfiller<BufferRef>> granted;
  };

  size_t charged() const { return data_ + small_ + counted_; }
  size_t chargeFor(size_t bytes) const { return std::min(bytes, options_.bytesMax / 8); }
  size_t frameBytesMax() const { return (options_.bytesMax - options_.reserveBytes) / 2; }
  std::deque<Waiter>& waitersOf(Claim claim) { return claim == Claim::data ? dataWaiters_ : smallWaiters_; }
  bool fits(size_t capacity, Claim claim) const;
  size_t capacityFor(size_t bytes) const;
  static int classOf(size_t bytes);
  static size_t classBytes(int index) { return (size_t{16384} << index) + kSlack; }
  size_t& balanceOf(detail::Account account);
  detail::PooledBuffer* allocate(size_t capacity, detail::Account account);
  void give(detail::PooledBuffer* buffer);
  void serveWaiters();

  Options options_;
  Borrow borrow_;
  size_t used_ = 0;
  size_t data_ = 0, small_ = 0, counted_ = 0;  // together the main account
  size_t readAhead_ = 0;
  size_t borrowed_ = 0;
  size_t idle_ = 0;
  std::vector<void*> free_[kClasses];
  size_t untouched_[kClasses] = {};  // least number of free buffers since the last trim
  std::deque<Waiter> dataWaiters_, smallWaiters_;
};

}  // namespace mq::kafka
