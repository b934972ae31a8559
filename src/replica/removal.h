// The one decision whether the files of a replica that this node no longer serves may be deleted. Pure.
#pragma once
#include <algorithm>

#include "metadata/image.h"
#include "storage/log_directory.h"

namespace mq::replica {

// `wasAssigned`: the files were written under an assignment in the history of this image. After the quorum was rebuilt,
// they may be newer than the image instead.
inline storage::Removal removalOf(const metadata::Image& image, NodeId self, const TopicIdPartition& id,
                                  bool wasAssigned) {
  using storage::Removal;
  const metadata::Partition* partition = image.partition(id);
  if (partition == nullptr) return image.wasDeleted(id.topic) ? Removal::topicDeleted : Removal::unproven;
  const bool othersHaveAll = wasAssigned && std::ranges::count(partition->diverged, self) == 0;
  return othersHaveAll ? Removal::reassigned : Removal::unproven;
}

}  // namespace mq::replica
