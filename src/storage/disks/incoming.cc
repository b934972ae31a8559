// Disks: replicas that are copied from other nodes. What each one will still write counts against its disk. A copy
// that would take its disk below the floor pauses, and moves to another disk if one has room.
#include <algorithm>

#include "storage/disks/shard_disks.h"
#include "storage/disks/state.h"

namespace mq::storage {
namespace {

constexpr Duration kIncomingReviewedEvery = 1s;
constexpr Duration kRefillReservedFor = 10s;  // until the old copy is given up
constexpr Duration kRefillAskedAgainWithin = 3s;
constexpr Duration kFailedMoveRetriedAfter = 60s;
constexpr size_t kRefillsAskedAtOnce = 64;

}  // namespace

CopyState Disks::State::copyStateOf(const TopicIdPartition& id) const {
  if (!incoming.contains(id)) return CopyState::none;
  return incoming.at(id).isPaused ? CopyState::paused : CopyState::running;
}

// For a copy of unknown size.
uint64_t Disks::State::meanReplicaBytes() const {
  uint64_t usedBytes = 0;
  size_t count = 0;
  for (const auto& disk : disks) {
    // What other programs have stored there says nothing about replicas.
    if (!disk->isOnline() || !disk->isConfigured || !disk->mount.isRoot) continue;
    const DiskSpace& space = disk->directory->space;
    usedBytes += space.total - std::min(space.available, space.total);
    count += table.countOn(disk->id);
  }
  return count == 0 ? 0 : usedBytes / count;
}

void Disks::State::admit(const TopicIdPartition& id, Incoming copy) {
  DiskParts& disk = *disks[copy.disk];
  const uint64_t needed = std::max(copy.left(), copy.refusedBytes);
  copy.isPaused = needed > 0 && offerOf(disk, id).room < static_cast<double>(needed);
  if (!copy.isPaused) {
    disk.incomingBytes += copy.left();
    copy.refusedBytes = 0;
  }
  incoming.insert_or_assign(id, std::move(copy));
  arrivals.notify();
}

void Disks::State::uncount(const TopicIdPartition& id) {
  const auto at = incoming.find(id);
  if (at != incoming.end() && !std::exchange(at->second.isPaused, true))
    disks[at->second.disk]->incomingBytes -= at->second.left();
}

Co<ReservedRefills> Disks::State::reserveRefills(std::vector<WantedRefill> wanted, size_t countMax) {
  ReservedRefills reserved;
  std::erase_if(refusedRefills, [this](const auto& entry) { return entry.second <= shard.now(); });
  for (size_t first = 0; first < wanted.size() && reserved.ids.size() < countMax; first += kRefillsAskedAtOnce) {
    const auto some = std::span(wanted).subspan(first, std::min(kRefillsAskedAtOnce, wanted.size() - first));
    std::vector<TopicIdPartition> ids;
    for (const WantedRefill& refill : some) ids.push_back(refill.id);
    LeaderSizes sizes;
    if (askLeaders) sizes = co_await askLeaders(std::move(ids));
    for (const WantedRefill& refill : some) {
      const auto told = sizes.find(refill.id);
      if (reserved.ids.size() == countMax || (told != sizes.end() && !told->second)) continue;
      const uint64_t bytes = told != sizes.end() ? *told->second : refill.bytes > 0 ? refill.bytes : meanReplicaBytes();
      if (reserveRefill(refill.id, bytes))
        reserved.ids.push_back(refill.id);
      else
        reserved.lacksRoom = true;
    }
  }
  co_return reserved;
}

bool Disks::State::reserveRefill(const TopicIdPartition& id, uint64_t bytes) {
  const DiskParts* present = find(table.replica(id).disk);
  if (present == nullptr || present->isOnline() || !openLogs.contains(id)) return true;  // it has begun
  uncount(id);
  incoming.erase(id);
  const DiskParts* best = choose(id, openLogs.at(id).name, bytes);
  if (best == nullptr) return false;
  const DiskOffer offer = offerOf(*best, id);
  // Until then, a new disk is expected at its path.
  const bool isReplaced = present->state == DiskState::forgotten && !present->isConfigured;
  const auto size = static_cast<double>(bytes);
  if (!offer.takes(size) || (offer.shareWith(size) >= kCrowdedShare && !isReplaced)) {
    if (!offer.isCordoned && !offer.isSlow) refusedRefills[id] = shard.now() + kRefillAskedAgainWithin;
    return false;
  }
  refusedRefills.erase(id);
  admit(id, {.disk = best->index, .bytes = bytes, .since = shard.now()});
  return true;
}

// A replica that has fallen behind is a copy too, as is one that was in progress when the last run ended.
void Disks::State::noteCopy(const TopicIdPartition& id, uint64_t refusedBytes) {
  if (const DiskParts* disk = diskOf(id); disk != nullptr && askLeaders && !incoming.contains(id))
    admit(id, {.disk = disk->index});
  if (const auto at = incoming.find(id); at != incoming.end()) at->second.refusedBytes = refusedBytes;
}

Co<void> Disks::State::watchIncoming() {
  while (!isClosing) {
    if (incoming.empty()) {
      co_await arrivals.wait();
      continue;
    }
    co_await reviewIncoming();
    co_await shard.after(kIncomingReviewedEvery);
  }
}

// The sizes are read before the free space. So what is copied in between counts twice, and never not at all.
Co<void> Disks::State::reviewIncoming() {
  const Instant began = shard.now();
  std::vector<TopicIdPartition> ids;
  ids.reserve(incoming.size());
  for (const auto& [id, copy] : incoming) ids.push_back(id);
  const LeaderSizes sizes = co_await askLeaders(ids);
  struct Found {
    uint32_t shard = 0;
    ReplicaOnDisk replica;
  };
  std::map<TopicIdPartition, Found> found;
  for (uint32_t i = 0; i < members.size(); ++i) {
    if (members[i] == nullptr) continue;
    std::vector<ReplicaOnDisk> open = co_await shard.call(i, [member = members[i]] { return member->replicas(); });
    for (ReplicaOnDisk& replica : open)
      if (const TopicIdPartition id = replica.id; incoming.contains(id)) found[id] = {i, std::move(replica)};
  }
  std::vector<kj::Promise<void>> measuring;
  for (const auto& disk : disks)
    if (disk->isOnline() && disk->isAttached) measuring.push_back(measureSpace(*disk));
  for (auto& promise : measuring) co_await promise;

  for (const auto& disk : disks) disk->incomingBytes = 0;
  std::vector<std::map<TopicIdPartition, CopyState>> states(members.size());
  std::vector<std::pair<TopicIdPartition, Incoming>> copies(incoming.begin(), incoming.end());
  std::ranges::partition(copies, [](const auto& entry) { return !entry.second.isPaused; });  // they keep their room
  incoming.clear();
  for (auto& [id, copy] : copies) {
    const DiskParts* present = diskOf(id);
    const bool isAway = present != nullptr && !present->isOnline();
    const bool isHere = present != nullptr && !isAway && found.contains(id);
    const bool isReviewed = std::ranges::binary_search(ids, id) && copy.since < began && !placing.contains(id);
    if (isHere) {
      copy.disk = present->index;
      copy.name = found[id].replica.name;
    }
    if (isReviewed && sizes.contains(id)) {
      copy.bytes = sizes.at(id).value_or(copy.bytes);
      copy.heldBytes = isHere ? found[id].replica.bytes : 0;
    }
    const bool isOver = isReviewed && (!sizes.contains(id) || (isAway && began - copy.since > kRefillReservedFor));
    if (!isOver) admit(id, copy);
    if (!isHere) continue;
    states[found[id].shard].emplace(id, copyStateOf(id));
    if (copyStateOf(id) == CopyState::paused && !copy.isPaused)
      shard.log().warning("disk-full", "{} stops copying {}: it has no room for {} more bytes", present->path(),
                          found[id].replica.name, std::max(copy.left(), copy.refusedBytes));
  }
  for (uint32_t i = 0; i < members.size(); ++i) {
    if (members[i] == nullptr || states[i].empty()) continue;
    for (const auto& [id, state] : states[i])
      if (state == CopyState::paused && openLogs.contains(id) && !placing.contains(id)) relocate(id, incoming.at(id));
    shard.post(i, [member = members[i], own = std::move(states[i])] { member->setCopyStates(own); });
  }
}

void Disks::State::relocate(const TopicIdPartition& id, Incoming& copy) {
  DiskParts* target = find(table.replica(id).target);
  if (target == nullptr) {
    const bool hasJustFailed =
        failedMoves.contains(id) && copy.relocatedAt && shard.now() - *copy.relocatedAt < kFailedMoveRetriedAfter;
    if (hasJustFailed || runningMoves.contains(id)) return;
    const uint64_t bytes = std::max(copy.bytes, copy.heldBytes + copy.refusedBytes);
    target = choose(id, openLogs.at(id).name, bytes);
    if (target == nullptr || target->index == copy.disk || !offerOf(*target, id).takes(static_cast<double>(bytes)))
      return;
    copy.relocatedAt = shard.now();
    tasks.add(requestMove(id, target->path()).ignoreResult());  // the next review repeats a refused one
  }
  target->incomingBytes += copy.left();
}

}  // namespace mq::storage
