// Where a reset moves the offsets of a group.
#pragma once
#include <map>
#include <string>

#include "api/route.h"
#include "coordinator/group_status.h"

namespace mq::api {

struct GroupOffset {
  int64_t offset = 0;
  int32_t leaderEpoch = -1;
  std::string metadata = {};
};
using GroupOffsets = std::map<TopicPartition, GroupOffset>;

GroupOffsets offsetsOf(const coordinator::GroupSummary& group);  // without epochs and metadata

// The new offsets for the arguments of the route groups.reset. Needs Read on each topic. `committed` must outlive the
// promise.
Co<Result<GroupOffsets>> planReset(Call& call, const GroupOffsets& committed);

}  // namespace mq::api
