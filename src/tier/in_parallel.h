#pragma once
#include <algorithm>
#include <vector>

#include "base/error.h"
#include "runtime/coro.h"

namespace mq::tier {

// Calls work(index) for each index below `count`, a few at a time. After a failure it starts no more, and returns that.
template <class Work>
Co<Result<void>> inParallel(size_t count, Work work) {
  constexpr size_t kWorkers = 8;
  size_t next = 0;
  Result<void> outcome;
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): the lambda outlives its calls
  auto worker = [&]() -> Co<void> {
    while (next < count && outcome) {
      Result<void> done = co_await work(next++);
      if (!done && outcome) outcome = std::move(done);
    }
  };
  std::vector<kj::Promise<void>> workers;
  workers.reserve(kWorkers);
  for (size_t i = 0; i < std::min(count, kWorkers); ++i) workers.push_back(worker());
  for (kj::Promise<void>& running : workers) co_await kj::mv(running);
  co_return outcome;
}

}  // namespace mq::tier
