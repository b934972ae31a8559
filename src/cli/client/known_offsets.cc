#include "cli/client/known_offsets.h"

#include <algorithm>

#include "cli/client/failover.h"
#include "cli/output.h"
#include "wire/list_offsets_request.h"
#include "wire/list_offsets_response.h"

namespace mq::cli {

void KnownOffsets::askLeaders(const std::string& topic, int64_t timestamp, Read read, Failures& missing,
                              std::map<int32_t, int64_t>& offsets) {
  const std::vector<std::string> names = {topic};
  const auto metadata = retryDuringFailover(client_, [&] { return client_.metadata(&names); });
  std::map<int32_t, wire::ListOffsetsRequest> requests;
  for (const auto& found : metadata.topics.at(0).partitions) {
    if (!missing.contains(found.partitionIndex)) continue;
    missing[found.partitionIndex] = Error::leaderNotAvailable;
    if (found.leaderId < 0 || unreachable_.contains(found.leaderId)) continue;
    topicEntry(requests[found.leaderId].topics, topic)
        .partitions.push_back({.partitionIndex = found.partitionIndex, .timestamp = timestamp});
  }
  client_.forEach(requests, [&](auto& entry) {
    auto& [leader, request] = entry;
    request.replicaId = -1;
    request.isolationLevel = read == Read::committed ? 1 : 0;
    request.timeoutMs = client_.brokerTimeoutMs();
    try {
      const auto response = client_.call(request, leader);
      for (const auto& answered : response.topics) {
        for (const auto& found : answered.partitions) {
          missing[found.partitionIndex] = found.errorCode;
          if (found.errorCode == Error::none) offsets[found.partitionIndex] = found.offset;
        }
      }
    } catch (const TransientError&) {
      if (std::chrono::steady_clock::now() >= deadline_) unreachable_.insert(leader);
    }
  });
  std::erase_if(missing, [](const auto& entry) { return entry.second == Error::none; });
}

std::map<int32_t, int64_t> KnownOffsets::list(const std::string& topic, const std::vector<int32_t>& partitions,
                                              int64_t timestamp, Read read) {
  std::map<int32_t, int64_t> offsets;
  Failures missing;
  for (const int32_t index : partitions) missing[index] = Error::unknownTopicOrPartition;
  for (;; client_.pause(std::chrono::milliseconds(50))) {
    askLeaders(topic, timestamp, read, missing, offsets);
    const bool mayPass =
        std::ranges::any_of(missing, [](const auto& entry) { return isCausedByFailover(entry.second); });
    if (!mayPass || std::chrono::steady_clock::now() >= deadline_) break;
  }
  if (missing.empty() || !reported_.insert(topic).second) return offsets;
  const auto [index, error] = *missing.begin();
  printNote("an offset of {}-{} is unknown: {}", topic, index, describeError(error, std::nullopt));
  if (exitCode_ == exitDone) exitCode_ = exitCodeOf(error);
  return offsets;
}

}  // namespace mq::cli
