// `mq share locks`. Kafka has no request for it, so mq's Explain request carries the route groups.locks.
#pragma once
#include "cli/command.h"

namespace mq::cli {

Command shareLocksCommand();

}  // namespace mq::cli
