// TailFile: the file of a segment whose newest bytes are in memory. To readers and sync rounds it is an ordinary File.
//
//   0                 begin             written            size
//   |--- in the file ---|--- in both -----|--- in memory ----|
//
// A byte in memory never changes, so readers on any thread need no lock. The shard and a sync round may both write it.
#pragma once
#include <atomic>

#include "runtime/file.h"

namespace mq::storage {

struct TailMemory {  // of one disk
  const uint64_t bytesMax;
  std::atomic<uint64_t> usedBytes = 0;
};

class TailFile final : public File {
 public:
  static constexpr uint64_t kBytesMin = 64_KiB;

  TailFile(FileRef file, uint64_t size, uint64_t capacity, std::shared_ptr<TailMemory> memory);
  ~TailFile() override { memory_->usedBytes -= capacity_; }
  KJ_DISALLOW_COPY(TailFile);

  bool hasRoom(uint64_t bytes) const { return size_ + bytes <= begin_ + capacity_; }
  const FileRef& file() const { return file_; }
  uint64_t fileBytes() const { return written_; }
  void write(uint64_t offset, std::span<const Bytes> pieces) override;  // at the end, and only into memory
  void writeOut();  // its bytes may be acknowledged, so a lack of space is thrown as a disk failure

  size_t read(uint64_t offset, MutableBytes into) const override { return readBy(&File::read, offset, into); }
  size_t readCached(uint64_t offset, MutableBytes into) const override {
    return readBy(&File::readCached, offset, into);
  }
  FileFront frontOf(uint64_t offset, uint64_t length) const override;
  uint64_t size() const override { return size_; }
  void sync() override;
  void startSync() override;
  void writeBack(uint64_t first, uint64_t end) override;

  const std::string& path() const override { return file_->path(); }
  DiskIndex disk() const override { return file_->disk(); }
  std::optional<std::shared_ptr<void>> noteCall() const override { return file_->noteCall(); }
  int descriptor() const override { return file_->descriptor(); }
  void evict(uint64_t first, uint64_t end) override { file_->evict(first, end); }
  void readAhead(uint64_t offset, uint64_t length) const override { file_->readAhead(offset, length); }

 private:
  using Reader = size_t (File::*)(uint64_t, MutableBytes) const;
  size_t readBy(Reader reader, uint64_t offset, MutableBytes into) const;
  void truncate(uint64_t) override { KJ_UNREACHABLE; }
  bool reserve(uint64_t) override { return false; }

  const FileRef file_;
  const std::shared_ptr<TailMemory> memory_;
  const std::unique_ptr<uint8_t[]> bytes_;
  const uint64_t begin_, capacity_;
  std::atomic<uint64_t> written_, size_;
};

}  // namespace mq::storage
