#include "monitor/groups/group_batches.h"

#include <doctest/doctest.h>

namespace mq::monitor {

TEST_CASE("Group batches: abandoned groups exceed the budget first, and are measured in parts") {
  const WallMs now(1'000'000);
  std::vector<coordinator::GroupSize> groups(100, {"abandoned", 10'000, false, WallMs(0)});
  groups.push_back({"committing", 45'000, false, now});
  groups.push_back({"subscribed", 200'000, true, WallMs(0)});
  const std::vector<coordinator::GroupSize> unwatched = takeUnwatched(groups, now);
  REQUIRE(groups.size() == 2);
  CHECK(groups[0].id == "committing");
  CHECK(groups[1].id == "subscribed");
  const std::vector<GroupBatch> batches = batchesOf(unwatched);
  CHECK(batches.size() == 20);
  CHECK((&batches.back().back() == &unwatched.back()));
}

}  // namespace mq::monitor
