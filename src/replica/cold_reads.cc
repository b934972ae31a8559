#include "replica/cold_reads.h"

#include <algorithm>

namespace mq::replica {
namespace {

constexpr int kConcurrentLoadsMax = 8;
constexpr Duration kLoadsRemembered = 1s;  // a consumer that waits for a load reads again at once
constexpr Duration kLoadStalledAfter = 5s;

}  // namespace

storage::Disk ColdReads::diskFor(Offset from, storage::Disk wanted) {
  reads_.remove_if(
      [&](const Read& read) { return !read.isLoading && shard_.now() - read.loadedAt > kLoadsRemembered; });
  const auto read = std::ranges::find(reads_, from, &Read::from);
  return read != reads_.end() && read->loads >= storage::kLoadsMax ? storage::Disk::await : wanted;
}

ColdReads::Read& ColdReads::readAt(Offset from) {
  const auto known = std::ranges::find(reads_, from, &Read::from);
  return known != reads_.end() ? *known : reads_.emplace_back(Read{.from = from, .loadedAt = shard_.now()});
}

std::optional<uint64_t> ColdReads::loading(Offset from, bool mayLoad) const {
  const auto read = std::ranges::find(reads_, from, &Read::from);
  if (read == reads_.end() || (!read->isLoading && (mayLoad || !read->isCold))) return std::nullopt;
  return read->isLoading ? read->bytes : 0;
}

void ColdReads::noteCold(Offset from) { readAt(from).isCold = true; }

uint64_t ColdReads::start(Offset from, storage::ColdRange range, uint64_t bytesMax) {
  if (std::ranges::count_if(reads_, &Read::isLoading) >= kConcurrentLoadsMax) return 0;
  Read& read = readAt(from);
  if (std::exchange(read.isLoading, true)) return read.bytes;
  read.bytes = range.length;
  auto done = [this, &read, began = shard_.now()](bool isLoaded) {
    read.isLoading = read.isCold = false;
    read.loadedAt = shard_.now();
    // After a stalled load the disk may hang, and Disk::await would hang the shard with it.
    if (!isLoaded || read.loadedAt - began < kLoadStalledAfter) read.loads += isLoaded ? 1 : storage::kLoadsMax;
    onLoaded_();
  };
  read.load = storage::loadAndReadAhead(shard_, std::move(range), bytesMax).then(kj::mv(done)).eagerlyEvaluate(nullptr);
  return read.bytes;
}

void ColdReads::finish(Offset from) {
  reads_.remove_if([&](const Read& read) { return read.from == from && !read.isLoading; });
}

}  // namespace mq::replica
