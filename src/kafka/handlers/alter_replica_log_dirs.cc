// AlterReplicaLogDirs (KIP-113). A broker has one log directory, so a replica is where it is wanted or cannot get
// there. Kafka's reassignment tool asks whenever a plan names directories.
#include "kafka/handlers/handlers.h"
#include "kafka/handlers/lookup.h"
#include "wire/alter_replica_log_dirs_request.h"
#include "wire/alter_replica_log_dirs_response.h"

namespace mq::kafka {
namespace {

Error outcomeOf(Server& server, const std::string& directory, const std::string& name, int32_t index) {
  if (directory != server.options().logDirectory) return Error::logDirNotFound;
  const metadata::TopicRef topic = server.image().topic(name);
  const metadata::Partition* partition = topic ? topic->partition(index) : nullptr;
  if (!partition) return Error::unknownTopicOrPartition;
  return std::ranges::count(partition->replicas, server.node()) > 0 ? Error::none : Error::replicaNotAvailable;
}

}  // namespace

wire::AlterReplicaLogDirsResponse alterReplicaLogDirs(Request& request, wire::AlterReplicaLogDirsRequest asked) {
  wire::AlterReplicaLogDirsResponse response;
  const Error denial = authorizeCluster(request).errorCode();
  for (const auto& directory : asked.dirs) {
    for (const auto& topic : directory.topics) {
      response.results.push_back({.topicName = topic.name});
      for (int32_t index : topic.partitions)
        response.results.back().partitions.push_back(
            {.partitionIndex = index,
             .errorCode =
                 denial != Error::none ? denial : outcomeOf(request.server, directory.path, topic.name, index)});
    }
  }
  return response;
}

}  // namespace mq::kafka
