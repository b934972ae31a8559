#include "storage/tail_file.h"

#include <algorithm>

#include "base/check.h"

namespace mq::storage {

TailFile::TailFile(FileRef file, uint64_t size, uint64_t capacity, std::shared_ptr<TailMemory> memory)
    : file_(std::move(file)),
      memory_(std::move(memory)),
      bytes_(std::make_unique_for_overwrite<uint8_t[]>(capacity)),
      begin_(size),
      capacity_(capacity),
      written_(size),
      size_(size) {
  memory_->usedBytes += capacity;
}

void TailFile::write(uint64_t offset, std::span<const Bytes> pieces) {
  MQ_CHECK(offset == size(), offset, size());
  for (const Bytes piece : pieces) {
    MQ_CHECK(offset + piece.size() <= begin_ + capacity_, offset, piece.size(), begin_);
    std::copy_n(piece.data(), piece.size(), bytes_.get() + (offset - begin_));
    offset += piece.size();
  }
  size_.store(offset, std::memory_order_release);
}

void TailFile::writeOut() {
  uint64_t first = written_;
  const uint64_t end = size_;
  if (first == end) return;
  try {
    file_->write(first, Bytes(bytes_.get() + (first - begin_), end - first));
  } catch (const kj::Exception& reason) {
    if (!isNoSpace(reason)) throw;
    throw kj::Exception(kj::Exception::Type::FAILED, __FILE__, __LINE__, kj::str(reason.getDescription()));
  }
  while (first < end && !written_.compare_exchange_weak(first, end)) {
  }
}

void TailFile::sync() {
  writeOut();
  file_->sync();
}

void TailFile::writeBack(uint64_t first, uint64_t end) {
  if (written_ < end) writeOut();
  file_->writeBack(first, end);
}

void TailFile::startSync() {
  writeOut();
  file_->startSync();
}

FileFront TailFile::frontOf(uint64_t offset, uint64_t length) const {
  const uint64_t end = size_;
  if (offset < begin_) return {.onDisk = std::min(length, begin_ - offset)};
  if (offset >= end) return {};
  return {.inMemory = Bytes(bytes_.get() + (offset - begin_), std::min(length, end - offset))};
}

size_t TailFile::readBy(Reader reader, uint64_t offset, MutableBytes into) const {
  const size_t onDisk = frontOf(offset, into.size()).onDisk;
  if (const size_t got = onDisk > 0 ? (*file_.*reader)(offset, into.first(onDisk)) : 0; got < onDisk) return got;
  const Bytes rest = frontOf(offset + onDisk, into.size() - onDisk).inMemory;
  std::copy_n(rest.data(), rest.size(), into.data() + onDisk);
  return onDisk + rest.size();
}

}  // namespace mq::storage
