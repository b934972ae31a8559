// GroupView: a group's status with its present lag, as a principal may see them.
#pragma once
#include <map>
#include <string>

#include "api/groups/lag_reading.h"

namespace mq::api {

struct GroupView {
  coordinator::GroupStatus status;
  LagReading reading;  // of this one group; it also has the assigned partitions without a committed offset

  const admin::Lags& lags() const { return reading.groups.front().lags; }
  // They point into `status`.
  std::map<TopicPartition, const coordinator::MemberStatus*> owners() const;
  std::map<TopicPartition, const coordinator::GroupPosition*> positions() const;
};

// Runs at the group's coordinator, with the access checks of admin::groupStatus().
Co<Result<GroupView>> viewGroup(Call& call, std::string group);

}  // namespace mq::api
