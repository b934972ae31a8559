#include <doctest/doctest.h>

#include "elections/partition_invariants.h"
#include "metadata/print.h"
#include "planner/keeping.h"
#include "planner/planner.h"

namespace mq::planner {
using namespace elections;
namespace {

constexpr int64_t kHourMs = 3'600'000, kDayMs = 24 * kHourMs, kWeekMs = 7 * kDayMs;

// One broker that leads the only partition of each topic. Each decision passes through the log's encoding.
struct HidingCluster {
  HidingCluster() {
    commit(planner.bootstrap(Uuid::fromHalves(1, 1), *image));
    start({{kWeekMs, -1}, true});
    create("orders");
  }

  Now now() { return {.image = *image, .random = random, .wall = wall}; }
  void commit(const std::vector<metadata::Record>& records) {
    const auto decoded = metadata::decodeRecords(metadata::encodeRecords(records));
    REQUIRE(decoded);
    image = metadata::apply(image, *decoded, image->offset() + 1, 1).image;
  }
  template <class Response>
  Response run(Plan<Response> plan) {
    commit(plan.records);
    return std::move(plan.response);
  }
  void start(metadata::FileRetention file, bool mayLack = false) {
    REQUIRE(run(planner.registerBroker(now(), {.id = NodeId(0),
                                               .incarnation = random.uuid(),
                                               .listeners = {{"PLAINTEXT", "localhost", 9092}},
                                               .mayLack = mayLack,
                                               .isAlone = true,
                                               .retention = file})));
  }
  void create(std::string name, std::vector<ConfigEntry> configs = {}) {
    REQUIRE(run(planner.createTopics(now(), {{{std::move(name), 1, 1, {}, std::move(configs)}}})).topics[0].result);
  }
  // An empty topic means all brokers.
  void set(const std::string& topic, std::string name, std::string value) {
    const metadata::ConfigResource resource{
        topic.empty() ? metadata::ResourceType::broker : metadata::ResourceType::topic, topic};
    const config::Alteration change{std::move(name), config::AlterOp::set, std::move(value)};
    REQUIRE(run(planner.alterConfigs(now(), {{{resource, {change}}}})).resources[0].result);
  }

  TopicIdPartition id(std::string_view topic = "orders") const { return {image->topic(topic)->id, 0}; }
  metadata::HiddenRef hidden() const { return image->hidden(id()); }
  std::optional<metadata::Retention> former(std::string_view topic = "orders") const {
    const metadata::FormerRetention* found = image->formerRetention(id(topic).topic);
    return found != nullptr ? std::optional(found->limits) : std::nullopt;
  }
  AlterHiddenRequest::Partition trimTo(int64_t offset, std::string_view topic = "orders") const {
    const metadata::Partition& partition = *image->partition(id(topic));
    return {id(topic), partition.leaderEpoch, partition.partitionEpoch, Offset(INT64_MAX), Offset(0), Offset(offset)};
  }
  Error propose(const AlterHiddenRequest::Partition& proposal) {
    return run(planner.alterHidden(now(), {NodeId(0), {proposal}})).partitions[0].result.errorCode();
  }
  void reportRemoved(int64_t below) {
    auto report = trimTo(0);
    report.removedBelow = Offset(below);
    REQUIRE(propose(report) == Error::none);
  }
  Error restore(int64_t start) {
    return run(planner.restoreRecords(now(), {id().topic, {{0, Offset(start)}}})).errorCode();
  }
  void pass(int64_t ms) {
    wall = wall + ms;
    run(planner.expireHidden(now()));
  }
  Result<void> lowerLevel() {
    return run(
        planner.updateFeatures(now(), {{{metadata::kClusterVersion, 5, UpdateFeaturesRequest::Kind::safeDowngrade}}}));
  }

  Planner planner{{}};
  Prng random{1};
  WallMs wall{1000 * kDayMs};
  metadata::ImageRef image = metadata::emptyImage();
};

}  // namespace

TEST_CASE("A proposal that arrives after a restore hides nothing") {
  HidingCluster cluster;
  const auto proposal = cluster.trimTo(80);
  REQUIRE(cluster.propose(proposal) == Error::none);
  REQUIRE(cluster.restore(0) == Error::none);
  CHECK(cluster.propose(proposal) == Error::invalidUpdateVersion);
  CHECK(cluster.hidden() == nullptr);
}

TEST_CASE("Each trim is kept for one window, and forgotten once the leader has removed it") {
  HidingCluster cluster;
  const WallMs first = cluster.wall;
  cluster.propose(cluster.trimTo(30));
  cluster.pass(kHourMs);
  cluster.propose(cluster.trimTo(80));
  CHECK(cluster.hidden()->startAt(first) == Offset(0));
  CHECK(cluster.hidden()->startAt(first + 1) == Offset(30));
  cluster.pass(kDayMs - kHourMs - 1);
  CHECK(cluster.hidden()->removeBelow == Offset(0));
  cluster.pass(1);
  CHECK(cluster.hidden()->removeBelow == Offset(30));
  CHECK(cluster.restore(0) == Error::offsetOutOfRange);
  const RecordsRestore plan =
      planRecordsRestore(cluster.hidden().get(), first, metadata::StoredStart(), Offset(80), Offset(50));
  CHECK(std::tuple(plan.wanted, plan.available, plan.start) == std::tuple(Offset(0), Offset(30), Offset(50)));
  cluster.pass(kHourMs);
  REQUIRE(cluster.hidden() != nullptr);
  cluster.reportRemoved(80);
  cluster.pass(1);
  CHECK(cluster.hidden() == nullptr);
}

TEST_CASE("Nothing expires while the cleanup is paused, but a window of 0 erases") {
  HidingCluster cluster;
  cluster.propose(cluster.trimTo(30));
  cluster.set("", "log.cleanup.paused", "true");
  cluster.pass(2 * kDayMs);
  CHECK(cluster.hidden()->isKept());
  cluster.set("", "log.restore.window.ms", "0");
  cluster.pass(0);
  CHECK_FALSE(cluster.hidden()->isKept());
}

TEST_CASE("A new leader cuts the hidden offsets back to the end of their epoch") {
  HidingCluster cluster;
  const auto earlier = cluster.trimTo(80);
  cluster.propose(earlier);
  REQUIRE(cluster.run(cluster.planner.eraseRecords(cluster.now(), {cluster.id().topic})));
  cluster.start({{kWeekMs, -1}, true}, true);
  CHECK(cluster.propose(earlier) == Error::fencedLeaderEpoch);
  auto trim = cluster.trimTo(25);
  trim.epochEnd = Offset(10);
  REQUIRE(cluster.propose(trim) == Error::none);
  CHECK(cluster.hidden()->start == Offset(25));
  CHECK(cluster.hidden()->removeBelow == Offset(10));
}

TEST_CASE("A partition keeps its last 16 trims, however many it has had") {
  for (const int64_t pauseMs : {kHourMs, int64_t{1}}) {
    HidingCluster cluster;
    const WallMs began = cluster.wall;
    for (int64_t offset = 1; offset <= 300; ++offset) {
      REQUIRE(cluster.propose(cluster.trimTo(offset)) == Error::none);
      CHECK(cluster.hidden()->removeBelow == Offset(std::max<int64_t>(offset - 16, 0)));
      CHECK(cluster.hidden()->steps.size() <= 17);
      cluster.pass(pauseMs);
    }
    const RecordsRestore plan =
        planRecordsRestore(cluster.hidden().get(), began, metadata::StoredStart(), Offset(300), Offset(0));
    CHECK(std::tuple(plan.wanted, plan.available, plan.removal) ==
          std::tuple(Offset(0), Offset(284), metadata::HiddenRemoval::laterTrims));
  }
}

TEST_CASE("The offsets of hidden records have one order") {
  const metadata::Hidden sound{
      .start = Offset(30), .removeBelow = Offset(20), .removedBelow = Offset(10), .steps = {{Offset(0)}, {Offset(20)}}};
  CHECK(brokenInvariantOf(sound).empty());
  for (const auto offset : {&metadata::Hidden::removeBelow, &metadata::Hidden::removedBelow}) {
    metadata::Hidden broken = sound;
    broken.*offset = broken.*offset + 11;
    CHECK_FALSE(brokenInvariantOf(broken).empty());
  }
  metadata::Hidden broken = sound;
  std::ranges::reverse(broken.steps);
  CHECK_FALSE(brokenInvariantOf(broken).empty());
}

TEST_CASE("The moves of retention share their steps") {
  HidingCluster cluster;
  for (int64_t offset = 1; offset <= 10; ++offset) {
    cluster.propose(cluster.trimTo(offset));
    cluster.pass(23 * kHourMs);
  }
  for (int64_t offset = 100; offset < 400; ++offset) {
    auto move = cluster.trimTo(offset);
    move.cause = metadata::HidingStep::Cause::retention;
    cluster.propose(move);
  }
  CHECK(cluster.hidden()->steps.size() == 16);
  CHECK(cluster.hidden()->startAt(cluster.wall) == Offset(10));
}

TEST_CASE("Excluded topics keep nothing") {
  HidingCluster cluster;
  cluster.create("app-repartition");
  CHECK(cluster.propose(cluster.trimTo(5, "app-repartition")) == Error::policyViolation);
  cluster.set("app-repartition", "retention.ms", "1");
  CHECK_FALSE(cluster.former("app-repartition"));
}

TEST_CASE("The former retention is the largest one of the window") {
  HidingCluster cluster;
  cluster.set("orders", "retention.ms", fmt::to_string(2 * kWeekMs));
  CHECK_FALSE(cluster.former());
  cluster.set("orders", "retention.ms", "604800");
  cluster.set("orders", "retention.bytes", "1000");
  CHECK(cluster.former() == metadata::Retention{2 * kWeekMs, -1});
  cluster.pass(kDayMs);
  CHECK_FALSE(cluster.former());
}

TEST_CASE("An added delete policy, a lowered default and an edited file give a former retention") {
  HidingCluster cluster;
  cluster.create("table", {{"cleanup.policy", "compact"}});
  cluster.create("own", {{"retention.ms", "5000"}});
  cluster.start({{kDayMs, -1}, true});
  CHECK(cluster.former() == metadata::Retention{kWeekMs, -1});
  cluster.pass(kDayMs);
  cluster.set("", "log.retention.ms", "1000");
  CHECK(cluster.former() == metadata::Retention{kDayMs, -1});
  CHECK_FALSE(cluster.former("own"));
  CHECK_FALSE(cluster.former("table"));
  cluster.set("table", "cleanup.policy", "compact,delete");
  CHECK(cluster.former("table") == metadata::Retention{});
}

TEST_CASE("The level is lowered only when hidden records are removed, and then no record of level 6 is left") {
  HidingCluster cluster;
  cluster.propose(cluster.trimTo(30));
  cluster.set("orders", "retention.ms", "1000");
  const metadata::ImageRef copy =
      metadata::apply(metadata::emptyImage(), metadata::recordsOf(*cluster.image), cluster.image->offset(), 1).image;
  CHECK(metadata::print(*copy) == metadata::print(*cluster.image));
  CHECK(metadata::difference(*copy, *cluster.image).empty());
  CHECK(cluster.lowerLevel().errorCode() == Error::invalidUpdateVersion);
  REQUIRE(cluster.run(cluster.planner.eraseRecords(cluster.now(), {cluster.id().topic})));
  CHECK_FALSE(cluster.former());
  CHECK_FALSE(cluster.lowerLevel());
  cluster.reportRemoved(30);
  REQUIRE(cluster.lowerLevel());
  CHECK(cluster.hidden() == nullptr);
  CHECK(cluster.propose(cluster.trimTo(40)) == Error::policyViolation);
}

}  // namespace mq::planner
