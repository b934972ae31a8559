#include "storage/cold_range.h"

#include <algorithm>

#include <kj/vector.h>

#include "runtime/disk_scheduler.h"

namespace mq::storage {
namespace {
constexpr uint64_t kPieceBytes = 256_KiB;
constexpr uint64_t kProbeBytes = 120_KiB;  // no power of two, or the probes would find only the headers of full batches
constexpr uint64_t kSkippedBytesMax = 64_MiB;  // a reader with a wrong index walks through the whole file
constexpr uint64_t kSmallLoadBytes = 256_KiB;
constexpr uint64_t kPassingLoadsMax = 64;
constexpr Duration kStepWaitMax = 10s;  // the jobs of a hung disk never end, but the next read finds it offline

// Reads the turn's bytes from `position` on. The bytes behind the range are not copied.
kj::Promise<void> loadStep(Shard& shard, DiskTurnRef turn, const ColdRange& range, uint64_t position) {
  const DiskIndex disk = range.file->disk();
  auto read = [range, position, end = position + turn->bytes()] {
    const uint64_t wantedEnd = std::clamp(range.position + range.length, position, end);
    range.file->readAhead(position, end - position);
    loadNow({range.file, position, wantedEnd - position});
    if (wantedEnd < end) loadNow({range.file, end - 1, 1});
  };
  kj::Promise<void> step = runStep(shard, Pool::read, std::move(turn), std::move(read), disk);
  return disk == kHomeDisk ? kj::mv(step) : step.exclusiveJoin(shard.after(kStepWaitMax));
}

// An append waits for the last page of a file. Only so many small loads pass a large one, which would starve otherwise.
uint64_t rankOf(const ColdRange& range, uint64_t ofLargeLoad) {
  if (range.following == 0 && range.length <= kDirectAlignment) return 0;
  return ofLargeLoad - (range.length <= kSmallLoadBytes ? kPassingLoadsMax : 0);
}

// Each step asks for its turn while the one before it runs, so no later load comes between them.
Co<void> loadInSteps(Shard& shard, ColdRange range, uint64_t bytes,
                     kj::Own<kj::PromiseFulfiller<kj::Promise<void>>> started) {
  DiskScheduler& scheduler = shard.scheduler(range.file->disk());
  const uint64_t rank = scheduler.nextRank() + kPassingLoadsMax;
  kj::Vector<kj::Promise<void>> steps;
  for (uint64_t done = 0; done < bytes;) {
    const bool isWanted = done < range.length;
    DiskTurnRef turn =
        co_await scheduler.turn(shard, DiskWork::coldRead, bytes - done, isWanted ? rankOf(range, rank) : rank);
    if (isWanted && !started->isWaiting()) co_return;
    const uint64_t position = range.position + std::exchange(done, done + turn->bytes());
    // Who reads the other bytes meets their error itself.
    kj::Promise<void> step = loadStep(shard, std::move(turn), range, position);
    if (isWanted) steps.add(kj::mv(step));
    if (isWanted && done >= range.length) started->fulfill(kj::joinPromises(steps.releaseAsArray()));
  }
}

kj::Promise<void> startLoad(Shard& shard, ColdRange range, uint64_t bytesMax) {
  if (range.length == 0) return kj::READY_NOW;
  DiskScheduler& scheduler = shard.scheduler(range.file->disk());
  const uint64_t share = std::min(bytesMax, kReadAheadBytesMax / (scheduler.waiting(DiskWork::coldRead) + 1));
  const uint64_t ahead = std::min({range.following, 4 * scheduler.stepBytes(), kReadAheadFactorMax * range.length});
  const uint64_t bytes = std::clamp(share, range.length, range.length + ahead);
  auto paf = kj::newPromiseAndFulfiller<kj::Promise<void>>();
  shard.spawn(loadInSteps(DiskScheduler::lasting(shard), std::move(range), bytes, kj::mv(paf.fulfiller)));
  return kj::mv(paf.promise);
}

kj::Promise<bool> succeeds(kj::Promise<void> loading) {
  return loading.then([] { return true; }, [](kj::Exception&&) { return false; });
}

}  // namespace

void loadNow(const ColdRange& range) {
  Buffer piece;
  for (uint64_t done = 0; done < range.length; done += kPieceBytes) {
    piece.resize(std::min(kPieceBytes, range.length - done));
    range.file->read(range.position + done, piece);
  }
}

kj::Promise<bool> load(Shard& shard, std::vector<ColdRange> ranges) {
  auto loads = kj::heapArrayBuilder<kj::Promise<void>>(ranges.size());
  for (ColdRange& range : ranges) loads.add(startLoad(shard, std::move(range), 0));
  return succeeds(kj::joinPromises(loads.finish()));
}

kj::Promise<bool> loadAndReadAhead(Shard& shard, ColdRange range, uint64_t bytesMax) {
  return succeeds(startLoad(shard, std::move(range), bytesMax));
}

// A file that somebody has cut is short, not cold.
bool CachedFile::isMissing(uint64_t offset, size_t got, size_t wanted) const {
  return got < wanted && offset + got < file_->size();
}

size_t CachedFile::read(uint64_t offset, MutableBytes into) const {
  if (offset >= size_) return 0;
  into = into.first(std::min<uint64_t>(into.size(), size_ - offset));
  const size_t got = file_->readCached(offset, into);
  if (isMissing(offset, got, into.size())) {
    const uint64_t skipped = std::min(offset - std::min(offset, readFrom_), kSkippedBytesMax);
    const uint64_t first = offset - std::min(offset, std::max(behind_, skipped));
    const uint64_t asked = offset + into.size();
    const uint64_t end = std::min(asked <= first + ahead_ ? first + ahead_ : asked + ahead_, size_);
    throw ColdRange{file_, first, end - first, size_ - end};
  }
  readFrom_ = std::min(readFrom_, offset);
  return got;
}

void CachedFile::probe(uint64_t position, uint64_t length) const {
  uint8_t byte[1];
  for (uint64_t left = length; left > 0; left -= std::min(left, kProbeBytes)) {
    const uint64_t at = position + left - 1;
    if (at / kDirectAlignment == position / kDirectAlignment) return;
    if (isMissing(at, file_->readCached(at, byte), 1))
      throw ColdRange{file_, position, length, size_ - position - length};
  }
}

}  // namespace mq::storage
