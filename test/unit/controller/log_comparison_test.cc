#include "elections/log_comparison.h"

#include <doctest/doctest.h>

namespace mq::elections {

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
    partition.replicas = partition.isr = {whole, trimmed};
    partition.unverified = metadata::UnverifiedReplicas(partition.isr);
    REQUIRE(electByComparison(partition, id, logs, [](NodeId) { return MayLead::yes; },
                              {.minInSync = 2, .wasTiered = wasTiered}));
    CHECK(partition.leader == (wasTiered ? whole : trimmed));
    CHECK(partition.isr == std::vector{partition.leader});
    CHECK(partition.eligibleLeaders.empty() == wasTiered);
  }
}

TEST_CASE(
    "comparison: a silent or damaged replica outside the ISR does not beat older copies whose records are deleted") {
  const TopicIdPartition id{};
  const NodeId first(1), second(2), third(3), target(4);
  const ReplicaLog trimmed{
      .id = id, .leaderEpoch = LeaderEpoch(0), .start = Offset(9), .highWatermark = Offset(9), .end = Offset(9)};
  ReplicaLog unknown{.id = id, .leaderEpoch = LeaderEpoch(0), .isOverdue = true};
  std::vector<NodeId> adding;
  SUBCASE("it is silent") {}
  SUBCASE("it is damaged") { unknown.isOverdue = false; }
  SUBCASE("a move adds it") { adding = {target}; }
  const ReplicaLogs logs = {
      {first, {{id, trimmed}}}, {second, {{id, trimmed}}}, {third, {{id, trimmed}}}, {target, {{id, unknown}}}};
  for (const bool isSole : {false, true}) {
    metadata::Partition partition;
    partition.replicas = {target, first, second, third};
    partition.adding = adding;
    partition.isr = isSole ? std::vector{first} : std::vector{first, second};
    for (const NodeId node : partition.isr) partition.unverified.lowerTrust(node, metadata::Trust::olderCopy);
    if (isSole) partition.diverged = partition.replicas;
    REQUIRE(electByComparison(partition, id, logs, [](NodeId) { return MayLead::yes; }, {}));
    CHECK(partition.leader == first);
  }
}

TEST_CASE("comparison: the target of a move does not verify a backup while another replica is down") {
  const TopicIdPartition id{};
  const NodeId backup(1), complete(2), target(3);
  const auto endingAt = [&](int64_t end) {
    return ReplicaLog{.id = id, .leaderEpoch = LeaderEpoch(0), .start = Offset(0), .end = Offset(end)};
  };
  ReplicaLogs logs = {{backup, {{id, endingAt(1)}}}, {target, {{id, endingAt(0)}}}};
  const auto judge = [&](NodeId node) { return logs.contains(node) ? MayLead::yes : MayLead::no; };
  metadata::Partition partition;
  partition.replicas = partition.diverged = {backup, complete, target};
  partition.adding = {target};
  partition.isr = {backup};
  partition.unverified.lowerTrust(backup, metadata::Trust::olderCopy);
  REQUIRE(!electByComparison(partition, id, logs, judge, {}));
  logs[complete][id] = endingAt(11);
  REQUIRE(electByComparison(partition, id, logs, judge, {}));
  CHECK(partition.leader == complete);
}

TEST_CASE("comparison: equal logs end a reassignment that only removes a replica") {
  const TopicIdPartition id{};
  const NodeId leaving(1), staying(2);
  const ReplicaLog log{.id = id,
                       .leaderEpoch = LeaderEpoch(0),
                       .lastEpoch = LeaderEpoch(0),
                       .lastEpochStart = Offset(0),
                       .start = Offset(0),
                       .highWatermark = Offset(9),
                       .end = Offset(9)};
  const ReplicaLogs logs = {{leaving, {{id, log}}}, {staying, {{id, log}}}};
  metadata::Partition partition;
  partition.replicas = partition.isr = {leaving, staying};
  partition.unverified = metadata::UnverifiedReplicas(partition.isr);
  partition.removing = {leaving};
  REQUIRE(electByComparison(partition, id, logs, [](NodeId) { return MayLead::yes; }, {}));
  CHECK(partition.replicas == std::vector{staying});
  CHECK(partition.leader == staying);
}

}  // namespace mq::elections
