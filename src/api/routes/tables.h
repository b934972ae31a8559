// The parts of the table of routes, which routes.cc joins.
#pragma once
#include <span>

#include "api/route.h"

namespace mq::api {

// The cluster.

// Topics.
std::span<const Route> partitionOffsetRoutes();

// Records.

// Groups and transactions.

// Security.
std::span<const Route> sessionRoutes();

// Monitoring and explanations.

}  // namespace mq::api
