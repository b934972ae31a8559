#include "kafka/handlers/group.h"
#include "kafka/handlers/handlers.h"
#include "wire/offset_delete_request.h"
#include "wire/offset_delete_response.h"

namespace mq::kafka {

namespace {
using Deleted = wire::OffsetDeleteResponse;
}

Co<Deleted> offsetDelete(Request& request, wire::OffsetDeleteRequest asked) {
  const metadata::Image& image = request.server.image();
  Deleted response;
  wire::OffsetDeleteRequest known{.groupId = asked.groupId};
  for (const auto& topic : asked.topics) {
    const metadata::TopicRef found = image.topic(topic.name);
    auto& told = response.topics.emplace_back();
    auto& sent = known.topics.emplace_back();
    told.name = sent.name = topic.name;
    for (const auto& partition : topic.partitions) {
      const bool exists = found != nullptr && found->partition(partition.partitionIndex) != nullptr;
      told.partitions.push_back({.partitionIndex = partition.partitionIndex,
                                 .errorCode = exists ? Error::none : Error::unknownTopicOrPartition});
      if (exists) sent.partitions.push_back(partition);
    }
  }
  auto deleted = co_await atCoordinator<Deleted>(
      request.server, asked.groupId,
      [known = std::move(known)](auto& groups, const auto& now, auto answer, auto& effects) {
        groups.deleteOffsets(known, now, std::move(answer), effects);
      });
  if (!deleted) {
    response.topics.clear();
    response.errorCode = deleted.failure().error;
    co_return response;
  }
  for (size_t i = 0; i < response.topics.size(); ++i) {
    auto outcome = deleted->topics[i].partitions.begin();
    for (auto& partition : response.topics[i].partitions) {
      if (partition.errorCode == Error::none) partition.errorCode = (outcome++)->errorCode;
    }
  }
  co_return response;
}

}  // namespace mq::kafka
