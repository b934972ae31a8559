#include <algorithm>

#include <doctest/doctest.h>

#include "monitor/ranking.h"
#include "monitor/rules/brokers.h"
#include "monitor/rules/diagnosis.h"

using namespace mq;
using namespace mq::admin;
using monitor::diagnose, monitor::Finding;

namespace {

std::vector<Finding> findingsOf(const Facts& facts) { return diagnose(facts).findings; }

NodeFacts node(int32_t id) {
  return {.id = id,
          .address = "127.0.0.1:909" + std::to_string(id),
          .apis = {{0, {3, 13}}},
          .features = {{"group.version", {0, 1}}},
          .directories = {{.path = "/data", .totalBytes = 1000, .usableBytes = 900}}};
}

// Three of everything, and all is well.
Facts healthy() {
  Facts facts{.flags = "-b 127.0.0.1:9091", .nodes = {node(1), node(2), node(3)}};
  facts.quorum =
      QuorumFacts{.leader = 1, .highWatermark = 100, .leaderNow = 50'000, .asked = 49'999, .answered = 50'001};
  for (int32_t id : {1, 2, 3}) facts.quorum->voters.push_back({id, 100, 49'900});
  facts.topics.push_back({.name = "t",
                          .partitions = {{.index = 0, .leader = 1, .replicas = {1, 2, 3}, .inSync = {1, 2, 3}},
                                         {.index = 1, .leader = 2, .replicas = {2, 3, 1}, .inSync = {1, 2, 3}}}});
  facts.topics.push_back({.name = "__consumer_offsets",
                          .isInternal = true,
                          .partitions = {{.index = 0, .leader = 3, .replicas = {3, 1, 2}, .inSync = {1, 2, 3}}}});
  return facts;
}

std::vector<std::string> checks(const Facts& facts) {
  std::vector<std::string> names;
  for (const Finding& finding : findingsOf(facts)) {
    CHECK_FALSE(finding.summary.empty());
    CHECK_FALSE(finding.advice.empty());
    CHECK(finding.summary.find('\n') == std::string::npos);
    names.push_back((finding.isProblem() ? "!" : "") + finding.cause);
  }
  return names;
}
using Names = std::vector<std::string>;

Finding only(const Facts& facts) {
  auto findings = findingsOf(facts);
  REQUIRE(findings.size() == 1);
  return findings[0];
}
bool has(const std::string& text, const std::string& part) { return text.find(part) != std::string::npos; }

}  // namespace

TEST_CASE("diagnosis: nothing is wrong with what is well") {
  CHECK(checks(healthy()).empty());
  Facts alone{.flags = "-b a:1", .nodes = {node(1)}, .quorum = QuorumFacts{.leader = 1, .voters = {{1, 5, 0}}}};
  alone.topics.push_back({.name = "t", .partitions = {{.leader = 1, .replicas = {1}, .inSync = {1}}}});
  CHECK(checks(alone).empty());
}

TEST_CASE("diagnosis: a dead broker and what it takes with it") {
  Facts facts = healthy();
  facts.nodes[2].isFenced = true;
  facts.nodes[2].unreachable = "Connection refused";
  facts.quorum->voters[2].heardAt = 40'000;
  facts.topics[0].partitions[0].inSync = {1, 2};
  facts.topics[0].partitions[1].inSync = {1, 2};
  facts.topics[1].partitions[0] = {.leader = 1, .replicas = {3, 1, 2}, .inSync = {1, 2}};
  CHECK(checks(facts) ==
        Names{"!voters-away", "!broker-fenced", "partitions-under-replicated", "leaders-not-preferred"});
  CHECK(has(findingsOf(facts)[1].todo(), "start an empty broker with its id"));
  Facts larger = facts;
  larger.nodes.push_back(node(4));
  CHECK(has(findingsOf(larger)[1].todo(), "broker decommission"));
  larger.nodes[3].isDrained = true;
  CHECK_FALSE(has(findingsOf(larger)[1].todo(), "broker decommission"));
  CHECK(has(findingsOf(facts)[2].evidence[0], "t-0: out of sync: 3 (down)"));
  CHECK(findingsOf(facts)[2].next == "mq explain topic t");
  CHECK_FALSE(has(findingsOf(facts)[3].todo(), "by itself"));

  facts.topics[0].minInSync = 3;
  CHECK(checks(facts) == Names{"!voters-away", "!broker-fenced", "!partitions-under-min-isr",
                               "partitions-under-replicated", "leaders-not-preferred", "min-isr-is-all"});
}

TEST_CASE("diagnosis: partitions that reject writes come first, and only if that is known") {
  Facts facts = healthy();
  facts.topics[0].partitions[0].inSync = {1};  // min.insync.replicas may be 1
  facts.topics[0].partitions[1].inSync = {1, 2};
  CHECK(diagnose(facts).rejectingWrites().empty());
  facts.nodes[1].conditions = {conditionText(ConditionId::underMinInSync, {{"2 in sync, 3 needed", "t", 1}})};
  const monitor::Diagnosis health = diagnose(facts);
  REQUIRE(health.underReplicated.size() == 2);
  CHECK(health.underMinInSync == 1);
  CHECK(health.underReplicated[0].name == "t-1");
  facts.topics[0].minInSync = 3;
  CHECK(diagnose(facts).underMinInSync == 2);
}

TEST_CASE("diagnosis: a broker without replicas is a warning, unless that is meant or there are few") {
  Facts facts = healthy();
  facts.nodes.push_back(node(4));
  CHECK(checks(facts) == Names{"broker-empty"});
  CHECK(diagnose(facts).isHealthy());
  facts.nodes[3].isCordoned = true;
  CHECK(checks(facts).empty());
  facts.nodes[3].isCordoned = false;
  facts.topics.pop_back();
  CHECK(checks(facts).empty());
}

TEST_CASE("diagnosis: the advice fits brokers that run") {
  Facts facts = healthy();
  facts.topics[0].partitions[0].leader = 2;
  CHECK(has(only(facts).todo(), "by itself"));
  CHECK(only(facts).adviceCommand.empty());
  facts = healthy();
  facts.topics[0].partitions[0].inSync = {1, 2};
  CHECK_FALSE(has(only(facts).todo(), "down"));
}

TEST_CASE("diagnosis: of five voters one may be away, two are a problem") {
  Facts facts = healthy();
  for (int32_t id : {4, 5}) facts.quorum->voters.push_back({id, 100, 49'900});
  facts.quorum->voters[4].heardAt = -1;
  CHECK(checks(facts) == Names{"voters-away"});
  CHECK(has(only(facts).evidence[0], "node 5: has never contacted"));
  facts.quorum->voters[3].heardAt = 1;
  CHECK(checks(facts) == Names{"!voters-away"});
}

TEST_CASE("diagnosis: a quorum that is lost, alone or even") {
  Facts facts = healthy();
  facts.quorum.reset();
  facts.noQuorum = "REQUEST_TIMED_OUT";
  CHECK(checks(facts) == Names{"!quorum-lost"});
  facts = healthy();
  facts.quorum->voters.resize(1);
  CHECK(checks(facts) == Names{"voter-alone"});
  facts = healthy();
  facts.quorum->voters.resize(2);
  CHECK(checks(facts) == Names{"!voters-even"});
  CHECK(has(only(facts).todo(), "mq cluster join 3"));
  facts.nodes.pop_back();
  facts.topics.clear();
  CHECK(checks(facts) == Names{"voters-even"});
  facts = healthy();
  facts.quorum->highWatermark = 1'000'000;
  facts.quorum->voters[0].logEnd = facts.quorum->voters[1].logEnd = 1'000'000;
  CHECK(checks(facts) == Names{"voter-behind"});
}

TEST_CASE("diagnosis: clocks are compared beyond what asking took") {
  Facts facts = healthy();
  facts.quorum->asked = 20'000;  // thirty seconds for an answer: nothing can be said
  CHECK(checks(facts).empty());
  facts.quorum->answered = 21'000;
  CHECK(checks(facts) == Names{"clocks-apart"});
  CHECK(has(only(facts).summary, "ahead of"));
  facts.quorum->asked = facts.quorum->answered = 3'600'000;
  CHECK(has(only(facts).summary, "behind"));
}

TEST_CASE("diagnosis: where offline partitions have their records") {
  Facts facts = healthy();
  facts.nodes[2].isFenced = true;
  facts.topics[0].partitions[0] = {.leader = -1, .replicas = {1, 2, 3}, .inSync = {3}};
  Finding found = findingsOf(facts)[1];
  CHECK(found.cause == "partitions-offline");
  CHECK(has(found.evidence[0], "t-0: all acknowledged records are on broker 3 only"));
  CHECK(has(found.todo(), "start broker 3;"));
  CHECK(has(found.todo(), "mq leader elect t:0 --unclean -b 127.0.0.1:9091"));
  facts.topics[0].partitions[0].inSync = {};
  found = findingsOf(facts)[1];
  CHECK(has(found.evidence[0], "no replica is known to hold"));
  CHECK_FALSE(has(found.todo(), "start broker"));
}

TEST_CASE("diagnosis: nodes that clients cannot follow, drained ones, other versions, disks") {
  Facts facts = healthy();
  facts.nodes[1].unreachable = "Connection refused";
  CHECK(checks(facts) == Names{"!broker-unreachable"});
  CHECK(has(only(facts).todo(), "advertised.listeners"));
  facts = healthy();
  facts.nodes[1].isDrained = true;
  CHECK(checks(facts) == Names{"broker-drained"});
  facts = healthy();
  facts.nodes[2].features["group.version"] = {0, 2};
  CHECK(checks(facts) == Names{"versions-mixed"});
  facts = healthy();
  facts.nodes[0].directories[0].usableBytes = 90;
  CHECK(checks(facts) == Names{"disk-full"});
  facts.nodes[0].directories[0].usableBytes = 20;
  CHECK(checks(facts) == Names{"!disk-full"});
  facts.nodes[0].directories[0].error = Error::kafkaStorageError;
  CHECK(checks(facts) == Names{"!directory-offline"});
}

TEST_CASE("diagnosis: topics that would not survive a broker, or not without all of them") {
  Facts facts = healthy();
  for (auto& partition : facts.topics[0].partitions) partition.replicas = partition.inSync = {partition.leader};
  CHECK(checks(facts) == Names{"single-replica"});
  facts.topics[0].partitions[0] = healthy().topics[0].partitions[0];
  CHECK(checks(facts) == Names{"single-replica"});
  facts = healthy();
  facts.topics[1].partitions[0] = {.leader = 3, .replicas = {3}, .inSync = {3}};
  CHECK(checks(facts) == Names{"internal-replicas"});
  facts = healthy();
  facts.topics[0].minInSync = 5;
  CHECK(checks(facts) == Names{"min-isr-is-all"});
  facts.topics[0].minInSync = 2;
  CHECK(checks(facts).empty());
}

TEST_CASE("diagnosis: health fails for a part that does not work, and not for a risk") {
  const auto isHealthyAfter = [](void (*change)(Facts&)) {
    Facts facts = healthy();
    change(facts);
    CHECK(checks(facts).size() == 1);
    return diagnose(facts).isHealthy();
  };
  CHECK(isHealthyAfter([](Facts& facts) { facts.quorum->voters.pop_back(); }));
  CHECK(isHealthyAfter([](Facts& facts) { facts.nodes.push_back({.id = 4, .isFenced = true}); }));
  CHECK(isHealthyAfter(
      [](Facts& facts) { facts.nodes[0].conditions = {admin::conditionText(admin::ConditionId::denied)}; }));
  CHECK_FALSE(isHealthyAfter([](Facts& facts) { facts.nodes[0].conditions = {{"new-kind", true, "it fails", {}}}; }));
  CHECK_FALSE(isHealthyAfter([](Facts& facts) { facts.nodes.pop_back(); }));
  CHECK_FALSE(isHealthyAfter([](Facts& facts) { facts.nodes[2].isFenced = true; }));
  CHECK_FALSE(isHealthyAfter([](Facts& facts) { facts.nodes[2].unreachable = "no answer"; }));
  CHECK_FALSE(isHealthyAfter([](Facts& facts) { facts.quorum->voters[2].heardAt = -1; }));
  CHECK_FALSE(isHealthyAfter([](Facts& facts) { facts.topics[0].partitions[0].inSync = {1, 2}; }));
}

TEST_CASE("diagnosis: a silent peer port is not blamed on the advertised address") {
  Facts facts = healthy();
  facts.gatheredBy = 1;
  facts.nodes[1].unreachable = "no answer";
  CHECK(only(facts).summary == "broker 2 does not answer broker 1");
  CHECK(has(only(facts).todo(), "peer port"));
}

TEST_CASE("diagnosis: one command finalizes the features that all brokers of mq support") {
  Facts facts = healthy();
  for (NodeFacts& one : facts.nodes) one.features = {{"share.version", {0, 2}}, {"streams.version", {0, 1}}};
  CHECK(checks(facts).empty());
  for (NodeFacts& one : facts.nodes) one.features["cluster.version"] = {0, 2};
  facts.nodes[1].finalized = {{"cluster.version", 2}, {"share.version", 1}};
  CHECK(has(only(facts).todo(), "mq cluster finalize share.version=2 streams.version=1 -b"));
  facts.nodes[2].features = {{"cluster.version", {0, 2}}};
  CHECK(checks(facts) == Names{"versions-mixed"});
}

TEST_CASE("diagnosis: health lists a silent voter of five once") {
  Facts facts = healthy();
  facts.quorum->voters.push_back({4, 100, 49'900});
  facts.quorum->voters.push_back({5, 100, -1});
  facts.nodes[0].conditions = {{"voter-unavailable", true, "a voter is away", {"node 5: silent"}}};
  const auto listed = diagnose(facts).conditions();
  REQUIRE(listed.size() == 1);
  CHECK(listed[0].items == Names{"node 5: silent"});
}

TEST_CASE("conditions: the text of another node gives the id and the partition back") {
  for (size_t i = 0; i < kConditionCount; ++i)
    CHECK(conditionIdOf(conditionText(static_cast<ConditionId>(i))) == static_cast<ConditionId>(i));
  CHECK(conditionIdOf({.name = "of-a-newer-node"}) == ConditionId::unknown);
  const ConditionItem item{"broker 2: down", "orders-7", 3};
  CHECK(parseConditionItem(item.toString()) == item);
  for (const char* text : {"", "t-1", "t-: x", "t-1x: x", "t-99999999999: x", "log directory /data-1: full"})
    CHECK(parseConditionItem(text) == ConditionItem{text});
}

TEST_CASE("conditions: a topic gets its own, whatever their words are") {
  const auto countFor = [](const monitor::TopicScope& scope) {
    std::vector<Finding> findings;
    monitor::addConditions(NodeId(1), scope,
                           {{ConditionId::pluginFailing, {ConditionItem{"s3: it timed out"}}},
                            {ConditionId::tierFailing, {ConditionItem{"it timed out", "orders", 1}}}},
                           findings);
    return findings.size();
  };
  CHECK(countFor({"orders", {}}) == 1);
  CHECK(countFor({"orders", 1}) == 1);
  CHECK(countFor({"orders", 0}) == 0);
  CHECK(countFor({"orders-1", {}}) == 0);
  CHECK(countFor({"s3", {}}) == 0);
}

TEST_CASE("diagnosis: a broker whose replicas are moving away is neither resumed nor started") {
  Facts facts = healthy();
  facts.nodes.push_back(node(4));
  facts.nodes[3].isDrained = true;
  PartitionFacts& moving = facts.topics[0].partitions[0];
  moving = {.leader = 1, .replicas = {3, 1, 2, 4}, .inSync = {1, 2, 4}, .adding = {3}, .removing = {4}};
  CHECK(checks(facts) == Names{"broker-drained", "partitions-under-replicated"});
  CHECK(has(findingsOf(facts)[0].todo(), "decommission"));
  facts.nodes[3].isShutDown = true;  // and not fenced yet
  facts.nodes[3].unreachable = "no answer";
  moving.inSync = {1, 2};
  CHECK(findingsOf(facts)[0].summary == "broker 4 was shut down");
  for (const Finding& one : findingsOf(facts))
    for (const char* word : {"start", "resume", "check"}) CHECK_FALSE(has(one.todo(), word));
}

TEST_CASE("diagnosis: a broker with a last copy is to be started, although a move is to remove that copy") {
  Facts facts = healthy();
  facts.nodes.push_back(node(4));
  facts.nodes[3].isFenced = true;
  facts.nodes[3].unreachable = "no answer";
  facts.topics[0].partitions[0] = {.leader = -1, .replicas = {3, 4}, .inSync = {4}, .adding = {3}, .removing = {4}};
  const std::vector<Finding> findings = findingsOf(facts);
  const auto fenced = std::ranges::find(findings, "broker-fenced", &Finding::cause);
  REQUIRE(fenced != findings.end());
  CHECK(has(fenced->todo(), "start the broker"));
  CHECK_FALSE(has(fenced->todo(), "no replicas"));
}

TEST_CASE("diagnosis: a frozen broker is one cause, and hides no other stalled node") {
  Facts facts = healthy();
  facts.nodes[2].isFenced = facts.nodes[2].isSilent = true;
  for (const Names& items : {Names{"node 3"}, Names{"node 3", "node 7"}}) {
    facts.nodes[0].conditions = {{"node-stalled", true, "frozen", items}};
    std::vector<Finding> findings = findingsOf(facts);
    monitor::markSymptoms(findings);
    CHECK((findings[0].symptomOf == "broker-fenced") == (items.size() == 1));
  }
}
