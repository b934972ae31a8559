// The events of the whole cluster.
#pragma once
#include <vector>

#include "api/history/event.h"
#include "api/route.h"

namespace mq::api {

struct FoundEvents {
  std::vector<Event> events;  // newest first, each once
  std::vector<NodeId> unavailableBrokers;
};

// Asks all brokers. It checks no access: the caller shows only what its principal may see.
Co<FoundEvents> findEvents(Call& call, EventQuery query);

// The handler of the internal route "events.recorded", which is one broker's part of findEvents().
Reply recordedEvents(Call& call);

}  // namespace mq::api
