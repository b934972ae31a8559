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
std::span<const Route> userRoutes();
std::span<const Route> aclRoutes();
std::span<const Route> quotaRoutes();
std::span<const Route> clientRoutes();

// Monitoring and explanations.
std::span<const Route> explainRoutes();

}  // namespace mq::api
