#include "storage/cold_range.h"

#include <algorithm>
#include <deque>
#include <map>

#include "runtime/disk_scheduler.h"

namespace mq::storage {
namespace {
constexpr uint64_t kPieceBytes = 256_KiB;
constexpr uint64_t kProbeBytes = 120_KiB;  // no power of two, or the probes would find only the headers of full batches
constexpr uint64_t kSkippedBytesMax = 64_MiB;  // a reader with a wrong index walks through the whole file
constexpr uint64_t kReadAheadBytes = 4_MiB;    // on a fast disk, for a reader of large ranges
constexpr Duration kLoadWaitMax = 10s;         // the jobs of a hung disk never end, but the next read finds it offline

Co<void> loadFromDisk(Shard& shard, DiskIndex disk, std::deque<ColdRange> ranges) {
  DiskScheduler& scheduler = shard.scheduler(disk);
  uint64_t left = 0;
  for (const ColdRange& range : ranges) left += range.length;
  while (left > 0) {
    DiskTurnRef turn = co_await scheduler.turn(shard, DiskWork::coldRead, left);
    left -= turn->bytes();
    std::vector<ColdRange> parts;
    for (uint64_t room = turn->bytes(); room > 0; room -= parts.back().length) {
      ColdRange& range = ranges.front();
      const uint64_t length = std::min(room, range.length);
      parts.push_back({range.file, std::exchange(range.position, range.position + length), length});
      if ((range.length -= length) == 0) ranges.pop_front();
    }
    auto read = [parts = std::move(parts), readsAhead = scheduler.stepBytes() >= kReadAheadBytes / 2] {
      for (const ColdRange& part : parts) part.file->readAhead(part.position, part.length);
      Buffer piece;
      for (const ColdRange& part : parts) {
        for (uint64_t done = 0; done < part.length; done += kPieceBytes) {
          piece.resize(std::min(kPieceBytes, part.length - done));
          part.file->read(part.position + done, piece);
        }
        if (readsAhead && part.length >= kPieceBytes)
          part.file->readAhead(part.position + part.length, kReadAheadBytes);
      }
    };
    co_await runStep(shard, Pool::read, std::move(turn), std::move(read), disk);
  }
}

}  // namespace

kj::Promise<bool> load(Shard& shard, std::vector<ColdRange> ranges) {
  std::map<DiskIndex, std::deque<ColdRange>> byDisk;
  for (ColdRange& range : ranges) byDisk[range.file->disk()].push_back(std::move(range));
  auto loads = kj::heapArrayBuilder<kj::Promise<void>>(byDisk.size());
  for (auto& [disk, ofDisk] : byDisk) {
    kj::Promise<void> reading = loadFromDisk(shard, disk, std::move(ofDisk));
    loads.add(disk == kHomeDisk ? kj::mv(reading) : reading.exclusiveJoin(shard.after(kLoadWaitMax)));
  }
  return kj::joinPromises(loads.finish()).then([] { return true; }, [](kj::Exception&&) { return false; });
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
    throw ColdRange{file_, first, std::min(offset + into.size() + ahead_, size_) - first};
  }
  readFrom_ = std::min(readFrom_, offset);
  return got;
}

void CachedFile::probe(uint64_t position, uint64_t length) const {
  uint8_t byte[1];
  for (uint64_t left = length; left > 0; left -= std::min(left, kProbeBytes)) {
    const uint64_t at = position + left - 1;
    if (at / kDirectAlignment == position / kDirectAlignment) return;
    if (isMissing(at, file_->readCached(at, byte), 1)) throw ColdRange{file_, position, length};
  }
}

}  // namespace mq::storage
