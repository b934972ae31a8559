// The cluster-wide defaults of min.insync.replicas, durability, unclean.leader.election.enable and balance.mode.
//
// The controller decides which replicas may lead from these settings, and leaders acknowledge by them. If the two
// disagreed, the controller could elect a replica that lacks acknowledged records. So every node records the values of
// its own settings in the metadata log, and every node derives the same result from the image: a node's value is its
// dynamic broker config, else the dynamic cluster default, else its recorded value, and the safest node wins.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "config/topic_settings.h"
#include "elections/broker_reports.h"
#include "metadata/image.h"

namespace mq::elections {

SafetySettings safetyOf(const config::TopicSettings& defaults);

// Returns `own` with these settings as the cluster enforces them. They stay as they are while the image has no
// recorded values, as on a single node.
config::TopicSettings enforcedTopicDefaults(const config::TopicSettings& own, const metadata::Image& image);
// Whether enforcedTopicDefaults() may have changed.
bool changesSafetySettings(const metadata::Delta& delta);
// One line for each setting on which the nodes disagree.
std::vector<std::string> safetyDisagreements(const metadata::Image& image);
std::vector<NodeId> stricterBalanceModes(const metadata::Image& image, config::BalanceMode than);  // the nodes with one

// How a node's values are stored.
metadata::ConfigResource nodeFileOf(NodeId node);
metadata::Configs configsOf(const SafetySettings& safety);
std::vector<NodeId> nodesWithRecordedSettings(const metadata::Image& image);

}  // namespace mq::elections
