// An erasure does not let the files of deleted records wait for a roll or for file.delete.delay.ms.
#pragma once
#include "base/types.h"

namespace mq::storage {

class Log;

// Returns true once the log starts at `below` or later, and has no file of a segment that ends there or before.
// Call it until then.
bool eraseBelow(Log& log, Offset below);

}  // namespace mq::storage
