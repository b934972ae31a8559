#include "share/service.h"

#include "../coordinator/coordinator_site.h"
#include "coordinator/group_offsets.h"
#include "share/lineage.h"

namespace mq::share {
namespace {

using coordinator::test::Site;

const TopicIdPartition kJobs{Site::idOf("jobs"), 0};

Co<void> appendJobs(Site& site, int count) {
  replica::Partition* partition = co_await site.open("jobs", 0);
  for (int i = 0; i < count; ++i) {
    Buffer batch = coordinator::test::batchOf();
    const auto produced = co_await partition->append(batch, replica::Acks::all);
    REQUIRE(produced);
  }
}

Co<void> createGroup(Site& site) {
  const auto reset = [](coordinator::Groups& groups, const auto& now, auto answer, auto& effects) {
    groups.resetShareStarts("g", {{kJobs, Offset(-1)}}, now, std::move(answer), effects);
  };
  co_await site.until([&] { return site.groups.sizes(0).has_value(); });
  const auto done = co_await site.groups.ask<coordinator::Left>(0, reset);
  REQUIRE(done);
}

Co<FetchId> openSession(Site& site, Service& service, std::string member) {
  const SessionRequest request{.client = {"g", member}, .connection = 1, .isFetch = true};
  const Result<SessionUse> use = co_await service.useSession(request);
  service.subscribe(use->fetch, {kJobs}, std::make_shared<Inbox>(0, Instant()));
  co_await site.until([&] { return !service.look({use->fetch, {1}, 1000}).isPending; });
  co_return use->fetch;
}

Co<void> checkView(Site& site) {
  site.topic("__consumer_offsets", {{}});
  site.topic("jobs", {{}});
  Service service({site.shard, site.feed, site.metrics, site.node});
  service.connect({&service});
  co_await appendJobs(site, 2);
  co_await createGroup(site);
  const FetchId busy = co_await openSession(site, service, "busy");
  co_await openSession(site, service, "idle");
  co_await appendJobs(site, 4);
  REQUIRE(service.look({busy, {3}, 1000}).deliveries.size() == 1);
  const std::vector<Acknowledgement> reject(1, {{Offset(3), Offset(4)}, Outcome::reject});
  const Result<void> rejected = co_await service.acknowledge(busy.session, kJobs, reject);
  CHECK(rejected);
  co_await site.shard.after(10s);

  CHECK(service.groups() == std::vector<std::string>{"g"});
  CHECK_FALSE(service.view("other", 1));
  const PartitionView partition = service.view("g", 1)->partitions.at(0);
  CHECK(std::tie(partition.start, partition.lag, partition.open) == std::tuple(Offset(2), 3, 2));
  CHECK(partition.runsOmitted == 1);
  const OpenRecords& lock = partition.records.at(0);
  CHECK(lock.member == "busy");
  CHECK(lock.heldFor / 1s == 10);
  CHECK(*lock.dueIn / 1s == 19);
  CHECK(partition.sessions.at(0).held == 2);
  CHECK(partition.sessions.at(1).counts.acquired == 0);

  co_await site.shard.after(21s);
  CHECK(service.view("g", 0)->partitions.at(0).sessions.at(0).counts.expired == 2);
  service.disconnect(1);
  co_await site.until([&] { return service.partitionCount() == 0; });
  const GroupHistory history = service.view("g", 0)->history;
  CHECK(history.beforeStart.at(kJobs) == OffsetRange{Offset(0), Offset(2)});
  CHECK(history.archived.at(0).event.offsets.first == Offset(3));
  CHECK(history.expired.at(1).member == "busy");
  co_await site.shard.after(90min);
  CHECK(service.groups().empty());
}

TEST_CASE("Service: the view shows locks and members, and keeps the history for a while after the last session") {
  sim::SimWorld world({.seed = 1});
  coordinator::test::live(world, checkView);
}

// Does what the leader of that epoch on another node would do after an accept of all records below `start`.
Co<void> storeAsOtherLeader(Site& site, LeaderEpoch epoch, Offset start) {
  coordinator::ShareStateCalls calls(1, {.group = "g", .partition = kJobs, .state = {.leaderEpoch = epoch}});
  const auto loaded = co_await coordinator::shareStates(site.shard, site.node, *site.feed.image(), calls, 5s);
  coordinator::ShareState& state = calls[0].state = loaded->at(0).state;
  calls[0].kind = coordinator::ShareStateCall::Kind::store;
  ++state.sequence;
  state.start = start;
  state.runs.clear();
  state.lineage = encodeLineage({{epoch, Offset(INT64_MAX)}});
  const auto stored = co_await coordinator::shareStates(site.shard, site.node, *site.feed.image(), calls, 5s);
  REQUIRE(stored->at(0).error == Error::none);
}

Co<void> checkNewEpochs(Site& site) {
  site.topic("__consumer_offsets", {{}});
  site.topic("jobs", {{}});
  Service service({site.shard, site.feed, site.metrics, site.node});
  service.connect({&service});
  co_await createGroup(site);
  const FetchId fetch = co_await openSession(site, service, "worker");
  co_await appendJobs(site, 4);
  REQUIRE(service.look({fetch, {3}, 1000}).deliveries.size() == 1);

  for (const int32_t offset : {0, 1}) {
    site.move("jobs", 0, {.leaderEpoch = 2 * offset + 1});
    const std::vector<Acknowledgement> accept(1, {{Offset(offset), Offset(offset + 1)}});
    const Result<void> accepted = co_await service.acknowledge(fetch.session, kJobs, accept);
    CHECK(accepted);
  }
  CHECK(service.view("g", 0)->partitions.at(0).sessions.at(0).held == 1);

  co_await storeAsOtherLeader(site, LeaderEpoch(4), Offset(4));
  site.move("jobs", 0, {.leaderEpoch = 5});
  co_await site.until([&] {
    CHECK(service.look({fetch, {3}, 1000}).deliveries.empty());
    return service.view("g", 0)->partitions.at(0).start == Offset(4);
  });
}

TEST_CASE("Service: locks survive a new epoch of the same leader, unless another leader has stored in between") {
  sim::SimWorld world({.seed = 1});
  coordinator::test::live(world, checkNewEpochs);
}

}  // namespace
}  // namespace mq::share
