// TailFile: the file of a segment whose newest bytes are in memory. It is the one place that knows where a byte is; to
// readers and to sync rounds it is an ordinary File.
//
//   0                 begin             written            size           reserved
//   |--- in the file ---|--- in both -----|--- in memory ----|--- disk space is set aside ---|
//
// The file grows only at its end and is never padded. Whole pages of a large write bypass the page cache; the partial
// pages at its two ends go through it. So no page is written in both ways at once, and sync() covers both.
//
// A slice of this file holds no memory: each read looks its bytes up again. After a failed write nothing is written
// again, and every sync fails.
#pragma once
#include <deque>
#include <mutex>
#include <optional>

#include "runtime/file.h"
#include "storage/tail/tail_memory.h"

namespace mq::storage {

class TailFile final : public File {
 public:
  // `direct` is the same file as `file`, opened with OpenMode::direct. It has `size` bytes.
  TailFile(FileRef file, FileRef direct, uint64_t size, std::shared_ptr<TailMemory> memory, TailMemory::Seat seat);

  // --- on the shard of the segment

  // Whether so many more bytes have memory and disk space. If so, defer() can take them.
  bool makeRoom(uint64_t bytes);
  void defer(std::span<const Bytes> pieces);
  void write(uint64_t offset, std::span<const Bytes> pieces) override;  // at once; only while nothing is unwritten
  void truncate(uint64_t size) override;                                // blocks
  void setUse(bool hasReadersAtEnd, bool fillsPageCache);
  void freeWritten();  // the blocks that no reader is likely to want
  // Frees all memory. From now on this is the plain file, or a failed one if bytes were unwritten.
  void end();

  // --- on any thread

  uint64_t unwrittenBytes() const;
  uint64_t fileBytes() const;
  uint64_t memoryBegin() const;
  bool isDirect() const;  // a large write bypasses the page cache
  bool isReservationLow() const;
  enum class Extent : uint8_t { wholeBlocks, all };
  void writeOut(Extent extent);  // blocks; throws disk failures, also earlier ones
  bool reserveAhead();           // blocks; false: the file system refuses

  size_t read(uint64_t offset, MutableBytes into) const override { return readBy(&File::read, offset, into); }
  size_t readCached(uint64_t offset, MutableBytes into) const override {
    return readBy(&File::readCached, offset, into);
  }
  FileFront frontOf(uint64_t offset, uint64_t length) const override;
  uint64_t size() const override;
  void sync() override;
  void startSync() override;
  void writeBack(uint64_t first, uint64_t end) override;

  const std::string& path() const override { return file_->path(); }
  DiskIndex disk() const override { return file_->disk(); }
  std::optional<std::shared_ptr<void>> noteCall() const override { return file_->noteCall(); }
  int descriptor() const override { return file_->descriptor(); }
  void evict(uint64_t first, uint64_t end) override { file_->evict(first, end); }
  void readAhead(uint64_t offset, uint64_t length) const override { file_->readAhead(offset, length); }
  bool reserve(uint64_t) override { return false; }

 private:
  using Reader = size_t (File::*)(uint64_t, MutableBytes) const;
  size_t readBy(Reader reader, uint64_t offset, MutableBytes into) const;
  std::unique_lock<std::mutex> lockWriting();
  void writeRange(uint64_t first, uint64_t end, FileRef direct);
  uint64_t reservationAhead() const;  // with mutex_ held, as the next two
  void restartAt(uint64_t size);
  template <class Visit>
  void forBlocks(uint64_t first, uint64_t end, Visit visit) const;

  const FileRef file_;
  const std::shared_ptr<TailMemory> memory_;
  std::mutex writing_;        // held during a write or reservation, and taken before mutex_
  mutable std::mutex mutex_;  // for all below; only the shard changes blocks_ and size_
  FileRef direct_;            // null: all writes go through the page cache
  TailMemory::Seat seat_;
  std::deque<TailMemory::Block> blocks_;  // the first one holds begin_, and the last ones may be empty
  uint64_t begin_, written_, size_, reserved_;
  bool hasReadersAtEnd_ = false, fillsPageCache_ = false;
  std::optional<kj::Exception> failure_;
};

}  // namespace mq::storage
