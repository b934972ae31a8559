// Older nodes read these messages, and receipts keep them in the metadata log. A checksum may change only when its
// message gains a field in the schema.
#include <capnp/message.h>
#include <capnp/serialize.h>
#include <doctest/doctest.h>

#include "base/crc32c.h"
#include "controller_samples.h"
#include "peer/controller_messages.h"
#include "peer/coordinator_messages.h"

using namespace mq;
using namespace mq::peer;

namespace {

template <class Schema, class T>
uint32_t checksumOf(const T& value) {
  capnp::MallocMessageBuilder first, second;
  writeFields(first.initRoot<Schema>(), value);
  writeFields(second.initRoot<Schema>(), readFields<T>(first.getRoot<Schema>().asReader()));
  const auto words = capnp::messageToFlatArray(first), again = capnp::messageToFlatArray(second);
  REQUIRE(words.asBytes() == again.asBytes());
  return crc32c(Bytes(words.asBytes().begin(), words.asBytes().size()));
}

template <class Schema, class Make>
uint32_t checksumOfSamples(Make make) {
  ControllerSamples samples(1);
  uint32_t sum = 0;
  for (int i = 0; i < 20; ++i) sum += checksumOf<Schema>(make(samples));
  return sum;
}

}  // namespace

TEST_CASE("released bytes: the controller's messages") {
  using Outcome = Result<controller::Answered>;
  constexpr uint32_t kOfRequests[] = {0xda435235U, 0xb2fd02d7U, 0xe4c7e688U, 0x6bcf191eU, 0x524f6bf7U,
                                      0x38b34e4fU, 0x44063d4cU, 0x72fdf522U, 0xa430ed15U, 0xa7a38851U,
                                      0x0ca06f44U, 0x6d8a7aecU, 0xc3cd4d30U, 0x44b97629U, 0x0ccfe998U,
                                      0xa92f01fbU, 0x1604066eU, 0xfecc7f72U, 0x4ea6cd1cU, 0x160479acU};
  constexpr uint32_t kOfResponses[ControllerSamples::kResponses] = {
      0xd6928051U, 0x7c8f8301U, 0x0ec37495U, 0xd790db17U, 0xec9e9793U, 0xbe45579eU, 0x67f655f7U, 0x8f57d490U,
      0xc304e545U, 0xa272bd51U, 0x1b885a06U, 0xe976004cU, 0x6f86a156U, 0x5250f8c1U, 0x596fd740U};
  for (size_t kind = 0; kind < std::size(kOfRequests); ++kind) {
    CAPTURE(kind);
    CHECK(checksumOfSamples<schema::Request>([&](auto& samples) { return samples.request(kind); }) ==
          kOfRequests[kind]);
  }
  for (size_t kind = 0; kind < ControllerSamples::kResponses; ++kind) {
    CAPTURE(kind);
    const auto make = [&](auto& samples) { return Outcome(controller::Answered{7, samples.response(kind)}); };
    CHECK(checksumOfSamples<schema::Answer>(make) == kOfResponses[kind]);
  }
  CHECK(checksumOfSamples<schema::Answer>([](auto& samples) { return Outcome(samples.failure()); }) == 0x43a1ea0eU);
  CHECK(checksumOfSamples<schema::NodeStatus>([](auto& samples) { return samples.nodeStatus(); }) == 0x17e37547U);
  CHECK(checksumOfSamples<schema::JoinRequest>([](auto& samples) { return samples.joinRequest(); }) == 0x7a2384b0U);
}

TEST_CASE("released bytes: the coordinators' messages") {
  using namespace coordinator;
  const TopicIdPartition id{Uuid::fromHalves(UINT64_MAX, 2), 3};
  const ProducerEpoch producer{ProducerId(4), 5};
  const ShareState state{6, LeaderEpoch(7), 8, Offset(9), LeaderEpoch(10), 11, "runs", "lineage"};
  CHECK(checksumOf<schema::MarkerRequest>(MarkerRequest{id, {producer, 6, true}, false}) == 0xa5a05613U);
  CHECK(checksumOf<schema::LettersRequest>(LettersRequest{id, {1, 0, 2}}) == 0x172df642U);
  CHECK(checksumOf<schema::EntryRequest>(EntryRequest{"txn", producer, {"t", 3}, true, id.topic}) == 0x2622bb02U);
  CHECK(checksumOf<schema::GroupOffsetsRequest>(GroupOffsetsRequest{"g", id.topic}) == 0xbdacd02eU);
  CHECK(checksumOf<schema::ShareStateCall>(ShareStateCall{ShareStateCall::Kind::store, "g", id, state}) == 0xa67159acU);
  CHECK(checksumOf<schema::ShareStateResult>(ShareStateResult{Error::fencedLeaderEpoch, state}) == 0xf7b1aa59U);
}
