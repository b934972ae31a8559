// What the share groups of one shard use of their node.
#pragma once
#include <functional>

#include "config/broker_settings.h"
#include "controller/metadata_feed.h"
#include "coordinator/coordinator_shard.h"
#include "metrics/registry.h"
#include "planner/requests.h"
#include "runtime/shard.h"

namespace mq::share {

struct Environment {
  Shard& shard;
  controller::MetadataFeed& feed;
  metrics::Registry& metrics;
  coordinator::CoordinatorNode node;
  config::BrokerConfig config;  // Service keeps its dynamic values current
  std::function<kj::Promise<Result<void>>(planner::NewTopic)> createTopic;
  // Calls appendHere() of dead_letters.h on that node, which may be this one.
  std::function<kj::Promise<Result<void>>(NodeId, TopicIdPartition, Buffer)> append;

  replica::Partitions& partitions() const { return *node.shards[shard.index()].partitions; }
  Duration storeTimeout() const { return std::chrono::milliseconds(config.settings().offsetsCommitTimeoutMs); }
};

}  // namespace mq::share
