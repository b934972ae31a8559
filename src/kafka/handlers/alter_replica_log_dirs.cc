// AlterReplicaLogDirs (KIP-113): moves replicas between the disks of this broker.
#include "admin/log_dirs.h"
#include "kafka/handlers/handlers.h"
#include "kafka/server.h"
#include "wire/alter_replica_log_dirs_request.h"
#include "wire/alter_replica_log_dirs_response.h"

namespace mq::kafka {

Co<wire::AlterReplicaLogDirsResponse> alterReplicaLogDirs(Request& request, wire::AlterReplicaLogDirsRequest asked) {
  std::vector<admin::LogDirMove> moves;
  for (const auto& directory : asked.dirs)
    for (const auto& topic : directory.topics)
      for (int32_t index : topic.partitions) moves.push_back({topic.name, index, directory.path});
  const std::vector<Result<void>> results =
      co_await admin::alterReplicaLogDirs(request.server, request.session.principal, moves);

  wire::AlterReplicaLogDirsResponse response;
  std::map<std::string_view, size_t> positions;  // a topic is listed once, also if several directories name it
  for (size_t i = 0; i < moves.size(); ++i) {
    const auto& [topic, partition, path] = moves[i];
    const auto [at, isNew] = positions.try_emplace(topic, response.results.size());
    if (isNew) response.results.push_back({.topicName = std::string(topic)});
    response.results[at->second].partitions.push_back(
        {.partitionIndex = partition, .errorCode = results[i].errorCode()});
  }
  co_return response;
}

}  // namespace mq::kafka
