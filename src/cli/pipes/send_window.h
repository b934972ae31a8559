// SendWindow: how many bytes a producer may have without an acknowledgement. A record's timeout counts from when it is
// queued, so the queue holds only what the line carries in a few seconds. Pure.
#pragma once
#include <algorithm>
#include <chrono>
#include <cstddef>

namespace mq::cli {

class SendWindow {
 public:
  bool isFull() const { return queued_ >= size_; }
  void add(size_t bytes) {
    queued_ += bytes + kRecordBytes;
    queuedMax_ = std::max(queuedMax_, queued_);
  }
  void remove(size_t bytes, std::chrono::microseconds took) {
    using std::chrono::milliseconds;
    bytes += kRecordBytes;
    queued_ -= std::min(queued_, bytes);
    const size_t growth = took < milliseconds(500) ? 3 * bytes : took < milliseconds(2000) ? bytes : 0;
    size_ = std::min(size_ + growth, std::max(size_, 4 * queuedMax_));  // a trickle proves nothing about the line
    if (took > milliseconds(4000)) queuedMax_ = size_ = std::max(size_ - std::min(size_, bytes / 2), kSizeMin);
  }

 private:
  static constexpr size_t kSizeMin = 256 << 10, kRecordBytes = 10;
  size_t size_ = kSizeMin, queued_ = 0, queuedMax_ = 0;
};

}  // namespace mq::cli
