// A group's rebalances and departures. Its coordinator writes them to its event store, and a reader asks all brokers.
// So they survive restarts and moves of the coordinator.
#pragma once
#include <string_view>
#include <vector>

#include "coordinator/group_status.h"
#include "monitor/groups/group_progress.h"
#include "monitor/history/event.h"

namespace mq::monitor {

class EventStore;

void recordGroupEvent(EventStore& store, const coordinator::GroupEvent& event);

void recordSkippedRecords(EventStore& store, const std::string& group, const SkippedRecords& skipped);

struct GroupHistory {
  // Both oldest first. They leave out an earlier group that had the same id.
  std::vector<coordinator::Rebalance> rebalances;
  std::vector<coordinator::Departure> departures;
  std::vector<SkippedRecords> skips;  // oldest first
  std::vector<Event> resets;          // and deletions of offsets; also those of an earlier group
  std::vector<NodeId> unavailableBrokers;
};
EventQuery historyQuery(const std::string& group);
// `found` is the result of that query. `status` adds the rebalance that is in progress.
GroupHistory historyOf(const coordinator::GroupStatus& status, FoundEvents found);

// The values of Departure::Cause, in its order.
inline constexpr std::string_view kDepartureCauses =
    "left|session-timeout|missed-join|missed-sync|missed-revocation|invalid";

Json jsonOf(const coordinator::Rebalance& rebalance);
Json jsonOf(const coordinator::Departure& departure);

std::string shortNameOf(const coordinator::MemberProfile& member);  // escaped, for a sentence
std::string sentenceOf(const coordinator::Departure& departure);    // without a full stop

}  // namespace mq::monitor
