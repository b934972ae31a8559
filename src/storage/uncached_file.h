// UncachedFile: reads a part of a file from front to back, and leaves the page cache as it found it. For a pool.
#pragma once
#include <algorithm>

#include "storage/cold_range.h"

namespace mq::storage {

class UncachedFile final : public FileReader {
 public:
  // The first read loads all that is missing up to `end`.
  UncachedFile(FileRef file, uint64_t end) : FileReader(std::move(file)), size_(file_->size()), end_(end) {}
  ~UncachedFile() override {
    for (const auto& [first, end] : loaded_) file_->evict(first, end);
  }
  KJ_DISALLOW_COPY(UncachedFile);

  uint64_t size() const override { return size_; }
  size_t read(uint64_t offset, MutableBytes into) const override {
    const size_t known = loaded_.size();
    const uint64_t end = std::min(std::max(end_, offset + into.size()), size_);
    for (next_ = std::max(next_, offset - offset % kSampledBytes); next_ < end; next_ += kSampledBytes) {
      uint8_t byte = 0;
      if (file_->readCached(next_ + std::min(kSampledBytes, size_ - next_) / 2, {&byte, 1}) > 0) continue;
      if (loaded_.size() == known || loaded_.back().second != next_) loaded_.emplace_back(next_, next_);
      loaded_.back().second += kSampledBytes;
    }
    // Pages that are still being read cannot be evicted.
    for (const auto& [first, last] : std::span(loaded_).subspan(known)) {
      file_->readAhead(first, last - first);
      loadNow({file_, std::min(last, size_) - 1, 1});
    }
    return file_->read(offset, into);
  }

 private:
  static constexpr uint64_t kSampledBytes = 64_KiB;  // one byte tells for so many

  const uint64_t size_, end_;
  mutable uint64_t next_ = 0;  // to be sampled
  mutable std::vector<std::pair<uint64_t, uint64_t>> loaded_;
};

}  // namespace mq::storage
