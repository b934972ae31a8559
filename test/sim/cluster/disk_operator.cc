#include "disk_operator.h"

#include "answers.h"
#include "wire/alter_replica_log_dirs_request.h"
#include "wire/alter_replica_log_dirs_response.h"
#include "wire/describe_log_dirs_request.h"
#include "wire/describe_log_dirs_response.h"
#include "wire/incremental_alter_configs_request.h"
#include "wire/incremental_alter_configs_response.h"

namespace mq::sim {
namespace {

constexpr Duration kDiskEmptyWithin = 120s;

class DiskClient {
 public:
  DiskClient(Workload& workload, uint32_t node)
      : client_(workload.shard, workload.brokers.at(node - 1)), random_(workload.random.fork()), node_(node) {}

  Co<void> moveAny(Marks& marks) {
    if (random_.chance(1, 30)) {
      const uint64_t rate = uint64_t{100'000} << random_.below(10);
      co_await configure("replica.alter.log.dirs.io.max.bytes.per.second", std::to_string(rate));
    }
    co_await refresh();
    if (replicas_.empty()) co_return;
    const TopicPartition name = replicas_[random_.below(replicas_.size())].name;
    do {
      const Error error = co_await moveTo(name, paths_[random_.below(paths_.size())]);
      ++marks[error == Error::none ? "move-accepted" : "move-refused"];
    } while (random_.chance(1, 4));
  }

  Co<void> drainStep(std::string path) {
    co_await refresh();
    if (!cordoned_.contains(path)) co_return co_await configure("cordoned.log.dirs", path);
    std::erase_if(paths_, [this](const std::string& one) { return cordoned_.contains(one); });
    remaining_.clear();
    for (const Row& replica : replicas_)
      if (replica.path == path) remaining_ += fmt::format(" {}", replica.name);
    for (const Row& replica : replicas_) {
      const bool isMoving = std::ranges::count(replicas_, replica.name, &Row::name) > 1;
      if (isMoving) continue;
      if (replica.path == path) {
        asked_.insert(replica.name);
        co_await moveTo(replica.name, paths_.at(random_.below(paths_.size())));
      } else if (asked_.contains(replica.name)) {
        hasMovedOne_ = true;
      }
    }
  }

  const std::string& remaining() const { return remaining_; }
  bool hasMovedOne() const { return hasMovedOne_; }

 private:
  struct Row {
    TopicPartition name;
    std::string path;
  };

  Co<void> refresh() {
    const auto response = co_await client_.call(wire::DescribeLogDirsRequest{.topics = std::nullopt}, 5, kPatience);
    paths_.clear();
    cordoned_.clear();
    replicas_.clear();
    for (const auto& disk : response.message.results) {
      paths_.push_back(disk.logDir);
      if (disk.isCordoned && disk.errorCode == Error::none) cordoned_.insert(disk.logDir);
      for (const auto& topic : disk.topics)
        for (const auto& one : topic.partitions) replicas_.push_back({{topic.name, one.partitionIndex}, disk.logDir});
    }
  }

  Co<Error> moveTo(TopicPartition name, std::string path) {
    wire::AlterReplicaLogDirsRequest request;
    request.dirs = {{.path = path, .topics = {{.name = name.topic, .partitions = {name.partition}}}}};
    const auto response = co_await client_.call(std::move(request), 2, kPatience);
    const Error error = response.message.results.at(0).partitions.at(0).errorCode;
    const bool isRefusal = error == Error::logDirNotFound || error == Error::invalidReplicaAssignment ||
                           error == Error::replicaNotAvailable;
    if (error != Error::none && !isRefusal && !isPassing(error)) unexpected("AlterReplicaLogDirs", error);
    co_return error;
  }

  Co<void> configure(std::string name, std::string value) {
    constexpr int8_t kBrokerResource = 4;
    wire::IncrementalAlterConfigsRequest request;
    request.resources = {{.resourceType = kBrokerResource,
                          .resourceName = std::to_string(node_),
                          .configs = {{.name = name, .value = value}}}};
    const auto response = co_await client_.call(std::move(request), 1, kPatience);
    const auto& result = response.message.responses.at(0);
    if (result.errorCode == Error::invalidConfig || result.errorCode == Error::invalidRequest)
      unexpected(name.c_str(), result.errorCode, result.errorMessage.value_or(""));
  }

  KafkaClient client_;
  Prng random_;
  const uint32_t node_;
  std::vector<std::string> paths_;
  std::set<std::string> cordoned_;
  std::vector<Row> replicas_;  // one that moves has two rows
  std::string remaining_ = " no cordon";
  std::set<TopicPartition> asked_;  // to leave the drained disk
  bool hasMovedOne_ = false;
};

}  // namespace

Co<void> moveReplicasUntilStopped(Workload& workload, Marks& marks) {
  Prng random = workload.random.fork();
  while (!workload.stopping) {
    DiskClient client(workload, static_cast<uint32_t>(random.between(1, workload.brokers.size())));
    co_await attempted(client.moveAny(marks)).ignoreResult().exclusiveJoin(workload.shard.after(1s));
    co_await workload.shard.after(random.between(1, 300) * 1ms);
  }
}

Co<void> drainDisk(Workload& workload, uint32_t node, std::string path, bool& areCapsLifted) {
  KJ_DEFER(areCapsLifted = false);
  DiskClient client(workload, node);
  const Instant limit = workload.shard.now() + kDiskEmptyWithin;
  while (!client.remaining().empty()) {
    if (workload.shard.now() > limit) violated("drain-ends: {} of node {} has{}", path, node, client.remaining());
    areCapsLifted = client.hasMovedOne() && limit - workload.shard.now() < kDiskEmptyWithin / 2;
    co_await workload.shard.after(200ms);
    co_await attempted(client.drainStep(path));
  }
}

}  // namespace mq::sim
