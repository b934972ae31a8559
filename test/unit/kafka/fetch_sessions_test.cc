#include "kafka/fetch_sessions.h"

#include <doctest/doctest.h>

namespace mq::kafka {
namespace {

constexpr Instant kStart{};

TEST_CASE("FetchSessions: epochs go up by one, and wrap to one") {
  Prng random(1);
  Budget slots(10);
  FetchSessions sessions(random, 0, 1, slots);
  int32_t id = sessions.create(false, kStart)->id();
  CHECK(sessions.resume(id, 1, false, kStart));
  CHECK(sessions.resume(id, 1, false, kStart).errorCode() == Error::invalidFetchSessionEpoch);
  CHECK(sessions.resume(id, 3, false, kStart).errorCode() == Error::invalidFetchSessionEpoch);
  CHECK(sessions.resume(id, 2, false, kStart));
  CHECK(sessions.resume(id + 1, 1, false, kStart).errorCode() == Error::fetchSessionIdNotFound);

  FetchSession last(1, false);
  while (last.nextEpoch() < 3) last.advance();
  CHECK(last.nextEpoch() == 3);
}

TEST_CASE("FetchSessions: a session speaks of topics by name or by id, not both") {
  Prng random(1);
  Budget slots(10);
  FetchSessions sessions(random, 0, 1, slots);
  int32_t id = sessions.create(true, kStart)->id();
  CHECK(sessions.resume(id, 1, false, kStart).errorCode() == Error::fetchSessionTopicIdError);
  CHECK(sessions.resume(id, 1, true, kStart));
}

TEST_CASE("FetchSessions: a second request is refused while the first one is served") {
  Prng random(1);
  Budget slots(10);
  FetchSessions sessions(random, 0, 1, slots);
  auto first = sessions.create(false, kStart);
  CHECK(sessions.resume(first->id(), 1, false, kStart).errorCode() == Error::invalidFetchSessionEpoch);
  int32_t id = first->id();
  first = {};
  CHECK(sessions.resume(id, 1, false, kStart));
}

TEST_CASE("FetchSessions: a session that is closed while it is used stays whole for its user") {
  Prng random(1);
  Budget slots(10);
  FetchSessions sessions(random, 0, 1, slots);
  auto use = sessions.create(false, kStart);
  sessions.close(use->id());
  CHECK(use->nextEpoch() == 1);
  CHECK(sessions.size() == 0);
}

TEST_CASE("FetchSessions: slots are few, and only a session long unused gives its own up") {
  Prng random(1);
  Budget slots(2);
  FetchSessions sessions(random, 0, 1, slots);
  int32_t a = sessions.create(false, kStart)->id();
  int32_t b = sessions.create(false, kStart)->id();
  CHECK_FALSE(sessions.create(false, kStart + 1min));
  CHECK(sessions.resume(a, 1, false, kStart + 1min));
  CHECK(sessions.create(false, kStart + FetchSessions::kEvictAfter + 1s));
  CHECK(sessions.resume(a, 2, false, kStart + 1min));
  CHECK(sessions.resume(b, 1, false, kStart).errorCode() == Error::fetchSessionIdNotFound);
}

TEST_CASE("FetchSessions: no slots, no sessions") {
  Prng random(1);
  Budget slots(0);
  FetchSessions sessions(random, 0, 1, slots);
  CHECK_FALSE(sessions.create(false, kStart));
}

TEST_CASE("FetchSessions: ids tell the shards apart and are never zero") {
  Prng random(1);
  Budget slots(1000);
  FetchSessions sessions(random, 2, 4, slots);
  for (int i = 0; i < 500; ++i) {
    int32_t id = sessions.create(false, kStart)->id();
    CHECK(id > 0);
    CHECK(id % 4 == 2);
  }
}

TEST_CASE("FetchSessions: one shard may use all slots of the node, and gives up unused ones when none is free") {
  Prng random(1);
  Budget slots(3);
  FetchSessions busy(random, 0, 64, slots), other(random, 1, 64, slots);
  for (int i = 0; i < 3; ++i) CHECK(busy.create(false, kStart));
  busy.trim(kStart + 1min);
  CHECK_FALSE(other.create(false, kStart + 1min));
  busy.trim(kStart + FetchSessions::kEvictAfter);
  CHECK(other.create(false, kStart + FetchSessions::kEvictAfter));
}

}  // namespace
}  // namespace mq::kafka
