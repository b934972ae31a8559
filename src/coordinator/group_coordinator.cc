#include "coordinator/group_coordinator.h"

#include <algorithm>

namespace mq::coordinator {

GroupCoordinator::GroupCoordinator(Shard& shard, replica::Partitions& partitions, controller::MetadataFeed& feed,
                                   Options options)
    : options_(std::move(options)),
      led_(shard, partitions, feed,
           {options_.node, std::string(kOffsetsTopic), options_.commitWithin,
            [this](GroupEvent event) {
              if (listener_) listener_(std::move(event));
            }},
           [this, &shard](int32_t, LeaderEpoch) {
             return std::make_unique<Groups>(options_.settings, counters_, &shard);
           }) {
  subscription_ = feed.subscribe([this](const metadata::ImageRef& image, const metadata::Delta& delta) {
    const int64_t before = std::exchange(imageOffset_, image->offset());
    led_.forEachActive<Groups>([&](Groups& groups) {
      groups.followTopics(before, *image, delta);
      groups.noteRestores(delta);
    });
    const bool restores = std::ranges::any_of(delta.created, &metadata::Topic::wasRestored);
    if (!delta.deleted.empty() || !delta.keptTopics.empty() || restores) sweepSoon();
  });
}

std::vector<std::string> GroupCoordinator::groupsWithKeptOffsets(const TopicId& topic) {
  std::vector<std::string> ids;
  led_.forEachActive<Groups>([&](Groups& groups) { groups.addGroupsWithKeptOffsets(topic, ids); });
  return ids;
}

void GroupCoordinator::sweepSoon() {
  for (int32_t index : led_.list())
    led_.step<Groups>(index, [](Groups& groups, const Now& now, Effects&) { groups.sweepSoon(now); });
}

void GroupCoordinator::setOffsetsRetention(Duration retention) {
  if (retention < std::exchange(options_.settings.offsetsRetention, retention)) sweepSoon();
}

Error GroupCoordinator::whyNotServed(int32_t partition) const {
  return std::ranges::count(led_.list(), partition) > 0 ? Error::coordinatorLoadInProgress : Error::notCoordinator;
}

Result<std::vector<GroupSize>> GroupCoordinator::sizes(int32_t partition) {
  std::optional<std::vector<GroupSize>> found;
  led_.step<Groups>(partition, [&](Groups& groups, const Now& now, Effects&) { found = groups.sizes(now.image); });
  if (!found) return whyNotServed(partition);
  return std::move(*found);
}

Result<GroupStatus> GroupCoordinator::status(int32_t partition, const std::string& group) {
  std::optional<Result<GroupStatus>> found;
  led_.step<Groups>(partition, [&](Groups& groups, const Now& now, Effects&) { found = groups.status(group, now); });
  if (!found) return whyNotServed(partition);
  return std::move(*found);
}

GroupCoordinator::Figures GroupCoordinator::figures() {
  Figures sum;
  sum.partitions = led_.size();
  sum.loading = led_.loading();
  sum.waiting = led_.waitingAnswers();
  led_.forEachActive<Groups>([&](Groups& groups) {
    sum.groups += groups.groupCount();
    sum.offsets += groups.offsetCount();
    sum.pending += groups.pendingCount();
  });
  return sum;
}

}  // namespace mq::coordinator
