// Simulates a producer and a consumer second by second, samples them as the coordinator does, and applies the rules.
#include <doctest/doctest.h>

#include "monitor/ranking.h"
#include "monitor/rules/group_evidence.h"

using namespace mq;
using namespace mq::monitor;

namespace {

constexpr int64_t kNever = INT64_MAX;

// All times are in seconds.
struct Workload {
  int64_t batch = 20, batchEvery = 1;
  int64_t transactionEvery = 1;
  int64_t oldRecords = 0;  // the consumer begins behind them
  int64_t timestampAge = 0;
  int64_t consumeRate = 1000;
  int64_t commitEvery = 5;
  int64_t hangsAt = kNever;
  bool fetchesWhileHung = false;
  bool isMember = true;
  int64_t partitionAddedAt = kNever;  // the member does not notice it
  GroupType type = GroupType::classic;
  int64_t peerBatch = 0;  // in each second, to a second partition that has no lag
  int64_t otherTopicBatch = 0;
};

class SimulatedGroup {
 public:
  explicit SimulatedGroup(const Workload& workload)
      : work_(workload),
        position_(workload.oldRecords),
        offsets_{0, position_, position_},
        timesByEnd_{{position_, 0}} {
    coordinator::GroupStatus& status = group_.view.status;
    status.id = "g";
    status.type = work_.type;
    status.state = work_.isMember ? GroupState::stable : GroupState::empty;
    status.loadedAt = now();
    if (!work_.isMember) return;
    status.protocolType = "consumer";
    coordinator::MemberStatus& member = status.members.emplace_back();
    member.clientId = "app";
    member.rebalanceTimeout = 5min;
    member.subscribed = {"t"};
    status.partitions = member.assigned = {{"t", {0}}};
  }

  // The causes of all concerns, each with the verb of its next command.
  std::string run(int64_t seconds) {
    std::set<std::string> concerns;
    while (++second_ <= seconds) {
      step();
      measure();
      const std::vector<Finding> findings = findingsOf(group_);
      for (const Finding& finding : findings)
        if (finding.isConcern())
          concerns.insert(finding.cause + (finding.next.contains("kick") ? "+kick" : "") +
                          (finding.next.contains("explain partition") ? "+partition" : ""));
    }
    return fmt::to_string(fmt::join(concerns, " "));
  }

 private:
  WallMs now() const { return WallMs((1'000'000 + second_) * 1000); }

  void step() {
    if (second_ == work_.partitionAddedAt) group_.view.status.partitions["t"] = {0, 1};
    if (second_ % work_.batchEvery == 0) {
      offsets_.highWatermark += work_.batch;
      timesByEnd_[offsets_.highWatermark] = now().value() - work_.timestampAge * 1000;
    }
    if (second_ % work_.transactionEvery == 0) offsets_.lastStable = offsets_.highWatermark;
    if (second_ >= work_.hangsAt) {
      if (!work_.fetchesWhileHung) activity_.fetchers.clear();
      return;
    }
    if (second_ % work_.commitEvery == 0 && std::exchange(hasConsumed_, false))
      group_.view.status.offsets["t"] = {{0, Offset(position_), now(), now()}};
    hasConsumed_ |= position_ < offsets_.lastStable;
    position_ = std::min(position_ + work_.consumeRate, offsets_.lastStable);
  }

  void measure() {
    group_.view.status.now = now();
    const int64_t peerEnd = second_ * work_.peerBatch;
    if (peerEnd > 0) {
      auto& positions = group_.view.status.offsets["t"];
      std::erase_if(positions, [](const auto& one) { return one.partition == 1; });
      positions.push_back({1, Offset(peerEnd), now(), now()});
    }
    const int64_t otherEnd = second_ * work_.otherTopicBatch;
    if (otherEnd > 0) group_.view.status.offsets["u"] = {{0, Offset(otherEnd), now(), now()}};
    LagReading& reading = group_.view.reading = {.groups = {committedOf(group_.status())}, .time = now()};
    for (auto& [partition, lag] : reading.groups.front().lags) {
      PartitionOffsets offsets =
          peerEnd > 0 && partition.partition == 1 ? PartitionOffsets{0, peerEnd, peerEnd} : offsets_;
      if (partition.topic == "u") offsets = {0, otherEnd, otherEnd};
      reading.offsets[partition] = offsets;
      lag.end = offsets.highWatermark;
      const std::optional<int64_t> from = admin::countUnread(lag, 0);
      if (!from) continue;
      const int64_t timeMs = timesByEnd_.upper_bound(*from)->second;
      lag.ms = std::max<int64_t>(now().value() - timeMs, 0);
      reading.groups.front().firstUnread[partition] = {.offset = *from, .time = {timeMs}};
    }
    if (second_ % 5 != 3) return;
    group_.curve.add(LagPoint::of(group_.view.lags(), now()), 100);
    addSample(group_.progress, group_.view.lags(), reading);
  }

  const Workload work_;
  int64_t second_ = 0;
  int64_t position_;
  bool hasConsumed_ = false;
  PartitionOffsets offsets_;
  std::map<int64_t, int64_t> timesByEnd_;
  ClientActivity activity_{.fetchers = {{"t", {"app"}}}};
  GroupEvidence group_{.activity = activity_};
};

// A job that joins, may commit, and leaves. One record arrives in each second. All times are in seconds.
class SimulatedJob {
 public:
  SimulatedJob() {
    status().id = "job";
    status().type = GroupType::classic;
    status().state = GroupState::empty;
    status().protocolType = "consumer";
    commit(0);
  }

  // Consumes up to `records`, and then pauses.
  SimulatedJob& run(int64_t records, int64_t pause, int64_t length = 2,
                    coordinator::Departure::Cause cause = coordinator::Departure::Cause::left) {
    group_.history.rebalances.push_back({.began = now(), .ended = now(), .members = 1});
    coordinator::Departure departure{.cause = cause};
    departure.member.rebalanceTimeout = 24h;
    departure.member.activity.joined = now();
    second_ += length;
    if (records > 0) commit(std::min(committed_ + records, second_));
    if (records > 0) departure.member.activity.committed = now();
    departure.at = now();
    group_.history.departures.push_back(departure);
    group_.history.rebalances.push_back({.began = now(), .ended = now(), .members = 0});
    second_ += pause;
    return *this;
  }

  std::string concerns() {
    status().now = now();
    LagReading& reading = group_.view.reading = {.groups = {committedOf(status())}, .time = now()};
    for (auto& [partition, lag] : reading.groups.front().lags) {
      reading.offsets[partition] = PartitionOffsets{0, second_, second_};
      lag = {.committed = committed_,
             .end = second_,
             .records = second_ - committed_,
             .ms = (second_ - committed_) * 1000};
      reading.groups.front().firstUnread[partition] = {.offset = committed_, .time = {now().value() - *lag.ms}};
    }
    std::vector<Finding> findings = findingsOf(group_);
    markSymptoms(findings);
    std::vector<std::string> causes;
    for (const Finding& finding : findings)
      if (finding.isConcern() && finding.symptomOf.empty())
        causes.push_back((finding.isProblem() ? "!" : "") + finding.cause);
    return fmt::to_string(fmt::join(causes, " "));
  }

 private:
  coordinator::GroupStatus& status() { return group_.view.status; }
  WallMs now() const { return WallMs((1'000'000 + second_) * 1000); }
  void commit(int64_t offset) {
    committed_ = offset;
    status().offsets["t"] = {{0, Offset(offset), now(), now()}};
  }

  int64_t second_ = 0, committed_ = 0;
  ClientActivity activity_;
  GroupEvidence group_{.activity = activity_};
};

constexpr int64_t kAll = 1'000'000;

}  // namespace

TEST_CASE("groups: the absence of a job is judged by its own schedule") {
  for (const int64_t period : {12, 60, 3600, 86'400}) {
    CAPTURE(period);
    const auto after = [&](int64_t records, int64_t pause) {
      SimulatedJob job;
      for (int i = 0; i < 8; ++i) job.run(records, period);
      return job.run(records, pause).concerns();
    };
    CHECK(after(kAll, period) == "");
    CHECK(after(kAll, 2 * period + 20) == "consumer-absent");
    CHECK(after(kAll, 2 * period + 60) == "!consumer-absent");
    CHECK(after(period / 4, 1) == "consumer-absent");
  }
}

TEST_CASE("groups: without a schedule, a clean stop is a warning, and a crash or a lost service a problem") {
  CHECK(SimulatedJob().run(kAll, 86'400).concerns() == "consumer-absent");
  CHECK(SimulatedJob().run(kAll, 30, 7200).concerns() == "consumer-absent");
  CHECK(SimulatedJob().run(kAll, 180, 7200).concerns() == "!consumer-absent");
  CHECK(SimulatedJob().run(kAll, 7200, 7200).run(kAll, 180, 7200).concerns() == "!consumer-absent");
  CHECK(SimulatedJob().run(kAll, 5, 2, coordinator::Departure::Cause::sessionTimeout).concerns() ==
        "session-timed-out !consumer-absent");
}

TEST_CASE("groups: members that keep leaving at one offset are a crash loop, however they leave") {
  for (const auto cause : {coordinator::Departure::Cause::left, coordinator::Departure::Cause::sessionTimeout}) {
    SimulatedJob job;
    job.run(kAll, 10).run(0, 10, 2, cause).run(0, 10, 2, cause);
    CHECK_FALSE(job.concerns().contains("crash-loop"));
    CHECK(job.run(0, 10, 2, cause).concerns() == "!consumer-crash-loop");
    CHECK_FALSE(job.run(kAll, 10).concerns().contains("crash-loop"));
  }
}

TEST_CASE("groups: thirty minutes of healthy clients raise no warning") {
  const std::map<std::string, Workload> producers = {
      {"steady", {}},
      {"old timestamps", {.timestampAge = 86'400}},
      {"a clock ahead", {.timestampAge = -3000}},
      {"long transactions", {.transactionEvery = 600}},
      {"short transactions", {.transactionEvery = 30}},
      {"bursts", {.batch = 50'000, .batchEvery = 233}},
      {"rare records", {.batch = 1, .batchEvery = 419, .oldRecords = 1'000'000}},
      {"idle", {.batchEvery = kNever, .oldRecords = 1'000'000}},
  };
  for (auto [name, workload] : producers) {
    for (const int64_t commitEvery : {5, 60}) {
      for (const bool isMember : {true, false}) {
        workload.commitEvery = commitEvery;
        workload.isMember = isMember;
        const std::string what = fmt::format("{}, commits every {} s, member: {}", name, commitEvery, isMember);
        CAPTURE(what);
        CHECK(SimulatedGroup(workload).run(1800) == "");
      }
    }
  }
}

TEST_CASE("groups: consumers in trouble are found, and kicked only beyond their poll interval") {
  CHECK(SimulatedGroup({.consumeRate = 5}).run(60) == "consumer-slow");
  CHECK(SimulatedGroup({.consumeRate = 5, .commitEvery = 60}).run(300) == "consumer-slow");
  CHECK(SimulatedGroup({.hangsAt = 60}).run(80) == "consumer-hung");
  CHECK(SimulatedGroup({.hangsAt = 60}).run(400) == "consumer-hung consumer-hung+kick");
  CHECK(SimulatedGroup({.hangsAt = 60, .fetchesWhileHung = true}).run(90) == "commits-overdue");
  CHECK(SimulatedGroup({.timestampAge = -3000, .hangsAt = 60}).run(80) == "consumer-hung");
  CHECK(SimulatedGroup({.hangsAt = 0}).run(20) == "no-commits");
  CHECK(SimulatedGroup({.commitEvery = kNever}).run(320) == "no-commits");
  CHECK(SimulatedGroup({.hangsAt = 60, .isMember = false}).run(80) == "consumer-absent");
  CHECK(SimulatedGroup({.hangsAt = 60, .type = GroupType::share}).run(170) == "");
  CHECK(SimulatedGroup({.hangsAt = 60, .type = GroupType::share}).run(190) == "commits-overdue");
}

TEST_CASE("groups: a partition that no member has is reported, and makes nobody slow") {
  CHECK(SimulatedGroup({.partitionAddedAt = 60}).run(400) == "partitions-unassigned");
  CHECK(SimulatedGroup({.timestampAge = 86'400, .partitionAddedAt = 60}).run(400) == "partitions-unassigned");
  CHECK(SimulatedGroup({.batchEvery = kNever, .partitionAddedAt = 60}).run(400) == "");
  CHECK(SimulatedGroup({.consumeRate = 5, .partitionAddedAt = 10}).run(90) == "consumer-slow partitions-unassigned");
}

TEST_CASE("groups: records are skipped only if they were deleted before the commit") {
  GroupProgress progress;
  const TopicPartition partition{"t", 0};
  const auto skipsAt = [&](int64_t committed, int64_t start) {
    return addSample(progress, {{partition, {.committed = committed}}},
                     {.offsets = {{partition, PartitionOffsets{start, 100, 100}}}})
        .size();
  };
  CHECK(skipsAt(10, 0) == 0);
  CHECK(skipsAt(30, 30) == 0);
  CHECK(skipsAt(30, 90) == 0);
  CHECK(skipsAt(100, 90) == 1);
  CHECK(skipsAt(100, 90) == 0);
}

TEST_CASE("groups: a slow group's partition is named only if it gets far more records than its peer") {
  CHECK(SimulatedGroup({.consumeRate = 5, .peerBatch = 2}).run(90).contains("consumer-slow+partition"));
  CHECK(SimulatedGroup({.consumeRate = 5, .peerBatch = 2, .otherTopicBatch = 20}).run(90).contains("+partition"));
  CHECK(SimulatedGroup({.consumeRate = 5, .peerBatch = 20, .otherTopicBatch = 1}).run(90) == "consumer-slow");
  CHECK(SimulatedGroup({.consumeRate = 5, .peerBatch = 20}).run(90) == "consumer-slow");
}
