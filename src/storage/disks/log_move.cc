#include "storage/disks/log_move.h"

#include <algorithm>

#include "storage/directory_files.h"
#include "storage/file_names.h"
#include "storage/partition_directories.h"

namespace mq::storage {
namespace {

constexpr uint64_t kMovePieceBytes = 1_MiB;  // also what may be left to copy while appends wait
constexpr uint64_t kMoveSyncBytes = 8_MiB;   // synced bytes can leave the page cache
constexpr size_t kMovePausedSegments = 2;    // that may be left; each has several files to sync
constexpr Duration kMovePoll = 100ms;
constexpr Duration kMoveDrainLimit = 10s;

[[noreturn]] void endMove(const std::string& why) {
  throw kj::Exception(kj::Exception::Type::FAILED, __FILE__, __LINE__, kj::str(why.c_str()));
}

bool isWorthCopying(const DirectoryEntry& entry) {
  return !entry.isDirectory && isPartitionFile(entry.name) && !entry.name.ends_with(kDeletedSuffix) &&
         !entry.name.ends_with(kCleanedSuffix) && !entry.name.ends_with(".tmp");
}

// Null if retention has deleted it.
FileRef openIfPresent(FileSystem& files, const std::string& path) try {
  return files.open(path, OpenMode::read);
} catch (const kj::Exception&) {
  if (files.exists(path)) throw;
  return nullptr;
}

std::shared_ptr<Buffer> readUpTo(const File& file, uint64_t position, uint64_t length) {
  auto bytes = std::make_shared<Buffer>(length);
  bytes->resize(file.read(position, *bytes));
  return bytes;
}

// A job that is repeated keeps its turn.
template <class Job>
auto readOn(ShardLogs& disk, Job job, DiskTurnRef turn = nullptr) {
  auto timed = [turn = std::move(turn), job = std::move(job)] {
    if (turn == nullptr) return job();
    const DiskTimer timer = turn->time();
    return job();
  };
  return disk.failureSignal.unlessRaised(disk.runRetrying(Pool::background, std::move(timed)));
}

}  // namespace

LogMove::LogMove(LogParts& log, ShardLogs& target, Disks::State& disks, const std::optional<Failure>& interruption)
    : log_(log),
      source_(*log.home),
      target_(target),
      disks_(disks),
      interruption_(interruption),
      id_{log.topic, log.name.partition},
      future_(fmt::format("{}/{}", target.options.path, futureName(id_))),
      isOffline_(log.offline() && !source_.offline && !log.durability.hasUnsynced() && log.journal.isVoid()),
      pacedUntil_(target.shard.now()) {}

Co<Result<void>> LogMove::run() {
  try {
    if (isOffline_)
      co_await copyOffline();
    else
      co_await copyAll();
    checkInterrupted();
  } catch (const kj::Exception& reason) {
    co_return interruption_.value_or(Failure(Error::kafkaStorageError, describe(reason)));
  }
  if (!isOffline_) offsets_ = log_.offsets.current();
  try {
    co_return co_await source_.shard.call(
        0, [&disks = disks_, id = id_, offsets = offsets_] { return disks.commitMove(id, offsets); });
  } catch (const kj::Exception& reason) {
    log_.goOffline(describe(reason));  // the next start may take either copy, so neither may change
    co_return Failure(Error::kafkaStorageError, describe(reason));
  }
}

void LogMove::switchToCopy() {
  if (offsets_) log_.offsets.noteSent(*offsets_);
  source_.handOver(log_, target_);
  for (const Offset offset : suspects_) target_.suspect(log_.name, offset);
}

Co<void> LogMove::copyAll() {
  do {
    co_await restart();
    co_await copySegments(kMovePieceBytes);
    co_await copyOtherFiles();
    if (log_.durability.hasUnsynced()) log_.durability.requestSync();  // so that little is left for drain()
    co_await copySegments(kMovePieceBytes);
  } while (wasTruncated());
  co_await drain();
  co_await copySegments(0);
  co_await copyOtherFiles();
  co_await onTarget([path = future_](FileSystem& files) { files.syncDirectory(path); });
}

Co<void> LogMove::copyOffline() {
  co_await restart();
  std::vector<DirectoryEntry> entries =
      co_await readOn(source_, [&files = source_.shard.files(), path = log_.directory] { return files.list(path); });
  std::erase_if(entries, [](const DirectoryEntry& entry) { return entry.isDirectory || !isPartitionFile(entry.name); });
  for (const DirectoryEntry& entry : entries) offlineBytes_ += entry.size;
  co_await pace(0);
  for (const DirectoryEntry& entry : entries) {
    co_await copyFile(entry);
    if (copied_.contains(entry.name)) co_await copyTime(entry);
  }
  co_await syncOutput();
  co_await onTarget([path = future_](FileSystem& files) { files.syncDirectory(path); });
  offsets_ =
      co_await source_.shard.call(0, [&disks = disks_, disk = source_.disk, name = log_.name, topic = log_.topic] {
        const Catalog& catalog = disks.disks[disk]->directory->catalog;
        return StoredOffsets{catalog.get(Catalog::recoveryPoint, name, topic),
                             catalog.get(Catalog::highWatermark, name, topic),
                             catalog.get(Catalog::compactedEverywhere, name, topic)};
      });
}

void LogMove::checkInterrupted() const {
  if (interruption_) endMove(interruption_->message);
  if (const std::optional<Failure> why = log_.unusable(); why && (!isOffline_ || source_.offline))
    endMove(why->message);
}

// One that is requested while appends wait has not begun.
bool LogMove::wasTruncated() const { return !switching_ && moving_.isCancelled(); }

Co<void> LogMove::restart() {
  checkInterrupted();
  moving_ = {};
  moving_ = log_.locks.request(LogOp::move);
  for (; !moving_.mayRun(); checkInterrupted()) co_await log_.locks.changed();
  segments_.clear();
  damageEnds_.clear();
  copied_.clear();
  copiedBytes_ = 0;
  co_await syncOutput();
  co_await pace(0);
  co_await onTarget([path = future_](FileSystem& files) {
    if (files.exists(path)) removeOwnDirectory(files, path, isPartitionFile);
    files.makeDirectory(path);
  });
}

MoveProgress LogMove::progress() const {
  if (isOffline_) return {.copiedBytes = copiedBytes_, .totalBytes = offlineBytes_};
  const Offset copiedEnd = segments_.empty() ? Offset(0) : segments_.rbegin()->second.offset;
  return {.copiedBytes = std::min(copiedBytes_, log_.segments.bytes()),
          .totalBytes = log_.segments.bytes(),
          .offsetLag = std::max<int64_t>(log_.appender.end() - std::max(copiedEnd, log_.start.offset()), 0)};
}

// Reports the progress, and waits as long as the rate demands. The rate may change meanwhile.
Co<void> LogMove::pace(uint64_t bytes) {
  Shard& shard = source_.shard;
  for (checkInterrupted(); !switching_; checkInterrupted()) {
    const Result<uint64_t> rate =
        co_await shard.call(0, [&disks = disks_, id = id_, now = progress()] { return disks.noteProgress(id, now); });
    if (!rate) endMove(rate.failure().message);
    const Instant due = pacedUntil_ + Duration(static_cast<int64_t>(bytes * 1'000'000'000 / *rate));
    if (due <= shard.now()) {
      pacedUntil_ = std::max<Instant>(due, shard.now() - kMovePoll);
      co_return;
    }
    co_await shard.after(std::min<Duration>(due - shard.now(), kMovePoll));
  }
}

// --- copying

Co<void> LogMove::copySegments(uint64_t bytesLeftMax) {
  while (!wasTruncated() && !log_.segments.empty()) {
    if (!segments_.empty() && !log_.segments.contains(segments_.begin()->first)) {
      while (!segments_.empty() && !log_.segments.contains(segments_.begin()->first))
        copiedBytes_ -= segments_.extract(segments_.begin()).mapped().position;
      co_await copyOtherFiles();  // deletes what retention has deleted
      continue;
    }
    auto next = segments_.empty() ? log_.segments.begin() : log_.segments.find(segments_.rbegin()->first);
    if (!segments_.empty() && segments_.rbegin()->second.position == next->second.segment->size()) ++next;
    if (next == log_.segments.end()) break;
    const bool areFewLeft = !segments_.empty() && log_.segments.size() <= segments_.size() + kMovePausedSegments;
    if (areFewLeft && log_.segments.bytes() - copiedBytes_ < bytesLeftMax) break;
    co_await copyPiece(next->first);
  }
}

// Null while appends wait.
Co<DiskTurnRef> LogMove::turnToRead(uint64_t bytes) {
  if (switching_) co_return nullptr;
  co_return co_await source_.failureSignal.unlessRaised<DiskTurnRef>(
      source_.scheduler.turn(source_.shard, DiskWork::copy, std::min(bytes, kMovePieceBytes)));
}

Co<void> LogMove::copyPiece(Offset base) {
  DiskTurnRef turn = co_await turnToRead(log_.segments.at(base).segment->size());
  if (wasTruncated() || !log_.segments.contains(base)) co_return;
  const Segment& segment = *log_.segments.at(base).segment;
  const std::string path = segment.path();
  const SegmentPlace from = segments_.contains(base) ? segments_.at(base) : SegmentPlace{0, base};
  auto read = [&files = source_.shard.files(), path, directory = log_.directory, tail = segment.tail(),
               facts = segment.facts(), from, damageEnd = damageEnds_[base], isDense = base >= log_.segments.gapsEnd(),
               bytes = turn ? turn->bytes() : kMovePieceBytes] {
    const FileRef file = tail ? tail : openIfPresent(files, path);
    if (file == nullptr) return Piece();
    CheckedPiece checked = from.position < damageEnd.position
                               ? CheckedPiece{.next = damageEnd}
                               : checkPiece(files, directory, *file, facts, from, bytes, {isDense});
    // Damage may reach to the end of the segment, which is too much for one piece.
    const bool isGood = checked.damage.empty() && from.position >= damageEnd.position;
    const uint64_t length = checked.next.position - from.position;
    return Piece{readUpTo(*file, from.position, isGood ? length : std::min(length, kMovePieceBytes)),
                 std::move(checked)};
  };
  const Piece piece = co_await readOn(source_, std::move(read), std::move(turn));
  if (wasTruncated() || !log_.segments.contains(base)) co_return;
  for (const Damage& damage : piece.checked.damage) {
    source_.shard.log().warning("log-damaged", "{} {}. The move copies it as it is", path, damage.problem);
    suspects_.push_back(damage.offsets.first);
    damageEnds_[base] = piece.checked.next;
  }
  SegmentPlace next = piece.checked.next;
  if (from.position < damageEnds_[base].position && next.position - from.position > kMovePieceBytes)
    next = {from.position + kMovePieceBytes, from.offset};
  if (piece.bytes == nullptr || from.position + piece.bytes->size() != next.position)
    endMove(path + " has disappeared or was truncated");
  co_await write(fileName(base, kLogSuffix), from.position, piece.bytes);
  segments_[base] = next;
  copiedBytes_ += piece.bytes->size();
  co_await pace(piece.bytes->size());
}

// Also deletes the copies of files that are gone, and gives each copy the time of its source, by which segments age.
Co<void> LogMove::copyOtherFiles() {
  if (!log_.appender.hasDirectory()) co_return;
  // While appends go on, only the files of sealed segments are final.
  const bool isLast = static_cast<bool>(switching_);
  const Offset copying = segments_.empty() ? Offset(0) : segments_.rbegin()->first;
  const Offset finalBelow = std::min(copying, log_.derived.firstPending().value_or(copying));
  const std::vector<DirectoryEntry> entries =
      co_await readOn(source_, [&files = source_.shard.files(), path = log_.directory] { return files.list(path); });
  std::map<std::string, DirectoryEntry> gone = copied_;
  for (const DirectoryEntry& entry : entries) {
    const bool isCopied = gone.erase(entry.name) > 0;
    const std::optional<OffsetName> name = parseFileName(entry.name);
    const bool isSegment = name && name->suffix == kLogSuffix;
    if (!isWorthCopying(entry) || !(isLast || (name && name->base < finalBelow)) || (isSegment && !isCopied)) continue;
    if (isCopied && copied_[entry.name].size == entry.size && copied_[entry.name].modified == entry.modified) continue;
    if (!isSegment) co_await copyFile(entry);
    if (!copied_.contains(entry.name)) continue;
    co_await copyTime(entry);
  }
  co_await syncOutput();
  for (const auto& entry : gone) {
    const std::optional<OffsetName> name = parseFileName(entry.first);
    if (name && name->suffix == kLogSuffix && log_.segments.contains(name->base)) continue;
    copied_.erase(entry.first);
    co_await onTarget([path = future_ + "/" + entry.first](FileSystem& files) { files.remove(path); });
  }
}

Co<void> LogMove::copyTime(DirectoryEntry entry) {
  copied_[entry.name] = entry;
  co_await onTarget(
      [path = future_ + "/" + entry.name, time = entry.modified](FileSystem& files) { files.setModified(path, time); });
}

Co<void> LogMove::copyFile(DirectoryEntry entry) {
  for (uint64_t position = 0; position == 0 || position < entry.size; position += kMovePieceBytes) {
    auto read = [&files = source_.shard.files(), path = log_.path(entry.name), position, left = entry.size - position] {
      const FileRef file = openIfPresent(files, path);
      return Piece{file ? readUpTo(*file, position, std::min(left, kMovePieceBytes)) : nullptr, {}};
    };
    const Piece piece = co_await readOn(source_, std::move(read));
    if (piece.bytes == nullptr) co_return;
    co_await write(entry.name, position, piece.bytes);
    if (isOffline_) copiedBytes_ += piece.bytes->size();
    co_await pace(piece.bytes->size());
  }
}

// A file stays open until its sync, or a write-back error could go unreported.
Co<void> LogMove::write(std::string name, uint64_t position, std::shared_ptr<Buffer> bytes) {
  if (name != outputName_ || unsyncedBytes_ >= kMoveSyncBytes) co_await syncOutput();
  if (output_ == nullptr) output_ = std::make_shared<FileRef>();
  outputName_ = name;
  unsyncedBytes_ += bytes->size();
  copied_[name] = {.size = UINT64_MAX};
  co_await onTarget([output = output_, path = future_ + "/" + name, position, bytes](FileSystem& files) {
    if (*output == nullptr) *output = files.open(path, OpenMode::create);
    if ((*output)->size() > position) (*output)->truncate(position);
    if (!bytes->empty()) (*output)->write(position, Bytes(*bytes));
  });
  if (!switching_)
    co_await watchTarget(writeBackInSteps(target_.shard, DiskWork::copy, *output_, position, position + bytes->size()));
}

Co<void> LogMove::syncOutput() {
  if (output_ == nullptr) co_return;
  unsyncedBytes_ = 0;
  co_await onTarget([output = std::exchange(output_, nullptr), isCold = !switching_](FileSystem&) {
    const FileRef file = std::move(*output);
    file->sync();
    if (isCold) file->evict(0, file->size());
  });
}

Co<void> LogMove::onTarget(std::function<void(FileSystem&)> job) {
  return watchTarget(target_.runRetrying(switching_ ? Pool::sync : Pool::writeBack,
                                         [&files = target_.shard.files(), job = std::move(job)] { job(files); }));
}

Co<void> LogMove::watchTarget(kj::Promise<void> work) {
  try {
    co_await target_.failureSignal.unlessRaised(kj::mv(work));
  } catch (const kj::Exception& reason) {
    if (!isNoSpace(reason)) target_.diskFailed("writing " + future_, reason);
    throw;
  }
}

// --- the pause

// All is synced and listed, no journal entry is live, and no job uses the files.
bool LogMove::isQuiet() {
  return !log_.durability.hasUnsynced() && log_.durability.isListed() == log_.appender.hasDirectory() &&
         log_.journal.isVoid() && switching_.mayRun();
}

Co<void> LogMove::drain() {
  checkInterrupted();
  log_.appender.flush();
  switching_ = log_.locks.request(LogOp::switchDisk);
  log_.tail.end();
  for (const Instant deadline = source_.shard.now() + kMoveDrainLimit; !isQuiet();) {
    checkInterrupted();
    if (source_.shard.now() >= deadline)
      endMove(fmt::format("{} has not completed its writes within {} s; try again", source_.options.path,
                          kMoveDrainLimit / 1s));
    if ((log_.durability.hasUnsynced() || log_.journal.hasUnsynced()) && log_.locks.admits(LogOp::sync))
      log_.durability.requestSync();
    co_await log_.locks.changed().exclusiveJoin(source_.shard.after(deadline - source_.shard.now()));
  }
  log_.durability.stopSyncs();
}

}  // namespace mq::storage
