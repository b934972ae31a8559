// What handlers need to check access and to find what a request names. The operation that is checked comes from the
// request's row in the table of APIs.
#pragma once
#include <algorithm>
#include <string_view>

#include "admin/lookup.h"
#include "kafka/request.h"
#include "kafka/server.h"

namespace mq::kafka {

using admin::atOwner;
using admin::isInternal;
using admin::locate;
using admin::Located;

// `Key` is the topic's name or its id.
template <class Key>
Result<metadata::TopicRef> findTopic(const Request& request, const Key& key) {
  return admin::findTopic(request.server, request.session.principal, request.api.needs.topic, key);
}
inline Result<void> authorizeGroup(const Request& request, std::string_view id) {
  return request.server.authorize(request.session.principal, security::onGroup(request.api.needs.group, id));
}
inline Result<void> authorizeTransaction(const Request& request, std::string_view id) {
  return request.server.authorize(request.session.principal,
                                  security::onTransaction(request.api.needs.transaction, id));
}
inline Result<void> authorizeCluster(const Request& request) {
  return request.server.authorize(request.session.principal, security::onCluster(request.api.needs.cluster));
}

// For the "authorized operations" of a response. As in Kafka, a client that may not describe the resource gets none.
inline int32_t authorizedOperations(const Request& request, const security::Resource& resource) {
  const int32_t bits = request.server.authorizer().authorizedOperations(request.session.principal, resource);
  return (bits & security::bitOf(security::Operation::describe)) != 0 ? bits : 0;
}

// Tells in a Produce or Fetch response where a new leader is, so that the client need not ask first (KIP-951).
template <class Endpoints>
void addEndpoint(Request& request, int32_t leader, Endpoints& endpoints) {
  if (leader < 0 || std::ranges::count(endpoints, leader, &Endpoints::value_type::nodeId) > 0) return;
  const metadata::Broker* broker = request.server.image().broker(NodeId(leader));
  if (auto at = broker ? request.server.endpoint(*broker, request.session) : std::nullopt)
    endpoints.push_back({.nodeId = leader, .host = at->host, .port = at->port, .rack = at->rack});
}

inline std::vector<int32_t> nodeNumbers(const std::vector<NodeId>& nodes) {
  std::vector<int32_t> list;
  list.reserve(nodes.size());
  for (const NodeId node : nodes) list.push_back(node.value());
  return list;
}

}  // namespace mq::kafka
