#include "old_age.h"

#include "answers.h"
#include "quorum/raft_log.h"
#include "record/builder.h"
#include "storage/file_names.h"
#include "storage/partition_metadata.h"
#include "wire/alter_partition_reassignments_request.h"
#include "wire/alter_partition_reassignments_response.h"

namespace mq::sim {
namespace {

constexpr int32_t kPastEpochs = 1'500'000'000;

// Just below 2^31 or 2^32, so that the run crosses it, or anywhere up to far beyond them.
int64_t largeNumber(Prng& random) {
  const uint64_t border = uint64_t{1} << random.between(31, 32);
  return static_cast<int64_t>(random.chance(1, 2) ? border - random.below(20) : random.between(1, 2 * border));
}

quorum::Snapshot agedMetadata(const metadata::Image& image, Prng& random) {
  std::vector<metadata::Record> changes{metadata::ProducerIdsRecord{image.nextProducerId() + largeNumber(random), {}}};
  for (const auto& [name, topic] : image.topics()) {
    for (int32_t index = 0; index < topic->partitionCount(); ++index) {
      metadata::Partition partition = *topic->partition(index);
      partition.leaderEpoch = partition.leaderEpoch + kPastEpochs;
      partition.partitionEpoch += kPastEpochs;
      changes.emplace_back(metadata::PartitionsRecord{topic->id, index, {metadata::recordOf(partition)}, {}});
    }
  }
  const quorum::SnapshotId id{image.offset() + largeNumber(random), image.epoch() + kPastEpochs};
  const auto aged = metadata::apply(std::make_shared<const metadata::Image>(image), changes, id.index, id.term).image;
  return {id, metadata::encodeRecords(metadata::recordsOf(*aged))};
}

// As compaction leaves it: each record in a segment of its own, after an empty one at the log start.
std::set<int64_t> writeOldTable(FileSystem& files, TopicId topic, WallMs now, Prng& random) {
  constexpr int64_t kYearMs = int64_t{365} * 24 * 3600 * 1000;
  const std::string directory = fmt::format("/data/{}-0", kTableTopic);
  const auto write = [&](std::string_view name, std::string_view bytes) {
    files.replaceFile(fmt::format("{}/{}", directory, name), bytes);
  };
  files.makeDirectory(directory);
  files.syncDirectory("/data");
  write(storage::kPartitionMetadataFile, storage::encodePartitionMetadata(topic));
  write(storage::fileName(Offset(0), storage::kLogSuffix), "");
  std::set<int64_t> offsets;
  record::Workspace workspace;
  int64_t offset = 0;
  for (auto years = static_cast<int32_t>(random.between(1, 4)); years > 0; --years) {
    offsets.insert(offset += largeNumber(random));
    record::BatchBuilder builder({.baseOffset = Offset(offset), .leaderEpoch = LeaderEpoch(kPastEpochs / (years + 1))});
    const std::string key = fmt::format("old{}", offset);
    builder.add({.timestamp = now - years * kYearMs, .key = asBytes(key), .value = asBytes(key)});
    write(storage::fileName(Offset(offset), storage::kLogSuffix), asText(builder.build(workspace)));
  }
  write(storage::kCompactedFile, fmt::format("{}\n", offset));
  return offsets;
}

Co<void> addTableReplicas(Workload& w, NodeId holder) {
  std::vector<int32_t> replicas{holder.value()};
  while (std::ssize(replicas) < w.replicas)
    replicas.push_back(replicas.back() % static_cast<int32_t>(w.brokers.size()) + 1);
  wire::AlterPartitionReassignmentsRequest request;
  request.topics = {{.name = std::string(kTableTopic), .partitions = {{.replicas = replicas}}}};
  ClusterClient client(w.shard, w.brokers);
  co_await untilDone(w.shard, "the table's reassignment", [&] {
    return client.call(request, 0, kPatience).then([](auto&& answer) {
      const auto& topics = answer.message.responses;
      const Error error = topics.empty() ? answer.message.errorCode : topics[0].partitions.at(0).errorCode;
      // A lost connection can fence one of these brokers for a moment.
      return error == Error::invalidReplicaAssignment ? Error::requestTimedOut : error;
    });
  });
}

}  // namespace

Co<void> ageCluster(Fleet& fleet, Workload& workload, Table& table) {
  if (!co_await fleet.settle()) violated("in-sync-again: a new cluster does not settle");
  const metadata::TopicRef topic = fleet.metadata.latest().topic(kTableTopic);
  const NodeId holder = topic->partition(0)->leader;
  const quorum::Snapshot snapshot = agedMetadata(fleet.metadata.latest(), fleet.random);
  for (auto& broker : fleet.brokers) fleet.takeDown(*broker, false);
  co_await fleet.world.sleep(100ms);
  for (auto& broker : fleet.brokers) {
    const auto files = broker->node.disk().mount(std::make_shared<bool>(false), 0);
    const NodeId node = fleet.isAlone() ? holder : broker->id();
    const auto log = quorum::RaftLog::load(*files, workload.shard.log(),
                                           {.directory = "/data/metadata", .node = node, .mustExist = true});
    log->saveHardState({snapshot.id.term, kNoNode});
    KJ_REQUIRE(log->install(snapshot.id, snapshot.data));
    log->close();
    if (node == holder) table.beginAfter(writeOldTable(*files, topic->id, workload.shard.wallNow(), fleet.random));
  }
  co_await fleet.ensureServing();
  co_await addTableReplicas(workload, holder);
  if (!co_await fleet.settle()) violated("in-sync-again: the old table is not copied");
  ++fleet.marks["aged"];
}

}  // namespace mq::sim
