// Transactional ids whose producer epoch starts near its limit, so that a run sees them change their producer id.
//
// Counting an epoch up through the protocol takes 32,000 requests. So each id is initialised once, the epoch in its
// record in __transaction_state is overwritten on every replica's disk, and the brokers are restarted one by one.
#pragma once
#include "fleet.h"
#include "workload.h"

namespace mq::sim {

// Before the first fault and the first transaction.
Co<void> startNearLastEpoch(Fleet& fleet, Workload& workload, std::vector<std::string> transactionalIds);

}  // namespace mq::sim
