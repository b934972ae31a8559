// The JSON bodies of requests and responses. Large ones are parsed and printed off the loop.
#pragma once
#include <string>

#include "api/route.h"
#include "config/security_settings.h"
#include "http/budget.h"
#include "http/problem.h"
#include "runtime/shard.h"

namespace mq::http {

// The arguments in the request's path, query and body. The body's bytes are added to `memory` as they arrive.
Co<OrProblem<api::Json>> readArguments(Shard& shard, Exchange& exchange, const api::Route& route,
                                       const config::HttpApiSettings& settings, Budget::Share& memory);

kj::Promise<std::string> printJson(Shard& shard, api::Json value);

}  // namespace mq::http
