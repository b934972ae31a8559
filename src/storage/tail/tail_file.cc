#include "storage/tail/tail_file.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "base/check.h"

namespace mq::storage {
namespace {

constexpr uint64_t kEnded = UINT64_MAX;   // as begin_
constexpr uint64_t kDirectBlocksMin = 2;  // a smaller write is cheaper in the page cache
constexpr uint64_t kReservedBlocksMin = 2, kReservedBlocksMax = 128;

uint64_t roundedDown(uint64_t position, uint64_t unit) { return position - position % unit; }

}  // namespace

TailFile::TailFile(FileRef file, FileRef direct, uint64_t size, std::shared_ptr<TailMemory> memory,
                   TailMemory::Seat seat)
    : file_(std::move(file)),
      memory_(std::move(memory)),
      direct_(std::move(direct)),
      seat_(std::move(seat)),
      begin_(size),
      written_(size),
      size_(size),
      reserved_(size) {}

template <class Visit>
void TailFile::forBlocks(uint64_t first, uint64_t end, Visit visit) const {
  const size_t blockBytes = memory_->blockBytes();
  while (first < end) {
    const TailMemory::Block& block = blocks_.at(first / blockBytes - begin_ / blockBytes);
    const MutableBytes piece(block.get() + first % blockBytes, std::min(blockBytes - first % blockBytes, end - first));
    visit(block, piece);
    first += piece.size();
  }
}

void TailFile::restartAt(uint64_t size) {
  blocks_.clear();
  begin_ = written_ = size_ = size;
}

// The holder may be in a call that hangs. So the wait counts as a call too, or the watchdog would miss a stuck loop.
std::unique_lock<std::mutex> TailFile::lockWriting() {
  if (std::unique_lock lock(writing_, std::try_to_lock); lock) return lock;
  const auto waiting = file_->noteCall();
  if (!waiting) throw ioError("write the tail of", path(), EIO);
  return std::unique_lock(writing_);
}

// --- appending

bool TailFile::makeRoom(uint64_t bytes) {
  const size_t blockBytes = memory_->blockBytes();
  std::unique_lock lock(mutex_);
  if (size_ + bytes > reserved_ || failure_) return false;
  auto lacksBlock = [&] { return roundedDown(begin_, blockBytes) + blocks_.size() * blockBytes < size_ + bytes; };
  if (!lacksBlock()) return true;
  lock.unlock();
  freeWritten();
  lock.lock();
  const size_t before = blocks_.size();
  while (lacksBlock()) {
    if (blocks_.emplace_back(memory_->takeBlock()) != nullptr) continue;
    blocks_.resize(before);
    return false;
  }
  return true;
}

void TailFile::defer(std::span<const Bytes> pieces) {
  uint64_t end = size_;
  for (Bytes piece : pieces) {
    forBlocks(end, end + piece.size(), [&](const auto&, MutableBytes room) {
      std::memcpy(room.data(), piece.data(), room.size());
      piece = piece.subspan(room.size());
      end += room.size();
    });
  }
  const std::scoped_lock lock(mutex_);
  MQ_CHECK(end <= reserved_, end, reserved_);
  size_ = end;
}

void TailFile::write(uint64_t offset, std::span<const Bytes> pieces) {
  MQ_CHECK(offset == size_ && unwrittenBytes() == 0, offset, size_);  // or the file would get a hole
  file_->write(offset, pieces);
  for (const Bytes piece : pieces) offset += piece.size();
  const std::scoped_lock lock(mutex_);
  restartAt(offset);
}

void TailFile::truncate(uint64_t size) {
  writeOut(Extent::all);
  const std::unique_lock writing = lockWriting();
  file_->truncate(size);
  const std::scoped_lock lock(mutex_);
  if (begin_ != kEnded) restartAt(size);
  reserved_ = size;
}

void TailFile::setUse(bool hasReadersAtEnd, bool fillsPageCache) {
  const std::scoped_lock lock(mutex_);
  hasReadersAtEnd_ = hasReadersAtEnd;
  fillsPageCache_ = fillsPageCache;
}

bool TailFile::isDirect() const {
  const std::scoped_lock lock(mutex_);
  return direct_ != nullptr && !fillsPageCache_;
}

void TailFile::freeWritten() {
  const size_t blockBytes = memory_->blockBytes();
  const std::scoped_lock lock(mutex_);
  const uint64_t kept = hasReadersAtEnd_ ? memory_->keptBytes() : 0;
  while (!blocks_.empty() && roundedDown(begin_, blockBytes) + blockBytes + kept <= written_) {
    blocks_.pop_front();
    begin_ = roundedDown(begin_, blockBytes) + blockBytes;
  }
}

void TailFile::end() {
  const std::scoped_lock lock(mutex_);
  if (written_ < size_ && !failure_) failure_.emplace(ioError("write the tail of", path(), ECANCELED));
  blocks_.clear();
  begin_ = kEnded;
  direct_ = nullptr;
  seat_ = nullptr;
}

// --- writing

uint64_t TailFile::unwrittenBytes() const {
  const std::scoped_lock lock(mutex_);
  return size_ - written_;
}

uint64_t TailFile::fileBytes() const {
  const std::scoped_lock lock(mutex_);
  return written_;
}

void TailFile::writeOut(Extent extent) {
  const std::unique_lock writing = lockWriting();
  std::unique_lock lock(mutex_);
  if (failure_) throw kj::Exception(*failure_);
  const uint64_t first = written_, end = extent == Extent::all ? size_ : roundedDown(size_, memory_->blockBytes());
  if (first >= end) return;
  const bool isLarge = end - first >= kDirectBlocksMin * memory_->blockBytes();
  const FileRef direct = isLarge && !fillsPageCache_ ? direct_ : nullptr;
  lock.unlock();
  try {
    const auto page = static_cast<uint64_t>(::getpagesize());  // on arm64 it may exceed kDirectAlignment, and a block
    const uint64_t pagesFirst = direct ? std::min(roundedDown(first + page - 1, page), end) : end;
    const uint64_t pagesEnd = std::max(roundedDown(end, page), pagesFirst);
    writeRange(first, pagesFirst, nullptr);
    writeRange(pagesFirst, pagesEnd, direct);
    writeRange(pagesEnd, end, nullptr);
  } catch (const kj::Exception& reason) {
    lock.lock();
    failure_.emplace(reason);
    throw;
  }
}

void TailFile::writeRange(uint64_t first, uint64_t end, FileRef direct) {
  if (first == end) return;
  const FileFront front = frontOf(first, end - first);
  if (front.pieces.empty()) throw ioError("write the tail of", path(), ECANCELED);  // it has ended meanwhile
  try {
    (direct ? direct : file_)->write(first, front.pieces);
    if (direct && file_->size() < end) throw ioError("write", path(), ESTALE);  // the two are different files
  } catch (const kj::Exception& reason) {
    if (!direct || !isDirectIoRefused(reason)) throw;
    memory_->refuseSeats();
    file_->write(first, front.pieces);
    const std::scoped_lock lock(mutex_);
    direct_ = nullptr;
  }
  const std::scoped_lock lock(mutex_);
  written_ = end;
}

// A fourth of the segment's size, so that many partitions do not fill a disk with what they do not use.
uint64_t TailFile::reservationAhead() const {
  return std::clamp<uint64_t>(size_ / 4, kReservedBlocksMin * memory_->blockBytes(),
                              kReservedBlocksMax * memory_->blockBytes());
}

bool TailFile::isReservationLow() const {
  const std::scoped_lock lock(mutex_);
  return reserved_ < size_ + reservationAhead() / 2;
}

bool TailFile::reserveAhead() {
  if (!isReservationLow()) return true;
  const std::unique_lock writing = lockWriting();
  std::unique_lock lock(mutex_);
  const uint64_t wanted = size_ + reservationAhead();
  lock.unlock();
  if (!file_->reservePatiently(wanted)) return false;
  lock.lock();
  reserved_ = wanted;
  return true;
}

void TailFile::sync() {
  writeOut(Extent::all);
  file_->sync();
}

void TailFile::writeBack(uint64_t first, uint64_t end) {
  if (fileBytes() < end) writeOut(Extent::all);
  file_->writeBack(first, end);
}

void TailFile::startSync() {
  try {
    writeOut(Extent::all);
  } catch (const kj::Exception&) {
    return;  // sync() reports it
  }
  file_->startSync();
}

// --- reading

uint64_t TailFile::memoryBegin() const {
  const std::scoped_lock lock(mutex_);
  return begin_;
}

uint64_t TailFile::size() const {
  if (const std::scoped_lock lock(mutex_); begin_ != kEnded) return size_;
  return file_->size();
}

FileFront TailFile::frontOf(uint64_t offset, uint64_t length) const {
  const std::scoped_lock lock(mutex_);
  if (offset < begin_) return {.onDisk = std::min(length, begin_ - offset)};
  if (offset >= size_) return {.onDisk = length};  // it was truncated, which the reader finds out from the file
  FileFront front;
  const size_t count = std::min(length, size_ - offset) / memory_->blockBytes() + 2;
  front.pieces.reserve(count);
  front.owners.reserve(count);
  forBlocks(offset, std::min(offset + length, size_), [&](const TailMemory::Block& block, Bytes piece) {
    front.pieces.push_back(piece);
    front.owners.push_back(block);
  });
  return front;
}

size_t TailFile::readBy(Reader reader, uint64_t offset, MutableBytes into) const {
  std::unique_lock lock(mutex_);
  const size_t onDisk = offset < begin_ ? std::min<uint64_t>(into.size(), begin_ - offset) : 0;
  size_t done = onDisk;
  forBlocks(offset + onDisk, std::min(offset + into.size(), size_), [&](const auto&, Bytes piece) {
    std::memcpy(into.data() + done, piece.data(), piece.size());
    done += piece.size();
  });
  lock.unlock();
  const size_t got = onDisk > 0 ? (*file_.*reader)(offset, into.first(onDisk)) : 0;
  return got < onDisk ? got : done;
}

}  // namespace mq::storage
