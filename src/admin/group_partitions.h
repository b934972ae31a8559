// Which partitions belong to a group. Its lag, its metrics, its explanation and a reset all cover these.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "admin/plans/offsets.h"

namespace mq::admin {

using PartitionsByTopic = std::map<std::string, std::vector<int32_t>>;

// `named` has the committed and the assigned partitions in any order, and an entry for each subscribed topic.
//
// A group whose consumers subscribe has all partitions of these topics, because it must read those that were added too.
// Consumers that assign partitions themselves, and so have no protocol type, have only the named ones. So has a share
// group, whose coordinator gives an added partition its start. `countOf` returns 0 for an unknown topic.
PartitionsByTopic partitionsOfGroup(PartitionsByTopic named, std::string_view protocolType,
                                    const std::function<int32_t(const std::string&)>& countOf);

// What a reset without a topic moves. A shift leaves out the partitions that have no committed offset.
std::vector<TopicPartition> partitionsToReset(const PartitionsByTopic& partitions, const GroupToReset& group,
                                              const OffsetPoint& point);

}  // namespace mq::admin
