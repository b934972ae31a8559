// The stored state of a share group in one partition. The group's coordinator keeps it; the partition's leader loads
// and stores it.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/types.h"

namespace mq::coordinator {

struct ShareState {
  int64_t generation = 0;       // random; a reset or a deletion changes it
  LeaderEpoch leaderEpoch{-1};  // of the leader that loaded the state last
  int64_t sequence = 0;         // the leader raises it with each change
  Offset start{-1};             // the lowest unfinished offset; -1: share.auto.offset.reset decides
  LeaderEpoch batchEpoch{-1};   // of the highest acquired batch; -1: unknown
  int64_t finishedCount = 0;    // offsets above the start, for the lag
  std::string runs = {};        // the records from the start on, as share/ encodes them; empty: none was delivered
  std::string lineage = {};     // of the log that has these records; see share/lineage.h
  friend bool operator==(const ShareState&, const ShareState&) = default;
};

// A load reads only `state.leaderEpoch`. It commits that epoch, so that earlier leaders can store nothing more, and
// returns the state. A repeated load writes nothing.
// A store needs the generation and the leader epoch of the load. It returns once that sequence or a higher one is
// committed.
struct ShareStateCall {
  enum class Kind : uint8_t { load, store };
  Kind kind = Kind::load;
  std::string group;
  TopicIdPartition partition;
  ShareState state;
};

struct ShareStateResult {
  // UNKNOWN_TOPIC_OR_PARTITION: the group has no state for the partition.
  // FENCED_LEADER_EPOCH: a later leader has loaded the state.
  // FENCED_STATE_EPOCH: the store does not belong to the state that the coordinator has; load it again.
  // Any other error: repeat the call.
  Error error = Error::none;
  ShareState state = {};  // of a load
};

using ShareStateCalls = std::vector<ShareStateCall>;
using ShareStateResults = std::vector<ShareStateResult>;  // one for each call, in their order

using ShareProgress = std::map<TopicIdPartition, ShareState>;
using ShareStarts = std::map<TopicIdPartition, Offset>;

}  // namespace mq::coordinator
