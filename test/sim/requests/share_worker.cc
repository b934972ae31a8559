#include "actors.h"
#include "wire/alter_share_group_offsets_request.h"
#include "wire/alter_share_group_offsets_response.h"
#include "wire/share_acknowledge_request.h"
#include "wire/share_acknowledge_response.h"
#include "wire/share_fetch_request.h"
#include "wire/share_fetch_response.h"

namespace mq::sim {
namespace {

template <class Request>
void acknowledgeAll(BoundaryClient& client, const wire::ShareFetchResponse& fetched, Request& request) {
  for (const auto& topic : fetched.responses) {
    request.topics.push_back({.topicId = topic.topicId});
    for (const auto& partition : topic.partitions) {
      auto& answered = request.topics.back().partitions.emplace_back();
      answered.partitionIndex = partition.partitionIndex;
      for (const auto& range : partition.acquiredRecords) {
        const auto type = static_cast<int8_t>(client.between(0, request.isRenewAck ? 4 : 3));
        answered.acknowledgementBatches.push_back({range.firstOffset, range.lastOffset, {type}});
      }
    }
  }
}

}  // namespace

Co<void> runShareWorker(BoundaryClient& client, Names& names) {
  Prng& random = client.random();
  for (;;) {
    const std::string group = random.chance(1, 4) ? longestString('w') : "workers";
    const std::string member(random.chance(1, 2) ? 1 : 36, 'm');
    const std::string topic = names.topics[random.below(names.topics.size())];
    wire::AlterShareGroupOffsetsRequest reset{group, {{topic, {{0, 0}, {1, 0}, {2, -1}}}}};
    co_await client.send(std::move(reset));

    wire::ShareFetchResponse fetched;
    for (int32_t epoch = 0; epoch >= 0 && fetched.errorCode == Error::none;) {
      co_await client.pause(200ms);
      if (epoch == 0 || random.chance(2, 3)) {
        wire::ShareFetchRequest fetch{group, member, epoch++, 100, 1, 10'000, 3};
        fetch.shareAcquireMode = static_cast<int8_t>(random.below(2));
        acknowledgeAll(client, fetched, fetch);
        fetch.topics.push_back({names.topicIds[topic], {{client.between(0, kTopicPartitions - 1)}}});
        if (random.chance(1, 5)) fetch.forgottenTopicsData = {{names.topicIds[topic], {0}}};
        co_await client.call(std::move(fetch), fetched);
      } else {
        const bool closes = random.chance(1, 5);
        wire::ShareAcknowledgeRequest answer{group, member, closes ? -1 : epoch, random.chance(1, 3)};
        epoch = closes ? -1 : epoch + 1;
        acknowledgeAll(client, fetched, answer);
        co_await client.send(std::move(answer));
      }
    }
  }
}

}  // namespace mq::sim
