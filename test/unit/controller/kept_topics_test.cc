// The controller's decisions about deleted topics, applied to an image.
#include "planner/kept_topics.h"

#include <doctest/doctest.h>

#include "metadata/print.h"
#include "planner/planner.h"

namespace mq::planner {
namespace {

constexpr int64_t kKeptDayMs = 86'400'000;

// Four brokers. The topic "t" has one partition, on the first three.
struct KeptCluster {
  KeptCluster() {
    commit(planner.bootstrap(Uuid::fromHalves(1, 1), *image));
    for (int32_t node = 1; node <= 4; ++node) {
      metadata::Broker broker;
      broker.id = NodeId(node);
      commit({metadata::recordOf(broker)});
    }
    id = create({.name = "t", .assignments = {{0, {NodeId(1), NodeId(2), NodeId(3)}}}, .configs = {}});
  }

  Now now() { return {.image = *image, .random = random, .wall = wall}; }
  void commit(const std::vector<metadata::Record>& records) {
    const auto decoded = metadata::decodeRecords(metadata::encodeRecords(records));
    const metadata::Applied applied = metadata::apply(image, *decoded, image->offset() + 1, 1);
    CHECK(metadata::print(*applied.delta) == metadata::print(metadata::difference(*image, *applied.image)));
    image = applied.image;
    const auto loaded = metadata::apply(metadata::emptyImage(), metadata::recordsOf(*image), image->offset(), 1);
    CHECK(metadata::print(*loaded.image) == metadata::print(*image));
  }
  TopicId create(NewTopic topic) {
    const auto plan = planner.createTopics(now(), {.topics = {std::move(topic)}});
    commit(plan.records);
    return plan.response.topics.at(0).result->id;
  }
  TopicId create(std::string name, int32_t partitions) { return create({std::move(name), partitions, 1, {}, {}}); }
  void remove(std::string name) { commit(planner.deleteTopics(now(), {{{std::move(name), {}}}}).records); }
  void set(metadata::ConfigResource resource, std::string name, std::string value) {
    const config::Alteration change{.name = std::move(name), .value = std::move(value)};
    commit(planner.alterConfigs(now(), {.resources = {{std::move(resource), {change}}}}).records);
  }
  void edit(const std::function<void(metadata::Partition&)>& change) {
    metadata::Partition next = partition();
    change(next);
    commit({metadata::PartitionsRecord{id, 0, {metadata::recordOf(next)}, {}}});
  }
  void expireAfter(int64_t ms) {
    wall = wall + ms;
    commit(planner.expireKeptTopics(now()).records);
  }
  // "done", or the message of the refusal.
  std::string restore(std::map<int32_t, KeptCopy> copies, RestoreKeptTopicRequest request = {}) {
    request.id = id;
    for (const auto& [node, copy] : copies) request.reports.push_back({NodeId(node), -1, {copy}});
    const auto plan = planner.restoreKeptTopic(now(), request);
    commit(plan.records);
    return plan.response ? "done" : plan.response.failure().message;
  }
  const metadata::Partition& partition() const { return *image->partition({id, 0}); }

  Planner planner{{.node = NodeId(1), .config = config::BrokerConfig::load({}).value()}};
  Prng random{1};
  WallMs wall{1000 * kKeptDayMs};
  metadata::ImageRef image = metadata::emptyImage();
  TopicId id;
};

KeptCopy keptUpTo(int64_t end, bool wasOpen = true) {
  return {.end = Offset(end),
          .lastEpoch = LeaderEpoch(0),
          .lastEpochStart = Offset(0),
          .formerEnd = Offset(end),
          .wasOpen = wasOpen};
}

TEST_CASE("kept topics: the longest copy leads alone, in a new epoch and under any free name") {
  KeptCluster cluster;
  cluster.set({metadata::ResourceType::topic, "t"}, "segment.ms", "5000");
  cluster.remove("t");
  CHECK((!cluster.image->topic("t") && !cluster.image->wasDeleted(cluster.id) && cluster.image->partitionCount() == 0));
  cluster.create("t", 1);
  CHECK(cluster.restore({{2, keptUpTo(9)}}) == "Topic 't' already exists.");
  CHECK(cluster.restore({{2, keptUpTo(9)}}, {.id = {}, .name = "__consumer_offsets"}).contains("internal"));
  CHECK(cluster.restore({{1, keptUpTo(8)}, {2, keptUpTo(9)}}, {.id = {}, .name = "u"}) == "done");
  CHECK(cluster.image->topic("u")->id == cluster.id);
  CHECK(*cluster.image->topicConfigs("u") == metadata::Configs{{"segment.ms", "5000"}});
  CHECK(cluster.partition().isr == std::vector{NodeId(2)});
  CHECK((cluster.partition().leaderEpoch == LeaderEpoch(1) && cluster.partition().diverged.empty()));
  CHECK(cluster.image->keptTopics().empty());
}

TEST_CASE("kept topics: a replacement keeps the namesake, in an epoch above both") {
  KeptCluster cluster;
  cluster.remove("t");
  const TopicId original = cluster.id;
  cluster.id = cluster.create({.name = "t", .assignments = {{0, {NodeId(2)}}}, .configs = {{"segment.ms", "5000"}}});
  cluster.edit([](metadata::Partition& partition) { partition.leaderEpoch = LeaderEpoch(7); });
  const TopicId namesake = std::exchange(cluster.id, original);
  SUBCASE("and can be taken back") {
    CHECK(cluster.restore({{2, keptUpTo(9)}}, {.id = {}, .replaces = true}) == "done");
    CHECK((cluster.image->topic("t")->id == original && cluster.image->topicConfigs("t")->empty()));
    CHECK(cluster.partition().leaderEpoch == LeaderEpoch(8));
    cluster.id = namesake;
    CHECK(cluster.restore({{2, keptUpTo(3)}}, {.id = {}, .replaces = true}) == "done");
    CHECK((cluster.image->keptTopic(original) && cluster.image->topicConfigs("t")->contains("segment.ms")));
    CHECK(cluster.partition().leaderEpoch == LeaderEpoch(9));
  }
  SUBCASE("a refused one deletes nothing") {
    CHECK(cluster.restore({}, {.id = {}, .replaces = true}) != "done");
    cluster.set({metadata::ResourceType::broker, ""}, "log.restore.exclude", "t");
    CHECK(cluster.restore({{2, keptUpTo(9)}}, {.id = {}, .replaces = true}).contains("would not be kept"));
    CHECK(cluster.image->topic("t")->id == namesake);
  }
}

TEST_CASE("kept topics: under another name, the id is refused until clients have forgotten the former one") {
  for (const auto& [name, waitMs, isRefused] :
       {std::tuple("u", 299'999, true), {"u", 300'000, false}, {"t", 0, false}}) {
    KeptCluster cluster;
    const WallMs deleted = cluster.wall;
    cluster.remove("t");
    cluster.expireAfter(waitMs);
    REQUIRE(cluster.restore({{2, keptUpTo(9)}}, {.id = {}, .name = name}) == "done");
    CHECK(cluster.image->topic(name)->idRefusedUntil == (isRefused ? deleted + 300'000 : WallMs(0)));
  }
}

TEST_CASE("kept topics: only a whole copy of a replica that was in sync proves that nothing is missing") {
  KeptCluster cluster;
  cluster.edit([](metadata::Partition& partition) { partition.isr.pop_back(); });
  cluster.remove("t");
  KeptCopy cut = keptUpTo(7);
  cut.formerEnd = Offset(9);
  CHECK(cluster.restore({{2, cut}, {3, keptUpTo(5)}}) ==
        "1 partition cannot be restored completely. t-0: offsets 7 to 8 are missing (broker 1 does not answer, "
        "broker 2 has lost a part of its copy, broker 3 was not in sync)");
  CHECK(cluster.restore({{1, keptUpTo(9, false)}}).contains("broker 1 may have lost records in a restart"));
  SUBCASE("all of them together do after a restart") {
    CHECK(cluster.restore({{1, keptUpTo(8, false)}, {2, keptUpTo(9, false)}}) == "done");
    CHECK(cluster.partition().leader == NodeId(2));
  }
  SUBCASE("after an accepted loss, the others set aside what they truncate") {
    CHECK(cluster.restore({{3, keptUpTo(5)}}, {.id = {}, .acceptsLoss = true}) == "done");
    CHECK(cluster.partition().diverged == std::vector{NodeId(1), NodeId(2)});
  }
}

TEST_CASE("kept topics: a broker that has left is replaced, and one that has restarted reports again") {
  KeptCluster cluster;
  cluster.remove("t");
  cluster.commit({metadata::RemoveBrokerRecord{3, {}}});
  CHECK(cluster.restore({}, {.id = {}, .reports = {{NodeId(1), 7, {keptUpTo(9)}}}}).contains("Try again"));
  CHECK(cluster.restore({{2, keptUpTo(9)}}) == "done");
  CHECK(cluster.partition().replicas == std::vector{NodeId(1), NodeId(2), NodeId(4)});
}

TEST_CASE(
    "kept topics: the former retention decides the expiry, and still protects the records of the restored topic") {
  KeptCluster cluster;
  cluster.set({metadata::ResourceType::topic, "t"}, "retention.ms", "1000");
  cluster.remove("t");
  const TopicId brief = cluster.create({"brief", 1, 1, {}, {{"retention.ms", "1000"}}});
  cluster.remove("brief");
  cluster.expireAfter(kKeptDayMs - 1);
  CHECK(cluster.image->wasDeleted(brief));
  SUBCASE("restored") {
    CHECK(cluster.restore({{1, keptUpTo(9)}}) == "done");
    CHECK(*cluster.image->topicConfigs("t") == metadata::Configs{{"retention.ms", "1000"}});
    CHECK(cluster.image->formerRetention(cluster.id)->limits == metadata::Retention{7 * kKeptDayMs, -1});
  }
  SUBCASE("expired") {
    cluster.expireAfter(1);
    CHECK((cluster.image->wasDeleted(cluster.id) && cluster.image->keptTopics().empty()));
    CHECK(cluster.restore({{1, keptUpTo(9)}}).starts_with("No deleted topic"));
  }
}

TEST_CASE("kept topics: the longest retention of any broker counts, and not the controller's") {
  KeptCluster cluster;
  for (int32_t node = 1; node <= 4; ++node) {
    metadata::Broker broker;
    broker.id = NodeId(node);
    broker.retention = metadata::FileRetention{{node == 3 ? kKeptDayMs / 2 : 1000, -1}};
    cluster.commit({metadata::recordOf(broker)});
  }
  cluster.remove("t");
  cluster.expireAfter(kKeptDayMs / 2 - 1);
  SUBCASE("restored") {
    CHECK(cluster.restore({{1, keptUpTo(9)}}) == "done");
    CHECK(cluster.image->topicConfigs("t")->empty());
  }
  SUBCASE("expired") {
    cluster.expireAfter(1);
    CHECK(cluster.image->wasDeleted(cluster.id));
  }
}

TEST_CASE("kept topics: short-lived ones do not displace an old one, and none outlasts its level") {
  KeptCluster cluster;
  cluster.expireAfter(kKeptDayMs);
  cluster.remove("t");
  for (const char* name : {"a", "b", "c", "d", "x-repartition"}) {
    cluster.create(name, static_cast<int32_t>(kKeptPartitionsMax / 4));
    cluster.remove(name);
  }
  CHECK(cluster.image->keptTopics().size() == 5);
  cluster.expireAfter(1);
  CHECK((cluster.image->keptTopics().size() == 4 && cluster.image->keptTopic(cluster.id)));
  const UpdateFeaturesRequest lower{{{metadata::kClusterVersion, 5, UpdateFeaturesRequest::Kind::safeDowngrade}}};
  CHECK(!cluster.planner.updateFeatures(cluster.now(), lower).response);
  cluster.set({metadata::ResourceType::broker, ""}, "log.restore.window.ms", "0");
  cluster.expireAfter(0);
  const auto lowered = cluster.planner.updateFeatures(cluster.now(), lower);
  CHECK(lowered.response.has_value());
  cluster.commit(lowered.records);
  CHECK(cluster.image->configs({metadata::ResourceType::broker, ""})->empty());
}

}  // namespace
}  // namespace mq::planner
