#include "admin/log_dirs.h"

#include <algorithm>
#include <map>

#include "admin/changes.h"

namespace mq::admin {
namespace {

Co<LogDirs> readLogDirs(Shard& first, storage::Disks& disks) {
  LogDirs found;
  found.moves = disks.moves();  // first, so that a move that ends meanwhile does not look cancelled
  found.replicas = co_await disks.replicas();
  found.disks = disks.status();
  if (disks.isSeveral()) co_return found;  // with the last periodic measurement, because a disk may hang
  storage::DiskStatus& home = found.disks.front();
  auto measure = [&files = first.files(), path = home.path] { return files.space(path); };
  const DiskSpace space = co_await first.run(Pool::read, std::move(measure));
  home.usage = {space.total, space.available};
  co_return found;
}

}  // namespace

Co<Result<LogDirs>> describeLogDirs(Context& context, const Principal& principal) {
  if (auto allowed = context.authorize(principal, security::onCluster(Operation::describe)); !allowed)
    co_return allowed.failure();
  LogDirs found = co_await context.shard().call(
      0, [&disks = context.disks()](Shard& first) -> kj::Promise<LogDirs> { return readLogDirs(first, disks); });
  // The logs of a deleted topic stay open for a moment, perhaps beside those of a new topic of that name.
  std::erase_if(found.replicas, [&](const auto& replica) { return context.image().partition(replica.id) == nullptr; });
  std::ranges::sort(found.replicas, {}, &storage::ReplicaOnDisk::name);
  co_return found;
}

Co<std::vector<Result<void>>> alterReplicaLogDirs(Context& context, const Principal& principal,
                                                  std::span<const LogDirMove> moves) {
  const Result<void> allowed = context.authorize(principal, security::onCluster(Operation::alter));
  if (!allowed) co_return std::vector<Result<void>>(moves.size(), allowed.errorCode());
  storage::Disks& disks = context.disks();
  const std::vector<storage::DiskStatus> known = co_await context.shard().call(0, [&disks] { return disks.status(); });
  std::vector<Result<void>> results(moves.size());
  std::map<TopicIdPartition, std::vector<size_t>> valid;  // indexes of `moves`
  for (size_t i = 0; i < moves.size(); ++i) {
    const metadata::TopicRef topic = context.image().topic(moves[i].topic);
    if (std::ranges::none_of(known, [&](const storage::DiskStatus& disk) { return disk.path == moves[i].path; }))
      results[i] = Error::logDirNotFound;
    else if (!topic || topic->partition(moves[i].partition) == nullptr)
      results[i] = Error::unknownTopicOrPartition;
    else
      valid[{topic->id, moves[i].partition}].push_back(i);
  }
  const LogDirs before = co_await context.shard().call(
      0, [&disks](Shard& first) -> kj::Promise<LogDirs> { return readLogDirs(first, disks); });
  std::map<TopicIdPartition, std::string> formerPaths;
  for (const storage::ReplicaOnDisk& replica : before.replicas)
    if (const auto disk = std::ranges::find(known, replica.disk, &storage::DiskStatus::index); disk != known.end())
      formerPaths[replica.id] = disk->path;
  for (const storage::MoveStatus& move : before.moves)  // so that a cancellation is a change too
    if (const auto disk = std::ranges::find(known, move.to, &storage::DiskStatus::index);
        disk != known.end() && !move.failure)
      formerPaths[move.id] = disk->path;
  std::map<TopicIdPartition, kj::Promise<Result<void>>> pending;  // all at once, so that they share their syncs
  for (const auto& entry : valid) {
    auto request = [&disks, id = entry.first, path = std::string(moves[entry.second.back()].path)] {
      return disks.move(id, path);
    };
    pending.emplace(entry.first, context.shard().call(0, std::move(request)));
  }
  for (const auto& entry : valid) {
    const Result<void> result = co_await kj::mv(pending.at(entry.first));
    for (const size_t i : entry.second) results[i] = result;
    const LogDirMove& last = moves[entry.second.back()];
    context.audit().changed(principal, "AlterReplicaLogDirs", security::Resource::cluster().toString(),
                            result.errorCode(), fmt::format("{}-{} to {}", last.topic, last.partition, last.path));
    if (result)
      recordDiskMove(context, principal, {std::string(last.topic), last.partition}, formerPaths[entry.first],
                     std::string(last.path));
  }
  co_return results;
}

}  // namespace mq::admin
