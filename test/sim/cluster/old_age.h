// Makes a new cluster look years old: a long metadata log with a high term, large epochs and producer ids, and a table
// whose first records are years and billions of offsets apart.
#pragma once
#include "fleet.h"
#include "table.h"

namespace mq::sim {

// Before the first fault and the first record. The table has one replica, from which the others then copy it.
Co<void> ageCluster(Fleet& fleet, Workload& workload, Table& table);

}  // namespace mq::sim
