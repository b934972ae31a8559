// What an operator does to the disks of a running cluster, through the Kafka port.
//
//   drain-ends   a cordoned disk whose replicas are asked to move becomes empty
#pragma once
#include "fault_kinds.h"
#include "workload.h"

namespace mq::sim {

// Begins, redirects and cancels moves between disks, and changes their rate, whatever is broken.
Co<void> moveReplicasUntilStopped(Workload& workload, Marks& marks);
// Cordons the disk, in place of any other of that node, and returns when it has no replica. The node may restart.
// Lifts the caps in the second half of its time, but only after a replica has left the disk under them.
Co<void> drainDisk(Workload& workload, uint32_t node, std::string path, bool& areCapsLifted);

}  // namespace mq::sim
