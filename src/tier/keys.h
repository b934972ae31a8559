// The keys of tiered storage, relative to the store's URL. Pure.
//
//   CLUSTER/TOPIC/PARTITION/manifest/ATTEMPT            the list of a partition's objects
//   CLUSTER/TOPIC/PARTITION/page/ATTEMPT/BASE           older entries of that list
//   CLUSTER/TOPIC/PARTITION/data/ATTEMPT/BASE.log       record batches, as in a segment
//   CLUSTER/TOPIC/PARTITION/data/ATTEMPT/BASE.meta      chunks and aborted transactions of the .log
//   CLUSTER/TOPIC/PARTITION/data/ATTEMPT/END.snapshot   producer state
//   CLUSTER/TOPIC/deleted                               the topic was deleted
//   CLUSTER/cluster/ATTEMPT                             a copy of the cluster's metadata
//   CLUSTER/defaults/NODE/ATTEMPT                       the same, with only the topic defaults of one broker
//   CLUSTER/offsets/PARTITION/ATTEMPT                   a copy of the group offsets in a partition of
//   __consumer_offsets
//
// Ids are 32 hex digits. ATTEMPT is SEQUENCE-EPOCH-RANDOM, zero-padded so that keys sort by age. Every attempt has a
// new random part, so no key is written with two contents.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "base/types.h"

namespace mq::tier {

// The place of one partition in the store. A restored partition also has objects in the folder that it came from.
struct Folder {
  Uuid cluster;
  TopicId topic;
  int32_t partition = 0;
  friend auto operator<=>(const Folder&, const Folder&) = default;
};

// One attempt of a leader to change a partition's head.
struct Attempt {
  int64_t sequence = 0;  // that the head has if the attempt succeeds
  LeaderEpoch epoch{0};
  uint64_t random = 0;
  friend auto operator<=>(const Attempt&, const Attempt&) = default;
};

// Prefixes end with '/'.
std::string clusterPrefix(const Uuid& cluster);
std::string topicPrefix(const Uuid& cluster, const TopicId& topic);
std::string folderPrefix(const Folder& folder);
std::string manifestPrefix(const Folder& folder);
std::string clusterCopyPrefix(const Uuid& cluster);
std::string defaultsCopyPrefix(const Uuid& cluster);
std::string offsetsCopyPrefix(const Uuid& cluster);
std::string offsetsCopyPrefix(const Uuid& cluster, int32_t partition);

std::string manifestKey(const Folder& folder, const Attempt& attempt);
std::string pageKey(const Folder& folder, const Attempt& attempt, Offset base);
std::string logKey(const Folder& folder, const Attempt& attempt, Offset base);
std::string metaKey(const Folder& folder, const Attempt& attempt, Offset base);
std::string snapshotKey(const Folder& folder, const Attempt& attempt, Offset end);
std::string deletedKey(const Uuid& cluster, const TopicId& topic);
std::string clusterCopyKey(const Uuid& cluster, const Attempt& attempt);
std::string defaultsCopyKey(const Uuid& cluster, int32_t node, const Attempt& attempt);
std::string offsetsCopyKey(const Uuid& cluster, int32_t partition, const Attempt& attempt);

enum class KeyKind : uint8_t { manifest, page, log, meta, snapshot, deleted, clusterCopy, offsetsCopy };

struct ParsedKey {  // a part that the kind of key does not have is zero
  KeyKind kind = KeyKind::manifest;
  Folder folder;
  Attempt attempt;
  Offset offset{0};
};

// nullopt: the functions above make no such key. Unless it is a mark, the object is not mq's.
std::optional<ParsedKey> parseKey(std::string_view key);

// --- marks: small objects below CLUSTER/store/ that say whose the cluster's objects are. Each contains its own key.

enum class MarkKind : uint8_t {
  identity,  // identity/ID: this is the store that the metadata records
  claim,     // claim/NUMBER/ID: a claim that was committed to the metadata
  copied,    // copied: two clusters with this id have used the store
  adopted,   // adopted/TOPIC/PARTITION/NUMBER/ID: cluster ID has adopted the folder at that sequence
  running,   // running: the cluster has run after another one adopted objects of it
  restored,  // restored: another cluster has restored this one as a whole
};

struct Mark {  // a part that the kind of mark does not have is zero
  MarkKind kind = MarkKind::identity;
  Folder folder;
  Uuid id = {};
  int64_t number = 0;
  friend bool operator==(const Mark&, const Mark&) = default;
};

std::string markPrefix(const Uuid& cluster);
std::string adoptionPrefix(const Folder& folder);
std::string markKey(const Mark& mark);
std::optional<Mark> parseMark(std::string_view key);

}  // namespace mq::tier
