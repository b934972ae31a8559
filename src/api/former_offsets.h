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
  size_t omittedTopics = 0;           // that the event lacks, or that the principal may not describe
  std::vector<std::string> warnings;  // about what is left out or unknown
};

// The caller has authorized the principal for the group. Fails if no event with offsets is found.
Co<Result<FormerOffsets>> findFormerOffsets(Call& call, std::string group, WallMs eventTime);

}  // namespace mq::api
