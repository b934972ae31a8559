#include "monitor/groups/group_watch.h"

#include <set>

#include "admin/context.h"
#include "admin/group_status.h"
#include "base/saturating.h"
#include "coordinator/group_coordinator.h"
#include "monitor/groups/group_history.h"
#include "runtime/pace.h"

namespace mq::monitor {
namespace {

// A sample costs in proportion to its offsets, so the pauses grow with them too.
constexpr Duration kSampleEveryMin = 5s, kSampleEveryMax = 60s;
constexpr Duration kActivePausePerOffset = 1ms, kIdlePausePerOffset = 10ms, kScrapePausePerOffset = 100us;
constexpr Duration kScrapeWait = 40ms;
constexpr Duration kSampleTimeBudget = 1s, kClientTimeBudget = 100ms;
constexpr size_t kAllPointsMax = 100'000, kGroupPointsMin = 16, kGroupPointsMax = 720;

// A large sample calls every leader, so chance keeps the coordinators apart. It only shortens a pause, because the
// links to the leaders close when they are unused for longer than kSampleEveryMax.
Duration samplePause(Shard& shard, size_t offsets, Duration perOffset) {
  const Duration pause =
      std::clamp(durationOf(static_cast<int64_t>(offsets), perOffset), kSampleEveryMin, kSampleEveryMax);
  const auto spread = static_cast<uint64_t>((pause - kSampleEveryMin).count() / 3);
  return spread == 0 ? pause : pause - Duration(shard.random().below(spread));
}

// A topic's series is the sum, or the oldest record, of those partitions whose lag is known.
void addSeries(const GroupLag& group, metrics::Detail detail, std::vector<metrics::GroupSeries>& into) {
  const bool isByPartition = detail == metrics::Detail::partition;
  const std::string* lastTopic = nullptr;
  for (const auto& [partition, lag] : group.lags) {
    if (!lag.records) continue;
    if (isByPartition || lastTopic == nullptr || *lastTopic != partition.topic) {
      into.push_back({group.group, partition.topic, isByPartition ? partition.partition : -1, {}});
      into.back().values.lagTime.set(-1);
    }
    lastTopic = &partition.topic;
    metrics::GroupMetrics& values = into.back().values;
    values.lagRecords.add(*lag.records);
    if (lag.ms) values.lagTime.set(std::max(values.lagTime.value, durationOfMs(*lag.ms).count()));
  }
}

}  // namespace

GroupWatch::GroupWatch(admin::Context& context, EventStore& events, LeaderSource leaders)
    : context_(context),
      events_(events),
      leaders_(std::move(leaders)),
      shard_(context.shard()),
      tasks_(shard_.log(), "api-failed") {
  listenToCoordinators();
  tasks_.add(sampleForever());
}

void GroupWatch::stop() {
  isStopped_ = true;
  tasks_.cancelAll();
  scrapes_.clear();
}

// The watch outlives the loops of all shards, so the listeners are never taken back.
void GroupWatch::listenToCoordinators() {
  for (uint32_t index = 0; index < shard_.count(); ++index) {
    tasks_.add(shard_.call(index, [this, &groups = context_.coordinatorOf(index)](Shard& there) {
      groups.listen([this, &there](coordinator::GroupEvent event) {
        there.post(0, [this, event = std::move(event)] {
          if (!isStopped_) recordGroupEvent(events_, event);
        });
      });
    }));
  }
}

Co<void> GroupWatch::sampleForever() {
  for (;;) {
    if (scrapes_.empty()) {
      auto woken = kj::newPromiseAndFulfiller<void>();
      wake_ = kj::mv(woken.fulfiller);
      co_await woken.promise.exclusiveJoin(shard_.after(samplePause(shard_, activeOffsets_, kActivePausePerOffset)));
    }
    auto scrapes = std::exchange(scrapes_, {});
    const bool areIdleDue = shard_.now() - watchedSampledAt_ >= samplePause(shard_, offsets_, kIdlePausePerOffset);
    try {
      co_await sample(!scrapes.empty() ? Scope::all : areIdleDue ? Scope::watched : Scope::active);
    } catch (...) {
      shard_.log().error("api-failed", "sampling the lag of groups failed: {}", describe(caughtException()));
    }
    for (auto& scrape : scrapes) scrape->fulfill();
  }
}

Co<LagReading> GroupWatch::read(GroupBatch batch, Duration timeBudget) {
  bool isComplete = true;  // a group that has moved away is dropped by a later sample
  const auto statuses = co_await statusesOf(context_, batch, nullptr, isComplete);
  std::vector<GroupLag> groups;
  Pace pace(shard_);
  for (const coordinator::GroupStatus& status : statuses) {
    if (status.offsets.empty() && status.partitions.empty())
      groups_.erase(status.id);
    else
      addEarlierTimes(groups.emplace_back(committedOf(status)));
    if (pace.isDue()) co_await pace.pause();
  }
  co_return co_await measureLags(context_, leaders_, std::move(groups), timeBudget);
}

Co<void> GroupWatch::sampleUnwatched(GroupBatch groups) {
  std::vector<metrics::GroupSeries> measured;
  const std::vector<GroupBatch> batches = batchesOf(groups);
  for (const GroupBatch batch : batches) {
    const LagReading reading = co_await read(batch, kClientTimeBudget);
    for (const GroupLag& lag : reading.groups) addSeries(lag, metrics::Detail::topic, measured);
  }
  unwatched_ = std::move(measured);
}

Co<void> GroupWatch::sample(Scope scope) {
  const Instant began = shard_.now();
  admin::GroupSizes due = co_await admin::groupSizes(context_);
  const WallMs now = shard_.wallNow();
  offsets_ = activeOffsets_ = 0;
  for (const coordinator::GroupSize& group : due.groups) offsets_ += group.partitions();
  const std::vector<coordinator::GroupSize> unwatched = takeUnwatched(due.groups, now);
  std::set<std::string> ids;
  for (const coordinator::GroupSize& group : due.groups) {
    ids.insert(group.id);
    if (isActiveGroup(group, now)) activeOffsets_ += group.partitions();
  }
  std::erase_if(groups_, [&](const auto& entry) { return !ids.contains(entry.first); });
  if (scope == Scope::active)
    std::erase_if(due.groups, [now](const auto& group) { return !isActiveGroup(group, now); });

  const size_t pointsMax =
      std::clamp(kAllPointsMax / std::max<size_t>(ids.size(), 1), kGroupPointsMin, kGroupPointsMax);
  const std::vector<GroupBatch> batches = batchesOf(due.groups);
  for (const GroupBatch batch : batches) {
    LagReading reading = co_await read(batch, kSampleTimeBudget);
    Pace pace(shard_);
    for (GroupLag& lag : reading.groups) {
      Watched& watched = groups_[lag.group];
      watched.curve.add(LagPoint::of(lag.lags, reading.time), pointsMax);
      const std::vector<SkippedRecords> skips = addSample(watched.progress, lag.lags, reading);
      for (const SkippedRecords& skipped : skips) recordSkippedRecords(events_, lag.group, skipped);
      // An alert must not fire for old records that the consumer has left out at its start.
      for (auto& [partition, one] : lag.lags)
        if (!one.committed && one.ms)
          one.ms = std::clamp<int64_t>(reading.time.value() - watched.progress[partition].caughtUpMs, 0, *one.ms);
      watched.lag = std::move(lag);
      if (pace.isDue()) co_await pace.pause();
    }
  }
  if (scope == Scope::active) co_return;
  watchedSampledAt_ = shard_.now();
  if (scope == Scope::watched && !unwatched.empty()) co_return;
  co_await sampleUnwatched(unwatched);
  allSampledAt_ = shard_.now();
  allSampledIn_ = allSampledAt_ - began;
}

void GroupWatch::addEarlierTimes(GroupLag& group) const {
  if (const auto watched = groups_.find(group.group); watched != groups_.end())
    group.firstUnread = watched->second.lag.firstUnread;
}

Co<std::vector<metrics::GroupSeries>> GroupWatch::series(metrics::Detail detail) {
  std::vector<metrics::GroupSeries> all;
  if (isStopped_ || context_.image().topic(coordinator::kOffsetsTopic) == nullptr) co_return all;
  // A few offsets are sampled for every scrape.
  const Duration pause = durationOf(static_cast<int64_t>(offsets_), kScrapePausePerOffset);
  const bool isSmall = pause <= kScrapeWait;
  const bool isDue = isSmall || shard_.now() - allSampledAt_ >= pause;
  // A sample that will not end in time would only compete with the scrape, so it begins afterwards.
  const bool mayEndInTime = isSmall || allSampledIn_ <= kScrapeWait;
  if (isDue && mayEndInTime) co_await requestSample().exclusiveJoin(shard_.after(kScrapeWait));
  Pace pace(shard_);
  for (auto next = groups_.begin(); next != groups_.end();) {
    addSeries(next->second.lag, detail, all);
    const std::string last = (next++)->first;
    if (!pace.isDue()) continue;
    co_await pace.pause();
    next = groups_.upper_bound(last);  // a sample may have removed groups
  }
  std::ranges::copy_if(unwatched_, std::back_inserter(all),
                       [this](const auto& one) { return !groups_.contains(one.group); });
  if (isDue && !mayEndInTime && !isStopped_) tasks_.add(requestSample());
  co_return all;
}

kj::Promise<void> GroupWatch::requestSample() {
  auto sampled = kj::newPromiseAndFulfiller<void>();
  scrapes_.push_back(kj::mv(sampled.fulfiller));
  wake_->fulfill();
  return sampled.promise.catch_([](kj::Exception&&) {});
}

Co<LagReading> GroupWatch::measure(std::vector<GroupLag> groups) {
  // Compaction may have removed the record whose time a sample has read.
  std::map<std::string, bool> compacts;
  const auto isCompacted = [&](const auto& unread) {
    const auto [at, isNew] = compacts.try_emplace(unread.first.topic);
    if (isNew) {
      const auto overrides = context_.image().topicConfigs(at->first);
      at->second = config::resolveTopic(context_.settings().topicDefaults, *overrides).cleanup.compacts;
    }
    return at->second;
  };
  for (GroupLag& group : groups) {
    addEarlierTimes(group);
    std::erase_if(group.firstUnread, isCompacted);
  }
  return measureLags(context_, leaders_, std::move(groups), kClientTimeBudget);
}

Co<Result<GroupView>> GroupWatch::view(const security::Principal& principal, std::string group) {
  auto status = co_await admin::groupStatus(context_, principal, std::move(group));
  if (!status) co_return status.failure();
  GroupView view;
  view.status = std::move(*status);
  std::vector<GroupLag> lags;
  lags.push_back(committedOf(view.status));
  view.reading = co_await measure(std::move(lags));
  co_return std::move(view);
}

bool GroupWatch::hasLag() const {
  return std::ranges::any_of(groups_, [](const auto& entry) { return !entry.second.lag.firstUnread.empty(); });
}

GroupProgress GroupWatch::progressOf(const std::string& group) const {
  const auto watched = groups_.find(group);
  return watched == groups_.end() ? GroupProgress() : watched->second.progress;
}

LagCurve GroupWatch::curveOf(const std::string& group) const {
  const auto watched = groups_.find(group);
  return watched == groups_.end() ? LagCurve() : watched->second.curve;
}

}  // namespace mq::monitor
