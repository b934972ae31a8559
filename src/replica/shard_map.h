// ShardMap: which shard of a node owns a partition. It is fixed for the life of the process. Followers compute the map
// of their leader, so it is part of the protocol between nodes.
//
// A topic's partitions go round the shards. Its leaders go round the brokers too, so a broker leads every n-th
// partition. If n and the number of shards have a common factor, those meet on few shards. So each round
// begins a few shards later than the last. A step of three suits both the powers of two and three brokers.
// Some numbers of brokers keep pace with that step; for them the map moves on once more after 16 rounds, and jumps at
// random after 64.
#pragma once
#include <cstdint>

#include "base/types.h"

namespace mq::replica {

struct ShardMap {
  uint32_t shards = 1;

  uint32_t shardOf(const TopicIdPartition& id) const {
    uint64_t topic = 0;
    for (const uint8_t byte : id.topic.bytes) topic = topic * 31 + byte;
    const auto partition = static_cast<uint32_t>(id.partition);
    const uint64_t round = partition / shards, step = shards % 3 == 0 ? 1 : 3;
    return static_cast<uint32_t>((topic + partition + step * round + round / 16 + scatter(round / 64)) % shards);
  }

 private:
  static uint64_t scatter(uint64_t number) {
    constexpr uint64_t kGoldenRatio = 0x9E3779B97F4A7C15;
    number *= kGoldenRatio;
    return ((number ^ (number >> 32)) * kGoldenRatio) >> 32;
  }
};

}  // namespace mq::replica
