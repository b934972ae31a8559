// Reading on a loop without waiting for the disk.
//
// A reader that says Disk::avoid gets, instead of bytes that are not in the page cache, a ColdRange. It lets a pool
// load that and asks again. Nothing is remembered in between, so whatever happens to the log meanwhile needs no care.
#pragma once
#include <vector>

#include <kj/async.h>

#include "runtime/file.h"

namespace mq {
class Shard;
}

namespace mq::storage {

enum class Disk : uint8_t { await, avoid };

// For one read: its index, its first header, its last one, what lies between. Who needs more is losing pages as fast as
// they come, and gets on by Disk::await alone.
constexpr int kLoadsMax = 4;

struct ColdRange {  // may cross shards
  FileRef file;     // null: nothing is missing
  uint64_t position = 0;
  uint64_t length = 0;
  uint64_t following = 0;  // bytes of the file behind it
};

// One reader has at most so much read ahead, over all its partitions. So have all loads that wait for one disk.
inline constexpr uint64_t kReadAheadBytesMax = 64_MiB;
inline constexpr uint64_t kReadAheadFactorMax = 8;  // times the length of a load

// Into the page cache, in the steps of each disk's scheduler. False: that failed; a read with Disk::await meets the
// error and tells it. Loads end in the order of their calls, but a small one passes the others.
kj::Promise<bool> load(Shard& shard, std::vector<ColdRange> ranges);
// For a reader that will go on: it loads up to `bytesMax` in all, as far as that saves seeks, but does not wait for the
// rest.
kj::Promise<bool> loadAndReadAhead(Shard& shard, ColdRange range, uint64_t bytesMax);
void loadNow(const ColdRange& range);  // blocks

// Another way to read a file.
class FileReader : public File {
 public:
  explicit FileReader(FileRef file) : file_(std::move(file)) {}
  const std::string& path() const override { return file_->path(); }
  int descriptor() const override { return file_->descriptor(); }

 protected:
  const FileRef file_;

 private:
  void write(uint64_t, std::span<const Bytes>) override { KJ_UNREACHABLE; }
  void sync() override { KJ_UNREACHABLE; }
  void truncate(uint64_t) override { KJ_UNREACHABLE; }
  bool reserve(uint64_t) override { return false; }
};

// The first `size` bytes of a file, to be read only. Where read() would wait it throws a ColdRange: the bytes asked
// for, and `behind` before and `ahead` after them, which its reader is likely to want next. The range also has
// what the reader has skipped: a gap between two loads can escape probe(), and sendfile() would read it on the loop.
class CachedFile final : public FileReader {
 public:
  CachedFile(FileRef file, uint64_t size, uint64_t behind, uint64_t ahead)
      : FileReader(std::move(file)), size_(size), behind_(behind), ahead_(ahead) {}

  size_t read(uint64_t offset, MutableBytes into) const override;
  // Throws all of this range if samples of it are missing. Its first byte is known to be there.
  void probe(uint64_t position, uint64_t length) const;

  uint64_t size() const override { return size_; }

 private:
  bool isMissing(uint64_t offset, size_t got, size_t wanted) const;

  const uint64_t size_, behind_, ahead_;
  mutable uint64_t readFrom_ = UINT64_MAX;
};

}  // namespace mq::storage
