#include "cli/admin/plan_directories.h"

#include <algorithm>
#include <thread>

#include "cli/client/cluster_admin.h"
#include "cli/output.h"
#include "wire/alter_replica_log_dirs_request.h"
#include "wire/alter_replica_log_dirs_response.h"

namespace mq::cli {
namespace {

constexpr std::chrono::milliseconds kDirectoryPoll{500};

struct DirectoryProgress {
  size_t moving = 0, arrived = 0, planned = 0;
};

DirectoryProgress progressOfDirectories(Client& client, const admin::DirectoryPlan& plan) {
  DirectoryProgress progress;
  for (const auto& [broker, wanted] : plan) {
    for (const auto& [path, partitions] : wanted) progress.planned += partitions.size();
    for (const LogDirectory& directory : logDirectories(client, broker)) {
      if (!wanted.contains(directory.logDir)) continue;
      for (const auto& topic : directory.topics)
        for (const auto& row : topic.partitions)
          (row.isFutureKey ? progress.moving : progress.arrived) +=
              wanted.at(directory.logDir).count({topic.name, row.partitionIndex});
    }
  }
  return progress;
}

bool holdsAll(const LogDirectory& directory, std::set<TopicPartition> partitions) {
  for (const auto& topic : directory.topics)
    for (const auto& row : topic.partitions)
      if (!row.isFutureKey) partitions.erase({topic.name, row.partitionIndex});
  return partitions.empty();
}

}  // namespace

void checkDirectories(Client& client, const admin::DirectoryPlan& plan) {
  for (const auto& [broker, wanted] : plan) {
    const std::vector<LogDirectory> present = logDirectories(client, broker);
    for (const auto& [path, partitions] : wanted) {
      const auto found = std::ranges::find(present, path, &LogDirectory::logDir);
      if (found == present.end())
        fail(exitNotFound, "broker {} has no log directory {}; see: {}", broker, quoteShort(path, 200),
             client.suggest("broker disks"));
      failOnError(fmt::format("log directory {} of broker {}", path, broker), found->errorCode);
      if (found->isCordoned && !holdsAll(*found, partitions))
        fail(exitConflict, "log directory {} of broker {} is cordoned and takes no replicas; see: mq help disk resume",
             path, broker);
    }
  }
}

void requestDirectories(Client& client, const admin::DirectoryPlan& plan) {
  for (const auto& [broker, wanted] : plan) {
    wire::AlterReplicaLogDirsRequest request;
    for (const auto& [path, partitions] : wanted) {
      request.dirs.emplace_back().path = path;
      for (const TopicPartition& name : partitions)
        topicEntry(request.dirs.back().topics, name.topic).partitions.push_back(name.partition);
    }
    const auto response = client.call(request, broker);
    for (const auto& topic : response.results)
      for (const auto& row : topic.partitions)
        if (row.errorCode != Error::replicaNotAvailable)  // the broker remembers the directory for a new replica
          failOnError(fmt::format("cannot move {}-{} to its log directory on broker {}", topic.topicName,
                                  row.partitionIndex, broker),
                      row.errorCode);
    printNote("broker {} moves its replicas to the planned log directories", broker);
  }
}

int waitForDirectories(Client& client, const admin::DirectoryPlan& plan,
                       std::chrono::steady_clock::time_point deadline) {
  // A move that ends during a request may show in neither count, so a failure must be seen twice.
  for (bool wasIdle = false;; std::this_thread::sleep_for(kDirectoryPoll)) {
    const DirectoryProgress progress = progressOfDirectories(client, plan);
    if (progress.arrived >= progress.planned) return exitDone;
    const bool hasEnded = std::exchange(wasIdle, progress.moving == 0) && progress.moving == 0;
    if (!hasEnded && std::chrono::steady_clock::now() < deadline) continue;
    printNote("{} not in the planned log directory; {}",
              counted(progress.planned - progress.arrived, "replica is", "replicas are"),
              hasEnded ? "the moves failed or were canceled" : "the moves continue");
    return hasEnded ? exitConflict : exitNothing;
  }
}

}  // namespace mq::cli
