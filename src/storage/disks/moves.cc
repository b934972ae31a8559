// Disks: the queue of moves, and their commit. The shard of the log copies it (log_move.h).
#include <algorithm>

#include "storage/disks/shard_disks.h"
#include "storage/disks/state.h"
#include "storage/partition_directories.h"

namespace mq::storage {
namespace {

constexpr size_t kIntentionsMax = 100'000;  // beyond it, only replicas that have arrived get one

Failure diskOffline(const DiskParts& disk) { return {Error::kafkaStorageError, disk.directory->offline.value_or("")}; }

Result<void> storageFailure(kj::Exception&& reason) { return Failure(Error::kafkaStorageError, describe(reason)); }

}  // namespace

Result<void> Disks::State::checkTarget(const DiskParts& disk, const TopicIdPartition& id, uint64_t bytes) const {
  if (!disk.isOnline()) return diskOffline(disk);
  const double room = offerOf(disk, id).room;
  if (room >= static_cast<double>(bytes)) return {};
  const uint64_t available = disk.directory->space.available;
  return failure(Error::kafkaStorageError, "{} has {} bytes free and must keep {:.0f}, so it has no room for {} more",
                 disk.path(), available, static_cast<double>(available) - room, bytes);
}

Co<std::optional<MoveProgress>> Disks::State::sizeOf(TopicIdPartition id) {
  std::optional<MoveProgress> size;
  for (uint32_t i = 0; i < members.size() && !size; ++i) {
    if (members[i] != nullptr && (!isSeveral || (openLogs.contains(id) && openLogs.at(id).shard == i)))
      size = co_await shard.call(i, [member = members[i], id] { return member->sizeOf(id); });
  }
  co_return size;
}

Co<void> Disks::State::makeRoomForMove(TopicIdPartition id, DiskParts& target) {
  const DiskParts* source = find(table.replica(id).disk);
  if (!evict || source == nullptr || source == &target || !source->isOnline()) co_return;
  const Instant deadline = shard.now() + kEvictionAwaitedFor;
  for (bool isEvicting = false; target.isOnline() && !isCordoned(target) && shard.now() < deadline;) {
    const std::optional<MoveProgress> size = co_await sizeOf(id);
    const double lacking = size ? static_cast<double>(size->totalBytes) - offerOf(target, id).room : 0;
    if (lacking <= 0) break;
    if (!isEvicting) isEvicting = co_await evictKept({target.index, static_cast<uint64_t>(lacking), id});
    if (!isEvicting) break;
    co_await shard.after(kIntervalMin);
    co_await measureSpace(target);
  }
}

Co<Result<void>> Disks::State::requestMove(TopicIdPartition id, std::string path) {
  const Result<DiskParts*> named = find(path);
  if (!named) co_return named.failure();
  DiskParts& target = **named;
  if (table.replica(id).target != target.id) co_await makeRoomForMove(id, target);
  const std::optional<MoveProgress> size = co_await sizeOf(id);
  while (placing.contains(id) || committing.contains(id)) co_await changes.wait();
  ReplicaRecord record = table.replica(id);
  const DiskParts* source = !isSeveral && size ? &target : find(record.disk);
  if (!target.isOnline()) co_return diskOffline(target);
  if (source != &target && isCordoned(target))
    co_return failure(Error::invalidReplicaAssignment, "{} is cordoned", path);
  const bool isHere = size && (!isSeveral || openLogs.contains(id));
  if (isSeveral && source == nullptr) {
    if (const Result<void> room = checkTarget(target, id, 0); isHere && !room) co_return room;
    if (isHere || table.intentions().size() < kIntentionsMax) table.setIntended(id, target.id);
    const Result<void> kept = co_await stored().then([] { return Result<void>(); }, storageFailure);
    if (isHere) co_return kept;
  }
  if (!isHere) co_return failure(Error::replicaNotAvailable, "node {} does not have this replica", owner.node);
  if (!isSeveral) co_return Result<void>();
  if (!source->isOnline()) co_return diskOffline(*source);

  const Uuid wanted = source == &target ? Uuid() : target.id;
  if (record.target != wanted && !wanted.isZero()) {
    if (const Result<void> room = checkTarget(target, id, size->totalBytes); !room) co_return room;
    queuedMoves.insert_or_assign(id, MoveStatus{.id = id,
                                                .name = openLogs.at(id).name,
                                                .from = source->index,
                                                .to = target.index,
                                                .totalBytes = size->totalBytes,
                                                .offsetLag = size->offsetLag});
  }
  if (wanted.isZero()) queuedMoves.erase(id);
  failedMoves.erase(id);
  record.target = wanted;
  table.setReplica(id, record);
  if (std::ranges::none_of(runningMoves, [&](const auto& running) { return running.second.to == target.index; }))
    startMoves();
  co_return co_await stored().then([] { return Result<void>(); }, storageFailure);
}

void Disks::State::startMoves() {
  if (!isSettled || isClosing) return;
  std::set<DiskIndex> busy;
  for (const auto& [id, move] : runningMoves) busy.insert(move.to);
  for (auto next = queuedMoves.begin(); next != queuedMoves.end();) {
    const auto at = next++;
    const TopicIdPartition id = at->first;
    if (busy.contains(at->second.to) || runningMoves.contains(id)) continue;
    MoveStatus move = std::move(queuedMoves.extract(at).mapped());
    const ReplicaRecord record = table.replica(id);
    if (record.target != disks[move.to]->id) continue;
    move.from = find(record.disk)->index;
    move.isRunning = true;
    busy.insert(move.to);
    runningMoves.emplace(id, std::move(move));
    tasks.add(runMove(id));
  }
}

Co<void> Disks::State::runMove(TopicIdPartition id) {
  MoveStatus move = runningMoves.at(id);
  const DiskParts &source = *disks[move.from], &target = *disks[move.to];
  Result<void> result;
  try {
    result = co_await copyAndCommit(move);
  } catch (const kj::Exception& reason) {
    result = Failure(Error::kafkaStorageError, describe(reason));
  }
  // Otherwise the next start removes it: a stop must not wait for that, and without the home the valid copy is unknown.
  const bool isStopping = result.errorCode() == Error::brokerNotAvailable;
  if (!home().offline && !isStopping) co_await removeSpare(move);
  ReplicaRecord record = table.replica(id);
  // The request stays for the next start if the node stops, or for the next move if it was made again.
  const bool isOver = !isStopping && !queuedMoves.contains(id);
  if (result) {
    shard.log().info("replica-moved", "{} has moved from {} to {}", move.name, source.path(), target.path());
  } else if (isOver && record.target == target.id) {
    shard.log().warning("move-failed", "{} is not moved to {}: {}", move.name, target.path(), result.failure().message);
    record.target = Uuid();
    table.setReplica(id, record);
    move.isRunning = false;
    move.failure = result.failure();
    failedMoves.insert_or_assign(id, move);
  }
  tasks.add(stored());
  runningMoves.erase(id);
  changes.notify();
  if (!isStopping) startMoves();
}

Co<Result<void>> Disks::State::copyAndCommit(MoveStatus move) {
  DiskParts& target = *disks[move.to];
  LogDirectory::State& directory = *target.directory;
  ShardDisks* member = members[openLogs.at(move.id).shard];
  if (member == nullptr) co_return Error::brokerNotAvailable;
  if (!target.isOnline()) co_return diskOffline(target);
  ReplicaRecord record = table.replica(move.id);
  if (directory.knows(move.name) || !record.spare.isZero())
    co_return failure(Error::kafkaStorageError, "an earlier copy of {} is not removed yet; try again", move.name);
  record.spare = target.id;
  table.setReplica(move.id, record);
  directory.catalog.remove(move.name, move.id.topic);  // a crash in listCopy() may have left offsets
  const uint32_t onShard = openLogs.at(move.id).shard;
  co_await directory.failureSignal.unlessRaised<OpenTicket>(directory.prepareOpen(move.name, move.id.topic, nullptr));
  co_await stored();
  co_await measureSpace(target);
  co_await makeRoomForMove(move.id, target);
  co_return co_await shard.call(onShard, [member, move] { return member->move(move.id, move.to); });
}

Result<uint64_t> Disks::State::noteProgress(const TopicIdPartition& id, MoveProgress progress) {
  MoveStatus& move = runningMoves.at(id);
  move.copiedBytes = progress.copiedBytes;
  move.totalBytes = progress.totalBytes;
  move.offsetLag = progress.offsetLag;
  const DiskParts& target = *disks[move.to];
  if (table.replica(id).target != target.id) return Failure(Error::invalidRequest, "the move was cancelled");
  queuedMoves.erase(id);  // it was cancelled and requested again
  if (isCordoned(target)) return failure(Error::invalidReplicaAssignment, "{} is cordoned", target.path());
  if (const Result<void> room = checkTarget(target, id, move.totalBytes - std::min(move.copiedBytes, move.totalBytes));
      !room)
    return room.failure();
  return std::max<uint64_t>(tuning.moveBytesPerSecond / runningMoves.size(), 1);
}

Co<Result<void>> Disks::State::commitMove(TopicIdPartition id, std::optional<StoredOffsets> offsets) {
  const MoveStatus move = runningMoves.at(id);
  const DiskParts &source = *disks[move.from], &target = *disks[move.to];
  LogDirectory::State& directory = *target.directory;
  try {
    if (offsets) {
      co_await directory.failureSignal.unlessRaised<void>(
          directory.listCopy({move.name, id.topic, *offsets}, source.directory->catalog));
    } else {
      co_await directory.failureSignal.unlessRaised<void>(directory.unlinkDirectory(futureName(id)));
    }
  } catch (const kj::Exception& reason) {
    if (!isNoSpace(reason)) directory.fail(fmt::format("taking over {}", move.name), reason);
    co_return Failure(Error::kafkaStorageError, describe(reason));
  }
  if (table.replica(id).target != target.id) co_return Failure(Error::invalidRequest, "the move was cancelled");
  if (!source.isOnline()) co_return diskOffline(source);
  committing.insert(id);
  KJ_DEFER(committing.erase(id); changes.notify());
  table.setReplica(id, {.disk = target.id, .spare = source.id});
  co_await storedOrFailed();
  if (target.isOnline()) co_return Result<void>();
  // Appends still wait, so the source is complete.
  table.setReplica(id, {.disk = source.id, .target = target.id, .spare = target.id});
  co_await storedOrFailed();
  co_return diskOffline(target);
}

// The source of a move that was committed, or else the target. A disk that fails keeps its copy, and is marked.
Co<void> Disks::State::removeSpare(MoveStatus move) {
  const DiskParts* spare = find(table.replica(move.id).spare);
  if (spare == nullptr) co_return;
  LogDirectory::State& directory = *spare->directory;
  while (spare->isOnline()) {
    const DiskParts* valid = find(table.replica(move.id).disk);
    const Removal how = valid != nullptr && valid->isOnline() ? Removal::moved : Removal::unproven;
    try {
      co_await directory.failureSignal.unlessRaised<void>(directory.unlinkDirectory(futureName(move.id)));
      co_await directory.failureSignal.unlessRaised<void>(directory.removePartition(move.name, move.id.topic, how));
      break;
    } catch (const kj::Exception& reason) {
      if (!isNoSpace(reason)) directory.fail(fmt::format("removing a copy of {}", move.name), reason);
    }
    if (isClosing) co_return;
    if (spare->isOnline()) co_await shard.after(1s);
  }
  ReplicaRecord record = table.replica(move.id);
  record.spare = Uuid();
  table.setReplica(move.id, record);
}

}  // namespace mq::storage
