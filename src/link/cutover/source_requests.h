// The requests that the cut-over sends to a source about its partitions and groups.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "link/source.h"

namespace mq::link {

// "The source cannot ACTION: ..."
Failure sourceFailure(std::string_view action, Error error, const std::optional<std::string>& message = std::nullopt);

struct SourceLeader {
  int32_t broker = -1;
  LeaderEpoch epoch = kNoLeaderEpoch;
};
using SourceLeaders = std::map<TopicPartition, SourceLeader>;
// Of all partitions of these topics. Fails if a topic is missing or has another id, or if a partition has no leader.
// It asks all brokers, and is pending until most of them respond.
Co<Result<SourceLeaders>> findSourceLeaders(Source& source, std::map<std::string, TopicId> topics);

enum class LogEdge : bool { start, end };  // the end includes the records above the high watermark
using OffsetMap = std::map<TopicPartition, Offset>;
Co<Result<OffsetMap>> listSourceOffsets(Source& source, SourceLeaders leaders, LogEdge edge);

struct GroupPosition {
  std::string topic;
  int32_t partition = 0;
  Offset offset{-1};
  std::string metadata;
  Offset cap{INT64_MAX};  // an offset above it at the source is lowered to it
};
struct GroupPositions {
  std::string group;
  bool hasMembers = false;
  std::vector<GroupPosition> positions;
};
// Commits the offsets that are ahead of the source's, and with `mayRewind` also those behind them.
Co<Result<void>> commitAtSource(Source& source, GroupPositions group, bool mayRewind);

}  // namespace mq::link
