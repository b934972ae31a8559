// The three ways in which a step of the cut-over does not succeed.
#pragma once
#include "base/error.h"

namespace mq::link {

inline constexpr Error kPending = Error::operationNotAttempted;  // the step waits for something, and is repeated
inline constexpr Error kRefused = Error::invalidRequest;         // the operator must act
inline constexpr Error kDifferent = Error::corruptMessage;       // the clusters do not have the same records

inline bool isPending(Error error) {
  return error == kPending || error == Error::brokerNotAvailable || (error != kDifferent && isRetriable(error));
}

}  // namespace mq::link
