// Reads the offsets that a change is about to replace, for its event. These run in the coordinator's step that makes
// the change, so no other commit can come between.
#pragma once
#include <memory>

#include "admin/changes.h"
#include "coordinator/groups.h"

namespace mq::admin {

// The step fills it on its shard, and the caller reads it after the step's answer.
using FormerPositions = std::shared_ptr<GroupPositions>;

inline void readFormerOffset(const coordinator::CommittedOffsets& offsets, const metadata::Image& image,
                             const TopicPartition& at, GroupPositions& into) {
  const coordinator::CommittedOffsets::Entry* entry = offsets.find(at.topic, at.partition);
  const metadata::TopicRef topic = image.topic(at.topic);
  if (entry == nullptr || topic == nullptr || entry->offset.value() < 0) return;
  if (const TopicId& id = offsets.topics().find(at.topic)->second.id; !id.isZero() && id != topic->id) return;
  into.offsets[at] = {
      .offset = entry->offset, .leaderEpoch = entry->leaderEpoch, .metadata = std::string(entry->metadataText())};
}

// All offsets of a group of any type.
inline void readFormerOffsets(coordinator::Groups& groups, const std::string& id, const coordinator::Now& now,
                              GroupPositions& into) {
  const Result<coordinator::GroupStatus> status = groups.status(id, now);
  if (!status) return;
  into.isShare = status->type == GroupType::share;
  for (const auto& [topic, positions] : status->offsets) {
    for (const coordinator::GroupPosition& position : positions) {
      if (into.isShare)
        into.offsets[{topic, position.partition}].offset = position.offset;
      else
        readFormerOffset(*groups.committedOffsets(id), now.image, {topic, position.partition}, into);
    }
  }
}

}  // namespace mq::admin
