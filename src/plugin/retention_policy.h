// RetentionPolicy: decides how much of a partition to keep. plugin/call.h has the rules of a call.
#pragma once
#include <optional>
#include <string_view>
#include <vector>

#include "plugin/call.h"

namespace mq::plugin {

// For a policy that needs an argument, when none is given. It is both a number and a name.
inline constexpr std::string_view kSampleArgument = "1";

struct SegmentInfo {
  OffsetRange offsets;
  uint64_t bytes = 0;
  WallMs maxTimestamp = kNoTimestamp;
};

struct GroupOffset {
  std::string group;
  Offset offset{-1};  // -1: the group has committed none in this partition
};

struct PartitionInfo {
  TopicPartition name;
  std::string argument;  // of retention.policy=NAME:ARGUMENT
  WallMs now;
  OffsetRange offsets;  // from the log start to the last stable offset
  std::vector<SegmentInfo> segments;
  std::vector<GroupOffset> groups;
};

struct GroupNames : Outcome {
  std::vector<std::string> names;
};

struct Retention : Outcome {
  std::optional<Offset> deleteBefore;
  std::optional<Offset> keepFrom;  // overrides deleteBefore, retention.ms and retention.bytes
};

class RetentionPolicy {
 public:
  virtual ~RetentionPolicy() = default;

  // The consumer groups whose offsets decide() needs for this topic.
  virtual GroupNames groups(const Call& call, std::string_view topic, std::string_view argument) = 0;
  virtual Retention decide(const Call& call, PartitionInfo partition) = 0;
  // Asks about an empty partition of the topic. `refused` means that the policy rejects the argument.
  virtual Outcome tryArgument(const Call& call, std::string_view topic, std::string_view argument, WallMs now) = 0;
};

}  // namespace mq::plugin
