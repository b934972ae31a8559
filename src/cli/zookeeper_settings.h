// The brokers of a cluster with ZooKeeper do not name each other, so as mq nodes each would create its own cluster.
#pragma once
#include "cli/kafka_image.h"

namespace mq::cli {

// A usage error if the node has zookeeper.connect, no voters and no data, and its settings point to other brokers.
void refuseSplitCluster(const config::BrokerConfig& config, const KafkaKeys& keys);

}  // namespace mq::cli
