#include "monitor/rules/racks.h"

#include <doctest/doctest.h>

#include "monitor/rules/diagnosis.h"

namespace mq::monitor {
namespace {

using Ids = std::vector<int32_t>;

// Broker N is in the rack of the Nth letter; "-" is no rack.
admin::Facts zoned(std::string_view racks, const Ids& replicas, const Ids& voters = {1}, int32_t minInSync = 0) {
  admin::Facts facts{.quorum = admin::QuorumFacts{.leader = voters.front()}};
  for (int32_t id = 0; const char rack : racks)
    facts.nodes.push_back({.id = ++id, .rack = rack == '-' ? Rack() : std::string(1, rack)});
  for (const int32_t id : voters) facts.quorum->voters.push_back({.id = id});
  facts.topics.push_back({.name = "t",
                          .minInSync = minInSync,
                          .partitions = {{.leader = replicas.front(), .replicas = replicas, .inSync = replicas}}});
  return facts;
}

std::string lossesText(const admin::Facts& facts) {
  std::string text;
  for (const auto& [rack, loss] : lossesByRack(facts))
    text += fmt::format("{}:{}{}{} ", rack.value_or("-"), loss.offline.empty() ? "" : "offline",
                        loss.refusing.empty() ? "" : "refusing", loss.losesQuorum ? "+quorum" : "");
  return text;
}

std::string rackAdvice(const admin::Facts& facts) {
  std::string text;
  for (const Finding& finding : avoidableRackLosses(facts)) {
    CHECK((finding.severity == Severity::warning && !finding.failsHealth));
    text += finding.adviceCommand.empty() ? "words" : finding.adviceCommand;
  }
  return text;
}

}  // namespace

TEST_CASE("Racks: what stops with each") {
  CHECK(lossesText(zoned("abc", {1, 2, 3}, {1, 2, 3})) == "");
  CHECK(lossesText(zoned("aabc", {1, 2, 3}, {1, 3, 4})) == "a:refusing ");
  CHECK(lossesText(zoned("aabc", {1, 2, 3}, {1, 2, 4}, 1)) == "a:+quorum ");
  CHECK(lossesText(zoned("aabc", {1, 2}, {3, 4})) == "a:offline b:+quorum c:+quorum ");
  CHECK(lossesText(zoned("ab", {1, 2}, {1}, 2)) == "a:refusing+quorum b:refusing ");
  CHECK(lossesText(zoned("--b", {1, 2})) == "-:offline ");
  admin::Facts moving = zoned("aabc", {1, 3, 4, 2}, {1, 3, 4});
  moving.topics[0].partitions[0].removing = {2};
  CHECK(lossesText(moving) == "");
}

TEST_CASE("Racks: a warning needs a better layout of the partition") {
  CHECK(rackAdvice(zoned("aabc", {1, 2, 3})) == "mq cluster balance");
  CHECK(rackAdvice(zoned("aaab", {1, 2, 3})) == "mq cluster balance");
  CHECK(rackAdvice(zoned("aabb", {1, 2, 3})) == "");
  CHECK(rackAdvice(zoned("aabc", {1, 2, 3}, {1}, 1)) == "");
  CHECK(rackAdvice(zoned("aabc", {1, 2, 3}, {1}, 3)) == "");
  CHECK(rackAdvice(zoned("aabc", {1})) == "");
  CHECK(rackAdvice(zoned("----", {1, 2, 3})) == "");
  admin::Facts facts = zoned("aabc", {1, 2, 3});
  facts.nodes[3].isDrained = true;
  CHECK(rackAdvice(facts) == "mq broker resume 4 && mq cluster balance");
  CHECK(diagnose(facts).isHealthy());
}

TEST_CASE("Racks: a warning needs a better choice of voters") {
  CHECK(rackAdvice(zoned("aabbc", {1}, {1, 2, 3})) == "mq cluster join 5 && mq cluster leave 2");
  CHECK(rackAdvice(zoned("aabb", {1}, {1, 2, 3})) == "");
  CHECK(rackAdvice(zoned("aabbc", {1}, {1, 2, 3, 4, 5})) == "");
  admin::Facts facts = zoned("aabbc", {1}, {1, 2, 3});
  facts.nodes[4].isFenced = true;
  CHECK(rackAdvice(facts) == "words");

  facts = zoned("abc", {1}, {7, 8, 9});
  facts.controllers = {{.id = 7}, {.id = 8}, {.id = 9}};
  CHECK(rackAdvice(facts) == "");
  facts.controllers = {{.id = 6, .rack = "c"}, {.id = 7, .rack = "a"}, {.id = 8, .rack = "a"}, {.id = 9, .rack = "b"}};
  CHECK(rackAdvice(facts) == "mq cluster join 6 && mq cluster leave 8");
}

TEST_CASE("Racks: the proposed voter is in the rack with the fewest") {
  admin::Facts facts = zoned("abcabc", {1}, {1, 2, 3});
  for (const int32_t leaving : {1, 2, 3}) CHECK(proposeVoter(facts, leaving)->id == leaving + 3);
  facts.nodes[5].isDrained = true;
  CHECK(proposeVoter(facts, 3)->isMoreCrowded);
  CHECK_FALSE(proposeVoter(zoned("----", {1}, {1, 2, 3}), 3)->isMoreCrowded);
  facts = zoned("abac", {1}, {1, 2});
  CHECK(diagnose(facts).findings.at(0).adviceCommand == "mq cluster join 4");
}

TEST_CASE("Doctor: a dedicated controller's release, disk and silence") {
  const auto causesWith = [](const admin::NodeFacts& controller) {
    admin::Facts facts = zoned("-", {1}, {9});
    facts.controllers = {controller};
    std::string causes;
    for (const Finding& finding : diagnose(facts).findings) causes += (finding.isProblem() ? "!" : "") + finding.cause;
    return causes;
  };
  CHECK(causesWith({.id = 9, .directories = {{.totalBytes = 1000, .usableBytes = 500}}}) == "");
  CHECK(causesWith({.id = 9, .directories = {{.totalBytes = 1000, .usableBytes = 20}}}) == "!disk-full");
  CHECK(causesWith({.id = 9, .version = "0.7.0"}) == "versions-mixed");
  CHECK(causesWith({.id = 9, .unreachable = "no answer"}) == "controller-unreachable");
}

}  // namespace mq::monitor
