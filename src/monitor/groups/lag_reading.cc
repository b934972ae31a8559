#include "monitor/groups/lag_reading.h"

#include "admin/context.h"
#include "runtime/pace.h"

namespace mq::monitor {
namespace {

// Calls fn for each group, and lets the shard do other work in between.
template <class Fn>
Co<void> forEachGroup(Shard& shard, std::vector<GroupLag>& groups, Fn fn) {
  Pace pace(shard);
  for (GroupLag& group : groups) {
    fn(group);
    if (pace.isDue()) co_await pace.pause();
  }
}

Co<void> readOffsets(admin::Context& context, const LeaderSource& leaders, LagReading& reading) {
  co_await forEachGroup(context.shard(), reading.groups, [&reading](const GroupLag& group) {
    MapCursor known(reading.offsets);
    for (const auto& [partition, lag] : group.lags)
      if (known.find(partition) == nullptr) reading.offsets.try_emplace(partition);
  });
  std::vector<TopicPartition> partitions;
  partitions.reserve(reading.offsets.size());
  Pace pace(context.shard());
  for (const auto& entry : reading.offsets) {
    partitions.push_back(entry.first);
    if (pace.isDue()) co_await pace.pause();
  }
  GatheredOffsets gathered = co_await leaders.offsets(std::move(partitions));
  auto found = gathered.partitions.begin();
  for (auto& entry : reading.offsets) entry.second = *found++;
  reading.unavailableBrokers = std::move(gathered.unavailableBrokers);
}

bool isStillValid(const FirstUnread& earlier, const FirstUnread& present) {
  if (earlier.topic != present.topic || earlier.offset != present.offset) return false;
  return earlier.time.ms || (earlier.time.nothingLeft && earlier.end == present.end);
}

// The times that have to be read, and where each belongs.
struct MissingTimes {
  std::vector<RecordPlace> places;
  std::vector<FirstUnread*> targets;
};

void countRecords(const metadata::Image& image, const LagReading& reading, GroupLag& group, MissingTimes& missing) {
  const auto earlier = std::exchange(group.firstUnread, {});
  MapCursor earlierTimes(earlier);
  MapCursor allOffsets(reading.offsets);
  metadata::TopicRef topic;
  for (auto& [partition, lag] : group.lags) {
    const std::optional<PartitionOffsets>& offsets = allOffsets.at(partition);
    if (!offsets) {
      lag.problem = "the partition has no leader, or its leader did not answer";
      continue;
    }
    lag.end = offsets->highWatermark;
    const std::optional<int64_t> from = admin::countUnread(lag, offsets->start);
    if (topic == nullptr || topic->name != partition.topic) topic = image.topic(partition.topic);
    if (!from || topic == nullptr) continue;
    FirstUnread& first = group.firstUnread.try_emplace(group.firstUnread.end(), partition)->second;
    first = {.topic = topic->id, .offset = *from, .end = offsets->highWatermark, .time = {}};
    if (const FirstUnread* known = earlierTimes.find(partition); known != nullptr && isStillValid(*known, first)) {
      first.time = known->time;
    } else {
      missing.places.push_back({{topic->id, partition.partition}, *from});
      missing.targets.push_back(&first);
    }
  }
}

void countTime(GroupLag& group, WallMs now) {
  MapCursor lags(group.lags);
  for (const auto& [partition, first] : group.firstUnread) {
    std::optional<int64_t>& ms = lags.at(partition).ms;
    if (first.time.nothingLeft) ms = 0;
    if (first.time.ms) ms = std::max<int64_t>(0, now.value() - *first.time.ms);
  }
}

}  // namespace

GroupLag committedOf(const coordinator::GroupSummary& group) {
  GroupLag lag;
  lag.group = group.id;
  for (const auto& [topic, positions] : group.offsets)
    for (const coordinator::GroupPosition& position : positions)
      lag.lags.insert_or_assign(
          lag.lags.end(), {topic, position.partition},
          admin::PartitionLag{.committed = position.offset.value(), .finished = position.finishedCount});
  for (const auto& [topic, partitions] : group.partitions)
    for (const int32_t partition : partitions) lag.lags.try_emplace({topic, partition});
  return lag;
}

Co<LagReading> measureLags(admin::Context& context, const LeaderSource& leaders, std::vector<GroupLag> groups,
                           Duration timeBudget) {
  Shard& shard = context.shard();
  LagReading reading;
  reading.groups = std::move(groups);
  reading.time = shard.wallNow();
  co_await readOffsets(context, leaders, reading);

  MissingTimes missing;
  co_await forEachGroup(shard, reading.groups,
                        [&](GroupLag& group) { countRecords(context.image(), reading, group, missing); });
  const auto times = co_await leaders.times(std::move(missing.places), timeBudget);
  for (size_t i = 0; i < times.size(); ++i) missing.targets[i]->time = times[i];
  co_await forEachGroup(shard, reading.groups, [now = reading.time](GroupLag& group) { countTime(group, now); });
  co_return std::move(reading);
}

}  // namespace mq::monitor
