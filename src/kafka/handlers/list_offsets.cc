// ListOffsets: an offset by time, or by one of the special positions, each of which came with a version.
#include <map>

#include "admin/partitions.h"
#include "kafka/handlers/handlers.h"
#include "kafka/server.h"
#include "wire/list_offsets_request.h"
#include "wire/list_offsets_response.h"

namespace mq::kafka {

namespace {

constexpr int16_t kLeaderEpochFrom = 4;

using Part = wire::ListOffsetsResponse::ListOffsetsPartitionResponse;

// The version from which on a negative timestamp means something; INT16_MAX: never.
int16_t servedFrom(int64_t timestamp) {
  switch (static_cast<replica::Position>(timestamp)) {
    case replica::Position::latest:
    case replica::Position::earliest: return 0;
    case replica::Position::maxTimestamp: return 7;            // KIP-734
    case replica::Position::earliestLocal: return 8;           // KIP-405
    case replica::Position::latestTiered: return 9;            // KIP-1005
    case replica::Position::earliestPendingUpload: return 11;  // KIP-1023
  }
  return timestamp >= 0 ? int16_t{0} : INT16_MAX;
}

void fill(Part& into, const Result<replica::FoundOffset>& found, int16_t version) {
  if (!found) {
    into.errorCode = found.failure().error;
    return;
  }
  if (version == 0) {  // Kafka lists the offsets at which segments begin. Clients take the first.
    if (found->offset.value() >= 0) into.oldStyleOffsets = {found->offset.value()};
    return;
  }
  into.offset = found->offset.value();
  into.timestamp = found->timestamp.value();
  if (version >= kLeaderEpochFrom) into.leaderEpoch = found->epoch.value();
}

}  // namespace

Co<wire::ListOffsetsResponse> listOffsets(Request& request, wire::ListOffsetsRequest asked) {
  bool isolationValid = asked.isolationLevel == 0 || asked.isolationLevel == 1;
  auto isolation = static_cast<replica::Isolation>(asked.isolationLevel);
  wire::ListOffsetsResponse response;
  response.topics.resize(asked.topics.size());
  std::vector<Co<std::vector<Result<replica::FoundOffset>>>> lookups;
  // As in Kafka, a partition that is named more than once gets one response, INVALID_REQUEST.
  std::map<std::pair<std::string_view, int32_t>, int> mentions;
  for (const auto& topic : asked.topics) {
    for (const auto& part : topic.partitions) ++mentions[{topic.name, part.partitionIndex}];
  }
  for (size_t t = 0; t < asked.topics.size(); ++t) {
    const auto& topic = asked.topics[t];
    response.topics[t].name = topic.name;
    std::vector<admin::OffsetQuery> queries;
    for (size_t p = 0; p < topic.partitions.size(); ++p) {
      const auto& part = topic.partitions[p];
      const int count = std::exchange(mentions[{topic.name, part.partitionIndex}], 0);
      if (count == 0) continue;
      Part& into = response.topics[t].partitions.emplace_back();
      into.partitionIndex = part.partitionIndex;
      if (!isolationValid || count > 1) {
        into.errorCode = Error::invalidRequest;
      } else if (request.version < servedFrom(part.timestamp)) {
        into.errorCode = Error::unsupportedVersion;
      } else {
        queries.push_back({part.partitionIndex, part.timestamp, isolation, LeaderEpoch(part.currentLeaderEpoch),
                           asked.replicaId == kDebuggingReplicaId});
      }
    }
    lookups.push_back(
        admin::findOffsets(request.server, request.session.principal, topic.name, std::move(queries), asked.timeoutMs));
  }
  for (size_t t = 0; t < lookups.size(); ++t) {
    const auto found = co_await lookups[t];
    auto next = found.begin();
    for (Part& into : response.topics[t].partitions) {
      if (into.errorCode == Error::none) fill(into, *next++, request.version);
      if (request.version > 0 || into.errorCode != Error::none || !into.oldStyleOffsets.empty()) continue;
      // Version 0 answers a time after the last record with the end.
      std::vector<admin::OffsetQuery> end = {
          {into.partitionIndex, static_cast<int64_t>(replica::Position::latest), isolation, kNoLeaderEpoch, false}};
      const auto latest = co_await admin::findOffsets(request.server, request.session.principal, asked.topics[t].name,
                                                      std::move(end), asked.timeoutMs);
      fill(into, latest.front(), 0);
    }
  }
  std::erase_if(response.topics, [](const auto& topic) { return topic.partitions.empty(); });
  co_return response;
}

}  // namespace mq::kafka
