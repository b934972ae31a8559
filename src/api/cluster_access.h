// The checks of a route whose subject is the cluster or one of its brokers.
#pragma once
#include "admin/context.h"
#include "api/route.h"

namespace mq::api {

inline constexpr Field kLocksOutResult =
    field("locks_out", boolean(), "Whether the caller can no longer change users and ACLs afterwards.");

// A refusal goes to the audit trail.
inline Result<void> authorizeOnCluster(Call& call, admin::Operation operation) {
  return call.context.authorize(call.principal, security::onCluster(operation));
}

// For the parts of a result that are left out without the permission.
inline bool isAllowedOnCluster(Call& call, admin::Operation operation) {
  return call.context.allows(call.principal, security::onCluster(operation));
}

// The argument `broker`, if it is registered. As in Kafka, every client may know which brokers are.
inline Result<NodeId> registeredBroker(Call& call) {
  const NodeId id(call.integer32("broker"));
  if (call.context.image().broker(id) != nullptr) return id;
  return failure(Error::brokerIdNotRegistered, "The cluster has no broker {}.", id);
}

}  // namespace mq::api
