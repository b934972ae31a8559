#include "controller/log_comparison.h"

#include <doctest/doctest.h>

namespace mq::controller {

TEST_CASE("comparison: of logs with the same end, the higher start wins unless the partition was tiered") {
  const TopicIdPartition id{};
  const NodeId whole(1), trimmed(2);
  auto startingAt = [&](int64_t start) {
    return ReplicaLog{.id = id,
                      .leaderEpoch = LeaderEpoch(0),
                      .lastEpoch = LeaderEpoch(0),
                      .lastEpochStart = Offset(start),
                      .start = Offset(start),
                      .highWatermark = Offset(900),
                      .end = Offset(900)};
  };
  ReplicaLogs logs = {{whole, {{id, startingAt(0)}}}, {trimmed, {{id, startingAt(500)}}}};
  SUBCASE("some records were deleted") {}
  SUBCASE("all were deleted, so the log has no epoch") {
    logs[trimmed][id] = startingAt(900);
    logs[trimmed][id].lastEpoch = kNoLeaderEpoch;
  }
  for (const bool wasTiered : {false, true}) {
    metadata::Partition partition;
    partition.replicas = partition.isr = partition.unverified = {whole, trimmed};
    REQUIRE(electByComparison(partition, id, logs, [](NodeId) { return MayLead::yes; },
                              {.minInSync = 2, .wasTiered = wasTiered}));
    CHECK(partition.leader == (wasTiered ? whole : trimmed));
    CHECK(partition.isr == std::vector{partition.leader});
    CHECK(partition.eligibleLeaders.empty() == wasTiered);
  }
}

}  // namespace mq::controller
