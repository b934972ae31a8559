// Reads the groups of a link's source. An error code in a response is a failure here.
#pragma once
#include "link/source.h"
#include "wire/list_groups_response.h"

namespace mq::link {

using SourceGroup = wire::ListGroupsResponse::ListedGroup;
// The groups of all types that this broker coordinates, and that the login may see. An unknown state is empty.
Co<Result<std::vector<SourceGroup>>> listSourceGroups(Source& source, int32_t broker);
inline bool isRunningState(std::string_view state) { return state != "Empty" && state != "Dead"; }
inline bool isShareGroup(const SourceGroup& group) { return group.protocolType == "share"; }

struct GroupOffset {
  int64_t offset = -1;
  int32_t leaderEpoch = -1;
  std::string metadata = {};
  bool isStable = true;  // false: an open transaction may change it, and the offset is not known
  friend bool operator==(const GroupOffset&, const GroupOffset&) = default;
};
using OffsetsByPartition = std::map<TopicPartition, GroupOffset>;
Co<Result<OffsetsByPartition>> fetchSourceOffsets(Source& source, int32_t coordinator, std::string group);

// Of the topics of an OffsetFetch response, in any version.
template <class Topics>
Result<OffsetsByPartition> fetchedOffsets(const Topics& topics) {
  OffsetsByPartition offsets;
  for (const auto& topic : topics) {
    for (const auto& each : topic.partitions) {
      const bool isStable = each.errorCode != Error::unstableOffsetCommit;
      if (isStable && each.errorCode != Error::none) return each.errorCode;
      if (isStable && each.committedOffset < 0) continue;
      offsets[{topic.name, each.partitionIndex}] = {each.committedOffset, each.committedLeaderEpoch,
                                                    each.metadata.value_or(""), isStable};
    }
  }
  return offsets;
}

}  // namespace mq::link
