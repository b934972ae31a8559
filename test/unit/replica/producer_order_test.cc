// Batches of an idempotent producer that reach a new leader in another order than they were made.
#include <doctest/doctest.h>

#include "replica_world.h"
#include "storage/sequence_gaps.h"

namespace mq::replica {
namespace {

// Its batch of that number, of two records.
Co<Error> send(ReplicaWorld& w, int node, int32_t number, bool hasPredecessor = false) {
  Buffer batch = storage::makeBatch({.records = 2, .producer = ProducerId(7), .epoch = 0, .sequence = 2 * number});
  co_return (co_await w.partition(node).append(batch, Acks::all, {.hasPredecessor = hasPredecessor})).errorCode();
}

}  // namespace

TEST_CASE("A batch that has overtaken one to the former leader is sent back, and both land in order") {
  for (int32_t late : {0, 1, 4}) {  // 0: the new leader has never heard of the producer
    CAPTURE(late);
    withReplicas(3, [&](ReplicaWorld& w) -> Co<void> {
      for (int32_t number = 0; number < late; ++number) CHECK(co_await send(w, 1, number) == Error::none);
      w.lead(2, {2, 3});
      CHECK(co_await send(w, 2, late + 1) == Error::notEnoughReplicas);
      CHECK(co_await send(w, 2, late + 2) == Error::notEnoughReplicas);
      // The retry of the late one is refused for a passing reason, the others are behind it.
      CHECK(co_await send(w, 2, late + 1, true) == Error::notEnoughReplicas);
      for (int32_t number = late; number < late + 3; ++number) CHECK(co_await send(w, 2, number) == Error::none);
      CHECK(w.log(2).end() == Offset(2 * (late + 3)));
    });
  }
}

TEST_CASE("A gap that is still there at the second try is judged as Kafka does") {
  withReplicas(3, [](ReplicaWorld& w) -> Co<void> {
    CHECK(co_await send(w, 1, 5) == Error::notEnoughReplicas);
    CHECK(co_await send(w, 1, 5) == Error::none);  // a producer that was forgotten
    CHECK(co_await send(w, 1, 8) == Error::notEnoughReplicas);
    CHECK(co_await send(w, 1, 8) == Error::outOfOrderSequenceNumber);
  });
}

TEST_CASE("SequenceGaps: bounded, and the youngest producers stay") {
  storage::SequenceGaps gaps;
  auto batchOf = [](int64_t id) { return storage::ProducerBatch{.producer = ProducerId(id), .firstSequence = 3}; };
  for (int64_t id = 0; id < 10'000; ++id) REQUIRE(gaps.note(batchOf(id)));
  CHECK(gaps.size() == storage::SequenceGaps::kKeptMax);
  CHECK_FALSE(gaps.note(batchOf(9'999)));
  gaps.forget(ProducerId(9'999));
  CHECK_FALSE(gaps.note(batchOf(9'998)));
  CHECK(gaps.note(batchOf(9'999)));
}

}  // namespace mq::replica
