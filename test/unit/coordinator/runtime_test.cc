#include "coordinator/runtime.h"

#include "coordinator/records.h"
#include "coordinator_site.h"

namespace mq::coordinator {
namespace {

using namespace test;

Co<Error> ask(Site& site, int32_t partition) {
  auto answered =
      co_await site.groups.ask<Left>(partition, [](Groups&, const Now&, Answer<Left> answer, Effects& effects) {
        effects.answer(std::move(answer), Result<Left>());
      });
  co_return answered.errorCode();
}

// Commits partition 0 of the topic "t" that many times in one request.
Co<Error> commitOffsets(Site& site, std::string group, size_t count) {
  wire::OffsetCommitRequest request{.groupId = std::move(group)};
  request.topics.push_back({.name = "t", .topicId = Site::idOf("t")});
  request.topics[0].partitions.resize(count);
  auto step = [&](Groups& groups, const Now& now, Answer<wire::OffsetCommitResponse> answer, Effects& effects) {
    groups.commit(request, 9, now, std::move(answer), effects);
  };
  auto response = co_await site.groups.ask<wire::OffsetCommitResponse>(0, step);
  co_return response ? response->topics[0].partitions[0].errorCode : response.errorCode();
}

TEST_CASE("Runtime: a coordinator's log is only compacted, whatever policy is stored") {
  sim::SimWorld world({.seed = 1});
  live(world, [](Site& site) -> Co<void> {
    for (const std::string_view name : {kOffsetsTopic, kTransactionsTopic}) {
      const std::string topic(name);
      site.topic(topic, {{.leader = 1}});
      const replica::Partition* partition = co_await site.open(topic, 0);
      constexpr config::CleanupPolicy kOnlyCompacts{.deletes = false, .compacts = true};
      CHECK(partition->settings().cleanup == kOnlyCompacts);
      for (const char* policy : {"delete", "compact,delete", ""}) {
        site.configure(topic, "cleanup.policy", policy);
        CHECK(partition->settings().cleanup == kOnlyCompacts);
      }
    }
  });
}

TEST_CASE("Runtime: a write that the log would refuse fails without a reload, and reads are still served") {
  sim::SimWorld world({.seed = 1});
  const std::string topic(kOffsetsTopic);
  live(world, [&](Site& site) -> Co<void> {
    site.topic(topic, {{.replicas = {1, 2}, .leader = 1, .isr = {1}}});
    site.configure(topic, "min.insync.replicas", "2");
    site.configure(topic, "segment.bytes", "1048576");
    co_await site.until([&] { return site.groups.figures().loading == 0; });
    CHECK(co_await commitOffsets(site, "g", 1) == Error::coordinatorNotAvailable);
    CHECK(co_await ask(site, 0) == Error::none);
    site.configure(topic, "min.insync.replicas", "1");
    const std::string longest(INT16_MAX, 'g');
    CHECK(co_await commitOffsets(site, longest, 100'000) == Error::invalidCommitOffsetSize);
    CHECK(site.groups.figures().offsets == 0);
    CHECK(co_await commitOffsets(site, longest, 10) == Error::none);
  });
}

TEST_CASE("Runtime: a step larger than a segment is written as several batches") {
  sim::SimWorld world({.seed = 1});
  const std::string topic(kOffsetsTopic);
  live(world, [&](Site& site) -> Co<void> {
    site.topic(topic, {{.leader = 1}});
    site.configure(topic, "segment.bytes", "1048576");
    co_await site.until([&] { return site.groups.figures().loading == 0; });
    auto step = [](Groups&, const Now&, Answer<Left> answer, Effects& effects) {
      for (int32_t i = 0; i < 100; ++i) effects.records.push_back(offsetTombstone({std::string(30'000, 'g'), "t", i}));
      effects.answer(std::move(answer), Result<Left>());
    };
    CHECK((co_await site.groups.ask<Left>(0, step)).errorCode() == Error::none);
    CHECK((co_await site.open(topic, 0))->highWatermark() == Offset(100));
  });
}

TEST_CASE("Runtime: a step with a record that cannot be encoded writes nothing, and the partition is served again") {
  sim::SimWorld world({.seed = 1});
  const std::string topic(kOffsetsTopic);
  live(world, [&](Site& site) -> Co<void> {
    site.topic(topic, {{.leader = 1}});
    co_await site.until([&] { return site.groups.figures().loading == 0; });
    CHECK(co_await commitOffsets(site, std::string(INT16_MAX + 1, 'g'), 1) == Error::notCoordinator);
    CHECK(site.groups.loadProblems().size() == 1);
    co_await site.until([&] { return site.groups.figures().loading == 0; });
    CHECK(site.groups.loadProblems().empty());
    CHECK(site.groups.figures().groups == 0);
    CHECK((co_await site.open(topic, 0))->logEnd() == Offset(0));
  });
}

TEST_CASE("Runtime: a load that hangs is reported with its reason and started again") {
  sim::SimWorld world({.seed = 1});
  const std::string topic(kOffsetsTopic);
  live(world, [&](Site& site) -> Co<void> {
    site.topic(topic, {{.leader = 1}});
    co_await site.until([&] { return site.groups.figures().loading == 0; });
    CHECK(co_await commitOffsets(site, "g", 1) == Error::none);
    const sim::Latency usual = std::exchange(world.node(1).options().read, {100s, 100s});
    site.move(topic, 0, {.leader = 1, .leaderEpoch = 1});
    co_await site.shard.after(1s);
    CHECK(site.groups.loadProblems().empty());
    co_await site.shard.after(15s);
    const std::vector<LoadProblem> problems = site.groups.loadProblems();
    REQUIRE(problems.size() == 1);
    CHECK(problems[0].reason == "the load is waiting for the log to be read");
    world.node(1).options().read = usual;
    co_await site.until([&] { return site.groups.figures().loading == 0; }, 20s);
    CHECK(site.groups.figures().offsets == 1);
  });
}

TEST_CASE("Runtime: a new leader reads what its log holds when that is committed, and others need not wait for it") {
  sim::SimWorld world({.seed = 1});
  const std::string topic(kOffsetsTopic);
  live(world, [&](Site& site) -> Co<void> {
    site.topic(topic, {{.replicas = {1, 2}, .leader = 1}, {.leader = 1}});
    replica::Partition* partition = co_await site.open(topic, 0);
    co_await site.until([&] { return site.groups.figures().loading == 0; });
    Buffer batch = batchOf();
    auto appended = co_await partition->append(batch, replica::Acks::leader, {.origin = storage::Origin::coordinator});
    CHECK(appended.errorCode() == Error::none);
  });
  // It comes back as the leader of an ISR of which the other is away: whether the record was committed is not known.
  live(world, [&](Site& site) -> Co<void> {
    Place place{.replicas = {1, 2}, .leader = 1, .leaderEpoch = 1};
    site.topic(topic, {place, {.leader = 1, .leaderEpoch = 1}});
    replica::Partition* partition = co_await site.open(topic, 0);
    CHECK(partition->highWatermark() == Offset(0));
    CHECK(partition->logEnd() == Offset(1));
    co_await site.until([&] { return site.groups.figures().loading == 1; });
    co_await site.shard.after(10s);
    CHECK(co_await ask(site, 0) == Error::coordinatorLoadInProgress);
    CHECK(co_await ask(site, 1) == Error::none);
    CHECK(site.groups.counters().unknown == 0);
    place.isr = {1};
    site.move(topic, 0, place);
    co_await site.until([&] { return site.groups.figures().loading == 0; });
    CHECK(co_await ask(site, 0) == Error::none);
    CHECK(site.groups.counters().unknown == 1);  // our record means nothing to groups, but it was read
    // Another epoch is another life; without leadership there is none.
    place.leaderEpoch = 2;
    site.move(topic, 0, place);
    CHECK(co_await ask(site, 0) == Error::coordinatorLoadInProgress);
    co_await site.until([&] { return site.groups.figures().loading == 0; });
    CHECK(site.groups.counters().unknown == 2);
    site.move(topic, 0, {.replicas = {1, 2}, .leader = 2, .leaderEpoch = 3});
    CHECK(co_await ask(site, 0) == Error::notCoordinator);
    CHECK(co_await ask(site, 1) == Error::none);
  });
}

TEST_CASE("Runtime: whichever read fails while it loads, it tries again") {
  sim::SimWorld world({.seed = 1});
  const std::string topic(kOffsetsTopic);
  live(world, [&](Site& site) -> Co<void> {
    site.topic(topic, {{.leader = 1}});
    replica::Partition* partition = co_await site.open(topic, 0);
    Buffer batch = batchOf();
    CHECK(
        (co_await partition->append(batch, replica::Acks::all, {.origin = storage::Origin::coordinator})).has_value());
    for (int failing = 0; failing < 4; ++failing) {
      world.node(1).disk().setFault([left = failing](sim::DiskOperation operation, const std::string&) mutable {
        return operation == sim::DiskOperation::read && left-- == 0 ? EIO : 0;
      });
      site.move(topic, 0, {.leader = 1, .leaderEpoch = failing + 1});
      co_await site.shard.after(10s);
      CHECK(co_await ask(site, 0) == Error::none);
    }
    world.node(1).disk().setFault(nullptr);
  });
}

}  // namespace
}  // namespace mq::coordinator
