// The errors that a response may carry. Clients act on the code, and one that they do not expect in a response ends or
// stalls the application. Each row of the table of APIs has its list (error_lists.h). Pure.
#pragma once
#include <array>
#include <initializer_list>

#include "base/error.h"

namespace mq::kafka {

class ApiErrors {
 public:
  constexpr ApiErrors with(std::initializer_list<Error> errors) const {
    ApiErrors more = *this;
    for (const Error error : errors) more.isListed_.at(placeOf(error)) = true;
    return more;
  }
  // Lists the error from that version on. Earlier versions get `older` in its place.
  constexpr ApiErrors since(int16_t version, Error error, Error older) const {
    ApiErrors more = with({error, older});
    more.additions_.at(more.additionCount_++) = {version, error, older};
    return more;
  }

  constexpr bool allows(Error error, int16_t version) const {
    return isListed(error) && forVersion(error, version) == error;
  }

  // A coordinator keeps its state in a partition, but its clients look for another broker only on the errors of a
  // coordinator. Other requests, and errors that the request has itself, are not affected.
  constexpr Error forCoordinator(Error error) const {
    if (isListed(error) || !isListed(Error::coordinatorLoadInProgress)) return error;
    switch (error) {
      case Error::notLeaderOrFollower:
      case Error::kafkaStorageError: return Error::notCoordinator;
      case Error::unknownTopicOrPartition:
      case Error::leaderNotAvailable:
      case Error::notEnoughReplicas:
      case Error::notEnoughReplicasAfterAppend:
      case Error::requestTimedOut: return Error::coordinatorNotAvailable;
      case Error::concurrentTransactions:
      case Error::networkException: return Error::coordinatorLoadInProgress;
      default: return error;
    }
  }

  constexpr Error forVersion(Error error, int16_t version) const {
    for (const Addition& added : additions_)
      if (added.error == error && version < added.version) return added.older;
    return error;
  }

 private:
  struct Addition {
    int16_t version = 0;
    Error error = Error::none, older = Error::none;
  };

  static constexpr size_t placeOf(Error error) { return static_cast<size_t>(error) + 1; }  // the codes begin at -1
  constexpr bool isListed(Error error) const { return placeOf(error) < isListed_.size() && isListed_[placeOf(error)]; }

  std::array<bool, 160> isListed_{};
  std::array<Addition, 3> additions_{};
  size_t additionCount_ = 0;
};

}  // namespace mq::kafka
