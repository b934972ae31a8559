// A planned change of a partition's leader loses no record, also with acks=1. Before the controller commits one, the
// leader prepares it: it waits until the successor has all records, and acknowledges no others (replica/successors.h).
#pragma once
#include <map>
#include <set>
#include <vector>

#include "base/error.h"
#include "metadata/image.h"
#include "metadata/record.h"

namespace mq::elections {

inline constexpr Duration kPrepareWithin = 1s;  // one attempt of a leader; the next one continues it
inline constexpr Duration kPreparedFor = 8s;    // the controller relies on an attempt for so long after its start

struct HandOver {
  TopicIdPartition id;
  LeaderEpoch leaderEpoch = kNoLeaderEpoch;
  NodeId successor = kNoNode;
  friend auto operator<=>(const HandOver&, const HandOver&) = default;
};

// Fails if the change of the partition's leader needs a hand-over that is not among `prepared`. Null: it never fails.
Result<void> checkHandOver(const std::set<HandOver>* prepared, const TopicIdPartition& id,
                           const metadata::Partition& present, NodeId successor);

// The changes of leaders in a decision, by the present leader.
std::map<NodeId, std::vector<HandOver>> handOversOf(const metadata::Image& image,
                                                    const std::vector<metadata::Record>& records);

// All that the stop of a broker may cause.
std::vector<HandOver> handOversAtStop(const metadata::Image& image, NodeId broker);
bool isStopPrepared(const metadata::Image& image, NodeId broker, const std::vector<HandOver>& prepared);

}  // namespace mq::elections
