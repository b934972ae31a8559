// Gathers which consumers fetch and which producers write. It checks no access: only the rules read the result.
#pragma once
#include "api/route.h"
#include "monitor/client_activity.h"

namespace mq::api {

Co<monitor::ClientActivity> gatherClientActivity(Call& call);

Reply ownClientActivity(Call& call);  // the internal route "clients.activity"

// A fenced broker leads nothing, so its silence hides nothing about the present.
bool isInService(const admin::Context& context, NodeId broker);

}  // namespace mq::api
