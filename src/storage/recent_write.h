// A copy of a segment's last small write. Followers and consumers ask for exactly these bytes next, and each of them
// would otherwise read the file three times: for the header, to probe the page cache, and for the response.
#pragma once
#include <algorithm>
#include <array>
#include <memory>

#include <kj/debug.h>

#include "runtime/file.h"

namespace mq::storage {

struct RecentWrite {
  uint64_t position = 0;
  Buffer bytes;
};

// Owns the latest copies of one shard, which bounds their memory. Segments hold weak references.
class RecentWrites {
 public:
  static constexpr size_t kBytesMax = 4096;  // of one write

  std::weak_ptr<const RecentWrite> keep(uint64_t position, std::span<const Bytes> pieces) {
    auto write = std::make_shared<RecentWrite>(RecentWrite{.position = position});
    for (Bytes piece : pieces) write->bytes.insert(write->bytes.end(), piece.begin(), piece.end());
    next_ = (next_ + 1) % kept_.size();
    return kept_[next_] = std::move(write);
  }

 private:
  std::array<std::shared_ptr<const RecentWrite>, 64> kept_;
  size_t next_ = 0;
};

// A segment's file for reading. Reads within the write come from memory.
class FileWithRecentWrite final : public File {
 public:
  FileWithRecentWrite(FileRef file, std::shared_ptr<const RecentWrite> write)
      : file_(std::move(file)), write_(std::move(write)) {}

  size_t read(uint64_t offset, MutableBytes into) const override {
    return copy(offset, into) ? into.size() : file_->read(offset, into);
  }
  size_t readCached(uint64_t offset, MutableBytes into) const override {
    return copy(offset, into) ? into.size() : file_->readCached(offset, into);
  }
  const std::string& path() const override { return file_->path(); }
  uint64_t size() const override { return file_->size(); }
  int descriptor() const override { return file_->descriptor(); }

 private:
  bool copy(uint64_t offset, MutableBytes into) const {
    if (offset < write_->position || offset - write_->position + into.size() > write_->bytes.size()) return false;
    std::ranges::copy(Bytes(write_->bytes).subspan(offset - write_->position, into.size()), into.begin());
    return true;
  }
  void write(uint64_t, std::span<const Bytes>) override { KJ_UNREACHABLE; }
  void sync() override { KJ_UNREACHABLE; }
  void truncate(uint64_t) override { KJ_UNREACHABLE; }
  bool reserve(uint64_t) override { return false; }

  const FileRef file_;
  const std::shared_ptr<const RecentWrite> write_;
};

}  // namespace mq::storage
