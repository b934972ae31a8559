// The events of the whole cluster.
#pragma once
#include <vector>

#include "api/route.h"
#include "monitor/groups/group_history.h"
#include "monitor/history/event.h"

namespace mq::api {

using monitor::Event, monitor::EventPlace, monitor::EventQuery, monitor::FoundEvents;

// Asks all brokers. It checks no access: the caller shows only what its principal may see.
Co<FoundEvents> findEvents(Call& call, EventQuery query);

// Checks no access either. `status` must outlive the promise.
Co<monitor::GroupHistory> findGroupHistory(Call& call, const coordinator::GroupStatus& status);

// The handler of the internal route "events.recorded", which is one broker's part of findEvents().
Reply recordedEvents(Call& call);

}  // namespace mq::api
