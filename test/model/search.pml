/* Spin takes every step that a state allows, until it finds no new state or a promise breaks. steps.cc has the steps. */
#define PROMELA
#include "search.h"

c_decl {
\#include "search.h"
}

int state[MODEL_STATE_WORDS];
bool holds = true;

/* Without the parentheses, Spin takes the call in the condition for a side effect. */
#define STEP(n) :: d_step { c_expr { (modelAllows)(now.state, n) } -> c_code { now.holds = modelTake(now.state, n); }; assert(holds) }
#define STEPS_4(n) STEP(n) STEP(n + 1) STEP(n + 2) STEP(n + 3)
#define STEPS_16(n) STEPS_4(n) STEPS_4(n + 4) STEPS_4(n + 8) STEPS_4(n + 12)
#define STEPS_64(n) STEPS_16(n) STEPS_16(n + 16) STEPS_16(n + 32) STEPS_16(n + 48)

active proctype partition() {
  c_code { modelBegin(now.state); };
end:
  do
  STEPS_64(0) STEPS_64(64) /* MODEL_STEPS_MAX */
  od
}
