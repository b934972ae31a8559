// The settings that a restore gives to a topic and to the brokers. No default of this cluster may delete a record that
// the source kept, and no default of the source may delete a record of this cluster. Pure.
//
// An unknown default becomes a value that deletes nothing, such as retention.ms=-1, retention.bytes=-1, the largest
// min.compaction.lag.ms or an empty cleanup.policy.
#pragma once
#include "tier/restore/cluster_copy.h"
#include "tier/restore/partition.h"

namespace mq::tier {

struct SettingsSource {
  const MetadataCopy& copy;
  const MetadataCopy::CopiedTopic* topic;  // null: the copy is older than the topic
  std::span<const PartitionPlan> plans;
  bool keepsAll = false;  // the operator wants no retention
};

// The overrides of the restored topic. `defaults` are this cluster's, from topicDefaultsOf().
config::Overrides restoredTopicSettings(const SettingsSource& source, const config::Overrides& defaults,
                                        std::vector<std::string>& notes);

// Whether a limit or a policy may delete records.
bool hasRetention(const config::TopicSettings& settings);
// The log start to which retention.ms and retention.bytes move the partition at that time.
Offset retainedStart(const PartitionPlan& plan, const config::TopicSettings& settings, WallMs time);

// The dynamic settings of a broker or a group that this cluster takes over.
std::vector<config::Alteration> restoredDynamicSettings(const MetadataCopy::CopiedResource& resource,
                                                        const metadata::Image& image, std::vector<std::string>& notes);

// Such as "broker 2".
std::string ownerName(const metadata::ConfigResource& resource);

}  // namespace mq::tier
