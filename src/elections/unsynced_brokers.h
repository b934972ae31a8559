// Brokers that may hold acknowledged records only in their page cache, although their topics have durability=fsync.
//
// A change to fsync does not restore what a power loss has taken, and the controller may not know of that loss yet. So
// the entry of the change marks the affected topics and their brokers. Elections follow the rules of page-cache in the
// partitions of a marked topic that have a marked broker. Pure.
#pragma once
#include <map>
#include <vector>

#include "elections/broker_reports.h"
#include "elections/elections.h"

namespace mq::elections {

// `before` and `after` have the settings on both sides of the entry that follows `image`.
std::vector<metadata::Record> markUnsynced(const metadata::Image& image, const Elections& before,
                                           const Elections& after);
bool isUnsynced(const metadata::Image& image, NodeId broker);
bool isUnsynced(const metadata::Image& image, const TopicId& topic, const metadata::Partition& partition);

// Decides when a mark ends.
class UnsyncedBrokers {
 public:
  // A broker syncs its logs when it applies the change, and its heartbeats report a disk that is slow or hangs.
  static constexpr Duration kSyncedAfter = 1min;

  // Returns the records that end the sender's mark, once it has run well for so long and no log of it is in doubt.
  // The marks of the topics end with that of the last broker.
  std::vector<metadata::Record> heard(const metadata::Image& image, const BrokerHeartbeat& beat, Instant now);

 private:
  struct Healthy {
    std::tuple<int64_t, int64_t, int64_t> during;  // the mark, the broker's epoch and the controller's term
    Instant since;
  };
  std::map<NodeId, Healthy> healthy_;
};

}  // namespace mq::elections
