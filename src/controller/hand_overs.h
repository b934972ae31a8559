// A planned change of a partition's leader loses no record, also with acks=1. Before the controller commits one, the
// leader prepares it: it waits until the successor has all records, and acknowledges no others (replica/successors.h).
#pragma once
#include <map>
#include <set>
#include <vector>

#include "metadata/image.h"
#include "metadata/record.h"

namespace mq::controller {

inline constexpr Duration kPrepareWithin = 1s;  // one attempt of a leader

struct HandOver {
  TopicIdPartition id;
  LeaderEpoch leaderEpoch = kNoLeaderEpoch;
  NodeId successor = kNoNode;
  friend auto operator<=>(const HandOver&, const HandOver&) = default;
};

// The changes of leaders in a decision that are not prepared yet, by the present leader.
std::map<NodeId, std::vector<HandOver>> unpreparedHandOvers(const metadata::Image& image,
                                                            const std::vector<metadata::Record>& records,
                                                            const std::set<HandOver>& prepared);

// All that the stop of a broker may cause.
std::vector<HandOver> handOversAtStop(const metadata::Image& image, NodeId broker);

}  // namespace mq::controller
