#include "monitor/groups/group_batches.h"

#include <algorithm>

#include "admin/group_status.h"
#include "runtime/pace.h"

namespace mq::monitor {
namespace {

constexpr size_t kWatchedWithMembersMax = 500'000, kWatchedWithoutMembersMax = 50'000;  // offsets
constexpr size_t kBatchOffsets = 50'000;
constexpr size_t kStatusesAtOnce = 50;
constexpr int64_t kActiveWithinMs = 60'000;

}  // namespace

bool isActiveGroup(const coordinator::GroupSize& group, WallMs now) {
  return group.hasMembers || group.lastCommit >= now - kActiveWithinMs;
}

std::vector<coordinator::GroupSize> takeUnwatched(std::vector<coordinator::GroupSize>& groups, WallMs now) {
  std::ranges::stable_partition(groups, [now](const auto& group) { return isActiveGroup(group, now); });
  size_t withMembers = kWatchedWithMembersMax, withoutMembers = kWatchedWithoutMembersMax;
  std::vector<coordinator::GroupSize> watched, unwatched;
  for (coordinator::GroupSize& group : groups) {
    size_t& left = group.hasMembers ? withMembers : withoutMembers;
    const bool fits = group.partitions() <= left;
    if (fits) left -= group.partitions();
    (fits ? watched : unwatched).push_back(std::move(group));
  }
  groups = std::move(watched);
  return unwatched;
}

std::vector<GroupBatch> batchesOf(GroupBatch groups) {
  std::vector<GroupBatch> batches;
  while (!groups.empty()) {
    size_t count = 0;
    for (size_t offsets = 0; count < groups.size() && offsets < kBatchOffsets; ++count)
      offsets += groups[count].partitions();
    batches.push_back(groups.first(count));
    groups = groups.subspan(count);
  }
  return batches;
}

Co<std::vector<coordinator::GroupStatus>> statusesOf(admin::Context& context, GroupBatch groups,
                                                     const security::Principal* principal, bool& isComplete) {
  std::vector<coordinator::GroupStatus> statuses;
  Pace pace(context.shard());
  for (auto group = groups.begin(); group != groups.end();) {
    std::vector<kj::Promise<Result<coordinator::GroupStatus>>> pending;
    for (; group != groups.end() && pending.size() < kStatusesAtOnce; ++group) {
      if (principal == nullptr)
        pending.push_back(admin::uncheckedGroupStatus(context, group->id));
      else if (context.allows(*principal, security::onGroup(admin::Operation::describe, group->id)))
        pending.push_back(admin::groupStatus(context, *principal, group->id));
    }
    for (auto& asked : pending) {
      Result<coordinator::GroupStatus> status = co_await asked;
      if (isRetriable(status.errorCode())) isComplete = false;
      if (status) statuses.push_back(std::move(*status));
    }
    if (pace.isDue()) co_await pace.pause();
  }
  co_return std::move(statuses);
}

}  // namespace mq::monitor
