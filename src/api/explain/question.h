// Turns the Kafka request of `mq explain` into a call of one of the routes /explain/..., or of a route that is
// on the Kafka port.
#pragma once
#include <string>

#include "api/service.h"
#include "wire/explain_request.h"

namespace mq::api {

// Returns the JSON text of the route's result. No other route can be reached this way.
Co<Result<std::string>> answerQuestion(Service& service, security::Principal principal, wire::ExplainRequest question);

}  // namespace mq::api
