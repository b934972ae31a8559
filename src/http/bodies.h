// The JSON bodies of requests and responses. Large ones are parsed and printed off the loop.
#pragma once
#include <string>

#include "api/quota_charge.h"
#include "http/problem.h"

namespace mq::http {

// The arguments in the request's path, query and body. The body is read only if the route admits the principal. Its
// bytes are added to `memory` as they arrive.
Co<OrProblem<api::Json>> readArguments(admin::Context& context, const security::Principal& principal,
                                       Exchange& exchange, const api::Route& route, api::Budget::Share& memory);

kj::Promise<std::string> printJson(const api::RequestTime& account, api::Json value);

}  // namespace mq::http
