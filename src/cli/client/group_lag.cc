#include "cli/client/group_lag.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <span>

#include "base/group_kinds.h"
#include "cli/admin/route_client.h"
#include "cli/client/kafka_client.h"
#include "cli/output.h"
#include "wire/fetch_request.h"
#include "wire/fetch_response.h"
#include "wire/list_offsets_request.h"
#include "wire/list_offsets_response.h"

namespace mq::cli {
namespace {

constexpr int16_t kFetchNamesLast = 12;    // from 13 on topics have ids
constexpr int32_t kFetchBytes = 64 << 10;  // of a partition: the first batch is wanted, most are smaller
constexpr int64_t kEarliest = -2, kLatest = -1;
constexpr size_t kPlacesPerRouteCall = 3000;  // the broker's limit

// What all groups need to know of one partition.
struct PartitionFacts {
  int32_t leader = -1;
  std::optional<int64_t> start, end;
  std::string problem = "the topic has no such partition";
  std::map<int64_t, admin::FirstTime> times;  // by the first unread offset of a group
};
using Partitions = std::map<TopicPartition, PartitionFacts>;
using NamedPartition = Partitions::value_type;

struct UnreadOffset {
  NamedPartition* partition;
  int64_t offset;

  admin::FirstTime& time() const { return partition->second.times.at(offset); }
  bool hasTime() const { return time().ms || time().nothingLeft; }
};
using UnreadOffsets = std::vector<UnreadOffset>;

std::map<int32_t, std::vector<NamedPartition*>> findLeadersOf(Client& client, Partitions& partitions) {
  std::vector<std::string> names;
  for (const auto& [at, facts] : partitions) {
    if (at.topic.size() <= kTopicNameBytesMax && (names.empty() || names.back() != at.topic)) names.push_back(at.topic);
  }
  for (const auto& topic : client.metadata(&names).topics) {
    for (auto at = partitions.lower_bound({topic.name.value_or(""), 0});
         topic.errorCode != Error::none && at != partitions.end() && at->first.topic == topic.name; ++at) {
      at->second.problem = describeError(topic.errorCode, std::nullopt);
    }
    for (const auto& partition : topic.partitions) {
      auto at = partitions.find({topic.name.value_or(""), partition.partitionIndex});
      if (at == partitions.end()) continue;
      at->second.problem = partition.leaderId < 0 ? "no leader" : "";
      at->second.leader = partition.leaderId;
    }
  }
  std::map<int32_t, std::vector<NamedPartition*>> leaders;
  for (NamedPartition& partition : partitions)
    if (partition.second.leader >= 0) leaders[partition.second.leader].push_back(&partition);
  return leaders;
}

void listOffsetsOf(Client& client, int32_t leader, const std::vector<NamedPartition*>& led, int64_t timestamp,
                   Partitions& into) {
  wire::ListOffsetsRequest request;
  request.replicaId = -1;
  request.timeoutMs = 10'000;
  for (const NamedPartition* partition : led) {
    auto& asked = topicEntry(request.topics, partition->first.topic).partitions.emplace_back();
    asked.partitionIndex = partition->first.partition;
    asked.timestamp = timestamp;
  }
  for (const auto response = client.call(request, leader); const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) {
      const auto found = into.find({topic.name, partition.partitionIndex});
      if (found == into.end()) continue;
      PartitionFacts& facts = found->second;
      if (partition.errorCode == Error::none)
        (timestamp == kLatest ? facts.end : facts.start) = partition.offset;
      else if (timestamp == kLatest)
        facts.problem = describeError(partition.errorCode, std::nullopt);
    }
  }
}

UnreadOffsets withoutTime(Partitions& partitions) {
  UnreadOffsets left;
  for (NamedPartition& partition : partitions)
    for (const auto& entry : partition.second.times)
      if (const UnreadOffset unread{&partition, entry.first}; !unread.hasTime()) left.push_back(unread);
  return left;
}

// For a route that only saves work: the caller has another way if this returns nothing.
std::optional<OutputJson> optionalRoute(Client& client, std::string route, const OutputJson& arguments) try {
  Result<OutputJson> result = tryRoute(client, std::move(route), arguments);
  if (!result) return std::nullopt;
  return std::optional<OutputJson>(std::in_place, std::move(*result));
} catch (const TransientError&) {
  if (Interrupts::any()) throw;
  return std::nullopt;
}

// An mq broker reads only the headers of the batches.
void askForTimes(Client& client, std::span<const UnreadOffset> left) {
  while (!left.empty()) {
    const auto asked = left.first(std::min(left.size(), kPlacesPerRouteCall));
    left = left.subspan(asked.size());
    OutputJson topics, partitions, offsets, arguments;
    for (const UnreadOffset& unread : asked) {
      topics.push_back(unread.partition->first.topic);
      partitions.push_back(unread.partition->first.partition);
      offsets.push_back(unread.offset);
    }
    arguments["topics"] = std::move(topics);
    arguments["partitions"] = std::move(partitions);
    arguments["offsets"] = std::move(offsets);
    auto result = optionalRoute(client, "partitions.times", arguments);
    if (!result) return;
    const OutputJson& times = (*result)["times"];
    if (!times.is_array() || times.size() != asked.size()) return;
    for (size_t i = 0; i < asked.size(); ++i) {
      if (times[i].is_number_integer()) asked[i].time().ms = times[i].get<int64_t>();
      asked[i].time().nothingLeft = times[i].is_string();
    }
  }
}

// `wanted` has one offset for each partition, of one leader. The batches also give the times of later offsets in them.
void fetchTimesOnce(Client& client, const UnreadOffsets& wanted) {
  wire::FetchRequest request;
  request.maxWaitMs = 0;
  request.minBytes = 0;
  request.maxBytes = 64 << 20;
  std::map<TopicPartition, UnreadOffset> asked;
  for (const UnreadOffset& unread : wanted) {
    if (unread.hasTime()) continue;
    const TopicPartition& at = asked.emplace(unread.partition->first, unread).first->first;
    auto& row = topicEntry(request.topics, at.topic).partitions.emplace_back();
    row.partition = at.partition;
    row.fetchOffset = unread.offset;
    row.partitionMaxBytes = kFetchBytes;
  }
  if (asked.empty()) return;
  const auto response = client.call(request, wanted.front().partition->second.leader, kFetchNamesLast);
  for (const auto& topic : response.responses) {
    for (const auto& partition : topic.partitions) {
      const auto found = asked.find({topic.topic, partition.partitionIndex});
      if (found == asked.end() || partition.errorCode != Error::none || !partition.records) continue;
      PartitionFacts& facts = found->second.partition->second;
      for (auto at = facts.times.find(found->second.offset); at != facts.times.end(); ++at) {
        const admin::FirstTime time = admin::timeOfFirst(*partition.records, at->first, facts.end.value_or(0));
        if (!time.ms && !time.nothingLeft) break;
        at->second = time;
      }
    }
  }
}

// A fetch can name a partition only once, so a leader's n-th fetch has the n-th offset of each partition.
void fetchTimes(Client& client, const UnreadOffsets& left) {
  std::map<std::pair<int32_t, size_t>, UnreadOffsets> lowest, others;  // by leader and n
  for (size_t i = 0, n = 0; i < left.size(); ++i) {
    n = i > 0 && left[i].partition == left[i - 1].partition ? n + 1 : 0;
    (n == 0 ? lowest : others)[{left[i].partition->second.leader, n}].push_back(left[i]);
  }
  for (const auto* fetches : {&lowest, &others}) {
    client.forEach(*fetches, [&](const auto& entry) {
      UnreadOffsets wanted = entry.second;
      fetchTimesOnce(client, wanted);
      if (wanted.size() == 1) return;
      // A batch that is larger than what one partition may send comes only when it is asked for alone.
      std::erase_if(wanted, std::mem_fn(&UnreadOffset::hasTime));
      client.forEach(wanted, [&](const UnreadOffset& unread) { fetchTimesOnce(client, {unread}); });
    });
  }
}

}  // namespace

void completeLags(Client& client, const std::vector<Lags*>& groups, bool skipsLostLeaders) {
  Partitions partitions;
  for (const Lags* lags : groups)
    for (const auto& entry : *lags) partitions[entry.first];
  if (partitions.empty()) return;

  const int64_t nowMs = wallClockMs();
  client.forEach(findLeadersOf(client, partitions), [&](const auto& entry) {
    const auto& [leader, led] = entry;
    try {
      listOffsetsOf(client, leader, led, kEarliest, partitions);
      listOffsetsOf(client, leader, led, kLatest, partitions);
    } catch (const TransientError&) {
      if (!skipsLostLeaders) throw;
      for (NamedPartition* partition : led) partition->second.problem = "the leader does not answer";
    }
  });

  std::vector<std::pair<PartitionLag*, const admin::FirstTime*>> behind;
  for (Lags* lags : groups) {
    for (auto& [at, lag] : *lags) {
      PartitionFacts& facts = partitions.at(at);
      lag = {.committed = lag.committed, .end = facts.end, .problem = facts.problem};
      if (!lag.committed && !facts.start) continue;
      if (auto from = admin::countUnread(lag, facts.start.value_or(0))) behind.emplace_back(&lag, &facts.times[*from]);
    }
  }
  askForTimes(client, withoutTime(partitions));
  fetchTimes(client, withoutTime(partitions));
  for (const auto& [lag, time] : behind) {
    if (time->nothingLeft) lag->ms = 0;
    if (time->ms) lag->ms = std::max<int64_t>(0, nowMs - *time->ms);
  }
}

std::map<std::string, GroupTotal> totalsFromBroker(Client& client) try {
  std::map<std::string, GroupTotal> totals;
  for (OutputJson arguments = {{"limit", 1000}}; const auto page = optionalRoute(client, "groups.list", arguments);) {
    for (const OutputJson& item : page->at("items")) {
      // The broker leaves out the partitions that a share group has not begun, which the commands count as unknown.
      if (!item.value("lag_complete", false) || item.at("type") == kafkaName(GroupType::share)) continue;
      GroupTotal& total = totals[item.at("group").get<std::string>()];
      total = {item.at("state").get<std::string>(), item.at("member_count").get<size_t>(), {}};
      if (item.at("lag").is_null()) continue;  // the group has no partitions
      total.lag = {item.at("lag").get<int64_t>(), std::llround(item.at("lag_seconds").get<double>() * 1000)};
    }
    if (page->at("next").is_null()) break;
    arguments["after"] = page->at("next");
  }
  return totals;
} catch (const OutputJson::exception&) {
  return {};
}

std::string secondsText(std::optional<int64_t> ms) {
  return ms ? fmt::format("{}.{:03}", *ms / 1000, *ms % 1000) : "-";
}

}  // namespace mq::cli
