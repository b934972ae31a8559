// IoBuffer: bytes on their way to or from a stream, in memory that is not zeroed first.
#pragma once
#include <algorithm>
#include <memory>

#include "base/bytes.h"

namespace mq {

// On AMD's Zen, the memcpy of glibc before 2.40 is twenty times slower when the target lies 1 to 31 bytes further into
// its page than the source. Large allocations begin at a page, and OpenSSL keeps a record a few bytes into one. So the
// buffers that it copies from and to begin this far into their allocation.
inline constexpr size_t kIoBufferSkew = 64;

class IoBuffer {
 public:
  Bytes bytes() const { return memory_ ? Bytes(data(), size_) : Bytes(); }
  size_t capacity() const { return capacity_; }
  void clear() { size_ = 0; }

  void reserve(size_t capacity) {
    if (memory_ && capacity <= capacity_) return;
    auto larger = std::make_unique_for_overwrite<uint8_t[]>(kIoBufferSkew + capacity);
    std::ranges::copy(bytes(), larger.get() + kIoBufferSkew);
    memory_ = std::move(larger);
    capacity_ = capacity;
  }

  // Adds `count` bytes for the caller to fill. Earlier bytes move only if the capacity is too small.
  MutableBytes extend(size_t count) {
    reserve(size_ + count <= capacity_ ? capacity_ : std::max(size_ + count, 2 * capacity_));
    size_ += count;
    return {data() + size_ - count, count};
  }

 private:
  uint8_t* data() const { return memory_.get() + kIoBufferSkew; }

  std::unique_ptr<uint8_t[]> memory_;
  size_t size_ = 0;
  size_t capacity_ = 0;
};

}  // namespace mq
