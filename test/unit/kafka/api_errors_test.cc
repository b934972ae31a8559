#include <doctest/doctest.h>

#include "kafka/apis.h"

namespace mq::kafka {
namespace {

TEST_CASE("ApiErrors: no coordinator passes on the errors of its partition") {
  for (const int16_t key : {8, 9, 11, 12, 13, 14, 22, 24, 25, 26, 28, 42, 47, 68}) {
    INFO(key);
    const ApiErrors& errors = findApi(key)->errors;
    CHECK(errors.forCoordinator(Error::notLeaderOrFollower) == Error::notCoordinator);
    CHECK(errors.forCoordinator(Error::kafkaStorageError) == Error::notCoordinator);
    CHECK(errors.forCoordinator(Error::notEnoughReplicas) == Error::coordinatorNotAvailable);
    CHECK(!errors.allows(Error::notLeaderOrFollower, 3));
  }
}

TEST_CASE("ApiErrors: an old producer gets an error that it knows") {
  const ApiErrors& errors = findApi(0)->errors;
  CHECK(errors.forCoordinator(Error::notLeaderOrFollower) == Error::notLeaderOrFollower);
  CHECK(errors.forVersion(Error::kafkaStorageError, 3) == Error::notLeaderOrFollower);
  CHECK(!errors.allows(Error::kafkaStorageError, 3));
  CHECK(errors.allows(Error::kafkaStorageError, 4));
  for (const Error error : {Error::staleMemberEpoch, Error::groupIdNotFound}) {  // in TxnOffsetCommit
    CHECK(findApi(28)->errors.forVersion(error, 5) == Error::illegalGeneration);
    CHECK(findApi(28)->errors.allows(error, 6));
  }
}

}  // namespace
}  // namespace mq::kafka
