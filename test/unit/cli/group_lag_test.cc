#include "cli/client/group_lag.h"

#include <doctest/doctest.h>

using namespace mq::cli;

TEST_CASE("lag in time is printed in seconds") {
  CHECK(secondsText(0) == "0.000");
  CHECK(secondsText(61005) == "61.005");
  CHECK(secondsText(std::nullopt) == "-");
}
