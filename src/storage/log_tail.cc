#include "storage/log_tail.h"

#include "storage/shard_logs.h"

namespace mq::storage {
namespace {

constexpr Duration kTailWrittenWithin = 800ms;
constexpr uint32_t kBurstSeconds = 32;  // a log that gets the writes of so many seconds at once is busy at once
constexpr uint64_t kDeferredBytesMax = 64_KiB, kWritesInTailMin = 4;

}  // namespace

bool LogTail::countWrite() {
  const uint32_t busyFrom = log_.home->options.tailFromWritesPerSecond;
  if (const Instant now = log_.home->shard.now(); now - countedSince_ >= 1s)
    wasBusy_ = std::exchange(writes_, 0) / busyFrom >= (now - std::exchange(countedSince_, now)) / 1s;
  return ++writes_ >= kBurstSeconds * busyFrom || wasBusy_;
}

void LogTail::prepare(Segment& active, bool awaitsDurability, uint64_t bytes) {
  ShardLogs& home = *log_.home;
  const bool defers = home.tails && countWrite() && awaitsDurability && bytes <= kDeferredBytesMax &&
                      log_.settings().durability == config::Durability::fsync && home.shortage == DiskShortage::none;
  if (defers && active.tail() && active.tail()->hasRoom(bytes)) {
    // evalLast() runs the latest first, so a full tail is written while the disk has the journal's frame. It
    // stays for the readers of this batch.
    if (!active.tail()->hasRoom(2 * bytes)) log_.tasks.add(kj::evalLast([this] { write(false); }));
    return;
  }
  active.endTail();
  const uint64_t capacity = std::max(kWritesInTailMin * bytes, TailFile::kBytesMin);
  if (!defers || home.tails->usedBytes + capacity > home.tails->bytesMax) return;
  if (!active.beginTail(capacity, home.tails) || std::exchange(endsSoon_, true)) return;
  log_.tasks.add(home.shard.after(kTailWrittenWithin).then([this] {
    endsSoon_ = false;
    end();
  }));
}

void LogTail::write(bool ends) {
  if (log_.segments.empty() || log_.home->offline || log_.isRemoved()) return;
  try {
    Segment& active = *log_.segments.active().segment;
    if (ends) active.endTail();
    if (active.tail()) active.tail()->writeOut();
  } catch (const kj::Exception& reason) {
    log_.home->diskFailed("writing a segment of " + log_.directory, reason);
  }
}

}  // namespace mq::storage
