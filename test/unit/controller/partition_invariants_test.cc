#include "elections/partition_invariants.h"

#include <doctest/doctest.h>

#include "elections/elections.h"

namespace mq::elections {
namespace {

metadata::Partition soundPartition() {
  return {.replicas = {NodeId(1), NodeId(2), NodeId(3)}, .isr = {NodeId(1), NodeId(2)}, .leader = NodeId(1)};
}

struct LoggedInvariants {
  LoggedInvariants() { logBrokenInvariants(&log); }
  ~LoggedInvariants() { logBrokenInvariants(nullptr); }
  InvariantLog log = [this](std::string_view text) { lines.emplace_back(text); };
  std::vector<std::string> lines;
};

}  // namespace

TEST_CASE("partition invariants: each one can break") {
  using metadata::Partition;
  const std::pair<const char*, void (*)(Partition&)> faults[] = {
      {"no replica is assigned", [](Partition& p) { p.adding = p.replicas; }},
      {"has no replica", [](Partition& p) { p.away = {NodeId(4)}; }},
      {"twice", [](Partition& p) { p.isr.emplace_back(2); }},
      {"added and removed", [](Partition& p) { p.adding = p.removing = {NodeId(3)}; }},
      {"in sync and eligible", [](Partition& p) { p.eligibleLeaders = {NodeId(2)}; }},
      {"no candidate", [](Partition& p) { p.unverified.lowerTrust(NodeId(3), metadata::Trust::olderCopy); }},
      {"not in sync", [](Partition& p) { p.leader = NodeId(3); }},
      {"has an unverified", [](Partition& p) { p.unverified.lowerTrust(NodeId(2), metadata::Trust::unverified); }},
      {"has a diverged", [](Partition& p) { p.diverged = {NodeId(2)}; }},
      {"is away", [](Partition& p) { p.away = {NodeId(1)}; }},
      {"absent directory", [](Partition& p) { p.absentDirectories.emplace_back(); }},
  };
  CHECK(brokenInvariantOf(soundPartition()).empty());
  for (const auto& fault : faults) {
    Partition partition = soundPartition();
    fault.second(partition);
    CHECK_MESSAGE(brokenInvariantOf(partition).contains(fault.first), std::string(fault.first));
  }
}

TEST_CASE("partition invariants: with a log, a change that breaks one ends the leader instead") {
  LoggedInvariants log;
  metadata::Partition broken = soundPartition(), moved = soundPartition();
  broken.leader = NodeId(3);
  moved.leader = NodeId(2);
  const auto sound = std::make_shared<const metadata::Partition>(soundPartition());
  const metadata::Topic topic{.name = "t",
                              .partitions = {sound, sound, std::make_shared<const metadata::Partition>(broken)}};
  PartitionChanges changes;
  changes.add(topic, 0, broken);
  changes.add(topic, 1, moved);
  changes.add(topic, 2, broken, true);  // it was broken before
  const std::vector<metadata::Record> records = std::move(changes).take();
  REQUIRE(records.size() == 1);
  const auto& written = std::get<metadata::PartitionsRecord>(records[0]).partitions;
  REQUIRE(written.size() == 3);
  CHECK(written[0].leader == -1);
  CHECK(written[0].unverified == std::vector{1, 2});
  CHECK(written[1].leader == 2);
  CHECK(written[2].leader == 3);
  REQUIRE(log.lines.size() == 1);
  CHECK(log.lines[0].contains("t-0"));
}

}  // namespace mq::elections
