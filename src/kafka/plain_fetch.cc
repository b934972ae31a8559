#include "kafka/plain_fetch.h"

#include <algorithm>

#include "admin/fetch_slice.h"
#include "kafka/fetch_reader.h"
#include "kafka/plain_batches.h"
#include "kafka/server.h"

namespace mq::kafka {
namespace {

constexpr size_t kDecompressHereMax = 64 << 10;  // more goes off the loop
constexpr size_t kHeaderReadsHereMax = 64;
constexpr uint64_t kLz4RatioMax = 255;

// The decompressions for one response. A few run at once, as long as the response has room for all that they may give.
class Decompressions {
 public:
  // The response holds the decompressed bytes in memory. Each partition gets at least one batch while there is room,
  // and keepWhatFits() removes those that do not fit.
  Decompressions(Server& server, uint64_t bytesMax)
      : server_(server), memory_(server.pool().lendToResponse(bytesMax)), left_(memory_.amount()) {}

  bool isEmpty() const { return running_.empty(); }
  bool mayStart(const FetchEntry& entry) const {
    uint64_t bytes = entry.bytesMax();
    for (const Running& each : running_) bytes += each.entry->bytesMax();
    return isEmpty() || (running_.size() < kDecompressionsMax && bytes < left_);
  }

  void start(FetchEntry& entry, StoredRange stored, bool runsHere) {
    if (left_ == 0) return entry.leaveOut();
    const uint64_t bytesMax = std::min(left_, entry.bytesMax());
    auto work = [batches = server_.options().plainBatches, stored = std::move(stored), bytesMax] {
      return batches->read(stored, bytesMax);
    };
    if (runsHere) return keep(entry, work(), bytesMax);
    running_.push_back({&entry, bytesMax, server_.shard().run(Pool::compute, std::move(work))});
  }

  Co<void> finishOldest() {
    Running oldest = std::move(running_.front());
    running_.erase(running_.begin());
    PlainRange plain = co_await oldest.result;
    keep(*oldest.entry, std::move(plain), oldest.bytesMax);
  }

 private:
  static constexpr size_t kDecompressionsMax = 4;

  struct Running {
    FetchEntry* entry;
    uint64_t bytesMax;
    kj::Promise<PlainRange> result;
  };

  void keep(FetchEntry& entry, PlainRange plain, uint64_t bytesMax) {
    if (plain.damaged) admin::reportDamage(server_, entry.id(), *plain.damaged);
    if (plain.changed == 0 && (plain.bytes == 0 || plain.bytes == entry.found.length)) return;
    if (left_ == 0 || bytesMax > left_) return entry.leaveOut();  // a large batch of another partition took its room
    left_ -= std::min<uint64_t>(left_, plain.bytes);
    server_.metrics().fetchDecompressed.add(plain.changed);
    server_.metrics().fetchDecompressedSize.add(plain.bytes);
    // A client waits for the marker of each aborted transaction that it is told of.
    std::erase_if(entry.found.aborted, [&](const auto& aborted) { return aborted.first >= plain.end; });
    entry.plain = std::make_shared<PlainRange>(std::move(plain));
  }

  Server& server_;
  const Loan memory_;
  uint64_t left_;
  std::vector<Running> running_;
};

}  // namespace

Co<void> measureGrowth(Server& server, FetchList& list, Lz4Support lz4) {
  for (FetchEntry* entry : list.active()) {
    const replica::Fetched& found = entry->found;
    auto& [position, length, growth] = entry->measured;
    if (found.length == 0 || whatToDecompress(lz4, found.compression) == Decompress::nothing) continue;
    if (position != found.position || length > found.length) entry->measured = {.position = found.position};
    if (length == found.length) continue;
    const StoredRange unseen{entry->id(), found.file, position + length, found.length - length};
    length = found.length;
    if (unseen.length <= kDecompressHereMax) {
      growth += growthOf(unseen);
    } else {
      growth += co_await server.shard().run(Pool::compute, [unseen] { return growthOf(unseen); });
    }
  }
}

uint64_t storedBytesToAwait(FetchList& list, Lz4Support lz4, uint64_t bytesMissing) {
  if (lz4 == Lz4Support::yes) return bytesMissing;
  const auto grows = [lz4](const FetchEntry* entry) {
    return whatToDecompress(lz4, entry->found.compression) != Decompress::nothing;
  };
  // A session's idle partitions are not active, so the first bytes must show what kind they are.
  const bool mayGrow = lz4 == Lz4Support::no || list.active().empty() || std::ranges::any_of(list.active(), grows);
  return mayGrow ? bytesMissing / kLz4RatioMax + 1 : bytesMissing;
}

bool mayNeedDecompression(FetchList& list, Lz4Support lz4) {
  return lz4 != Lz4Support::yes && std::ranges::any_of(list.active(), [lz4](const FetchEntry* entry) {
           return entry->found.length > 0 && whatToDecompress(lz4, entry->found.compression) != Decompress::nothing;
         });
}

Co<void> decompressRecords(Server& server, FetchList& list, Lz4Support lz4, uint64_t bytesMax) {
  std::optional<Decompressions> decompressions;
  size_t readsLeft = kHeaderReadsHereMax;  // in this turn of the loop, over all partitions
  for (FetchEntry* entry : list.active()) {
    const replica::Fetched& found = entry->found;
    if (found.length == 0) continue;
    StoredRange stored{entry->id(), found.file, found.position, found.length, whatToDecompress(lz4, found.compression)};
    if (stored.what == Decompress::nothing || isSendableAsStored(stored, readsLeft)) continue;
    if (!decompressions) decompressions.emplace(server, bytesMax);
    const bool runsHere = readsLeft > 0 && found.length <= kDecompressHereMax;
    if (runsHere) readsLeft -= std::min<size_t>(readsLeft, found.length / 4_KiB);
    // Partitions get their room in the order of service.
    while (runsHere ? !decompressions->isEmpty() : !decompressions->mayStart(*entry)) {
      co_await decompressions->finishOldest();
      readsLeft = kHeaderReadsHereMax;
    }
    decompressions->start(*entry, std::move(stored), runsHere);
  }
  while (decompressions && !decompressions->isEmpty()) co_await decompressions->finishOldest();
  keepWhatFits(list, bytesMax);
}

}  // namespace mq::kafka
