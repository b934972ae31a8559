// Dry runs of the controller's requests that have no `validateOnly`. The controller's own planner decides them here, on
// the current metadata, and the records that it plans are discarded.
#pragma once
#include "admin/context.h"
#include "planner/planner.h"

namespace mq::admin {

// The response that the request would get. Needs Alter on the cluster, and a quorum, as the request itself does.
template <class Response, class Request>
Co<Result<Response>> previewDecision(Context& context, const Principal& principal,
                                     planner::Plan<Response> (planner::Planner::*decide)(planner::Now, const Request&)
                                         const,
                                     Request request) {
  if (auto allowed = context.authorize(principal, security::onCluster(Operation::alter)); !allowed)
    co_return allowed.failure();
  // Reading the quorum brings this node's image up to date.
  const auto quorum = co_await context.controller().ask(quorum::DescribeQuorumRequest());
  if (!quorum) co_return quorum.failure();
  const planner::Planner planner({.node = context.node(), .config = context.startConfig()});
  const planner::Now now{.image = context.image(), .random = context.shard().random()};
  co_return Result<Response>(std::in_place, (planner.*decide)(now, request).response);
}

}  // namespace mq::admin
