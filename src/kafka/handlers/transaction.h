// Shared by the handlers of transactions.
#pragma once

#include "admin/coordinators.h"
#include "kafka/handlers/lookup.h"

namespace mq::kafka {

using admin::atTransaction;

// Clients before that version of the request do not know PRODUCER_FENCED.
inline Error knownFence(Error error, int16_t version, int16_t knownFrom) {
  return error == Error::producerFenced && version < knownFrom ? Error::invalidProducerEpoch : error;
}

}  // namespace mq::kafka
