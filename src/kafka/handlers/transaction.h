// Shared by the handlers of transactions.
#pragma once

#include "admin/coordinators.h"
#include "kafka/handlers/lookup.h"

namespace mq::kafka {

using admin::atTransaction;

}  // namespace mq::kafka
