// A run in which an operator recovers a cluster carelessly: from a survivor that lags, twice, on two nodes at once,
// from a backup of the metadata, and with unclean elections while replicas are down. Clocks step by hours.
//
// After each episode the checks of ledger.h hold, and:
//   one-quorum   all nodes serve, follow the same metadata and have their replicas in sync
//   best-log     an unclean election does not take an empty log while a live replica has records
#pragma once
#include "run.h"

namespace mq::sim {

RunResult runRecoveries(const RunOptions& options);  // uses only the seed and the trace

}  // namespace mq::sim
