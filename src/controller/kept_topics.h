// The decisions about deleted topics that are kept (metadata::KeptTopic): what a restore brings back, and from where.
// Pure.
#pragma once
#include <string>
#include <vector>

#include "config/broker_settings.h"
#include "controller/requests.h"

namespace mq::controller {

// Beyond this, the topics with the shortest lives are erased first.
inline constexpr int64_t kKeptPartitionsMax = 10'000;

struct RestoredPartition {
  NodeId leader = kNoNode;
  Offset start{0};  // as clients see it
  Offset end{0};
  std::string missing = {};  // empty: nothing is. Otherwise it says which records are or may be, and why
  std::vector<storage::OpenTransaction> aborted = {};
  metadata::Partition state = {};
};

struct RestorePlan {
  std::string name;
  metadata::Configs configs;
  std::vector<RestoredPartition> partitions;
};

// Missing records are no failure here. Errors: UNKNOWN_TOPIC_ID, those of a topic's creation, and BROKER_NOT_AVAILABLE
// if a broker has stopped since its report.
Result<RestorePlan> planTopicRestore(const metadata::Image& image, const config::BrokerSettings& settings,
                                     const RestoreKeptTopicRequest& request);
// POLICY_VIOLATION, which names the first partitions that lack records.
Result<void> checkComplete(const RestorePlan& plan);

}  // namespace mq::controller
