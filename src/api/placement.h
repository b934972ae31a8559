// Finds the broker that must run a route.
#pragma once
#include "api/route.h"

namespace mq::api {

// Needs Describe on the topic, group or transaction that the arguments name, so an error does not show what exists.
Co<Result<NodeId>> placeOf(admin::Context& context, const Route& route, const security::Principal& principal,
                           const Json& arguments);

// Whether the call did nothing because its leader or coordinator is changing, so that it may be sent again.
bool isMisplaced(RunsAt place, Error error);

}  // namespace mq::api
