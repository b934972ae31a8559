#include "cli/admin/offsets_fit.h"

#include "cli/client/offset_range.h"
#include "cli/output.h"
#include "wire/offset_for_leader_epoch_request.h"
#include "wire/offset_for_leader_epoch_response.h"

namespace mq::cli {
namespace {

// The partitions whose leaders have answered.
struct KnownLogs {
  admin::LogRanges ranges;
  std::map<TopicPartition, int32_t> leaders;
};

void addLogsOf(Client& client, const std::string& topic, const std::set<int32_t>& wanted, KnownLogs& logs) {
  const std::vector<std::string> names = {topic};
  std::map<int32_t, std::vector<int32_t>> byLeader;
  for (const auto metadata = client.metadata(&names); const auto& partition : metadata.topics.at(0).partitions)
    if (partition.leaderId >= 0 && wanted.contains(partition.partitionIndex))
      byLeader[partition.leaderId].push_back(partition.partitionIndex);
  for (const auto& [leader, partitions] : byLeader) {
    try {
      logs.ranges.merge(logRanges(client, topic, partitions, {}));
      for (const int32_t index : partitions) logs.leaders[{topic, index}] = leader;
    } catch (const CommandError& error) {
      complain(error.message);  // offsets can be committed without the partition's leader
    }
  }
}

std::map<TopicPartition, admin::EpochEnd> epochEndsOf(Client& client, const StoredOffsets& offsets,
                                                      const KnownLogs& logs) {
  std::map<int32_t, wire::OffsetForLeaderEpochRequest> requests;  // by leader
  for (const auto& [at, stored] : offsets) {
    if (stored.leaderEpoch < 0 || !logs.leaders.contains(at)) continue;
    auto& request = requests[logs.leaders.at(at)];
    request.replicaId = -1;
    topicEntry(request.topics, at.topic)
        .partitions.push_back({.partition = at.partition, .leaderEpoch = stored.leaderEpoch});
  }
  std::map<TopicPartition, admin::EpochEnd> ends;
  for (const auto& [leader, request] : requests) {
    try {
      for (const auto response = client.call(request, leader); const auto& topic : response.topics)
        for (const auto& row : topic.partitions)
          if (row.errorCode == Error::none) ends[{topic.topic, row.partition}] = {row.leaderEpoch, row.endOffset};
    } catch (const CommandError& error) {
      printNote("warning: offsets are imported without their leader epochs: {}", error.message);
    }
  }
  return ends;
}

}  // namespace

void fitToLogs(Client& client, OffsetsByGroup& groups) {
  std::map<std::string, std::set<int32_t>> partitions;
  for (const auto& [group, offsets] : groups)
    for (const auto& [at, stored] : offsets) partitions[at.topic].insert(at.partition);
  KnownLogs logs;
  client.forEach(partitions, [&](const auto& entry) { addLogsOf(client, entry.first, entry.second, logs); });
  client.forEach(groups, [&](auto& entry) {
    auto& [group, offsets] = entry;
    auto ends = epochEndsOf(client, offsets, logs);
    for (auto& [at, stored] : offsets) {
      stored.leaderEpoch = admin::fittingEpoch(stored.leaderEpoch, stored.offset, ends[at]);
      const auto& range = logs.ranges.try_emplace(at, Error::leaderNotAvailable).first->second;
      if (const auto warning = admin::importWarning(at, stored.offset, range))
        printNote("warning: group {}, {}", quoteShort(group), *warning);
    }
  });
}

}  // namespace mq::cli
