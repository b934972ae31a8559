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

using EpochEnds = std::map<TopicPartition, std::map<int32_t, admin::EpochEnd>>;  // by partition and requested epoch

EpochEnds epochEndsOf(Client& client, const OffsetsByGroup& groups, const KnownLogs& logs) {
  EpochEnds ends;
  for (const auto& [group, offsets] : groups)
    for (const auto& [at, stored] : offsets)
      if (stored.leaderEpoch >= 0 && logs.leaders.contains(at)) ends[at].try_emplace(stored.leaderEpoch);
  // A request can name a partition only once, so a leader's n-th request has the n-th epoch of each partition.
  std::map<std::pair<int32_t, size_t>, std::map<TopicPartition, int32_t>> requests;
  for (const auto& [at, byEpoch] : ends)
    for (size_t n = 0; const auto& entry : byEpoch) requests[{logs.leaders.at(at), n++}][at] = entry.first;

  client.forEach(requests, [&](const auto& entry) {
    const auto& [destination, epochs] = entry;
    wire::OffsetForLeaderEpochRequest request{.replicaId = -1};
    for (const auto& [at, epoch] : epochs)
      topicEntry(request.topics, at.topic).partitions.push_back({.partition = at.partition, .leaderEpoch = epoch});
    try {
      for (const auto response = client.call(request, destination.first); const auto& topic : response.topics) {
        for (const auto& row : topic.partitions) {
          const auto requested = epochs.find({topic.topic, row.partition});
          if (requested != epochs.end() && row.errorCode == Error::none)
            ends[requested->first][requested->second] = {row.leaderEpoch, row.endOffset};
        }
      }
    } catch (const CommandError& error) {
      printNote("warning: offsets are imported without their leader epochs: {}", error.message);
    }
  });
  return ends;
}

}  // namespace

void fitToLogs(Client& client, OffsetsByGroup& groups) {
  std::map<std::string, std::set<int32_t>> partitions;
  for (const auto& [group, offsets] : groups)
    for (const auto& [at, stored] : offsets) partitions[at.topic].insert(at.partition);
  KnownLogs logs;
  client.forEach(partitions, [&](const auto& entry) { addLogsOf(client, entry.first, entry.second, logs); });
  EpochEnds ends = epochEndsOf(client, groups, logs);
  for (auto& [group, offsets] : groups) {
    for (auto& [at, stored] : offsets) {
      stored.leaderEpoch = admin::fittingEpoch(stored.leaderEpoch, stored.offset, ends[at][stored.leaderEpoch]);
      const auto& range = logs.ranges.try_emplace(at, Error::leaderNotAvailable).first->second;
      if (const auto warning = admin::importWarning(at, stored.offset, range))
        printNote("warning: group {}, {}", quoteShort(group), *warning);
    }
  }
}

}  // namespace mq::cli
