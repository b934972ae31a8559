// Splits an OffsetCommit or TxnOffsetCommit request, whose topics have the same shape. Partitions that do not exist or
// whose topic the principal may not read are refused here. The rest goes to the coordinator as one request.
#pragma once
#include <utility>
#include <vector>

#include "admin/lookup.h"

namespace mq::admin {

template <class Response>
Error firstPartitionError(const Response& response) {
  for (const auto& topic : response.topics)
    for (const auto& partition : topic.partitions)
      if (partition.errorCode != Error::none) return partition.errorCode;
  return Error::none;
}

template <class Asked, class Answered>
struct OffsetSplit {
  Asked asked;  // of the coordinator, topics with name and id
  Answered response;
  std::vector<std::pair<size_t, size_t>> places;  // topic, partition in the response, of what is asked

  // `denial`, unless it is none, is the error of every partition.
  OffsetSplit(Context& context, const Principal& principal, Asked all, bool isById, Error denial) {
    auto topics = std::move(all.topics);
    asked = std::move(all);
    for (size_t t = 0; t < topics.size(); ++t) {
      auto& topic = topics[t];
      auto& told = response.topics.emplace_back();
      told.name = topic.name;
      told.topicId = topic.topicId;
      const Result<metadata::TopicRef> known = denial != Error::none ? Result<metadata::TopicRef>(denial)
                                               : isById ? findTopic(context, principal, Operation::read, topic.topicId)
                                                        : findTopic(context, principal, Operation::read, topic.name);
      typename decltype(asked.topics)::value_type sent;
      if (known) {
        sent.name = (*known)->name;
        sent.topicId = (*known)->id;
      }
      for (size_t p = 0; p < topic.partitions.size(); ++p) {
        auto& partition = topic.partitions[p];
        auto& outcome = told.partitions.emplace_back();
        outcome.partitionIndex = partition.partitionIndex;
        outcome.errorCode = locate(known, partition.partitionIndex).error;
        if (outcome.errorCode == Error::none) {
          places.emplace_back(t, p);
          sent.partitions.push_back(std::move(partition));
        }
      }
      if (!sent.partitions.empty()) asked.topics.push_back(std::move(sent));
    }
  }

  // What the coordinator answered goes to its places.
  void take(const Answered& answered) {
    size_t place = 0;
    for (const auto& topic : answered.topics)
      for (const auto& partition : topic.partitions) at(place++) = partition.errorCode;
  }
  void refuse(Error error) {
    for (size_t place = 0; place < places.size(); ++place) at(place) = error;
  }

 private:
  Error& at(size_t place) {
    auto [topic, partition] = places[place];
    return response.topics[topic].partitions[partition].errorCode;
  }
};

}  // namespace mq::admin
