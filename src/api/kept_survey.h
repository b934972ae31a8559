// Asks the brokers what they hold of deleted topics and records. Nothing here checks access.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "admin/context.h"
#include "api/route.h"

namespace mq::api {

// Brings this broker's metadata up to date. It fails without a quorum.
Co<Result<void>> readCurrentMetadata(Call& call);

struct KeptBytes {
  std::string topicId;
  uint64_t local = 0;
  uint64_t tiered = 0;  // of hidden records, from their leader
};
struct KeptSurvey {
  std::map<std::string, KeptBytes> byTopicId;  // of all replicas
  std::vector<NodeId> unavailableBrokers;
};
Co<KeptSurvey> surveyKept(Call& call);

// The bytes of deleted topics and hidden records on each disk of this broker.
Co<std::map<DiskIndex, uint64_t>> keptBytesByDisk(admin::Context& context);
Co<std::map<TopicIdPartition, uint64_t>> hiddenBytesByReplica(admin::Context& context);

// The groups that have offsets in a deleted topic, as far as their coordinators answer.
Co<std::vector<std::string>> findGroupsWithKeptOffsets(Call& call, TopicId topic);

// Gives the transactions that are committing in a deleted topic time to tell the controller.
struct AwaitedCommits {
  bool areDone = true;             // false also if a coordinator is silent, loads or has moved
  std::vector<NodeId> older = {};  // the brokers of 0.10.0, which cannot tell
};
Co<AwaitedCommits> awaitCommits(Call& call, TopicId topic);

// The internal routes get the offset of the asking broker's metadata, which may show a change that it has just made.
Co<void> reachAskingBroker(Call& call);
TopicId topicIdArgument(const Call& call);

struct LeaderStarts {
  Offset stored, visible, retained;  // as in replica::HiddenStatus
  bool hasUnreported = false;
  std::optional<bool> isStartByRetention = {}, isRetentionLowered = {};  // 0.10.0 does not tell them
};
// One result for each index, from leaders that have this broker's metadata.
Co<std::vector<Result<LeaderStarts>>> askLeaderStarts(Call& call, metadata::TopicRef topic,
                                                      std::vector<int32_t> indexes);

}  // namespace mq::api
