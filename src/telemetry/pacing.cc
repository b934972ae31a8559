#include "telemetry/pacing.h"

#include "telemetry/subscriptions.h"

namespace mq::telemetry {

void Pacing::follow(const Terms& terms) {
  if (std::exchange(termsId_, terms.id) != terms.id) last_ = Step::none;
}

// A tenth of the interval is forgiven, because a refused push loses its deltas and the client's clock may run fast.
bool Pacing::isEarly(const Terms& terms, Instant now) const {
  return last_ != Step::none && now - lastAt_ < std::chrono::milliseconds(terms.intervalMs - terms.intervalMs / 10);
}

Error Pacing::admitGet(const Terms& terms, Instant now) {
  follow(terms);
  if (!std::exchange(expectsGet_, false) && isEarly(terms, now)) return Error::throttlingQuotaExceeded;
  if (last_ != Step::lastPush) last_ = Step::get;
  lastAt_ = now;
  return Error::none;
}

// The first push after a get may come at any time, because clients spread it at random.
Error Pacing::admitPush(const Terms& terms, bool isTerminating, Instant now) {
  follow(terms);
  if (last_ == Step::lastPush) return Error::invalidRequest;
  if (last_ == Step::push && !isTerminating && isEarly(terms, now)) return Error::throttlingQuotaExceeded;
  last_ = isTerminating ? Step::lastPush : Step::push;
  lastAt_ = now;
  return Error::none;
}

}  // namespace mq::telemetry
