#include "runtime/client_memory.h"

#include <doctest/doctest.h>

#include <vector>

namespace mq {

TEST_CASE("MemoryLevel: everyone grows up to three quarters, and small holders while the node has memory") {
  const auto at = [](uint64_t used) { return MemoryLevel{.used = used, .limit = 8000, .node = 16'000}; };
  CHECK(at(5999).admits(6000));
  CHECK(!at(6000).admits(851));
  CHECK(at(6000).admits(850));
  CHECK(at(12'000).admits(100));  // a failover has doubled the state
  CHECK(!at(12'000).admits(101));
  CHECK(!at(12'800).admits(0));
  CHECK(!at(99'000).admits(1));
  const MemoryLevel lowered{.used = 99'000, .limit = 8000, .node = 1'000'000};
  CHECK(lowered.admits(1000));
  CHECK(!lowered.admits(1001));
}

TEST_CASE("ClientMemory: similar names are one holder, and silent producers cause no refusal") {
  using enum ClientMemory::Table;
  ClientMemory memory(8000);
  std::vector<ClientMemory::Holding> held;
  held.emplace_back(memory.hold({silentProducers, ""})).resize(9000);
  CHECK((memory.needsForgetting() && !memory.isFilling()));
  held.emplace_back(memory.hold({groups, "billing"})).resize(2500);
  held.emplace_back(memory.hold({transactionalIds, "job-1"})).resize(2000);
  CHECK((memory.isFilling() && memory.admit(9000, Error::notEnoughReplicas)));
  held.emplace_back(memory.hold({transactionalIds, "job-22"})).resize(2000);
  CHECK(memory.heldBy({transactionalIds, "job-3"}) == 4000);
  CHECK(held.back().holderBytes() == 4000);
  CHECK(memory.holdingsByPattern(transactionalIds).at(0).second == 2);
  CHECK(memory.heldBy({groups, "job-3"}) == 0);
  CHECK(memory.admit(4000, Error::notEnoughReplicas).errorCode() == Error::notEnoughReplicas);
  CHECK(memory.describeUse().contains("transactional ids named 'job-*'"));
  memory.configure(16'000);
  CHECK(memory.admit(4000, Error::notEnoughReplicas).has_value());
  held.clear();
  CHECK(memory.level().used == 0);
  CHECK(!memory.describeUse().contains("named"));
}

}  // namespace mq
