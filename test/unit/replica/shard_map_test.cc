#include "replica/shard_map.h"

#include <doctest/doctest.h>

#include <set>

namespace mq::replica {
namespace {

const TopicId kMappedTopic = Uuid::fromHalves(0x1234, 0x5678);

// The shards of the first `count` partitions that one of so many brokers leads.
size_t shardsThatLead(const ShardMap& map, int32_t brokers, int32_t broker, uint32_t count) {
  std::set<uint32_t> used;
  for (int32_t i = 0; i < static_cast<int32_t>(count); ++i)
    used.insert(map.shardOf({kMappedTopic, broker + i * brokers}));
  return used.size();
}

TEST_CASE("ShardMap: a broker's leaders reach its shards, for any number of brokers") {
  for (const uint32_t shards : {2U, 3U, 4U, 6U, 8U, 12U, 16U, 24U, 32U, 48U, 64U}) {
    for (int32_t brokers = 1; brokers <= 14; ++brokers) {
      for (int32_t broker = 0; broker < brokers; ++broker) {
        CAPTURE(shards);
        CAPTURE(brokers);
        const bool keepsPace = static_cast<uint32_t>(brokers) + 1 == shards;
        CHECK(100 * shardsThatLead({shards}, brokers, broker, 8 * shards) >= (keepsPace ? 50 : 85) * shards);
        if (shards % static_cast<uint32_t>(brokers) == 0)
          CHECK(shardsThatLead({shards}, brokers, broker, shards) == shards);
        if (brokers == 3) CHECK(shardsThatLead({shards}, brokers, broker, 3 * shards) == shards);
      }
    }
  }
}

TEST_CASE("ShardMap: the map stays as other nodes compute it") {
  const TopicId topic = Uuid::fromHalves(0, 5);
  std::vector<uint32_t> rotated;
  for (const int32_t partition : {0, 1, 23, 24, 191, 192, 1000}) {
    rotated.push_back(ShardMap{8}.shardOf({topic, partition}));
  }
  CHECK(rotated == std::vector<uint32_t>{5, 6, 2, 6, 2, 6, 3});
}

}  // namespace
}  // namespace mq::replica
