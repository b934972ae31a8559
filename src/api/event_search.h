// The events of the whole cluster.
#pragma once
#include <set>
#include <vector>

#include "api/route.h"
#include "monitor/groups/group_history.h"
#include "monitor/history/event.h"

namespace mq::api {

using monitor::Event, monitor::EventPlace, monitor::EventQuery, monitor::FoundEvents;

// Asks all brokers. It checks no access: the caller shows only what its principal may see.
// Those in `silent` are not asked.
Co<FoundEvents> findEvents(Call& call, EventQuery query, std::set<NodeId> silent = {});

// The recent administrative events that affect one of the subjects (empty: any), as far as the principal may see them.
Co<std::vector<Event>> findRecentChanges(Call& call, std::vector<std::string> subjects, std::set<NodeId> silent = {});

// The groups whose offsets in this deleted topic were dropped. Checks no access.
Co<std::set<std::string>> findGroupsWithLostOffsets(Call& call, metadata::KeptTopicRef kept);

// Checks no access either. `status` must outlive the promise.
Co<monitor::GroupHistory> findGroupHistory(Call& call, const coordinator::GroupStatus& status);

// The handler of the internal route "events.recorded", which is one broker's part of findEvents().
Reply recordedEvents(Call& call);

inline constexpr std::string_view kCopyEventRoute = "events.copy";
Reply keepCopiedEvent(Call& call);  // its handler

}  // namespace mq::api
