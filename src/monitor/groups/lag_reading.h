// Measures the lag of groups: their committed offsets against what the leaders of the partitions have.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "admin/lag.h"
#include "coordinator/group_status.h"
#include "monitor/groups/leader_source.h"
#include "monitor/groups/map_cursor.h"
#include "runtime/coro.h"

namespace mq::admin {
class Context;
}

namespace mq::monitor {

// The first record that a group has not committed. Its time is read from the log once, and kept while the group stays.
struct FirstUnread {
  TopicId topic;
  int64_t offset = 0;
  int64_t end = 0;  // of the partition when the time was read
  admin::FirstTime time;
};

struct GroupLag {
  std::string group;
  admin::Lags lags;
  std::map<TopicPartition, FirstUnread> firstUnread;
};

// The input of measureLags(): the partitions of the group, with their committed offsets.
GroupLag committedOf(const coordinator::GroupSummary& group);

struct LagReading {
  std::vector<GroupLag> groups;
  std::map<TopicPartition, std::optional<PartitionOffsets>> offsets;  // of every partition of the groups
  std::vector<NodeId> unavailableBrokers;
  WallMs time;
};

// Completes the lags. `firstUnread` may hold an earlier measurement, which saves reads. `timeBudget` limits the reads
// at each leader. Checks no access. Runs on shard 0; never rejected.
Co<LagReading> measureLags(admin::Context& context, const LeaderSource& leaders, std::vector<GroupLag> groups,
                           Duration timeBudget);

}  // namespace mq::monitor
