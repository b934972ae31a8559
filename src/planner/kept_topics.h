// The decisions about deleted topics that are kept (metadata::KeptTopic): what a restore brings back, and from where.
// Pure.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "config/broker_settings.h"
#include "planner/requests.h"

namespace mq::planner {

// Beyond this, the topics with the shortest lives are erased first.
inline constexpr int64_t kKeptPartitionsMax = 10'000;
int64_t keptPartitionCount(const metadata::Image& image);

struct RestoredPartition {
  NodeId leader = kNoNode;
  Offset start{0};  // as clients see it
  Offset end{0};
  Offset localStart{0};      // the records below it are only in the tiered store
  std::string missing = {};  // empty: nothing is. Otherwise it says which records are or may be, and why
  std::vector<KeptCopy::Transaction> aborted = {};
  metadata::Partition state = {};

  void addMissing(const std::string& text) { missing += missing.empty() || text.empty() ? text : "; " + text; }
};

struct RestorePlan {
  std::string name;
  metadata::Configs configs;
  std::vector<RestoredPartition> partitions;
  std::optional<metadata::Retention> formerRetention = {};  // set if the topic had a longer one within the window
  WallMs idRefusedUntil{0};                                 // as in metadata::Topic
  metadata::TopicRef replaced = nullptr;
};

// Missing records are no failure here. Errors: UNKNOWN_TOPIC_ID, those of a topic's creation, BROKER_NOT_AVAILABLE if a
// broker has stopped since its report, and TOPIC_DELETION_DISABLED if the topic to replace would not be kept.
Result<RestorePlan> planTopicRestore(const metadata::Image& image, const config::BrokerConfig& config,
                                     const RestoreKeptTopicRequest& request);
// POLICY_VIOLATION, which names the first partitions that lack records.
Result<void> checkComplete(const RestorePlan& plan);

}  // namespace mq::planner
