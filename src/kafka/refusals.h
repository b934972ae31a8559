// Finds the errors in a response of any API. It translates them for the client, checks them against the list of the API
// (api_errors.h), and counts them for the metrics and for `mq explain`.
#pragma once
#include "kafka/request.h"

namespace mq::kafka {

// Most responses do not repeat the group or transactional id of their request, so the session keeps it. Only Produce
// requests overlap on a connection, and they do not call this.
template <class M>
void noteSubject(Session& session, const M& message) {
  if constexpr (requires { message.groupId.size(); }) session.activity.setGroup(message.groupId);
  if constexpr (requires { message.transactionalId.size(); })
    session.activity.setTransactionalId(message.transactionalId);
  if constexpr (requires { message.v3AndBelowTransactionalId; })
    session.activity.setTransactionalId(message.v3AndBelowTransactionalId);
  if constexpr (requires { message.transactionalId->size(); })
    session.activity.setTransactionalId(message.transactionalId.value_or(""));
}

void settleErrors(const Request& request, const wire::Message& descriptor, void* response);

// It walks the whole response, so Produce and Fetch call it only if they have set an error.
template <class M>
void settleErrors(const Request& request, M& response) {
  settleErrors(request, M::kDescriptor, &response);
}

}  // namespace mq::kafka
