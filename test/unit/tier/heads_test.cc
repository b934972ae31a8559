// The controller's decisions about heads, applied to an image.
#include <doctest/doctest.h>

#include "metadata/print.h"
#include "planner/planner.h"

namespace mq::planner {
namespace {

struct TieredCluster {
  TieredCluster() : planner(options()) {
    commit(planner.bootstrap(Uuid::fromHalves(1, 1), *image));
    metadata::Broker broker;
    broker.id = NodeId(1);
    commit({metadata::recordOf(broker)});
    auto plan = planner.createTopics(now(), {.topics = {topic("t")}});
    id = {plan.response.topics.at(0).result->id, 0};
    commit(plan.records);
  }

  static PlannerOptions options() {
    config::StartInput input;
    input.flags.push_back({"remote.log.storage.url", "file:///store", "test"});
    return {.node = NodeId(1), .config = config::BrokerConfig::load(input).value()};
  }
  static NewTopic topic(std::string name) { return {std::move(name), 1, 1, {}, {{"remote.storage.enable", "true"}}}; }
  Now now() { return {*image, random}; }
  void commit(const std::vector<metadata::Record>& records) {
    const auto decoded = metadata::decodeRecords(metadata::encodeRecords(records));
    const metadata::Applied applied = metadata::apply(image, *decoded, image->offset() + 1, 1);
    CHECK(metadata::print(*applied.delta) == metadata::print(metadata::difference(*image, *applied.image)));
    image = applied.image;
    const auto restored = metadata::apply(metadata::emptyImage(), metadata::recordsOf(*image), image->offset(), 1);
    CHECK(metadata::print(*restored.image) == metadata::print(*image));
  }
  Error propose(metadata::TierHead head, bool movesStartOnly = false, int32_t epoch = 0, int32_t broker = 1) {
    auto plan =
        planner.alterTier(now(), {NodeId(broker), {{id, LeaderEpoch(epoch), std::move(head), movesStartOnly}}, {}});
    commit(plan.records);
    return plan.response.partitions.at(0).result.errorCode();
  }

  Planner planner;
  Prng random{1};
  metadata::ImageRef image = metadata::emptyImage();
  TopicIdPartition id;
};

metadata::TierHead headOf(int64_t sequence, int64_t start, int64_t end) {
  return {sequence, fmt::format("manifest-{}", sequence), Offset(start), Offset(end), LeaderEpoch(0), 10, WallMs(5)};
}

TEST_CASE("tier heads: only the present leader changes a head, one sequence at a time") {
  TieredCluster cluster;
  CHECK(cluster.propose(headOf(1, 0, 100), false, 1) == Error::fencedLeaderEpoch);
  CHECK(cluster.propose(headOf(1, 0, 100), false, 0, 2) == Error::fencedLeaderEpoch);
  CHECK(cluster.image->tierHeads().empty());
  CHECK(cluster.propose(headOf(1, 0, 100)) == Error::none);
  CHECK(cluster.propose(headOf(1, 0, 200)) == Error::invalidUpdateVersion);
  CHECK(cluster.propose(headOf(2, 0, 99)) == Error::invalidRequest);
  CHECK(*cluster.image->tierHead(cluster.id) == headOf(1, 0, 100));
}

TEST_CASE("tier heads: a head that skips sequences ends the leader epoch") {
  TieredCluster cluster;
  CHECK(cluster.propose(headOf(5, 0, 100)) == Error::none);
  CHECK(cluster.propose(headOf(6, 0, 200)) == Error::fencedLeaderEpoch);
  CHECK(cluster.propose(headOf(6, 0, 200), false, 1) == Error::none);
}

TEST_CASE("tier heads: an upload that began before DeleteRecords does not bring the records back") {
  TieredCluster cluster;
  CHECK(cluster.propose(headOf(0, 50, 0), true) == Error::none);
  CHECK(cluster.propose(headOf(1, 0, 100)) == Error::none);
  CHECK(cluster.propose(headOf(0, 20, 0), true) == Error::none);
  CHECK(*cluster.image->tierHead(cluster.id) == headOf(1, 50, 100));
}

TEST_CASE("tier heads: a deleted topic is remembered until its objects are purged") {
  TieredCluster cluster;
  CHECK(cluster.propose(headOf(1, 0, 100)) == Error::none);
  cluster.commit(cluster.planner.deleteTopics(cluster.now(), {{{"t", {}}}}).records);
  CHECK(cluster.image->tierHeads().empty());
  CHECK(cluster.image->tierPurges().empty());
  cluster.commit(cluster.planner.eraseKeptTopics(cluster.now(), {{cluster.id.topic}}).records);
  CHECK(cluster.image->tierPurges().find(cluster.id.topic)->sequences == std::vector<int64_t>{1});
  cluster.commit(cluster.planner.alterTier(cluster.now(), {NodeId(1), {}, {cluster.id.topic}}).records);
  CHECK(cluster.image->tierPurges().empty());
}

TEST_CASE("tier heads: the first claim of a generation wins, and each proposal commits an entry") {
  TieredCluster cluster;
  const metadata::StoreClaim first{cluster.random.uuid(), 1, cluster.random.uuid()};
  for (const metadata::StoreClaim& claim : {first, {cluster.random.uuid(), 1, cluster.random.uuid()}}) {
    const auto plan = cluster.planner.alterTier(cluster.now(), {NodeId(1), {}, {}, claim});
    CHECK(!plan.records.empty());
    cluster.commit(plan.records);
    CHECK(metadata::storeClaimOf(*cluster.image) == first);
  }
}

TEST_CASE("tier heads: a restored topic begins above its epochs and producer ids") {
  TieredCluster cluster;
  metadata::TierHead head = headOf(7, 10, 100);
  head.lastEpoch = LeaderEpoch(4);
  RestoreFromStoreRequest request{TieredCluster::topic("restored"), {{LeaderEpoch(2), head}}, 5000, cluster.id.topic};
  CHECK(cluster.planner.restoreFromStore(cluster.now(), request).records.empty());  // the id is taken
  request.id = Uuid::fromHalves(9, 9);
  cluster.commit(cluster.planner.restoreFromStore(cluster.now(), request).records);
  CHECK(*cluster.image->tierHead({request.id, 0}) == head);
  CHECK(cluster.image->partition({request.id, 0})->leaderEpoch == LeaderEpoch(5));
  CHECK(cluster.image->nextProducerId() == 5000);
}

}  // namespace
}  // namespace mq::planner
