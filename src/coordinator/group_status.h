// The state of a group in one form for both protocols. It has what Kafka's responses lack: when a member was last heard
// from, which member the group waits for, and when an offset last moved.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/group_kinds.h"
#include "coordinator/group_events.h"

namespace mq::coordinator {

struct GroupPosition {
  int32_t partition = 0;
  Offset offset;
  WallMs committed;
  WallMs moved;               // the first commit of this offset that the log still has
  int64_t finishedCount = 0;  // of a share group, whose offset is its start: the finished offsets above that
};

// Whether the consumers of a group subscribe to topics and commit offsets.
inline bool readsWholeTopics(std::string_view protocolType) {
  return protocolType == kafkaName(GroupType::consumer) || protocolType == kafkaName(GroupType::streams);
}

struct GroupSummary {
  std::string id;
  GroupState state = GroupState::empty;
  GroupType type = GroupType::classic;
  std::string protocolType;  // "consumer", "connect"; empty: the group only has offsets
  size_t memberCount = 0;
  std::map<std::string, std::vector<GroupPosition>> offsets;  // only of topics that exist
  std::map<std::string, std::vector<int32_t>> partitions;     // admin/group_status.h fills it

  bool isSettled() const { return state == GroupState::stable || state == GroupState::empty; }
};

// Enough of a group to select it and to plan work on it, without copying its offsets.
struct GroupSize {
  std::string id;
  size_t offsets = 0;
  bool hasMembers = false;
  WallMs lastCommit = kNoTimestamp;
  GroupState state = GroupState::empty;
  GroupType type = GroupType::classic;
  std::vector<std::string> topics = {};  // that it has offsets for
  size_t members = 0;
  size_t uncommitted = 0;  // partitions of `topics` that belong to the group, but have no offset

  size_t partitions() const { return offsets + uncommitted; }
};

struct MemberStatus : MemberProfile {
  // The request that the group needs from this member.
  enum class Awaited : uint8_t { nothing, join, sync, revocation, heartbeat, restart };
  Awaited awaited = Awaited::nothing;
  Duration awaitedFor{};
  Duration removedIn{};  // if the awaited request does not come
  Duration silentFor{};  // since its last heartbeat; zero while it waits for a response
  std::set<std::string> subscribed;
  std::map<std::string, std::vector<int32_t>> assigned;  // with the partitions that it has yet to revoke
};

// The last commit that lowered an offset. A coordinator knows only those since it loaded the group.
struct Rewind {
  static constexpr int64_t kRecentMs = 600'000;

  WallMs at;
  TopicPartition partition;
  int64_t from = 0, to = 0;
  std::string member;  // empty: a client outside the group, such as a reset
  uint64_t count = 1;  // of such commits by members, each within kRecentMs of the one before
};

struct GroupStatus : GroupSummary {
  std::string protocol;    // the assignor; empty: none
  int32_t generation = 0;  // or the group epoch
  std::vector<MemberStatus> members;
  std::vector<Rebalance> history;
  WallMs loadedAt;  // by this coordinator
  WallMs now;       // on the coordinator's clock, as all times here
  // Of a streams group in that state.
  struct NotReady {
    std::string reason;
    std::vector<std::string> topics;  // that the reason may name
  } notReady = {};
  std::optional<Rewind> lastRewind = std::nullopt;
  std::vector<MemberStatus> pending = {};  // member ids that the rebalance waits for, but that have never joined
};

}  // namespace mq::coordinator
