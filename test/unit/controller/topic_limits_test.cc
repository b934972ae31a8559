#include "planner/topic_limits.h"

#include <functional>

#include <doctest/doctest.h>

#include "planner/changes.h"
#include "planner/planner.h"

namespace mq::planner {
namespace {

using Settings = std::map<std::string, std::optional<std::string>>;  // no value: remove

// Four brokers, and the limit of mq-teams(7) with a smaller total. An answer is "ok", or the message of a violation.
struct LimitedCluster {
  LimitedCluster() {
    commit(planner.bootstrap(Uuid::fromHalves(1, 1), *image));
    for (int32_t id = 1; id <= 4; ++id) {
      commit(planner
                 .registerBroker(now(), {.id = NodeId(id),
                                         .incarnation = random.uuid(),
                                         .listeners = {{"PLAINTEXT", "localhost", 9092}},
                                         .isAlone = true})
                 .records);
    }
    REQUIRE(create({"shop.old", 50, 1, {}, {{"retention.ms", "-1"}, {"durability", "page-cache"}}}) == "ok");
    REQUIRE(limit("shop.", {{"partitions", "1..48"},
                            {"replicas", "3"},
                            {"total_partitions", "120"},
                            {"retention.ms", "1h..30d"},
                            {"retention.bytes", "..50G"},
                            {"durability", "fsync"}}) == "ok");
    REQUIRE(create({"shop.orders", 6}) == "ok");
  }

  Now now() { return {.image = *image, .random = random}; }
  void commit(const std::vector<metadata::Record>& records) {
    image = metadata::apply(image, records, image->offset() + 1, 1).image;
  }
  template <class Response>
  Response run(Plan<Response> plan) {
    commit(plan.records);
    return std::move(plan.response);
  }
  template <class T>
  static std::string answerOf(const Result<T>& result) {
    if (result) return "ok";
    const Failure& why = result.failure();
    return why.error == Error::policyViolation ? why.message : fmt::format("{}: {}", why.error, why.message);
  }

  std::string create(NewTopic topic) {
    return answerOf(run(planner.createTopics(now(), {{std::move(topic)}, isDryRun})).topics[0].result);
  }
  std::string ensure(std::string name) {
    return answerOf(run(planner.ensureTopics(now(), {{std::move(name)}})).topics[0].result);
  }
  std::string grow(std::string topic, int32_t count) {
    return answerOf(run(planner.createPartitions(now(), {{{std::move(topic), count, {}}}, isDryRun})).topics[0].result);
  }
  std::string change(metadata::ConfigResource resource, const Settings& settings, bool replaceAll) {
    AlterConfigsRequest request{{{std::move(resource), {}}}, replaceAll, isDryRun};
    for (const auto& [name, value] : settings)
      request.resources[0].changes.push_back({name, value ? config::AlterOp::set : config::AlterOp::remove, value});
    return answerOf(run(planner.alterConfigs(now(), request)).resources[0].result);
  }
  std::string alter(std::string topic, const Settings& settings) {
    return change({metadata::ResourceType::topic, std::move(topic)}, settings, false);
  }
  std::string replace(std::string topic, const Settings& settings) {
    return change({metadata::ResourceType::topic, std::move(topic)}, settings, true);
  }
  std::string limit(std::string prefix, const Settings& rules) {
    return change({metadata::ResourceType::limit, std::move(prefix)}, rules, false);
  }
  std::string reassign(std::string topic, std::vector<int32_t> brokers) {
    const std::vector<NodeId> replicas(brokers.begin(), brokers.end());
    return answerOf(run(planner.alterReassignments(now(), {{{{std::move(topic), 0}, replicas}}})).partitions[0].result);
  }
  std::string setLevel(int16_t level, UpdateFeaturesRequest::Kind kind) {
    return answerOf(run(planner.updateFeatures(now(), {{{metadata::kClusterVersion, level, kind}}})));
  }

  std::string shown(std::string_view topic) const {
    const TopicShape shape = shapeOf(*image, *image->topic(topic));
    std::string text = fmt::format("{}x{}", shape.partitions, shape.replicas);
    for (const auto& [name, value] : shape.configs) text += fmt::format(" {}={}", name, value);
    return text;
  }

  Planner planner{{}};
  Prng random{1};
  metadata::ImageRef image = std::make_shared<const metadata::Image>();
  bool isDryRun = false;
};

std::string allows(std::string_view rest) { return fmt::format("the limit \"shop.\" allows {}", rest); }

struct LimitedChange {
  std::function<std::string(LimitedCluster&)> send;
  std::string answer;
};

std::vector<LimitedChange> limitedChanges() {
  const auto create = [](NewTopic topic) { return [topic](LimitedCluster& c) { return c.create(topic); }; };
  const auto createWith = [&](std::string name, std::vector<ConfigEntry> configs) {
    return create({std::move(name), -1, -1, {}, std::move(configs)});
  };
  const auto grow = [](std::string topic, int32_t count) {
    return [topic, count](LimitedCluster& c) { return c.grow(topic, count); };
  };
  const auto alter = [](std::string topic, Settings settings) {
    return [topic, settings](LimitedCluster& c) { return c.alter(topic, settings); };
  };
  const auto replace = [](std::string topic, Settings settings) {
    return [topic, settings](LimitedCluster& c) { return c.replace(topic, settings); };
  };
  const auto reassign = [](std::string topic, std::vector<int32_t> brokers) {
    return [topic, brokers](LimitedCluster& c) { return c.reassign(topic, brokers); };
  };
  const ConfigEntry endless{"retention.ms", "-1"};
  return {
      {create({"shop.a", 48, 3}), "ok"},
      {create({"shop.a", 49}), allows("1..48 partitions, not 49")},
      {create({"shop.a", INT32_MAX}), allows("1..48 partitions, not 2147483647")},
      {create({"shop.a", 1, 1}), allows("3 replicas, not 1")},
      {create({"shop.a", 1, 4}), allows("3 replicas, not 4")},
      {create({"shop.a", -1, -1, {{0, {NodeId(1), NodeId(2)}}}}), allows("3 replicas, not 2")},
      {create({"shop", 49, 1}), "ok"},
      {createWith("shop.a", {endless}), allows("retention.ms=1h..30d, not -1")},
      {createWith("shop.a", {{"retention.ms", "60000"}}), allows("retention.ms=1h..30d, not 1m")},
      {createWith("shop.a", {{"retention.bytes", "-7"}}), allows("retention.bytes=..50GiB, not -1")},
      {createWith("shop.a", {{"durability", "page-cache"}}), allows("durability=fsync, not page-cache")},
      {createWith("shop.a", {endless, {"cleanup.policy", "compact"}}), "ok"},
      {createWith("shop.a", {endless, {"cleanup.policy", "compact,delete"}}), allows("retention.ms=1h..30d, not -1")},
      {createWith("shop.app-x-repartition", {endless}), "ok"},
      {createWith("shop.app-x-changelog", {endless, {"cleanup.policy", "compact,delete"}}), "ok"},
      {createWith("shop.app-join-store-changelog", {endless, {"message.timestamp.type", "CreateTime"}}), "ok"},
      {createWith("shop.price-changelog", {endless}), allows("retention.ms=1h..30d, not -1")},
      {createWith("shop.app-x-subscription-response-topic", {endless}), "ok"},
      {createWith("shop.app-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-0000000017-topic", {endless}), "ok"},
      {create({"shop.app-x-changelog", 1, 1}), allows("3 replicas, not 1")},

      {grow("shop.orders", 48), "ok"},
      {grow("shop.orders", 49), allows("1..48 partitions, not 49")},
      {grow("shop.old", 51), allows("1..48 partitions, not 51")},

      {alter("shop.orders", {{"retention.ms", "2592000000"}}), "ok"},
      {alter("shop.orders", {{"retention.ms", "2592000001"}}), allows("retention.ms=1h..30d, not 2592000001ms")},
      {alter("shop.orders", {{"durability", "page-cache"}}), allows("durability=fsync, not page-cache")},
      {alter("shop.old", {{"segment.ms", "1000"}}), "ok"},
      {alter("shop.old", {{"retention.ms", "9999999999"}}), "ok"},
      {alter("shop.old", {{"retention.ms", "1"}}), allows("retention.ms=1h..30d, not 1ms")},
      {replace("shop.orders", {{"retention.ms", "3600000"}}), "ok"},
      {replace("shop.orders", {{"retention.ms", "-1"}}), allows("retention.ms=1h..30d, not -1")},

      {reassign("shop.orders", {4, 3, 2}), "ok"},
      {reassign("shop.orders", {1, 2}), allows("3 replicas, not 2")},
      {reassign("shop.orders", {1, 2, 3, 4}), allows("3 replicas, not 4")},
      {reassign("shop.old", {4}), "ok"},
      {reassign("shop.old", {1, 2}), "ok"},
      {reassign("shop.old", {1, 2, 3, 4}), allows("3 replicas, not 4")},
  };
}

TEST_CASE("limits: every way to create or alter a topic, also in a dry run") {
  for (const bool isDryRun : {false, true}) {
    for (int row = 0; const auto& [send, answer] : limitedChanges()) {
      ++row;
      CAPTURE(row);
      LimitedCluster cluster;
      cluster.isDryRun = isDryRun;
      const metadata::ImageRef before = cluster.image;
      CHECK(send(cluster) == answer);
      if (answer != "ok") CHECK(metadata::difference(*before, *cluster.image).empty());
    }
  }
}

TEST_CASE("limits: an omitted value gets the nearest bound, which then stands for the default") {
  LimitedCluster cluster;
  CHECK(cluster.shown("shop.orders") == "6x3 retention.bytes=53687091200");
  CHECK(cluster.alter("shop.orders", {{"retention.bytes", std::nullopt}}) == "ok");
  CHECK(cluster.replace("shop.orders", {}) == "ok");
  CHECK(cluster.shown("shop.orders") == "6x3 retention.bytes=53687091200");
  // A removal follows a limit that was raised, but deletes no records if it was lowered.
  for (const char* range : {"..200G", "..10G"}) {
    REQUIRE(cluster.limit("shop.", {{"retention.bytes", range}}) == "ok");
    CHECK(cluster.alter("shop.orders", {{"retention.bytes", std::nullopt}}) == "ok");
    CHECK(cluster.shown("shop.orders") == "6x3 retention.bytes=214748364800");
  }

  REQUIRE(cluster.limit("b", {{"partitions", "4.."},
                              {"replicas", "..2"},
                              {"min.insync.replicas", "2.."},
                              {"compression.type", "zstd|lz4"},
                              {"retention.ms", "-1"},
                              {"local.retention.ms", "..1d"}}) == "ok");
  CHECK(cluster.ensure("b") == "ok");
  CHECK(cluster.shown("b") ==
        "4x2 compression.type=zstd local.retention.ms=86400000 min.insync.replicas=2 retention.ms=-1");
}

TEST_CASE("limits: the list of a topic's bounds goes with the topic") {
  LimitedCluster cluster;
  const TopicId id = cluster.image->topic("shop.orders")->id;
  const auto isListed = [&] {
    cluster.run(cluster.planner.forgetSettings(cluster.now()));
    return cluster.image->configs(boundsOf(id))->contains("retention.bytes");
  };
  cluster.run(cluster.planner.deleteTopics(cluster.now(), {{{"shop.orders", {}}}}));
  CHECK(isListed());
  REQUIRE(cluster.run(cluster.planner.eraseKeptTopics(cluster.now(), {{id}})));
  CHECK_FALSE(isListed());
}

TEST_CASE("limits: a change that ends an exemption is checked") {
  LimitedCluster cluster;
  REQUIRE(cluster.create({"shop.a", 1, 3, {}, {{"cleanup.policy", "compact"}, {"retention.ms", "-1"}}}) == "ok");
  CHECK(cluster.shown("shop.a") == "1x3 cleanup.policy=compact retention.ms=-1");
  CHECK(cluster.alter("shop.a", {{"cleanup.policy", "delete"}}) == allows("retention.ms=1h..30d, not -1"));
  CHECK(cluster.alter("shop.a", {{"cleanup.policy", "delete"}, {"retention.ms", {}}, {"retention.bytes", "1"}}) ==
        "ok");
}

TEST_CASE("limits: the longest prefix wins for each key, and every total applies") {
  LimitedCluster cluster;
  REQUIRE(cluster.limit("shop.cdc", {{"retention.ms", ".."}, {"total_partitions", "1000"}}) == "ok");
  CHECK(cluster.create({"shop.cdc.a", 1, 3, {}, {{"retention.ms", "-1"}}}) == "ok");
  CHECK(cluster.create({"shop.cdc.b", 49}) == allows("1..48 partitions, not 49"));

  const auto created =
      cluster.run(cluster.planner.createTopics(cluster.now(), {{{"shop.cdc.b", 40}, {"shop.c", 40}, {"shop.d", 3}}}));
  CHECK(LimitedCluster::answerOf(created.topics[1].result) == allows("a total of 120 partitions, not 137"));
  CHECK((created.topics[0].result && created.topics[2].result));
  const auto grown =
      cluster.run(cluster.planner.createPartitions(cluster.now(), {{{"shop.d", 23, {}}, {"shop.cdc.a", 2, {}}}}));
  CHECK(grown.topics[0].result);
  CHECK(LimitedCluster::answerOf(grown.topics[1].result) == allows("a total of 120 partitions, not 121"));
  CHECK(cluster.ensure("shop.e") == allows("a total of 120 partitions, not 121"));

  REQUIRE(cluster.limit("shop.", {{"total_partitions", "100"}}) == "ok");
  CHECK(cluster.alter("shop.d", {{"segment.ms", "1000"}}) == "ok");
  TopicLimits limits(*cluster.image, {});
  CHECK(limits.exceededTotals() == std::vector{allows("a total of 100 partitions, not 120")});
  CHECK(limits.violationsOf(shapeOf(*cluster.image, *cluster.image->topic("shop.d"))).empty());
  CHECK(limits.violationsOf(shapeOf(*cluster.image, *cluster.image->topic("shop.old"))).size() == 5);
}

TEST_CASE("limits: internal topics, restores and the copies of a link are exempt") {
  LimitedCluster cluster;
  REQUIRE(cluster.limit("", {{"partitions", "1"}, {"total_partitions", "0"}}) == "ok");
  CHECK(cluster.create({"other", 2}) == "the limit \"*\" allows 1 partition, not 2");
  CHECK(cluster.create({"__consumer_offsets", 50}) == "ok");

  const RestoreFromStoreRequest restore{{"shop.restored", 2, 1}, {{}, {}}};
  CHECK(cluster.run(cluster.planner.restoreFromStore(cluster.now(), restore)).topics[0].result);
  CHECK(cluster.shown("shop.restored") == "2x1");

  AlterLinkRequest link{.link = {.name = "old", .sourceCluster = "source"}};
  REQUIRE(cluster.run(cluster.planner.alterLink(cluster.now(), link)));
  link.kind = AlterLinkRequest::Kind::addTopics;
  link.topics.push_back({.name = "shop.copy", .sourceId = Uuid::fromHalves(2, 2)});
  for (int32_t index = 0; index < 2; ++index) {
    link.topics[0].partitions.push_back({index, LeaderEpoch(0)});
    CHECK(LimitedCluster::answerOf(cluster.run(cluster.planner.alterLink(cluster.now(), link))) == "ok");
  }
  CHECK(cluster.alter("shop.copy", {{"retention.ms", "-1"}}) == "ok");
  CHECK(cluster.shown("shop.copy") == "2x3 retention.ms=-1");
}

TEST_CASE("limits: they need their level, and hold it") {
  using enum UpdateFeaturesRequest::Kind;
  LimitedCluster cluster;
  CHECK(cluster.setLevel(5, safeDowngrade).starts_with("INVALID_UPDATE_VERSION: The cluster has limits"));
  const metadata::ImageRef before = cluster.image;
  const metadata::ConfigResource resource{metadata::ResourceType::limit, "shop."};
  REQUIRE(cluster.change(resource, {}, /*replaceAll=*/true) == "ok");
  const Change change = changesOfSettings(*before, *cluster.image, resource).at(0);
  CHECK(change.summary.starts_with("limit \"shop.\": durability from fsync to unset, partitions from 1..48 to unset"));
  CHECK(cluster.setLevel(5, safeDowngrade) == "ok");
  CHECK(cluster.limit("a", {{"replicas", "3"}}).starts_with("INVALID_REQUEST: Limits need cluster.version 6"));
}

TEST_CASE("limits: the spellings of a rule") {
  const std::tuple<std::string, std::string_view, std::string_view> kSpellings[] = {
      {"partitions", " 1 .. 48 ", "1..48"},
      {"partitions", "3..3", "3"},
      {"partitions", "..", ".."},
      {"total_partitions", "0", "0"},
      {"retention.ms", "3600000..1.5d", "1h..36h"},
      {"retention.ms", "1h..-1", "1h.."},
      {"retention.ms", "-1..", "-1"},
      {"retention.ms", "0..9223372036854775806", "0..9223372036854775806ms"},
      {"retention.bytes", "..50G", "..50GiB"},
      {"cleanup.policy", "compact, delete | compact|compact", "delete,compact|compact"},
      {"unclean.leader.election.enable", "FALSE", "false"}};
  for (const auto& [key, text, stored] : kSpellings) {
    CAPTURE(text);
    for (const std::string_view spelling : {text, stored}) {
      const Result<LimitRule> rule = parseLimitRule(key, spelling);
      CHECK((rule ? rule->toString() : rule.failure().message) == stored);
    }
  }
  const std::pair<std::string, std::string_view> kMalformed[] = {
      {"partitions", ""},           {"partitions", "1-48"},        {"partitions", "0..4"},
      {"partitions", "4..1"},       {"partitions", "1..2..3"},     {"replicas", "40000"},
      {"total_partitions", "1..5"}, {"retention.ms", "1h...5d"},   {"retention.ms", "-1..1d"},
      {"retention.ms", "1M..3M"},   {"retention.ms", "1x"},        {"local.retention.ms", "-2"},
      {"segment.bytes", "..1k"},    {"durability", "fsync|"},      {"min.cleanable.dirty.ratio", "0.1..0.9"},
      {"retention", "1"},           {"remote.log.recall", "false"}};
  for (const auto& [key, text] : kMalformed) {
    CAPTURE(text);
    CHECK(parseLimitRule(key, text).errorCode() == Error::invalidConfig);
  }
  CHECK(!checkLimitPrefix("shop.*"));
}

}  // namespace
}  // namespace mq::planner
