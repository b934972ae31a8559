// LinkState: the part of the image that holds the links to other clusters, their topics and their groups.
// A source's address and login are only in the brokers' files.
#pragma once
#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/types.h"
#include "metadata/sorted_map.h"

namespace mq::metadata {

// A linked partition's leader epoch is raised to this much above the source's.
inline constexpr int32_t kLinkEpochLead = 1000;

struct Link {
  std::string name = {};
  std::string sourceCluster = {};        // its cluster id
  std::vector<std::string> topics = {};  // patterns, like the next two
  std::vector<std::string> excludedTopics = {};
  std::vector<std::string> groups = {};
  int64_t bytesPerSecond = 0;  // that each broker may copy; 0: unlimited
  bool copiesAcls = true;
  friend bool operator==(const Link&, const Link&) = default;
};

// The numbers of these enums are stored.
enum class LinkedState : int8_t {
  following,  // the leaders copy, and producers are refused
  stopped,    // nothing is copied, and producers are refused
  promoted,   // writable; the leaders watch the source for late writes
  returning,  // read-only, while its records go back to the source
  returned,   // read-only
  detached,   // writable; its link was deleted
};
enum class StopReason : int8_t {
  none,
  paused,          // by an operator
  diverged,        // the source has lost or replaced records that were copied
  gap,             // the source has deleted records that were not copied yet
  topicRecreated,  // the source's topic has another id
  topicDeleted,    // the source no longer has the topic
  otherCluster,    // the source's address leads to another cluster
  oldFormat,       // a batch is older than format 2
  corruptBatch,    // a batch is damaged
  tooFarBehind,    // compaction at the source may have removed tombstones that were not copied yet
  missingOffsets,  // the source skips offsets of a topic without compaction
  policyChanged,   // cleanup.policy has lost compact, so the source may keep records that the copy has removed
};
// The ACLs that a promotion may have created at the source. `inherited`: the source had the Deny already.
enum class SourceFence : int8_t { none, deny, denyAndAllow, inherited };
std::string_view toString(LinkedState state);  // "following"
std::string_view toString(StopReason reason);  // "topic-recreated"

// A replica must truncate its log before it leads or follows again.
struct Truncation {
  NodeId node = kNoNode;
  Offset end{0};
  LeaderEpoch leaderEpoch{0};  // in which it was ordered
  bool setsAside = true;
  friend bool operator==(const Truncation&, const Truncation&) = default;
};

struct LinkedPartition {
  // Set in the partitions that have stopped the topic.
  StopReason reason = StopReason::none;
  // diverged: what only this cluster has (first is -1 if unknown). gap: what is missing. Otherwise the log end.
  OffsetRange stopOffsets{Offset(-1), Offset(-1)};
  Offset verifiedEnd{-1};                      // how far `mq link verify` came
  Offset promotedEnd{-1};                      // -1: not promoted
  LeaderEpoch firstOwnEpoch = kNoLeaderEpoch;  // once writable: batches of lower epochs are the source's
  WallMs completeUpTo = kNoTimestamp;          // compacted topics: no tombstone from before this time is missing
  std::vector<Truncation> truncations = {};
  Offset rewoundEnd{-1};           // of the last rewind; the source continues there in another epoch
  int64_t deleteRetentionMs = -1;  // the topic's when completeUpTo was stored, or at the promotion; -1: unknown

  // How long the tombstones since then stay at least. A higher setting does not help those that have their expiry.
  int64_t tombstonesKeptMs(int64_t setting) const {
    return deleteRetentionMs < 0 ? setting : std::min(deleteRetentionMs, setting);
  }
  friend bool operator==(const LinkedPartition&, const LinkedPartition&) = default;
};

// It has the same name in both clusters.
struct LinkedTopic {
  std::string link = {};  // empty if detached
  TopicId sourceId = {};  // zero: the source has no topic ids
  LinkedState state = LinkedState::following;
  StopReason reason = StopReason::none;
  std::string detail = {};  // of the stop, for people
  bool wasForced = false;   // promoted without the source
  WallMs promotedAt = kNoTimestamp;
  SourceFence fence = SourceFence::none;
  bool acceptsGaps = false;  // it was resumed after missingOffsets, or was compacted earlier
  // By index. Partitions that were added after the promotion have no entry.
  std::vector<LinkedPartition> partitions = {};

  bool isCopy() const { return state == LinkedState::following || state == LinkedState::stopped; }
  bool isWritable() const { return state == LinkedState::promoted || state == LinkedState::detached; }
  bool isTakenOver() const { return state == LinkedState::promoted || state == LinkedState::returning; }
  const LinkedPartition* partition(int32_t index) const {
    return index >= 0 && index < std::ssize(partitions) ? &partitions[static_cast<size_t>(index)] : nullptr;
  }
  friend bool operator==(const LinkedTopic&, const LinkedTopic&) = default;
};
using LinkedTopicRef = std::shared_ptr<const LinkedTopic>;

// Something that has the same name in both clusters of a link. A topic has an item only after it was promoted and then
// deleted, and a group only while it has moved.
struct LinkItem {
  enum class Kind : int8_t { topic, group, acl, quota };
  Kind kind = Kind::topic;
  std::string name = {};
  friend auto operator<=>(const LinkItem&, const LinkItem&) = default;
};
struct LinkItemState {
  bool isOwn = false;                             // this cluster has taken it over, so the link never writes it
  double quota = 0;                               // the value that the link has set
  std::map<TopicPartition, Offset> offsets = {};  // a group's at the source, as last seen
  friend bool operator==(const LinkItemState&, const LinkItemState&) = default;
};
struct LinkItemChange {
  LinkItem item;
  std::optional<LinkItemState> state = {};  // none: removes the item
  bool isNew = false;                       // the request is refused if the item exists
};

struct LinkState {
  SortedMap<std::string, Link> byName;
  SortedMap<TopicId, LinkedTopicRef> topics;  // by this cluster's id; an entry ends with its topic
  // Link and group. These groups run in this cluster, so the link neither writes their offsets nor holds them back.
  SortedMap<std::pair<std::string, std::string>, std::monostate> movedGroups;
  SortedMap<std::pair<std::string, LinkItem>, LinkItemState> items;  // by link; they end with it

  LinkedTopicRef topic(const TopicId& id) const {  // null: it was never linked
    const LinkedTopicRef* found = topics.find(id);
    return found != nullptr ? *found : nullptr;
  }
  bool hasMoved(const std::string& link, const std::string& group) const {
    return movedGroups.find(std::pair(link, group)) != nullptr;
  }
  const LinkItemState* item(const std::string& link, LinkItem::Kind kind, const std::string& name) const {
    return items.find(std::pair(link, LinkItem{kind, name}));
  }
};

}  // namespace mq::metadata
