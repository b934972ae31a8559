// A run in which a cluster with a tiered topic is lost and restored several times in a row. Only the first cluster's
// defaults keep the topic's old records. Restores are interrupted and repeated, and adopt at once, later or never.
//
//   restore-keeps    every record of the lost cluster's head comes back, and stays
//   restore-exact    the dry run, the restore and its repetition report the same
//   restore-twin     the topic answers fetches and searches like a local topic with the same batches
//   restore-owner    no cluster deletes an old object before it adopts
//   restore-adopted  after a chain of adoptions, deleting the topic leaves no record in the store
#pragma once
#include "run.h"

namespace mq::sim {

RunResult runRestores(const RunOptions& options);

}  // namespace mq::sim
