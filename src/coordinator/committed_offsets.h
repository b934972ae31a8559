// CommittedOffsets: how far a group has come, by topic and partition. About 40 bytes an offset: a million of them fit
// in memory without anybody noticing.
//
// A commit names the topic's id where it is known. An id that differs from that of the earlier commits is another topic
// of the same name: what was committed for the old one is forgotten.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.h"

namespace mq::coordinator {

struct CommittedOffset {
  Offset offset;
  LeaderEpoch leaderEpoch = kNoLeaderEpoch;  // of the last record before it, as the client knows
  WallMs committed = kNoTimestamp;
  WallMs expires = kNoTimestamp;  // asked for by an old client; -1: by offsets.retention.minutes
  std::string metadata;
};

class CommittedOffsets {
 public:
  struct Extra {
    WallMs expires;
    std::string metadata;
  };
  struct Entry {
    int32_t partition = 0;
    LeaderEpoch leaderEpoch;
    Offset offset;
    WallMs committed;
    WallMs moved;                        // when this offset was first committed
    std::unique_ptr<const Extra> extra;  // null: the commit had neither
    WallMs expires() const { return extra ? extra->expires : kNoTimestamp; }
    std::string_view metadataText() const { return extra ? std::string_view(extra->metadata) : std::string_view(); }
  };
  struct Topic {
    TopicId id;                  // zero: committed by a version that did not say
    std::vector<Entry> entries;  // by partition
  };
  using Topics = std::map<std::string, Topic, std::less<>>;

  // Returns the change in the number of offsets.
  int64_t set(std::string_view topic, const TopicId& id, int32_t partition, const CommittedOffset& offset);
  void remove(std::string_view topic, int32_t partition);
  const Entry* find(std::string_view topic, int32_t partition) const;  // null: none
  const Topics& topics() const { return topics_; }
  WallMs lastCommit() const { return lastCommit_; }
  bool empty() const { return topics_.empty(); }
  uint64_t bytes() const { return bytes_; }  // of memory, roughly
  uint64_t count() const;
  static uint64_t topicBytes(std::string_view name) { return 128 + name.size(); }
  // The allocator rounds a size up by as much as a quarter, and leaves gaps in its pages.
  static uint64_t bytesOf(std::string_view metadata) {
    return 56 + (metadata.empty() ? 0 : 64 + metadata.size() * 3 / 2);
  }

 private:
  uint64_t bytes_ = 0;
  WallMs lastCommit_ = kNoTimestamp;
  Topics topics_;  // none of them without entries
};

}  // namespace mq::coordinator
