// Refusals: every error that a client gets is counted here, by client, request, resource and error code.
#pragma once
#include <string_view>

#include "security/incident_log.h"

namespace mq::security {

// Takes the place of a request's name if the broker has closed or refused the connection.
inline constexpr std::string_view kConnectionRequest = "Connection";

// When an error shows that a client is in trouble.
enum class ErrorWeight : uint8_t {
  recordedElsewhere,  // a denial, a failed login or a quota, which has an incident with more detail
  routine,            // never: it is a step of the protocol, or the answer to a question
  ifLasting,          // every failover or rebalance causes it for a moment
  ifRepeated,
  always,  // a producer or consumer cannot go on, or loses records
};
ErrorWeight weightOf(std::string_view request, Error error);

// After so long without the error, the client has recovered or given up.
Duration quietAfter(ErrorWeight weight);

// `resource` is "Topic:orders", "Group:billing", "TransactionalId:sink", or empty. `topics` are those of a request
// whose resource is its transactional id.
void recordRefusal(IncidentLog& log, const Principal& client, std::string_view request, std::string_view resource,
                   const Failure& why, WallMs now, std::set<std::string> topics = {});

}  // namespace mq::security
