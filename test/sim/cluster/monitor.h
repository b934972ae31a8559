// Monitor: what an operator sees of a cluster and does to its quorum, through the Kafka port. It keeps no connections
// and no metadata, and asks a random broker each time.
//
//   offsets-grow   each acknowledged record has a higher offset than the one before it
#pragma once
#include <map>
#include <optional>
#include <vector>

#include "answers.h"
#include "kafka_client.h"
#include "metadata/image.h"
#include "wire/metadata_response.h"

namespace mq::sim {

class Monitor {
 public:
  static constexpr const char* kTopic = "watched";
  static constexpr int32_t kPartitions = 4;

  Monitor(Shard& shard, std::vector<Address> brokers) : shard_(shard), brokers_(std::move(brokers)) {}

  // Each of these is one attempt.
  Co<bool> createTopic();
  Co<bool> changeMetadata(size_t bytes = 0);  // commits an entry of at least this size
  Co<bool> produceToAll();                    // acks=all, to each partition
  Co<bool> isGreen();                         // as `mq cluster health` judges it
  Co<bool> isLive(Address http);              // by /livez
  Co<Error> changeVoter(metadata::Voter member, bool becomesVoter);
  Co<std::optional<wire::MetadataResponse>> metadataAt(Address broker);

 private:
  const Address& anyBroker() { return brokers_[shard_.random().below(brokers_.size())]; }
  template <class Request>
  Co<std::optional<typename Request::Response>> call(Address broker, Request request, int16_t version,
                                                     Duration limit = 1s);

  Shard& shard_;
  const std::vector<Address> brokers_;
  std::map<int32_t, int64_t> nextOffsets_;
  int changes_ = 0;
};

}  // namespace mq::sim
