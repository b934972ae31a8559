#include "storage/journal/journal.h"

#include <algorithm>
#include <cstring>

#include "base/check.h"
#include "runtime/tasks.h"

namespace mq::storage {
namespace {

constexpr uint64_t kJournalBytesLeast = 64_KiB;
constexpr size_t kEntryBytesMax = 2_MiB;
constexpr size_t kWaitingFramesMax = 8;  // bounds the memory when the disk is slow
constexpr size_t kSpareFramesMax = 3;
// Larger frames mean load. The thread then goes from frame to frame without waiting for a busy shard.
constexpr size_t kShardFrameBytesMax = 16_KiB;

// At least 4 files, so that a checkpoint frees space while others fill. A replay keeps all of them open.
uint64_t journalFileBytes(uint64_t bytesMax) {
  const uint64_t bytes = std::min<uint64_t>(bytesMax / 4, std::max<uint64_t>(32_MiB, bytesMax / 32));
  return std::max(bytes, kJournalBytesLeast / 4) / kFrameAlignment * kFrameAlignment;
}

}  // namespace

Journal::Journal(FileSystem& system, DiskScheduler& scheduler, Logger& log, std::shared_ptr<IdentityFile> identity,
                 const std::string& dataDirectory, const Uuid& id, uint64_t bytesMax)
    : scheduler_(scheduler),
      log_(log),
      id_(id),
      fileBytes_(journalFileBytes(bytesMax)),
      filesMax_(std::max(bytesMax, kJournalBytesLeast) / fileBytes_),
      frameBytesMax_(std::min<uint64_t>(kFrameBytesMax, fileBytes_)),
      files_(std::in_place, system, scheduler, log, std::move(identity),
             fmt::format("{}/{}", dataDirectory, kJournalDirectory), id, fileBytes_),
      position_(fileBytes_) {}

// --- adding

std::optional<uint64_t> Journal::add(const JournalEntry& entry) {
  const size_t bytes = entry.encodedBytes();
  if (bytes > std::min(kEntryBytesMax, frameBytesMax_ - kFrameHeaderBytes)) return std::nullopt;
  const std::scoped_lock lock(mutex_);
  if (!isOpen_ || frames_.back().bytes + bytes > frames_.back().capacity) {
    const bool isBehind = frames_.size() >= kWaitingFramesMax && entry.kind == JournalEntry::Kind::append;
    if (isSuspended_ || isBehind) return std::nullopt;
    if (!openFrame(bytes)) {
      wasRefused_ = true;
      return std::nullopt;
    }
  }
  Frame& frame = frames_.back();
  MQ_CHECK(frame.bytes + bytes <= frame.capacity, frame.bytes, bytes, frame.capacity);
  encodeEntry(entry, frame.memory.get() + frame.bytes);
  frame.bytes += bytes;
  return frame.number;
}

bool Journal::openFrame(size_t entryBytes) {
  closeFrame();
  if (position_ + kFrameHeaderBytes + entryBytes > fileBytes_ && !nextFile()) return false;
  if (spare_.empty()) spare_.push_back(mapMemory(frameBytesMax_));
  frames_.push_back({.number = next_,
                     .file = file_,
                     .position = position_,
                     .capacity = std::min<uint64_t>(frameBytesMax_, fileBytes_ - position_),
                     .bytes = kFrameHeaderBytes,
                     .memory = std::move(spare_.back())});
  spare_.pop_back();
  lastFrames_[file_] = next_++;
  isOpen_ = true;
  return true;
}

void Journal::closeFrame() {
  if (!std::exchange(isOpen_, false)) return;
  const uint64_t bytes = paddedFrameBytes(frames_.back().bytes);
  position_ += bytes;
  MQ_CHECK(position_ <= fileBytes_, position_, fileBytes_);  // a frame lies in one file
  liveBytes_ += bytes;
}

// The lowest free file, so that a quiet node stays within blocks that it has already written.
bool Journal::nextFile() {
  const auto isFree = [this](size_t each) {
    return lastFrames_[each] < progress_.first && !(avoidsErased_ && toErase_.contains(each));
  };
  size_t file = 0;
  while (file < lastFrames_.size() && !isFree(file)) ++file;
  if (file == lastFrames_.size()) {
    if (file >= filesMax_ || !mayGrow_) return false;
    lastFrames_.push_back(0);
  }
  MQ_CHECK(lastFrames_[file] < progress_.first, file, progress_.first);  // no live frame is overwritten
  file_ = file;
  position_ = 0;
  return true;
}

// --- state

uint64_t Journal::capacity() const { return (mayGrow_ ? filesMax_ : lastFrames_.size()) * fileBytes_; }

bool Journal::isUrgent() const {
  return next_ > progress_.first && (wasRefused_ || isSuspended_ || liveBytes_ >= capacity() / 2);
}

// It grows from half full to seven eighths.
void Journal::tellPressure() const {
  const double used = static_cast<double>(liveBytes_) / static_cast<double>(std::max<uint64_t>(capacity(), 1));
  scheduler_.setJournalPressure(isSuspended_ ? 1 : std::clamp((used - 0.5) / 0.375, 0.0, 1.0));
}

Journal::Status Journal::status() const {
  const std::scoped_lock lock(mutex_);
  return {.progress = progress_, .isUrgent = isUrgent(), .isSuspended = isSuspended_};
}

JournalFigures Journal::figures() const {
  const std::scoped_lock lock(mutex_);
  JournalFigures figures = figures_;
  figures.fileBytes = lastFrames_.size() * fileBytes_;
  figures.liveBytes = liveBytes_;
  return figures;
}

void Journal::setSpareSpace(uint64_t bytes) {
  const std::scoped_lock lock(mutex_);
  mayGrow_ = bytes >= 2 * fileBytes_;
}

bool Journal::takeAlarm() {
  const std::scoped_lock lock(mutex_);
  if (next_ == progress_.first) return false;
  return !std::exchange(isWatched_, true) || (isUrgent() && !std::exchange(isAlarmed_, true));
}

bool Journal::goIdle() {
  const std::scoped_lock lock(mutex_);
  isWatched_ = next_ > progress_.first || !toErase_.empty();
  isAlarmed_ = false;
  return !isWatched_;
}

uint64_t Journal::beginCheckpoint() {
  const std::scoped_lock lock(mutex_);
  closeFrame();
  wasRefused_ = false;
  checkpointBytes_ = liveBytes_;
  return next_;
}

bool Journal::eraseSoon() {
  const std::scoped_lock lock(mutex_);
  for (size_t file = 0; file < lastFrames_.size(); ++file)
    if (lastFrames_[file] > 0) toErase_.insert(file);
  return !toErase_.empty();
}

void Journal::eraseAtNextCheckpoint() {
  if (!eraseSoon()) return;
  const std::scoped_lock lock(mutex_);
  closeFrame();
  position_ = fileBytes_;
  avoidsErased_ = !toErase_.empty();
}

bool Journal::isErasing() const {
  const std::scoped_lock lock(mutex_);
  return !toErase_.empty();
}

// --- who writes

MutableBytes Journal::seal(Frame& frame) const {
  const MutableBytes bytes(frame.memory.get(), paddedFrameBytes(frame.bytes));
  encodeFrameHeader(id_, frame.number, bytes.first(frame.bytes));
  std::memset(bytes.data() + frame.bytes, 0, bytes.size() - frame.bytes);
  return bytes;
}

void Journal::noteWritten(Frame frame) {
  MQ_CHECK(frame.number == progress_.written + 1, frame.number, progress_.written);  // a replay takes a gap for damage
  progress_.written = frame.number;
  tellPressure();
  ++figures_.frames;
  figures_.writtenBytes += paddedFrameBytes(frame.bytes);
  if (spare_.size() < kSpareFramesMax) spare_.push_back(std::move(frame.memory));
}

Journal::ThreadClaim Journal::newThreadClaim() {
  ++threadClaims_;
  return ThreadClaim(nullptr, [self = shared_from_this()](void*) {
    const std::scoped_lock lock(self->mutex_);
    --self->threadClaims_;
  });
}

Journal::ThreadClaim Journal::claimForThread() {
  const std::scoped_lock lock(mutex_);
  return newThreadClaim();
}

bool Journal::awaitShardWrite(const Waiter& waiter) {
  const std::scoped_lock lock(mutex_);
  if (shardFrame_) waiters_.push_back(waiter);
  return shardFrame_.has_value();
}

bool Journal::suitsShard() const {
  if (!mayShardWrite_ || threadClaims_ > 0 || frames_.size() != 1 || allocated_.file == nullptr) return false;
  const Frame& frame = frames_.front();
  return !frame.failure && frame.bytes <= kShardFrameBytesMax && frame.file == allocated_.number &&
         frame.position + paddedFrameBytes(frame.bytes) <= allocated_.end;
}

std::variant<Journal::Written, Journal::Busy, Journal::ShardWrite, Journal::ThreadClaim> Journal::claim(
    uint64_t last, bool hasSyncedWriter, const Waiter& waiter) {
  const std::scoped_lock lock(mutex_);
  if (last <= progress_.written) return Written();
  if (shardFrame_) {
    waiters_.push_back(waiter);
    return Busy();
  }
  if (!hasSyncedWriter || !suitsShard()) return newThreadClaim();
  closeFrame();
  Frame& frame = shardFrame_.emplace(std::move(frames_.front()));
  frames_.pop_front();
  return ShardWrite{allocated_.file, frame.position, seal(frame)};
}

void Journal::finishShardWrite(Shard& here, std::optional<kj::Exception> failure) {
  std::unique_lock lock(mutex_);
  MQ_CHECK(shardFrame_.has_value());
  Frame frame = std::exchange(shardFrame_, std::nullopt).value();
  if (!failure) {
    shardWritten_ = frame.number;
    noteWritten(std::move(frame));
  } else {
    if (failure->getType() == kj::Exception::Type::UNIMPLEMENTED) {
      log_.info("io-uring-off", "{}. A thread writes the journal from now on", describe(*failure));
      mayShardWrite_ = false;
    } else {
      frame.failure.emplace(std::move(*failure));
    }
    frames_.push_front(std::move(frame));
  }
  const std::vector<Waiter> waiters = std::exchange(waiters_, {});
  lock.unlock();
  for (const Waiter& waiter : waiters) waiter(here);
}

// --- on the journal's thread

// After a disk failure nothing is written again, and no frame becomes durable or void.
template <class Work>
void Journal::useFiles(Work work) {
  if (!files_) return;
  try {
    {
      const std::scoped_lock lock(mutex_);
      files_->noteWritten(shardWritten_);
    }
    work(*files_);
  } catch (const kj::Exception& reason) {
    if (!isNoSpace(reason)) close();
    throw;
  }
}

std::optional<Journal::Frame> Journal::takeFrame(uint64_t last) {
  const std::scoped_lock lock(mutex_);
  if (!files_ || frames_.empty() || frames_.front().number > last) return std::nullopt;
  MQ_CHECK(!shardFrame_, frames_.front().number);  // one frame is in flight, so only the last one can be torn
  if (frames_.size() == 1) closeFrame();
  Frame frame = std::move(frames_.front());
  frames_.pop_front();
  allocated_ = {};  // until this frame is written
  return frame;
}

void Journal::writeThrough(uint64_t last) {
  while (std::optional<Frame> frame = takeFrame(last)) {
    try {
      useFiles([&](JournalFiles& files) {
        // A shard's write that found no space may have failed in its sync. The frame is dropped, not synced again.
        if (frame->failure) throw kj::Exception(*frame->failure);
        files.write(frame->number, frame->file, frame->position, seal(*frame));
        const std::scoped_lock lock(mutex_);
        allocated_ = files.allocated();
        noteWritten(std::move(*frame));
      });
    } catch (const kj::Exception& reason) {
      if (!isNoSpace(reason)) throw;
      return suspend(reason);
    }
  }
}

// A frame after a missing one would look like damage. So the waiting frames are dropped, and the checkpoint that
// makes their numbers void also makes their entries durable.
void Journal::suspend(const kj::Exception& reason) {
  log_.warning("journal-suspended", "{}. No data is lost: each log syncs its own files until the journal works again",
               describe(reason));
  const std::scoped_lock lock(mutex_);
  closeFrame();
  frames_.clear();
  position_ = fileBytes_;
  isSuspended_ = true;
  tellPressure();
}

void Journal::finishCheckpoint(uint64_t first) {
  writeThrough(first - 1);
  std::vector<size_t> free;
  useFiles([&](JournalFiles& files) {
    files.storeFirst(first);
    const std::scoped_lock lock(mutex_);
    MQ_CHECK(progress_.first <= first && first <= next_, progress_.first, first, next_);
    MQ_CHECK(checkpointBytes_ <= liveBytes_, checkpointBytes_, liveBytes_);
    progress_ = {.written = std::max(progress_.written, first - 1), .first = first};
    liveBytes_ -= checkpointBytes_;
    if (first == next_) isSuspended_ = false;
    tellPressure();
    ++figures_.checkpoints;
    std::ranges::copy_if(toErase_, std::back_inserter(free), [&](size_t file) { return lastFrames_[file] < first; });
    if (!free.empty()) allocated_ = {};
  });
  eraseFiles(free);
}

// Shards may place new frames in these files meanwhile, but only this thread can write them.
void Journal::eraseFiles(const std::vector<size_t>& free) try {
  for (const size_t file : free) {
    useFiles([file](JournalFiles& files) { files.erase(file); });
    const std::scoped_lock lock(mutex_);
    toErase_.erase(file);
    avoidsErased_ &= !toErase_.empty();
    if (lastFrames_[file] < progress_.first) lastFrames_[file] = 0;
  }
} catch (const kj::Exception& reason) {
  if (!isNoSpace(reason)) throw;  // else the next checkpoint tries again
}

void Journal::rest() {
  useFiles([](JournalFiles& files) { files.storeWritten(); });
  const std::scoped_lock lock(mutex_);
  spare_.clear();
}

void Journal::close() {
  files_.reset();
  const std::scoped_lock lock(mutex_);
  allocated_ = {};
}

}  // namespace mq::storage
