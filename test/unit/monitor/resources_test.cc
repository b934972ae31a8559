// The trend of a resource, its holders, the rule that judges it, and what the last runs add to an explanation.
#include <doctest/doctest.h>

#include <functional>

#include "monitor/resources/resource_table.h"
#include "monitor/rules/topics.h"

using namespace mq;
using namespace mq::monitor;

namespace {

// Samples `valueAt` every 10 s, and judges the last sample. One client holds that, and another `steady`.
Finding judgedAfter(int64_t seconds, Resource resource, std::optional<uint64_t> limit,
                    const std::function<int64_t(int64_t)>& valueAt, uint64_t steady = 0) {
  ResourceTrends trends;
  ResourceUse use;
  for (int64_t second = 0; second <= seconds; second += 10) {
    HolderTally holders("client", Subject::Kind::client);
    holders.add("app", valueAt(second), "10.0.0.7");
    holders.add("steady", steady);
    use = {resource, valueAt(second) + steady, limit, holders.largest()};
    trends.apply(Instant(std::chrono::seconds(second)), use);
  }
  return judgeResources(NodeId(2), {use}).front();
}

std::vector<Finding> afterRuns(const storage::LastRuns& runs, const config::TopicSettings& settings, WallMs now) {
  const Deletion nothing{.state = "never", .rule = "compaction"};
  return judgeRetention("t", {{.total = nothing, .lastRuns = runsOf(0, runs, "", now)}}, settings);
}

}  // namespace

TEST_CASE("resources: steady growth is reported before the limit, with the time left and the holder") {
  const Finding fast = judgedAfter(60, Resource::connections, 1000, [](int64_t second) { return 5 * second; });
  CHECK(fast.cause == "connections-low");
  CHECK(fast.isProblem());
  CHECK(fast.harmInMs == 140'000);
  CHECK(fast.summary.starts_with("Broker 2 runs out of connections in about 2 min"));
  CHECK(fast.summary.ends_with("client 'app' from 10.0.0.7 holds 300."));
  CHECK(fast.next == "mq explain client app");

  const Finding slow = judgedAfter(20'000, Resource::replicas, 5000, [](int64_t second) { return second / 10; });
  CHECK(slow.cause == "limit-near");
  CHECK(slow.severity == Severity::warning);
  CHECK(slow.harmInMs == 30'000'000);
}

TEST_CASE("resources: a level, a jump, a start and a sawtooth raise no warning") {
  CHECK_FALSE(judgedAfter(600, Resource::connections, 1000, [](int64_t) { return 700; }).isConcern());
  CHECK_FALSE(
      judgedAfter(600, Resource::connections, 1000, [](int64_t at) { return at < 590 ? 100 : 700; }).isConcern());
  CHECK_FALSE(judgedAfter(60, Resource::connections, 10'000, [](int64_t at) { return 10 * at; }).isConcern());
  CHECK_FALSE(judgedAfter(620, Resource::connections, 1000, [](int64_t at) { return 500 + at % 30 * 10; }).isConcern());
  CHECK_FALSE(judgedAfter(60, Resource::fetchSessions, 1000, [](int64_t) { return 1000; }).isConcern());
}

TEST_CASE("resources: the level alone counts near the limit") {
  CHECK(judgedAfter(0, Resource::connections, 1000, [](int64_t) { return 850; }).severity == Severity::warning);
  CHECK(judgedAfter(0, Resource::connections, 1000, [](int64_t) { return 1000; }).cause == "connections-exhausted");
  CHECK(judgedAfter(0, Resource::shareSessions, 10, [](int64_t) { return 10; }).cause == "limit-reached");
}

TEST_CASE("resources: without a limit, a large holder is a concern only while the resource grows") {
  CHECK(judgedAfter(60, Resource::groups, {}, [](int64_t at) { return 30 * at; }).cause == "resource-growing");
  CHECK_FALSE(judgedAfter(60, Resource::groups, {}, [](int64_t at) { return 3 * at; }).isConcern());
  CHECK_FALSE(judgedAfter(7200, Resource::groups, {}, [](int64_t at) { return at < 60 ? 0 : 5000; }).isConcern());
}

TEST_CASE("resources: the holder that grows is blamed, and none of many equal ones") {
  CHECK(judgedAfter(
            60, Resource::connections, 1000, [](int64_t at) { return 3 * at; }, 600)
            .next == "mq explain client app");
  const Subject client{Subject::Kind::client, "a"};
  const Finding even =
      judgeResources(NodeId(2), {{Resource::connections, 900, 1000, {{"a", 4, client}, {"b", 3}}}}).front();
  CHECK(even.summary == "Broker 2 uses 90% of its connections.");
  CHECK_FALSE(even.culprit.has_value());
}

TEST_CASE("holders: numbered names count as one, and a large holder survives many small ones") {
  CHECK(namePattern("console-consumer-4711") == "console-consumer-*");
  CHECK(namePattern("app-3f2a81c0-dead-4abc-beef-0123456789ab") == "app-*");
  CHECK(namePattern("worker7.feed") == "worker*.feed");
  HolderTally tally("client", Subject::Kind::client);
  for (int i = 0; i < 50; ++i) tally.add(fmt::format("producer-{}", i), 1, i < 25 ? "a" : "b");
  for (size_t i = 0; i < 3 * HolderTally::kHoldersMax; ++i)
    tally.add(std::string{'x', static_cast<char>('g' + i % 20), static_cast<char>('g' + i / 20 % 20),
                          static_cast<char>('g' + i / 400)},
              1);
  const Holder first = tally.largest().front();
  CHECK(first.label == "client 'producer-*'");
  CHECK(first.amount == 50);
  CHECK_FALSE(first.subject.has_value());
}

TEST_CASE("last runs: a deletion is a concern if the records were new here, or the disk forced it") {
  const WallMs now(1'800'000'000'000);
  const config::TopicSettings settings;
  using Reason = storage::DeletionRun::Reason;
  const auto after = [&](Reason reason, WallMs timestamp, WallMs written) {
    return afterRuns({.deletion = storage::DeletionRun{now, reason, Offset(0), Offset(100), timestamp, written}},
                     settings, now)
        .back();
  };
  const WallMs expired = now - settings.retentionMs - 1;
  CHECK(after(Reason::time, WallMs(1'800'000'000), now - 1000).isConcern());
  CHECK(after(Reason::time, WallMs(1'800'000'000), now - 1000).summary.contains("timestamps"));
  CHECK(after(Reason::fullDisk, kNoTimestamp, kNoTimestamp).isConcern());
  CHECK_FALSE(after(Reason::time, expired, expired).isConcern());
  CHECK_FALSE(after(Reason::size, now - 1000, now - 1000).isConcern());
}

TEST_CASE("last runs: compaction is described by what it removed of the new records") {
  config::TopicSettings settings;
  settings.cleanup.compacts = true;
  storage::LastRuns runs;
  const auto finding = [&] { return afterRuns(runs, settings, WallMs(0)).back(); };
  runs.addCompaction(WallMs(0), 500'000, 500'000);
  CHECK_FALSE(finding().summary.contains("do not repeat"));
  runs.addCompaction(WallMs(0), 1'000'000, 1'000'000);
  CHECK(finding().summary.contains("do not repeat"));
  runs.addCompaction(WallMs(0), 1'000'100, 1'000'000);
  CHECK_FALSE(finding().summary.contains("do not repeat"));
  runs.compactionFailure = "a batch is corrupt";
  CHECK(finding().cause == "compaction-stopped");
}
