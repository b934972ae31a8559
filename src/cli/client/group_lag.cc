#include "cli/client/group_lag.h"

#include <algorithm>

#include "wire/fetch_request.h"
#include "wire/fetch_response.h"
#include "wire/list_offsets_request.h"
#include "wire/list_offsets_response.h"

namespace mq::cli {
namespace {

constexpr int16_t kFetchNamesLast = 12;    // from 13 on topics have ids
constexpr int32_t kFetchBytes = 64 << 10;  // of a partition: the first batch is wanted, most are smaller
constexpr int64_t kEarliest = -2, kLatest = -1;

using ByLeader = std::map<int32_t, std::vector<TopicPartition>>;

// Calls take(partition, error, offset) for each.
template <class Take>
void listOffsetsOf(Client& client, const ByLeader& leaders, int64_t timestamp, Take take) {
  client.forEach(leaders, [&](const auto& led) {
    const auto& [leader, partitions] = led;
    wire::ListOffsetsRequest request;
    request.replicaId = -1;
    request.timeoutMs = 10'000;
    for (const TopicPartition& at : partitions) {
      auto& asked = topicEntry(request.topics, at.topic).partitions.emplace_back();
      asked.partitionIndex = at.partition;
      asked.timestamp = timestamp;
    }
    auto response = client.call(request, leader);
    for (const auto& topic : response.topics) {
      for (const auto& partition : topic.partitions)
        take(TopicPartition{topic.name, partition.partitionIndex}, partition.errorCode, partition.offset);
    }
  });
}

struct Wanted {
  TopicPartition at;
  int64_t from;
  int64_t end;
};

// `wanted` is sorted. Fills what the answer tells; returns those of which it had no whole batch header.
std::vector<Wanted> fetchTimes(Client& client, int32_t leader, const std::vector<Wanted>& wanted, int64_t nowMs,
                               Lags& lags) {
  wire::FetchRequest request;
  request.maxWaitMs = 0;
  request.minBytes = 0;
  request.maxBytes = 64 << 20;
  for (const Wanted& one : wanted) {
    auto& asked = topicEntry(request.topics, one.at.topic).partitions.emplace_back();
    asked.partition = one.at.partition;
    asked.fetchOffset = one.from;
    asked.partitionMaxBytes = kFetchBytes;
  }
  auto response = client.call(request, leader, kFetchNamesLast);
  std::map<TopicPartition, admin::FirstTime> found;
  for (const auto& topic : response.responses) {
    for (const auto& partition : topic.partitions) {
      TopicPartition at{topic.topic, partition.partitionIndex};
      auto asked = std::ranges::lower_bound(wanted, at, {}, &Wanted::at);
      if (asked == wanted.end() || asked->at != at || partition.errorCode != Error::none || !partition.records)
        continue;
      found[at] = admin::timeOfFirst(*partition.records, asked->from, asked->end);
    }
  }
  std::vector<Wanted> left;
  for (const Wanted& one : wanted) {
    admin::FirstTime first = found[one.at];
    if (first.nothingLeft)
      lags[one.at].ms = 0;
    else if (first.ms)
      lags[one.at].ms = std::max<int64_t>(0, nowMs - *first.ms);
    else
      left.push_back(one);
  }
  return left;
}

}  // namespace

Lags lagsOf(Client& client, const StoredOffsets& stored, const std::set<TopicPartition>& also, int64_t nowMs,
            bool skipsLostLeaders) {
  Lags lags;
  for (const TopicPartition& at : also) lags[at];
  for (const auto& [at, offset] : stored) lags[at].committed = offset.offset;
  if (lags.empty()) return lags;

  std::vector<std::string> names;
  for (const auto& [at, lag] : lags) {
    if (names.empty() || names.back() != at.topic) names.push_back(at.topic);
  }
  for (auto& [at, lag] : lags) lag.problem = "the topic has no such partition";
  ByLeader leaders;
  for (const auto& topic : client.metadata(&names).topics) {
    for (auto at = lags.lower_bound({topic.name.value_or(""), 0});
         topic.errorCode != Error::none && at != lags.end() && at->first.topic == topic.name; ++at) {
      at->second.problem = describeError(topic.errorCode, std::nullopt);
    }
    for (const auto& partition : topic.partitions) {
      auto at = lags.find({topic.name.value_or(""), partition.partitionIndex});
      if (at == lags.end()) continue;
      at->second.problem = partition.leaderId < 0 ? "no leader" : "";
      if (partition.leaderId >= 0) leaders[partition.leaderId].push_back(at->first);
    }
  }
  for (auto& [leader, partitions] : leaders) std::sort(partitions.begin(), partitions.end());

  std::map<TopicPartition, int64_t> starts;
  client.forEach(ByLeader(leaders), [&](const auto& led) {
    try {
      listOffsetsOf(client, ByLeader{led}, kEarliest, [&](TopicPartition at, Error error, int64_t offset) {
        if (error == Error::none) starts[at] = offset;
      });
    } catch (const TransientError&) {
      if (!skipsLostLeaders) throw;
      for (const TopicPartition& at : led.second) lags[at].problem = "the leader does not answer";
      leaders.erase(led.first);
    }
  });
  listOffsetsOf(client, leaders, kLatest, [&](TopicPartition at, Error error, int64_t offset) {
    auto found = lags.find(at);
    if (found == lags.end()) return;
    if (error == Error::none)
      found->second.end = offset;
    else
      found->second.problem = describeError(error, std::nullopt);
  });

  client.forEach(leaders, [&](const auto& led) {
    const auto& [leader, partitions] = led;
    std::vector<Wanted> wanted;
    for (const TopicPartition& at : partitions) {
      admin::PartitionLag& lag = lags[at];
      if (!lag.committed && !starts.contains(at)) continue;
      if (auto from = admin::countUnread(lag, starts[at])) wanted.push_back({at, *from, lag.end.value_or(0)});
    }
    if (wanted.empty()) return;
    // A batch that is larger than what one partition may send comes only when it is asked for alone.
    client.forEach(fetchTimes(client, leader, wanted, nowMs, lags), [&](const Wanted& one) {
      if (wanted.size() > 1) fetchTimes(client, leader, {one}, nowMs, lags);
    });
  });
  return lags;
}

std::string secondsText(std::optional<int64_t> ms) {
  return ms ? fmt::format("{}.{:03}", *ms / 1000, *ms % 1000) : "-";
}

}  // namespace mq::cli
