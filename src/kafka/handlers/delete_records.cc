// DeleteRecords: moves log starts forward, within the request's time-out.
#include <algorithm>
#include <map>

#include "kafka/handlers/handlers.h"
#include "kafka/handlers/lookup.h"
#include "wire/delete_records_request.h"
#include "wire/delete_records_response.h"

namespace mq::kafka {

namespace {

using Part = wire::DeleteRecordsResponse::DeleteRecordsPartitionResult;
constexpr int64_t kNoLowWatermark = -1;
// The time-out is for followers. The leader's own write gets at least this long, so a time-out of 0 can succeed.
constexpr Duration kOwnDeleteWithin = 10s;
constexpr Duration kReplicatedDeleteWithin = 1s;

Co<void> cut(Server& server, TopicIdPartition id, Offset before, Duration timeout, Part& into) {
  auto outcome = atOwner(server, id, [id, before](replica::Partitions& partitions) -> kj::Promise<Result<Offset>> {
    if (auto* partition = partitions.find(id)) return partition->deleteRecords(before);
    return Result<Offset>(partitions.whyMissing(id));
  });
  const bool hasFollowers = server.image().partition(id)->isr.size() > 1;
  timeout = std::max(timeout, hasFollowers ? kReplicatedDeleteWithin : kOwnDeleteWithin);
  auto late = server.shard().after(timeout).then([]() -> Result<Offset> { return Error::requestTimedOut; });
  auto start = co_await outcome.exclusiveJoin(kj::mv(late));
  if (start) {
    into.lowWatermark = start->value();
  } else {
    into.errorCode = start.failure().error;
    into.lowWatermark = kNoLowWatermark;
  }
}

}  // namespace

Co<wire::DeleteRecordsResponse> deleteRecords(Request& request, wire::DeleteRecordsRequest asked) {
  Server& server = request.server;
  Duration timeout = std::chrono::milliseconds(std::max(asked.timeoutMs, 0));
  wire::DeleteRecordsResponse response;
  response.topics.resize(asked.topics.size());
  std::vector<kj::Promise<void>> cuts;
  // As in Kafka, the last mention of a partition counts.
  std::map<std::pair<std::string_view, int32_t>, const void*> lastMention;
  for (const auto& topic : asked.topics) {
    for (const auto& part : topic.partitions) lastMention[{topic.name, part.partitionIndex}] = &part;
  }
  for (size_t t = 0; t < asked.topics.size(); ++t) {
    const auto& topic = asked.topics[t];
    auto known = server.image().topic(topic.name);
    response.topics[t].name = topic.name;
    response.topics[t].partitions.reserve(topic.partitions.size());  // cut() keeps references
    for (size_t p = 0; p < topic.partitions.size(); ++p) {
      const auto& part = topic.partitions[p];
      if (lastMention[{topic.name, part.partitionIndex}] != &part) continue;
      Part& into = response.topics[t].partitions.emplace_back();
      into.partitionIndex = part.partitionIndex;
      into.lowWatermark = kNoLowWatermark;
      auto located = locate(known.get(), part.partitionIndex, Error::unknownTopicOrPartition);
      if (isInternal(topic.name)) {
        into.errorCode = Error::invalidTopicException;
      } else if (located.error != Error::none) {
        into.errorCode = located.error;
      } else {
        cuts.push_back(cut(server, located.id, Offset(part.offset), timeout, into));
      }
    }
  }
  for (auto& one : cuts) co_await kj::mv(one);
  std::erase_if(response.topics, [](const auto& topic) { return topic.partitions.empty(); });
  co_return response;
}

}  // namespace mq::kafka
