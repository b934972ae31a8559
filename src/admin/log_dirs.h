// The log directories of this node, and moves of replicas between them. Any shard may call these.
#pragma once
#include <span>
#include <string_view>
#include <vector>

#include "admin/context.h"
#include "storage/disks.h"

namespace mq::admin {

struct LogDirs {
  std::vector<storage::DiskStatus> disks;
  std::vector<storage::ReplicaOnDisk> replicas;  // by topic and partition
  std::vector<storage::MoveStatus> moves;        // also those that have failed
};
// Needs Describe on the cluster.
Co<Result<LogDirs>> describeLogDirs(Context& context, const Principal& principal);

struct LogDirMove {
  std::string_view topic;
  int32_t partition = 0;
  std::string_view path;
};
// Needs Alter on the cluster. Returns a result for each move: those of Disks::move(), or UNKNOWN_TOPIC_OR_PARTITION. Of
// several moves of one replica the last counts, as in Kafka. `moves` and their texts outlive the promise.
Co<std::vector<Result<void>>> alterReplicaLogDirs(Context& context, const Principal& principal,
                                                  std::span<const LogDirMove> moves);

}  // namespace mq::admin
