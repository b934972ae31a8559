// The fault kind `caps`: each node's disks have caps of throughput and operations, which keep changing.
#pragma once
#include "fleet.h"

namespace mq::sim {

// Never ends. The caps are lifted while `fleet.areCapsLifted` is set, and when the promise is dropped.
Co<void> changeDiskCaps(Fleet& fleet);

}  // namespace mq::sim
