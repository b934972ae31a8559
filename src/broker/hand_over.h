// How a broker that stops gives its partitions and its clients to other brokers.
#pragma once
#include "broker/node_parts.h"
#include "broker/registration.h"
#include "kafka/listener.h"

namespace mq::broker {

// Each step waits for a part of shutdown.timeout.ms at most. On shard 0.
Co<void> handOverAtStop(NodeParts& node, Registration& registration, kafka::Acceptor& acceptor);

}  // namespace mq::broker
