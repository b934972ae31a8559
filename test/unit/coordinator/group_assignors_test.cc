// The assignors of share groups and streams groups, while members come and go at random.
#include <doctest/doctest.h>

#include <algorithm>

#include "base/random.h"
#include "coordinator/assignors.h"
#include "coordinator/task_assignor.h"

namespace mq::coordinator {
namespace {

bool isEvenSpread(const std::vector<size_t>& counts) {
  return std::ranges::max(counts) - std::ranges::min(counts) <= 1;
}

TEST_CASE("simple: every partition has a member, every member a partition, and both are even") {
  Prng random(1);
  const TopicId topic = Uuid::fromHalves(0, 1);
  for (const int32_t partitions : {1, 3, 4, 7}) {
    AssignorInput input{.partitions = {{topic, partitions}}};
    for (int step = 0; step < 100; ++step) {
      input.members.erase(std::to_string(random.below(24)));
      input.members[std::to_string(random.below(24))].topics = TopicSet({topic});
      const auto result = assignShared(input);
      std::vector<size_t> readers(static_cast<size_t>(partitions)), loads;
      for (auto& [id, member] : input.members) {
        member.before = result.at(id);
        loads.push_back(member.before.at(topic).size());
        for (const int32_t partition : member.before.at(topic)) ++readers.at(static_cast<size_t>(partition));
      }
      REQUIRE(std::ranges::min(readers) >= 1);
      REQUIRE((isEvenSpread(readers) && isEvenSpread(loads)));
      REQUIRE((assignShared(input) == result));
    }
  }
}

TEST_CASE("sticky: tasks are even, have their copies in different processes, and stay if nothing changes") {
  Prng random(1);
  for (int run = 0; run < 30; ++run) {
    TaskAssignorInput input{.stateful = {1}, .standbys = random.below(3)};
    for (size_t subtopology = 0; subtopology < 2; ++subtopology)
      for (auto left = static_cast<int32_t>(random.between(1, 9)); left > 0; --left)
        input.tasks.push_back({subtopology, left - 1});
    for (int step = 0; step < 12; ++step) {
      if (step > 0 && random.chance(1, 2)) input.members.erase(input.members.begin());
      input.members.push_back({.process = std::to_string(random.below(4))});
      const std::vector<MemberTasks> result = assignTasks(input);
      std::multiset<StreamsTask> active;
      std::map<StreamsTask, std::set<std::string>> holders;
      std::set<std::string> processes;
      std::vector<size_t> loads;
      for (size_t i = 0; i < result.size(); ++i) {
        input.members[i].before = result[i];
        processes.insert(input.members[i].process);
        loads.push_back(result[i].active.size());
        active.insert(result[i].active.begin(), result[i].active.end());
        for (const auto* tasks : {&result[i].active, &result[i].standby})
          for (const StreamsTask& task : *tasks) REQUIRE(holders[task].insert(input.members[i].process).second);
      }
      REQUIRE(isEvenSpread(loads));
      for (const StreamsTask& task : input.tasks) {
        REQUIRE(active.count(task) == 1);
        REQUIRE(holders[task].size() == (task.subtopology == 0 ? 1 : std::min(input.standbys + 1, processes.size())));
      }
      const std::vector<MemberTasks> again = assignTasks(input);
      for (size_t i = 0; i < result.size(); ++i) REQUIRE((again[i].active == result[i].active));
    }
  }
}

TEST_CASE("sticky: a task without a member goes where its newest state is") {
  const StreamsTask first{0, 0}, second{0, 1};
  const auto result = assignTasks({.members = {{.process = "stale", .onDisk = {{second, 5}}},
                                               {.process = "disk", .onDisk = {{second, 900}}},
                                               {.process = "standby", .before = {.standby = {first}}}},
                                   .tasks = {first, second}});
  CHECK(result[1].active.contains(second));
  CHECK(result[2].active.contains(first));
}

}  // namespace
}  // namespace mq::coordinator
