// DescribeLogDirs: the log directories, their space, and the bytes of each replica in them.
#include <map>
#include <set>

#include "admin/log_dirs.h"
#include "admin/lookup.h"
#include "kafka/handlers/handlers.h"
#include "kafka/server.h"
#include "wire/describe_log_dirs_request.h"
#include "wire/describe_log_dirs_response.h"

namespace mq::kafka {
namespace {

using LogDirRow = wire::DescribeLogDirsResponse::DescribeLogDirsResult;
using LogDirReplica = wire::DescribeLogDirsResponse::DescribeLogDirsPartition;
using LogDirRows = std::map<DiskIndex, LogDirRow>;

LogDirRows logDirRows(const std::vector<storage::DiskStatus>& disks) {
  LogDirRows rows;
  for (const storage::DiskStatus& disk : disks) {
    // Clients know a directory by its path, so a disk that was replaced gives way to its successor.
    auto isSuccessor = [&](const storage::DiskStatus& other) { return other.isConfigured && other.path == disk.path; };
    if (!disk.isConfigured && std::ranges::any_of(disks, isSuccessor)) continue;
    LogDirRow& row = rows[disk.index];
    row.logDir = disk.path;
    if (disk.state != storage::DiskState::online) {
      row.errorCode = Error::kafkaStorageError;
      continue;
    }
    row.totalBytes = static_cast<int64_t>(disk.usage.totalBytes);
    row.usableBytes = static_cast<int64_t>(disk.usage.availableBytes);
    row.isCordoned = disk.isCordoned;
  }
  return rows;
}

// In the order of topics.
void addLogDirReplica(LogDirRows& rows, DiskIndex disk, const std::string& topic, const LogDirReplica& replica) {
  const auto row = rows.find(disk);
  if (row == rows.end() || row->second.errorCode != Error::none) return;
  auto& topics = row->second.topics;
  if (topics.empty() || topics.back().name != topic) topics.emplace_back().name = topic;
  topics.back().partitions.push_back(replica);
}

using ReplicaRates = std::map<TopicIdPartition, std::pair<int64_t, int64_t>>;  // bytes per second, in and out

Co<ReplicaRates> replicaRates(admin::Context& context) {
  auto shards =
      admin::onEachShard(context, &admin::Context::partitionsOf, [](auto& partitions) { return partitions.usage(); });
  ReplicaRates rates;
  for (auto& pending : shards) {
    const auto replicas = co_await kj::mv(pending);
    for (const replica::Partitions::Usage& usage : replicas) rates[usage.id] = {usage.bytesIn, usage.bytesOut};
  }
  co_return rates;
}

}  // namespace

Co<wire::DescribeLogDirsResponse> describeLogDirs(Request& request, wire::DescribeLogDirsRequest asked) {
  const auto found = co_await admin::describeLogDirs(request.server, request.session.principal);
  wire::DescribeLogDirsResponse response;
  response.errorCode = found.errorCode();
  if (!found) co_return response;

  std::set<TopicPartition> wanted;
  if (asked.topics) {
    for (const auto& topic : *asked.topics) {
      for (int32_t partition : topic.partitions) wanted.insert({topic.topic, partition});
    }
  }
  ReplicaRates rates;
  if (asked.includeRates) rates = co_await replicaRates(request.server);
  std::map<TopicIdPartition, const storage::MoveStatus*> moves;
  for (const storage::MoveStatus& move : found->moves)
    if (!move.failure) moves[move.id] = &move;

  LogDirRows rows = logDirRows(found->disks);
  for (const storage::ReplicaOnDisk& held : found->replicas) {
    if (asked.topics && !wanted.contains(held.name)) continue;
    addLogDirReplica(rows, held.disk, held.name.topic,
                     {.partitionIndex = held.name.partition,
                      .partitionSize = static_cast<int64_t>(held.bytes),
                      .bytesInPerSecond = asked.includeRates ? rates[held.id].first : -1,
                      .bytesOutPerSecond = asked.includeRates ? rates[held.id].second : -1});
    const auto move = moves.find(held.id);
    if (move == moves.end() || move->second->to == held.disk) continue;
    addLogDirReplica(rows, move->second->to, held.name.topic,
                     {.partitionIndex = held.name.partition,
                      .partitionSize = static_cast<int64_t>(move->second->copiedBytes),
                      .offsetLag = move->second->offsetLag,
                      .isFutureKey = true});
  }
  for (auto& [disk, row] : rows) response.results.push_back(std::move(row));
  co_return response;
}

}  // namespace mq::kafka
