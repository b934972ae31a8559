// LogDirectory: free space, its floor, and the reserve file.
#include <algorithm>

#include "storage/directory_files.h"
#include "storage/log_directory_state.h"
#include "storage/shard_logs.h"

namespace mq::storage {

uint64_t LogDirectory::State::floorBytes(const DiskSpace& now) const {
  return std::min(tuning.freeBytesMin, now.total / 100 * tuning.freePercentMin);
}

uint64_t LogDirectory::State::reserveBytes(const DiskSpace& now) const {
  return std::min(options.reserveBytes, now.total / 100);
}

void LogDirectory::State::judgeSpace() {
  const uint64_t floor = floorBytes(space);
  copyRoom.measured(space.available - std::min(space.available, floor));
  appendShare.store(space.available / 4 / std::max<size_t>(members.size(), 1), std::memory_order_relaxed);
  judgements.fetch_add(1, std::memory_order_release);
  const bool wasBelow = shortage != DiskShortage::none;
  // Back a little above the floor, so that the state does not flicker around it.
  const bool isBelow = space.available < (wasBelow ? floor + floor / 8 : floor);
  if (isBelow && !wasBelow) {
    severeBelow = space.available / 2;
    shard.log().error("disk-full",
                      "{} has {} bytes free, below the minimum of {}: writes are refused. Reads, deletes, consumer "
                      "groups and the ends of transactions still work",
                      options.path, space.available, floor);
  } else if (wasBelow && !isBelow) {
    shard.log().info("disk-space", "{} has {} bytes free again: writes resume", options.path, space.available);
  }
  DiskShortage now = DiskShortage::none;
  if (isBelow) now = space.available < severeBelow ? DiskShortage::severe : DiskShortage::belowFloor;
  if (isBelow && space.available < std::min<uint64_t>(floor / 32, 16_MiB)) now = DiskShortage::exhausted;
  if (std::exchange(shortage, now) == now) return;
  if (now == DiskShortage::exhausted) {
    shard.log().error("disk-full", "{} has only {} bytes free: its group and transaction coordinators cannot write",
                      options.path, space.available);
  }
  for (ShardLogs* member : members) {
    if (member != nullptr) shard.post(member->shard.index(), [member, now] { member->setShortage(now); });
  }
}

Co<void> LogDirectory::State::measureSpace() {
  space = co_await shard.run(Pool::read, [&files = shard.files(), path = options.path] { return files.space(path); });
}

// Hidden records go only with the controller's consent. So the verdict waits for them, unless that has just failed.
Co<void> LogDirectory::State::makeRoom(uint64_t wanted) {
  constexpr Duration kAwaitedAgainAfter = 10s;
  const uint64_t needed = (floorBytes(space) > 0 ? floorBytes(space) : space.total / 100) + 2 * wanted;
  if (!evict || space.available >= needed || shortage != DiskShortage::none || shard.now() < awaitsEvictionFrom)
    co_return;
  const Instant deadline = shard.now() + kEvictionAwaitedFor;
  const bool isEvicting = co_await evict(needed - space.available);
  if (!isEvicting) co_return;
  co_await measureSpace();
  while (space.available < needed && shard.now() < deadline) {
    co_await shard.after(kIntervalMin);
    co_await measureSpace();
  }
  if (space.available < needed) awaitsEvictionFrom = shard.now() + kAwaitedAgainAfter;
}

Co<void> LogDirectory::State::checkSpace(uint64_t wanted) {
  co_await measureSpace();
  // Before the survey, the folder of a restored topic may still wait for its log to open.
  if (surveyed && isNearlyFull() && co_await evictAllKept()) co_await measureSpace();
  co_await makeRoom(wanted);
  tellJournalSpace();
  judgeSpace();
}

Co<void> LogDirectory::State::watchSpace() {
  bool failing = false;
  while (!offline) {
    try {
      co_await checkSpace(0);
      failing = false;
      uint64_t floor = floorBytes(space);
      if (shortage != DiskShortage::none && tuning.trim)
        co_await trim(floor + floor / 8 - std::min(space.available, floor));
      uint64_t reserve = reserveBytes(space);
      if (!reserved && reserve > 0 && space.available > floor + 2 * reserve) co_await makeReserve(reserve);
    } catch (...) {
      if (!std::exchange(failing, true)) {
        shard.log().warning("disk-space", "cannot check the free space of {}: {}", options.path,
                            describe(caughtException()));
      }
    }
    co_await shard.after(options.spaceCheckInterval);
  }
}

// Each shard its share, and then the disk is looked at again: a little too much would be data lost for nothing.
Co<void> LogDirectory::State::trim(uint64_t bytes) {
  std::vector<kj::Promise<void>> trimming;
  for (ShardLogs* member : members) {
    if (member == nullptr) continue;
    uint64_t share = bytes / members.size() + 1;
    trimming.push_back(shard.call(member->shard.index(), [member, share] { return member->trim(share); }));
  }
  for (auto& promise : trimming) co_await promise;
}

// Random bytes, so that the file takes its space on a file system that compresses or deduplicates.
Co<void> LogDirectory::State::makeReserve(uint64_t bytes) {
  const uint64_t seed = shard.random().next();
  co_await shard.run(Pool::background, [&files = shard.files(), path = path(kReserveFile), bytes, seed] {
    FileRef file = files.open(path, OpenMode::create);
    Prng random(seed);
    std::vector<uint64_t> words(256_KiB / sizeof(uint64_t));
    for (uint64_t at = 0; at < bytes; at += 256_KiB) {
      for (uint64_t& word : words) word = random.next();
      file->write(at, Bytes(reinterpret_cast<const uint8_t*>(words.data()), std::min<uint64_t>(bytes - at, 256_KiB)));
    }
  });
  reserved = true;
}

// Returns whether the write that failed with `reason` is worth another attempt. Another program may take whatever the
// write leaves over, so the first attempt gets little, and each further one twice as much.
bool LogDirectory::State::shortenReserve(const kj::Exception& reason, std::string_view toWrite, int attempt) {
  if (!isNoSpace(reason) || isShortage(reason)) return false;
  const uint64_t step = uint64_t{8_KiB} << std::min(attempt, 30);
  try {
    FileSystem& files = shard.files();
    if (!files.exists(path(kReserveFile))) return false;
    if (std::exchange(reserved, false))
      shard.log().warning("disk-full", "{} is full: shortening the reserve file to write {}", options.path, toWrite);
    shortenReserveFile(files, path(kReserveFile), step);
  } catch (const kj::Exception& second) {
    if (!isNoSpace(second)) fail("shortening " + path(kReserveFile), second);
    return false;
  }
  return true;
}

}  // namespace mq::storage
