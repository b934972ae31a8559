// `mq group restore`: takes back a reset or a deletion of offsets, from the event that the brokers have recorded.
#pragma once
#include "cli/command.h"

namespace mq::cli {

Command groupRestoreCommand();

}  // namespace mq::cli
