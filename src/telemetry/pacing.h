// Pacing: holds one connection to one telemetry request in each interval.
#pragma once
#include "base/error.h"
#include "base/types.h"

namespace mq::telemetry {

struct Terms;

class Pacing {
 public:
  // Each returns the error of a request that must be refused. New terms start the pacing afresh.
  Error admitGet(const Terms& terms, Instant now);
  Error admitPush(const Terms& terms, bool isTerminating, Instant now);
  // After an error that tells the client to get its subscription again.
  void expectGet() { expectsGet_ = true; }

 private:
  enum class Step : uint8_t { none, get, push, lastPush };

  void follow(const Terms& terms);
  bool isEarly(const Terms& terms, Instant now) const;

  Instant lastAt_;
  int32_t termsId_ = 0;
  Step last_ = Step::none;
  bool expectsGet_ = false;
};

}  // namespace mq::telemetry
