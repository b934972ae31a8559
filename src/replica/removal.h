// The one decision whether the files of a replica that this node no longer serves may be deleted. Pure.
#pragma once
#include <algorithm>

#include "metadata/image.h"
#include "storage/log_directory.h"

namespace mq::replica {

// For the files of a topic that is not live; the flags are those of removalOf().
inline storage::Removal removalOfDeleted(const metadata::Image& image, const TopicId& topic, bool wasAssigned,
                                         bool isListed) {
  // Lost metadata may have restored the topic, and a directory that has a new id may lack acknowledged records.
  if (image.keptTopic(topic)) return wasAssigned ? storage::Removal::kept : storage::Removal::unproven;
  // The metadata names only the latest deletions. If its history has the topic, only a deletion can have removed it.
  const bool wasKnown = wasAssigned && isListed;
  const bool hasForgottenSome = image.deletedTopics().size() == metadata::Image::kDeletedTopicsMax;
  const bool isDeleted = image.wasDeleted(topic) || (wasKnown && hasForgottenSome && image.topic(topic) == nullptr);
  return isDeleted ? storage::Removal::topicDeleted : storage::Removal::unproven;
}

// `wasAssigned`: the files were written under an assignment in the history of this image. After the quorum was rebuilt,
// they may be newer than the image instead. Files that the data directory does not list may come from anywhere.
inline storage::Removal removalOf(const metadata::Image& image, NodeId self, const TopicIdPartition& id,
                                  bool wasAssigned, bool isListed = true) {
  using storage::Removal;
  const metadata::Partition* partition = image.partition(id);
  if (partition == nullptr) return removalOfDeleted(image, id.topic, wasAssigned, isListed);
  // Without a leader, nothing shows that any other copy still exists.
  const bool othersHaveAll =
      wasAssigned && partition->leader != kNoNode && std::ranges::count(partition->diverged, self) == 0;
  return othersHaveAll ? Removal::reassigned : Removal::unproven;
}

}  // namespace mq::replica
