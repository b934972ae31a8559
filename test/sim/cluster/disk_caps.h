// The fault kind `caps`: each node's disks have caps of throughput and operations, which keep changing.
#pragma once
#include "fleet.h"

namespace mq::sim {

// Never ends. The caps are lifted while `fleet.areCapsLifted` is set, and when the promise is dropped.
Co<void> changeDiskCaps(Fleet& fleet);
// Never ends. Lifts the caps from the moment when a segment of this broker has grown under them.
Co<void> liftCapsAfterProgress(Fleet& fleet, Broker& broker);

}  // namespace mq::sim
