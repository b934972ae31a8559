// Waits out a shortage of file descriptors (runtime/shortage.h) in operations that cannot be undone or refused halfway.
#pragma once
#include <functional>
#include <memory>

#include "runtime/shard.h"
#include "runtime/shortage.h"

namespace mq::storage {

inline constexpr Duration kShortagePause = 100ms;
// A stopping node gives up after this time. Its next start then recovers the logs as after a crash.
inline constexpr Duration kShortageStopLimit = 5s;

// Whether to try again after this error.
using MayRetry = std::function<bool(const kj::Exception&)>;

template <class T>
kj::Promise<T> runUntilDone(Shard& shard, Pool pool, std::shared_ptr<std::function<T()>> job, MayRetry mayRetry) {
  return shard.run(pool, [job] { return (*job)(); })
      .catch_([&shard, pool, job, mayRetry](kj::Exception&& reason) -> kj::Promise<T> {
        if (!mayRetry(reason)) return kj::mv(reason);
        return shard.after(kShortagePause).then([&shard, pool, job, mayRetry] {
          return runUntilDone<T>(shard, pool, job, mayRetry);
        });
      });
}

// Runs the job on the pool, and again after each error that `mayRetry` accepts. The job must be safe to repeat.
template <class Job>
auto runWithRetries(Shard& shard, Pool pool, Job job, MayRetry mayRetry) -> kj::Promise<decltype(job())> {
  using T = decltype(job());
  return runUntilDone<T>(shard, pool, std::make_shared<std::function<T()>>(std::move(job)), std::move(mayRetry));
}

}  // namespace mq::storage
