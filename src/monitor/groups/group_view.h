// GroupView: a group's status with its present lag, as a principal may see them.
#pragma once
#include <map>

#include "monitor/groups/lag_reading.h"

namespace mq::monitor {

struct GroupView {
  coordinator::GroupStatus status;
  LagReading reading;  // of this one group; it also has the partitions without a committed offset

  const admin::Lags& lags() const { return reading.groups.front().lags; }
  // They point into `status`.
  std::map<TopicPartition, const coordinator::MemberStatus*> owners() const;
  std::map<TopicPartition, const coordinator::GroupPosition*> positions() const;
};

}  // namespace mq::monitor
