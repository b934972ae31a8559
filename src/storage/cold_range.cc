#include "storage/cold_range.h"

#include <algorithm>
#include <map>

#include "runtime/shard.h"

namespace mq::storage {
namespace {
constexpr uint64_t kPieceBytes = 256_KiB;
constexpr uint64_t kProbeBytes = 120_KiB;    // the smallest write that bypasses the page cache
constexpr uint64_t kReadAheadBytes = 4_MiB;  // for a reader of large ranges, which is likely to go on
constexpr Duration kLoadWaitMax = 10s;       // the jobs of a hung disk never end, but the next read finds it offline
}  // namespace

kj::Promise<bool> load(Shard& shard, std::vector<ColdRange> ranges) {
  std::map<DiskIndex, std::vector<ColdRange>> byDisk;
  for (ColdRange& range : ranges) byDisk[range.file->disk()].push_back(std::move(range));
  auto loads = kj::heapArrayBuilder<kj::Promise<void>>(byDisk.size());
  for (auto& [disk, ofDisk] : byDisk) {
    auto read = [ranges = std::move(ofDisk)] {
      Buffer piece;
      for (const ColdRange& range : ranges) {
        for (uint64_t done = 0; done < range.length; done += kPieceBytes) {
          piece.resize(std::min(kPieceBytes, range.length - done));
          range.file->read(range.position + done, piece);
        }
        if (range.length >= kPieceBytes) range.file->readAhead(range.position + range.length, kReadAheadBytes);
      }
    };
    kj::Promise<void> reading = shard.run(Pool::read, std::move(read), disk);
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
  if (!isMissing(offset, got, into.size())) return got;
  const uint64_t first = offset - std::min(offset, behind_);
  throw ColdRange{file_, first, std::min(offset + into.size() + ahead_, size_) - first};
}

void CachedFile::probe(uint64_t position, uint64_t length) const {
  uint8_t byte[1];
  for (uint64_t left = length; left > 0; left -= std::min(left, kProbeBytes)) {
    const uint64_t at = position + left - 1;
    if (isMissing(at, file_->readCached(at, byte), 1)) throw ColdRange{file_, position, length};
  }
}

}  // namespace mq::storage
