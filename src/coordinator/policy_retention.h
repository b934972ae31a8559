// PolicyRetention: applies retention.policy to the partitions that one shard leads. It gathers a partition's segments
// and the offsets of the groups that the policy names, asks the plugin on a pool, and moves the log start.
//
// A partition whose policy is missing or fails keeps all its records, and is listed by problems().
#pragma once
#include <map>
#include <string>
#include <vector>

#include "controller/metadata_feed.h"
#include "coordinator/coordinator_shard.h"
#include "coordinator/remote.h"
#include "plugin/plugin_set.h"
#include "replica/partitions.h"
#include "runtime/tasks.h"

namespace mq::coordinator {

class PolicyRetention {
 public:
  struct Options {
    std::shared_ptr<plugin::PluginSet> plugins;
    Duration interval = 30s;
    Duration callTimeout = 10s;
  };

  PolicyRetention(Shard& shard, replica::Partitions& partitions, controller::MetadataFeed& feed, Options options);
  KJ_DISALLOW_COPY(PolicyRetention);

  void start(CoordinatorNode node);  // once the partitions are open
  void stop() { tasks_.cancelAll(); }

  // One line for each topic whose policy could not be applied to a partition in the latest round.
  std::vector<std::string> problems() const;

 private:
  // What the policy needs for all partitions of a topic.
  struct TopicInput {
    std::string setting;
    std::string argument;
    std::shared_ptr<plugin::RetentionPolicy> policy;
    std::vector<std::pair<std::string, GroupOffsets>> groups;
  };

  Co<void> run();
  Co<void> applyToTopic(std::vector<TopicIdPartition> ids);
  Co<Result<TopicInput>> gatherInput(TopicId topic, std::string name, std::string setting);
  Co<Result<void>> applyToPartition(TopicIdPartition id, const TopicInput& input);
  replica::Partition* findLed(const TopicIdPartition& id, const std::string& setting);
  void keepAll(const TopicIdPartition& id);

  Shard& shard_;
  replica::Partitions& partitions_;
  controller::MetadataFeed& feed_;
  const Options options_;
  CoordinatorNode node_;
  std::map<TopicId, std::string> problems_;
  Tasks tasks_;  // last
};

}  // namespace mq::coordinator
