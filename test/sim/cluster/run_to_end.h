// Runs a kind of run that has a `world`, `marks` and `run()`, and collects its result.
#pragma once
#include "run.h"
#include "runtime/coro.h"
#include "runtime/tasks.h"

namespace mq::sim {

template <class Run>
RunResult runToEnd(const RunOptions& options) {
  Run run(options);
  RunResult result;
  try {
    run.world.run([&] { return run.run(); });
  } catch (...) {
    result.violation = describe(caughtException());
  }
  result.traceHash = run.world.traceHash();
  result.marks = std::move(run.marks);
  return result;
}

}  // namespace mq::sim
