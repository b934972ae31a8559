// All that can happen next: the protocol, delays, faults, and what an operator does.
#pragma once
#include <functional>
#include <string>

#include "state.h"

namespace mq::model {

struct Step {
  std::string text;
  std::function<bool(const State&)> isAllowed;
  std::function<void(State&)> change;
};

std::vector<Step> stepsOfSearch();
State firstState();
void take(const Step& step, State& state);

}  // namespace mq::model
