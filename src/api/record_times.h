// The times of the records at given offsets, from the leaders of their partitions, with one call for each broker.
#pragma once
#include <vector>

#include "admin/lag.h"
#include "api/route.h"
#include "monitor/groups/leader_source.h"

namespace mq::api {

using monitor::RecordPlace;

// For each place, the time of the first record from there on, as admin/lag.h defines it. A leader stops looking after
// `budget`, and the remaining times are unknown. Checks no access. Runs on shard 0; never rejected.
Co<std::vector<admin::FirstTime>> gatherRecordTimes(Service& service, std::vector<RecordPlace> places, Duration budget);

}  // namespace mq::api
