// The offsets that a group had before a reset or a deletion, from the event of that change.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "api/route.h"

namespace mq::api {

struct OffsetToCommit {
  static constexpr int64_t kNone = -1;

  int64_t offset = 0;  // kNone: the partition gets no offset
  int32_t leaderEpoch = -1;
  std::string metadata = {};
};

struct FormerOffsets {
  std::map<TopicPartition, OffsetToCommit> offsets;
  bool isShare = false;
  std::vector<std::string> warnings;  // about the topics that are left out
};

// The caller has authorized the principal for the group. Fails if no offset can be restored.
Co<Result<FormerOffsets>> findFormerOffsets(Call& call, std::string group, WallMs eventTime);

}  // namespace mq::api
