// ReturningLeaders: which preferred replicas have been in sync for long enough to lead again. A replica that drops out
// again and again waits longer each time. In memory only, so a new controller begins anew. Pure.
#pragma once
#include <map>
#include <optional>
#include <set>

#include "metadata/image.h"

namespace mq::elections {

class ReturningLeaders {
 public:
  void observe(const metadata::Image& image, Instant now);
  std::set<TopicIdPartition> due(Instant now) const;

 private:
  struct Preferred {
    NodeId node = kNoNode;
    int64_t brokerEpoch = -1;
    std::optional<Instant> inSyncSince = std::nullopt;
    bool leads = false;
    int dropOuts = 0;
  };

  int64_t observedOffset_ = -1;
  std::map<TopicIdPartition, Preferred> watched_;  // those that do not lead, or have dropped out lately
};

}  // namespace mq::elections
