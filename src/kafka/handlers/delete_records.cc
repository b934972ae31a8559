// DeleteRecords: moves log starts forward, within the request's time-out.
#include <map>

#include "admin/partitions.h"
#include "kafka/handlers/handlers.h"
#include "kafka/server.h"
#include "wire/delete_records_request.h"
#include "wire/delete_records_response.h"

namespace mq::kafka {

namespace {

constexpr int64_t kNoLowWatermark = -1;

}  // namespace

Co<wire::DeleteRecordsResponse> deleteRecords(Request& request, wire::DeleteRecordsRequest asked) {
  Duration timeout = std::chrono::milliseconds(std::max(asked.timeoutMs, 0));
  // As in Kafka, the last mention of a partition counts.
  std::map<std::pair<std::string_view, int32_t>, const void*> lastMention;
  for (const auto& topic : asked.topics) {
    for (const auto& part : topic.partitions) lastMention[{topic.name, part.partitionIndex}] = &part;
  }
  wire::DeleteRecordsResponse response;
  std::vector<Co<std::vector<Result<Offset>>>> pending;
  for (const auto& topic : asked.topics) {
    wire::DeleteRecordsResponse::DeleteRecordsTopicResult into{.name = topic.name};
    std::vector<admin::RecordDeletion> deletions;
    for (const auto& part : topic.partitions) {
      if (lastMention[{topic.name, part.partitionIndex}] != &part) continue;
      deletions.push_back({part.partitionIndex, Offset(part.offset)});
      into.partitions.push_back({.partitionIndex = part.partitionIndex});
    }
    if (deletions.empty()) continue;
    response.topics.push_back(std::move(into));
    pending.push_back(
        admin::deleteRecords(request.server, request.session.principal, topic.name, std::move(deletions), timeout));
  }
  for (size_t t = 0; t < pending.size(); ++t) {
    const auto starts = co_await pending[t];
    for (size_t p = 0; p < starts.size(); ++p) {
      auto& into = response.topics[t].partitions[p];
      into.errorCode = starts[p].errorCode();
      into.lowWatermark = starts[p] ? starts[p]->value() : kNoLowWatermark;
    }
  }
  co_return response;
}

}  // namespace mq::kafka
