#include "replica/commit_waits.h"

#include <algorithm>

namespace mq::replica {
namespace {
constexpr Duration kWaitRemembered = 5s;  // a producer whose request timed out sends it again
}  // namespace

kj::Promise<void> CommitWaits::add(Offset end, bool isDurable, AppendTiming* timing, Instant now) {
  while (!waiting_.empty() && !waiting_.front().passed->isWaiting()) waiting_.pop_front();  // timed out
  if (!since_ || (waiting_.empty() && now - lastAdded_ > kWaitRemembered)) since_ = now;
  lastAdded_ = now;
  auto promise = kj::newPromiseAndFulfiller<void>();
  waiting_.insert(std::ranges::upper_bound(waiting_, end, {}, &Waiting::end),
                  Waiting{end, kj::mv(promise.fulfiller), timing, isDurable});
  return kj::mv(promise.promise);
}

void CommitWaits::durable(Offset end, Instant now) {
  auto waiting = std::ranges::partition_point(waiting_, &Waiting::isDurable);
  for (; waiting != waiting_.end() && waiting->end <= end; ++waiting) {
    waiting->isDurable = true;
    if (waiting->timing != nullptr && waiting->passed->isWaiting()) waiting->timing->durable = now;
  }
}

void CommitWaits::committed(Offset highWatermark, NodeId reporter, Instant now) {
  while (!waiting_.empty() && waiting_.front().end <= highWatermark) {
    const Waiting& waiting = waiting_.front();
    if (waiting.timing != nullptr && waiting.passed->isWaiting()) waiting.timing->lastFollower = reporter;
    waiting.passed->fulfill();
    waiting_.pop_front();
  }
  since_ = waiting_.empty() ? std::nullopt : std::optional(now);
}

void CommitWaits::endAll() {
  since_.reset();
  for (Waiting& waiting : waiting_) waiting.passed->fulfill();
  waiting_.clear();
}

Duration CommitWaits::stalledFor(Instant now) const {
  if (!since_) return Duration::zero();
  const bool isAwaited =
      now - lastAdded_ <= kWaitRemembered ||
      std::ranges::any_of(waiting_, [](const Waiting& waiting) { return waiting.passed->isWaiting(); });
  return isAwaited ? now - *since_ : Duration::zero();
}

}  // namespace mq::replica
