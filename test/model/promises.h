// What must hold after every step. README.md states the promises.
#pragma once
#include "state.h"

namespace mq::model {

Set completeReplicas(const State& state);  // those with every promised record

// Returns the name of a broken promise, or null. It also notes in `state` what clients can see now.
const char* brokenPromise(const State& before, State& state);

}  // namespace mq::model
