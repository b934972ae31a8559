#include "storage/journal/files.h"

#include <algorithm>

#include "base/check.h"
#include "runtime/cause.h"
#include "runtime/tasks.h"
#include "storage/text_lines.h"

namespace mq::storage {
namespace {

static_assert(kFrameAlignment % kDirectAlignment == 0);

// The first write to a block makes the file system commit its metadata, which a small frame should rarely wait for.
// So such a frame is followed by zeros, up to as many as the file already holds. Under load, frames are large, and the
// zeros would take more time than the commits.
constexpr uint64_t kZerosAheadMin = 64_KiB;
constexpr uint64_t kZerosAheadMax = 1_MiB, kSlowZerosAheadMax = 128_KiB;
constexpr uint64_t kLargeFrameBytes = 32_KiB;
constexpr uint64_t kFramesAveraged = 32;

bool refusesDirectIo(const kj::Exception& reason, Logger& log) {
  if (!isDirectIoRefused(reason)) return false;
  log.info("journal-buffered", "the file system has no direct I/O, so the journal goes through the page cache ({})",
           describe(reason));
  return true;
}

}  // namespace

JournalFiles::JournalFiles(FileSystem& system, DiskScheduler& scheduler, Logger& log,
                           std::shared_ptr<IdentityFile> identity, std::string directory, const Uuid& id,
                           uint64_t fileBytes)
    : system_(system),
      scheduler_(scheduler),
      log_(log),
      identity_(std::move(identity)),
      directory_(std::move(directory)),
      head_{.id = id, .fileBytes = fileBytes} {}

void JournalFiles::write(uint64_t number, size_t file, uint64_t position, Bytes frame) {
  MQ_CHECK(file <= allocated_.size(), file, allocated_.size());
  MQ_CHECK(position % kFrameAlignment == 0 && position + frame.size() <= head_.fileBytes, position, frame.size());
  MQ_CHECK(number >= head_.first && number > head_.written, number, head_.first, head_.written);
  if (file == allocated_.size()) create(file);
  if (file_ == nullptr || file != openFile_) open(file);
  std::vector<Bytes> pieces{frame};
  uint64_t end = position + frame.size();
  averageFrameBytes_ = (averageFrameBytes_ * (kFramesAveraged - 1) + frame.size()) / kFramesAveraged;
  if (end > allocated_[file] && end < head_.fileBytes && averageFrameBytes_ < kLargeFrameBytes &&
      !scheduler_.isScarce()) {
    if (zeros_ == nullptr) zeros_ = mapMemory(kZerosAheadMax);
    const uint64_t ahead = std::clamp(file * head_.fileBytes + end, kZerosAheadMin,
                                      scheduler_.isFast() ? kZerosAheadMax : kSlowZerosAheadMax);
    end += pieces.emplace_back(zeros_.get(), std::min(ahead, head_.fileBytes - end)).size();
  }
  const uint32_t trips = end > allocated_[file] ? 2 : 1;
  const DiskTimer timer(scheduler_, DiskWork::journal,
                        {.bytes = end - position, .operations = trips, .roundTrips = trips, .syncs = true});
  try {
    file_->write(position, pieces);
  } catch (const kj::Exception& reason) {
    if (!isDirect_ || !refusesDirectIo(reason, log_)) throw;
    isDirect_ = false;
    open(file);
    file_->write(position, pieces);
  }
  file_->sync();
  allocated_[file] = std::max(allocated_[file], end);
  head_.written = number;
}

JournalFiles::Allocated JournalFiles::allocated() const {
  if (file_ == nullptr || !isDirect_) return {};
  return {file_, openFile_, allocated_[openFile_]};
}

void JournalFiles::noteWritten(uint64_t number) { head_.written = std::max(head_.written, number); }

// The file has its full size at once, without blocks, so that a replay notices when it was cut short.
void JournalFiles::createEmpty(size_t file) {
  const FileRef made = system_.open(pathOf(file), OpenMode::create);
  try {
    made->truncate(head_.fileBytes);
  } catch (const kj::Exception& reason) {
    // A limit on the size of files says nothing about the disk. As without space, the logs sync their own segments.
    if (causeOf(reason) != Cause::fileTooLarge) throw;
    throw withCause(kj::cp(reason), Cause::noSpace);
  }
  made->sync();
}

void JournalFiles::create(size_t file) {
  system_.makeDirectory(directory_);
  createEmpty(file);
  if (headFile_ == nullptr)
    headFile_ = system_.open(fmt::format("{}/{}", directory_, kJournalHeadFile), OpenMode::create);
  system_.syncDirectory(directory_);
  head_.files = file + 1;
  storeHead(head_);
  if (file == 0) identity_->beginJournal(head_.id);
  allocated_.push_back(0);
}

// An empty file takes its name, so a crash finds a file of the right size in any case.
void JournalFiles::erase(size_t file) {
  if (file >= allocated_.size()) return;
  const size_t unused = std::max<size_t>(allocated_.size(), head_.files);
  createEmpty(unused);
  file_ = nullptr;
  system_.rename(pathOf(unused), pathOf(file));
  allocated_[file] = 0;
  hasUnsyncedName_ = true;
}

void JournalFiles::open(size_t file) {
  const std::string path = pathOf(file);
  file_ = nullptr;
  if (hasUnsyncedName_) system_.syncDirectory(directory_);
  hasUnsyncedName_ = false;
  openFile_ = file;
  try {
    file_ = system_.open(path, isDirect_ ? OpenMode::direct : OpenMode::readWrite);
  } catch (const kj::Exception& reason) {
    if (!isDirect_ || !refusesDirectIo(reason, log_)) throw;
    isDirect_ = false;
    file_ = system_.open(path, OpenMode::readWrite);
  }
}

// One sector is written as a whole or not at all. Writing in place needs no free space and no descriptor.
void JournalFiles::storeHead(JournalHead head) {
  headFile_->write(0, asBytes(head.encode()));
  headFile_->sync();
  head_ = head;
  storedWritten_ = head.written;
}

void JournalFiles::storeFirst(uint64_t first) {
  JournalHead head = head_;
  head.first = first;
  if (allocated_.empty()) {  // no frame was ever written, and create() stores the head
    head_ = head;
  } else {
    storeHead(head);
  }
}

void JournalFiles::storeWritten() {
  if (storedWritten_ < head_.written) storeHead(head_);
}

}  // namespace mq::storage
