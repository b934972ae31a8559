#include "admin/reassign_plan.h"

#include <algorithm>

#include <doctest/doctest.h>

#include "base/random.h"

namespace mq::admin {
namespace {

// "0:1,2,3 1:2,3,1", partitions of one topic.
Assignment topic(const std::string& name, std::vector<Replicas> partitions) {
  Assignment assignment;
  for (size_t i = 0; i < partitions.size(); ++i) assignment[{name, static_cast<int32_t>(i)}] = std::move(partitions[i]);
  return assignment;
}
Racks plain(std::initializer_list<int32_t> ids) {
  Racks racks;
  for (int32_t id : ids) racks.emplace(id, std::nullopt);
  return racks;
}
std::string show(const Assignment& plan) {
  std::string text;
  for (const auto& [partition, replicas] : plan)
    text += fmt::format("{}{}: {}", text.empty() ? "" : " | ", fmt::to_string(partition), fmt::join(replicas, ","));
  return text;
}
std::string planned(const Racks& alive, const Assignment& present, const PlanWish& wish) {
  auto plan = planReassignment(alive, present, wish);
  return plan ? show(*plan) : plan.failure().message;
}

struct Load {
  int64_t holds = 0, leads = 0;
};
std::map<int32_t, Load> expectedLoads(Assignment present, const Assignment& plan) {
  for (const auto& [partition, replicas] : plan) present.at(partition) = replicas;
  std::map<int32_t, Load> loads;
  for (const auto& [partition, replicas] : present) {
    ++loads[replicas.front()].leads;
    for (int32_t node : replicas) ++loads[node].holds;
  }
  return loads;
}

}  // namespace

TEST_CASE("Reassignment plan: away from a broker only what it holds moves, to where the list had it") {
  auto present = topic("t", {{1, 2, 3}, {2, 3, 1}, {3, 1, 2}, {1, 2, 4}});
  CHECK(planned(plain({1, 2, 3, 4}), present, {.away = {3}}) == "t-0: 1,2,4 | t-1: 2,4,1 | t-2: 4,1,2");
  CHECK(planned(plain({1, 2, 3, 4}), present, {.away = {5}}) == "");
  CHECK(planned(plain({1, 2, 3, 4}), present, {.away = {3}, .chosen = {{{"t", 1}}}}) == "t-1: 2,4,1");
  CHECK(planned(plain({1, 2, 3}), present, {.away = {3}}) ==
        "t-0 needs 3 replicas, but the number of available brokers is 2 (1, 2)");
}

TEST_CASE("Reassignment plan: what a dead broker holds stays, unless it must go; it gets nothing") {
  auto present = topic("t", {{1, 2}, {2, 3}, {3, 1}});
  CHECK(planned(plain({1, 2, 4}), present, {}) == "");
  CHECK(planned(plain({1, 2, 4}), present, {.away = {3}}) == "t-1: 2,4 | t-2: 4,1");
  CHECK(planned(plain({1, 2}), present, {.replicas = 3}) ==
        "t-0 needs 3 replicas, but the number of available brokers is 2 (1, 2)");
}

TEST_CASE("Reassignment plan: a new broker gets its share, and nothing else moves") {
  auto present = topic("t", {{1, 2, 3}, {2, 3, 1}, {3, 1, 2}, {1, 3, 2}, {2, 1, 3}, {3, 2, 1}, {1, 2, 3}, {2, 3, 1}});
  auto plan = planReassignment(plain({1, 2, 3, 4}), present, {.balance = true});
  REQUIRE(plan);
  auto loads = expectedLoads(present, *plan);
  for (int32_t id = 1; id <= 4; ++id) {
    CHECK(loads[id].holds == 6);
    CHECK(loads[id].leads == 2);
  }
  CHECK(costOf(present, *plan).copied == 6);
  CHECK(costOf(present, *plan).removed == 6);
}

TEST_CASE("Reassignment plan: onto some brokers, evenly") {
  auto present = topic("t", {{1, 2}, {1, 2}, {1, 2}, {1, 2}});
  auto plan = planReassignment(plain({1, 2, 3, 4}), present, {.to = {{2, 3, 4}}, .balance = true});
  REQUIRE(plan);
  auto loads = expectedLoads(present, *plan);
  CHECK_FALSE(loads.contains(1));
  for (int32_t id = 2; id <= 4; ++id) {
    CHECK(loads[id].holds >= 2);
    CHECK(loads[id].holds <= 3);
    CHECK(loads[id].leads >= 1);
    CHECK(loads[id].leads <= 2);
  }
}

TEST_CASE("Reassignment plan: more replicas and fewer") {
  Racks racks = {{1, "a"}, {2, "a"}, {3, "b"}, {4, "c"}};
  CHECK(planned(racks, topic("t", {{1, 2}}), {.replicas = 3}) == "t-0: 1,2,3");
  CHECK(planned(racks, topic("t", {{1}}), {.replicas = 3}) == "t-0: 1,3,4");
  // The one in the fullest rack goes; the preferred leader stays.
  CHECK(planned(racks, topic("t", {{1, 3, 2}}), {.replicas = 2}) == "t-0: 1,3");
  CHECK(planned(racks, topic("t", {{1, 3, 2}}), {.replicas = 1}) == "t-0: 1");
}

TEST_CASE("Reassignment plan: replicas go to racks that the partition lacks") {
  Racks racks = {{1, "a"}, {2, "a"}, {3, "b"}, {4, "b"}, {5, "c"}, {6, "c"}};
  // Replacing comes with the rack that is missing, or the one that was.
  CHECK(planned(racks, topic("t", {{1, 3, 5}}), {.away = {3}}) == "t-0: 1,4,5");
  CHECK(planned(racks, topic("t", {{1, 2, 5}}), {.away = {2}}) == "t-0: 1,3,5");
  auto present = topic("t", {{1, 2, 3}, {3, 4, 5}, {5, 6, 1}});
  auto plan = planReassignment(racks, present, {.balance = true});
  REQUIRE(plan);
  for (const auto& [partition, replicas] : *plan) {
    std::set<std::string> used;
    for (int32_t node : replicas) used.insert(*racks.at(node));
    CHECK(used.size() == 3);
  }
  CHECK(plan->size() == 3);
  CHECK(costOf(present, *plan).copied == 3);  // one of each, no more
  // A load that only a worse spread could even out stays.
  CHECK(planned({{1, "a"}, {2, "a"}, {3, "b"}}, topic("t", {{1, 3}, {3, 2}, {3, 1}, {2, 3}}), {.balance = true}) == "");
}

// What must be true of every plan, over clusters of all shapes.
TEST_CASE("Reassignment plan: any cluster, any wish") {
  Prng random(7);
  for (int round = 0; round < 300; ++round) {
    const auto brokers = static_cast<int32_t>(3 + random.below(6));
    const auto rackCount = random.below(4);
    Racks alive;
    for (int32_t id = 1; id <= brokers; ++id)
      alive.emplace(id, rackCount == 0 ? std::nullopt : std::optional(fmt::format("r{}", random.below(rackCount))));
    Assignment present;
    const auto partitions = static_cast<int32_t>(1 + random.below(30));
    const auto factor = 1 + random.below(3);
    for (int32_t i = 0; i < partitions; ++i) {
      Replicas replicas;
      while (replicas.size() < factor) {
        auto id = static_cast<int32_t>(1 + random.below(static_cast<uint64_t>(brokers)));
        if (std::ranges::find(replicas, id) == replicas.end()) replicas.push_back(id);
      }
      present[{random.below(2) ? "t" : "u", i}] = replicas;
    }
    PlanWish wish{.balance = random.below(2) == 0};
    if (random.below(2)) wish.away = {1};
    auto plan = planReassignment(alive, present, wish);
    if (wish.away.size() + factor > static_cast<size_t>(brokers)) {
      CHECK_FALSE(plan);
      continue;
    }
    REQUIRE(plan);
    Assignment after = present;
    for (const auto& [partition, replicas] : *plan) {
      const Replicas& before = present.at(partition);
      CHECK(before != replicas);
      CHECK(replicas.size() == factor);
      CHECK(std::set(replicas.begin(), replicas.end()).size() == factor);
      for (int32_t node : replicas) CHECK_FALSE(wish.away.contains(node));
      if (!wish.balance) {
        // Only what must go has gone.
        for (int32_t node : before)
          CHECK((wish.away.contains(node) || std::ranges::find(replicas, node) != replicas.end()));
      }
      after.at(partition) = replicas;
    }
    // Once done, there is nothing left to do.
    auto again = planReassignment(alive, after, wish);
    REQUIRE(again);
    CHECK_MESSAGE(again->empty(), show(*again));
  }
}

TEST_CASE("Reassignment plan: its JSON is read as it was written, and as Kafka's tool writes it") {
  auto plan = topic("a\"b", {{1, 2}, {2, 1}});
  std::string text;
  appendPlan(text, plan);
  auto parsed = parsePlan(text);
  REQUIRE(parsed);
  CHECK(*parsed == plan);
  text.clear();
  appendPlan(text, {});
  REQUIRE(parsePlan(text));
  CHECK(parsePlan(text)->empty());
  auto kafka = parsePlan(
      R"({"version":1,"partitions":[{"topic":"t","partition":3,"replicas":[1,2],"log_dirs":["any","any"]}]})");
  REQUIRE(kafka);
  CHECK(show(*kafka) == "t-3: 1,2");
}

TEST_CASE("Reassignment plan: what is no plan is refused with its place") {
  auto refused = [](std::string_view text) {
    auto parsed = parsePlan(text);
    return parsed ? "taken" : parsed.failure().message;
  };
  CHECK(refused("") == "not a reassignment plan: the input is empty");
  CHECK(refused("[]") == "not a reassignment plan: not a JSON object");
  CHECK(refused(R"({"partitions":[]})") == "taken");
  CHECK(refused("{\n\"\u00e4\":[1,]}").starts_with("not a reassignment plan: not valid JSON at line 2, column 8: "));
  CHECK(refused(R"({"version":2,"partitions":[]})") == "not a reassignment plan: \"version\" must be 1");
  CHECK(refused(R"({"version":1,"partitions":{}})") == "not a reassignment plan: \"partitions\" must be a list");
  auto row = [&](std::string_view text) { return refused(fmt::format(R"({{"version":1,"partitions":[{}]}})", text)); };
  CHECK(row("1") == "not a reassignment plan: entry 1 of \"partitions\" must be an object");
  CHECK(row(R"({"partition":0,"replicas":[1]})") ==
        "not a reassignment plan: entry 1 of \"partitions\": \"topic\" must be a string");
  for (std::string_view number : {"-1", "2147483648", "0.5", "\"0\"", "null"})
    CHECK(row(fmt::format(R"({{"topic":"t","partition":{},"replicas":[1]}})", number)) ==
          "not a reassignment plan: entry 1 of \"partitions\": \"partition\" must be a partition number");
  for (std::string_view list : {"[]", "1", "[\"1\"]", "[-1]", "[4294967296]", "null"})
    CHECK(row(fmt::format(R"({{"topic":"t","partition":0,"replicas":{}}})", list)) ==
          "not a reassignment plan: t-0: \"replicas\" must be a list of broker ids");
  CHECK(row(R"({"topic":"t","partition":0,"replicas":[1,2,1]})") ==
        "not a reassignment plan: t-0: broker 1 is listed twice");
  CHECK(row(R"({"topic":"t","partition":0,"replicas":[1],"log_dirs":["a"]})") ==
        "not a reassignment plan: t-0: \"log_dirs\" must have \"any\" or an absolute path for each replica");
  std::string one = R"({"topic":"t","partition":0,"replicas":[1]})";
  CHECK(row(one + "," + one) == "not a reassignment plan: t-0 is listed twice");
}

}  // namespace mq::admin
