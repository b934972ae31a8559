// Log: cutting. Both ways stop the log for everything but reads below the cut; appends called meanwhile wait.
#include <algorithm>

#include "base/check.h"
#include "storage/file_names.h"
#include "storage/set_aside.h"
#include "storage/shard_logs.h"

namespace mq::storage {
namespace {

kj::Exception truncated(const TopicPartition& name, Offset offset) {
  return kj::Exception(kj::Exception::Type::FAILED, __FILE__, __LINE__,
                       kj::str(fmt::format("{} was truncated to {}", name, offset).c_str()));
}

}  // namespace

kj::Promise<Result<void>> Log::truncateTo(Offset offset, Removed removed) {
  flush();
  if (auto failure = unusable()) return Result<void>(std::move(*failure));
  if (offset >= end_ && !exclusive_) return Result<void>();
  if (offset < start_) {
    return Result<void>(failure(Error::offsetOutOfRange, "{} starts at {}, above {}", name_, start_, offset));
  }
  if (exclusive_) return Result<void>(failure(Error::invalidRequest, "{} is being truncated already", name_));
  auto paf = kj::newPromiseAndFulfiller<Result<void>>();
  exclusive_ = true;
  tasks_.add(truncateNow(offset, removed, kj::mv(paf.fulfiller)));
  return kj::mv(paf.promise);
}

kj::Promise<Result<void>> Log::restartAt(Offset offset, Removed removed) {
  flush();
  if (auto failure = unusable()) return Result<void>(std::move(*failure));
  if (exclusive_) return Result<void>(failure(Error::invalidRequest, "{} is being truncated already", name_));
  auto paf = kj::newPromiseAndFulfiller<Result<void>>();
  exclusive_ = true;
  tasks_.add(restartNow(offset, removed, kj::mv(paf.fulfiller)));
  return kj::mv(paf.promise);
}

// Before a truncation of committed records: makes the directory that keeps them, and returns its path. The segment
// with the base `partOf` stays in the log, so its records from `from` on are copied. Later segments are only moved,
// which needs no space. If this fails, the log is unchanged.
Co<Result<std::string>> Log::prepareSetAside(Offset from, std::optional<Offset> partOf) {
  try {
    FileRef segment;
    uint64_t position = 0, size = 0;
    if (partOf) {
      Segment& holder = *segments_.at(*partOf).segment;
      auto found = holder.positionOf(from);
      if (!found) co_return found.failure();
      position = *found;
      size = holder.size();
      segment = home_.shard.files().open(holder.path(), OpenMode::read);
    }
    const OffsetRange committed{from, highWatermark_};
    std::string directory = co_await home_.runRetrying(
        Pool::background,
        [&system = home_.shard.files(), root = home_.options.path, name = name_, committed, segment, position, size] {
          std::string made = makeSetAsideDirectory(system, root, name, committed);
          if (position < size) copyAside(system, *segment, position, size, filePath(made, committed.first, kLogSuffix));
          return made;
        });
    home_.shard.log().error("records-set-aside",
                            "{}: committed records at offsets [{}, {}) are being truncated and are kept in {}. Inspect "
                            "them, then remove that directory; see: mq help log dump",
                            name_, committed.first, committed.end, directory);
    co_return directory;
  } catch (...) {
    co_return ioFailed("keeping the committed records of " + context_.directory, caughtException());
  }
}

// Removes segments that begin at or above `base`, highest first, so that a crash never leaves a hole, and syncs the
// directory. If `aside` names a directory, the .log files are moved there.
Co<void> Log::removeSegmentsFrom(Offset base, std::string aside) {
  std::vector<Offset> bases;
  while (!segments_.empty() && segments_.rbegin()->first >= base) {
    Segment& segment = *segments_.rbegin()->second.segment;
    segment.close();
    bases.push_back(segment.base());
    std::erase(sealed_, segment.base());
    withAborted_.erase(segment.base());
    segments_.erase(std::prev(segments_.end()));
  }
  if (unreadable_ >= base) unreadable_.reset();
  sealedBytes_ = 0;
  for (const auto& [at, held] : segments_) {
    if (at != segments_.rbegin()->first) sealedBytes_ += held.segment->size();
  }
  co_await home_.runRetrying(
      Pool::sync, [&system = home_.shard.files(), directory = context_.directory, bases, base, aside] {
        if (!system.exists(directory)) return;
        for (Offset segment : bases) {
          const std::string log = filePath(directory, segment, kLogSuffix);
          if (!aside.empty() && system.exists(log)) {
            system.open(log, OpenMode::readWrite)->sync();
            system.rename(log, filePath(aside, segment, kLogSuffix));
          }
          removeFiles(system, directory, segment, "");
        }
        if (!aside.empty()) system.syncDirectory(aside);
        for (const DirectoryEntry& entry : system.list(directory)) {
          auto parsed = parseFileName(entry.name);
          const bool isStale = entry.name == kLeaderEpochFile
                                   ? base == Offset(0)
                                   : parsed && parsed->suffix == kSnapshotSuffix && parsed->base > base;
          if (isStale) system.remove(directory + "/" + entry.name);
        }
        system.syncDirectory(directory);
      });
}

Co<void> Log::truncateNow(Offset offset, Removed removed, kj::Own<kj::PromiseFulfiller<Result<void>>> answer) {
  std::optional<Failure> failed;
  // The batch that holds the offset may begin below it: it goes as a whole.
  try {
    Segment& holder = *segmentOf(offset)->second.segment;
    ensureIndexes(holder);
    if (holder.end() > offset && holder.base() < offset) {
      auto batch = holder.read({.offset = offset, .upper = holder.end(), .bytesMax = 1, .atLeastOneBatch = true});
      if (!batch) {
        suspect(offset);
        failed = batch.failure();
      } else if (batch->length > 0) {
        offset = std::min(offset, batch->base);
      }
    }
  } catch (...) {
    failed = Failure(Error::kafkaStorageError, describe(caughtException()));
  }
  // The start may lie inside that batch, and does not go back: nothing is left above it.
  if (!failed && offset < start_) {
    co_await restartNow(start_, removed, kj::mv(answer));
    co_return;
  }
  if (!failed) failed = co_await lowerMark(offset);
  if (failed) co_return finishCut(std::move(failed), *answer);
  // The first segment always stays, if only as an empty one.
  const Offset removeFrom =
      segments_.empty() || segments_.begin()->first < offset ? offset : segments_.begin()->first + 1;
  std::string aside;
  if (removed == Removed::setAside) {
    Result<std::string> made = co_await prepareSetAside(offset, std::prev(segments_.lower_bound(removeFrom))->first);
    if (!made) co_return finishCut(made.failure(), *answer);
    aside = *made;
  }

  // From here on nobody reads at or above the cut.
  end_ = next_ = offset;
  announced_ = std::min(announced_, end_);
  syncedEnd_ = std::min(syncedEnd_, end_);
  durableEnd_ = std::min(durableEnd_, end_);
  highWatermark_ = std::min(highWatermark_, end_);
  compactedEverywhere_ = std::min(compactedEverywhere_, end_);
  held_.reset();
  damaged_.erase(damaged_.lower_bound(end_), damaged_.end());
  for (auto& [first, damage] : damaged_) damage.offsets.end = std::min(damage.offsets.end, end_);
  dropWaiters(end_, truncated(name_, offset));
  try {
    co_await removeSegmentsFrom(removeFrom, aside);
    if (!segments_.empty()) {
      for (bool isDone = false; !isDone;) {
        try {
          truncateLastSegment();
          isDone = true;
        } catch (const kj::Exception& reason) {
          if (!home_.mayRetry(reason)) throw;
        }
        if (!isDone) co_await home_.shard.after(kShortagePause);
      }
      Segment& last = *segments_.rbegin()->second.segment;
      std::vector<SegmentFacts> facts;
      for (const auto& [base, held] : segments_) facts.push_back(held.segment->facts());
      std::vector<FileRef> files = unsyncedFiles();
      producers_ = co_await home_.runRetrying(
          Pool::sync, [&system = home_.shard.files(), directory = context_.directory, files = std::move(files), facts,
                       end = end_, now = home_.wall.now(), path = last.path()] {
            for (const FileRef& file : files) file->sync();
            system.open(path, OpenMode::readWrite)->sync();  // its cut, also where nothing had been appended
            return rebuildProducers(system, directory, facts, end, now);
          });
      for (const Taken& taken : taken_) {
        if (auto at = segments_.find(taken.base); at != segments_.end()) at->second.segment->synced(taken.size);
      }
    } else {
      producers_.clear();
    }
    producers_.onHighWatermark(highWatermark_);
    if (epochs_.truncateFromEnd(end_)) epochsDirty_ = true;
    syncedEnd_ = end_;
    durableEnd_ = std::min(durableEnd_, end_);
    changed_ = true;
    failed = co_await storeLoweredOffsets();
  } catch (...) {
    kj::Exception reason = caughtException();
    home_.diskFailed("truncating " + context_.directory, reason);
    failed = Failure(Error::kafkaStorageError, describe(reason));
  }
  finishCut(std::move(failed), *answer);
}

void Log::truncateLastSegment() {
  Segment& last = *segments_.rbegin()->second.segment;
  ensureIndexes(last);
  if (last.end() <= end_) return;
  auto position = last.positionOf(end_);
  if (!position) {
    throw kj::Exception(kj::Exception::Type::FAILED, __FILE__, __LINE__, kj::str(position.failure().message.c_str()));
  }
  last.truncate(*position, end_);
}

// After a truncation and before the next append: other records will get these offsets, and a stored high watermark
// above them would call them committed after a crash. A lack of space is waited out.
Co<std::optional<Failure>> Log::storeLoweredOffsets() {
  constexpr Duration kPause = 250ms;
  if (sent_.highWatermark <= highWatermark_ && sent_.compactedEverywhere <= compactedEverywhere_)
    co_return std::nullopt;
  cutTo_.reset();
  while (!unusable()) {
    if (co_await home_.storeOffsets(*this).then([] { return true; }, [](kj::Exception&&) { return false; })) {
      co_return std::nullopt;
    }
    co_await home_.shard.after(kPause);
  }
  co_return unusable();
}

// Before a cut: what is under way ends, and the stored durable mark goes down first, since a log shorter than its mark
// looks like loss. A full disk may refuse that; then nothing has changed.
Co<std::optional<Failure>> Log::lowerMark(Offset mark) {
  cutTo_ = mark;
  while (sideWorking_ || listing_ || syncing_ || replacing_) co_await home_.shard.after(1ms);
  if (auto failure = unusable()) co_return std::move(failure);
  cleanEpoch_ = ++home_.cleanEpochs;
  if (!listed_) co_return std::nullopt;
  try {
    // Nor may what will be written above the cut be taken for clean.
    if (cleanedTo_ > mark) co_await home_.storeCleaned(name_, std::min(cleanedTo_, mark));
    sent_.highWatermark = std::max(sent_.highWatermark, highWatermark_);
    co_await home_.storeOffsets(*this);
  } catch (...) {
    co_return Failure(Error::kafkaStorageError, describe(caughtException()));
  }
  cleanedTo_ = std::min(cleanedTo_, mark);
  uncleanable_.reset();
  co_return std::nullopt;
}

void Log::finishCut(std::optional<Failure> failed, kj::PromiseFulfiller<Result<void>>& answer) {
  exclusive_ = false;
  cutTo_.reset();
  home_.touch(*this);
  answer.fulfill(failed ? Result<void>(std::move(*failed)) : Result<void>());
  advanceDurable();
  startSideWork();
  pump();
  checkIdle();
}

// An empty log is nothing but its start. Were that forgotten, a replica that counts as in sync would come back at an
// earlier offset and, as leader, give offsets out twice. So it is listed even without a record, and lack of space is
// waited out: the wait ends with the log.
Co<std::optional<Failure>> Log::storeNewStart() {
  constexpr Duration kPauseMax = 250ms;
  storedStart_ = Offset(0);
  for (Duration pause = 1ms; !unusable(); pause = std::min(2 * pause, kPauseMax)) {
    try {
      if (listed_) {
        co_await home_.storeStart(name_, start_);
        storedStart_ = start_;
        co_return std::nullopt;
      }
      makeDirectory();
      if (hasUnsynced()) home_.syncs.request(*this);  // the first sync lists it
    } catch (...) {
      kj::Exception reason = caughtException();
      if (!isNoSpace(reason)) throw reason;
      if (!isShortage(reason)) {
        home_.shard.log().warning("disk-full", "{} waits for disk space to restart its log at offset {}", name_,
                                  start_);
      }
    }
    co_await home_.shard.after(pause);
  }
  co_return unusable();
}

Co<void> Log::restartNow(Offset offset, Removed removed, kj::Own<kj::PromiseFulfiller<Result<void>>> answer) {
  // Should we stop half-way, the log is one that lost its end, not one that claims to be whole.
  std::optional<Failure> failed = co_await lowerMark(Offset(0));
  if (failed) co_return finishCut(std::move(failed), *answer);
  std::string aside;
  if (removed == Removed::setAside) {
    Result<std::string> made = co_await prepareSetAside(start_, std::nullopt);
    if (!made) co_return finishCut(made.failure(), *answer);
    aside = *made;
  }
  dropWaiters(Offset(-1), truncated(name_, offset));
  compactedEverywhere_ = Offset(0);
  start_ = end_ = next_ = offset;
  announced_ = syncedEnd_ = durableEnd_ = highWatermark_ = offset;
  held_.reset();
  producers_.clear();
  epochs_.clear();
  epochsDirty_ = hasDirectory_;
  damaged_.clear();
  changed_ = true;
  try {
    co_await removeSegmentsFrom(Offset(0), aside);
    failed = co_await storeNewStart();
    if (!failed) failed = co_await storeLoweredOffsets();
  } catch (...) {
    kj::Exception reason = caughtException();
    // Old segments may be left, which the log no longer knows. Only a restart can sort that out.
    home_.diskFailed("emptying " + context_.directory, reason);
    failed = Failure(Error::kafkaStorageError, describe(reason));
  }
  finishCut(std::move(failed), *answer);
}

}  // namespace mq::storage
