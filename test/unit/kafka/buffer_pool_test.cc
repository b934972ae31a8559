#include "kafka/buffer_pool.h"

#include <doctest/doctest.h>

namespace mq::kafka {
namespace {

// A loop for the promises of the pool.
struct Loop {
  kj::EventLoop loop;
  kj::WaitScope scope{loop};
};

TEST_CASE("BufferPool: data stops at the reserve, small requests at the limit") {
  RequestMemory memory{.data = Budget(6'000), .small = Budget(4'000)};
  BufferPool pool(memory);
  BufferRef first = pool.take(3'000, Claim::data), second = pool.take(3'000, Claim::data);
  REQUIRE((first && second));
  CHECK_FALSE(pool.take(100, Claim::data));
  BufferRef small = pool.take(3'000, Claim::small);
  CHECK(small);
  CHECK_FALSE(pool.take(1'001, Claim::small));
}

TEST_CASE("BufferPool: oversized frames wait for each other, and hold no other frame back") {
  Loop loop;
  RequestMemory memory{.data = Budget(50'000), .oversized = Budget(1 << 20)};
  BufferPool pool(memory);
  BufferRef large = pool.take(1 << 20, Claim::data);
  REQUIRE(large);
  auto next = pool.acquire(1 << 20, Claim::data);
  CHECK(pool.take(20'000, Claim::data));
  CHECK_FALSE(next.poll(loop.scope));
  large.reset();
  CHECK(next.poll(loop.scope));
}

TEST_CASE("BufferPool: slow uploads of any size keep no small Produce waiting") {
  Loop loop;
  RequestMemory memory = RequestMemory::of(256 << 20, 100 << 20);
  BufferPool pool(memory);
  std::vector<kj::Promise<BufferRef>> uploads;
  const auto upload = [&](int count, size_t bytes) {
    for (int i = 0; i < count; ++i) uploads.push_back(pool.acquire(bytes, Claim::data));
  };
  upload(10, 40 << 20);
  CHECK(pool.take(1 << 20, Claim::data));
  upload(100, 4 << 20);
  CHECK_FALSE(pool.take(1 << 20, Claim::data));
  CHECK(pool.take(60'000, Claim::data));
}

TEST_CASE("BufferPool: read-ahead memory has its own limit and keeps no frame waiting") {
  RequestMemory memory{.data = Budget(6'000), .small = Budget(4'000), .readAhead = Budget(100'000)};
  BufferPool pool(memory);
  BufferRef ahead = pool.takeReadAhead(64 << 10);
  REQUIRE(ahead);
  CHECK_FALSE(pool.takeReadAhead(64 << 10));
  CHECK(pool.take(3'000, Claim::small));
}

TEST_CASE("BufferPool: the last reference gives the memory back, and it is used again") {
  RequestMemory memory;
  BufferPool pool(memory);
  uint8_t* first;
  {
    BufferRef a = pool.take(100'000, Claim::data);
    BufferRef b = a;
    first = a.data();
    a.reset();
    CHECK(pool.used() >= 100'000);
    CHECK(b.onlyReference());
  }
  CHECK(pool.used() == 0);
  CHECK(pool.idle() >= 100'000);
  CHECK(pool.take(100'000, Claim::data).data() == first);
}

TEST_CASE("BufferPool: what nobody used between two trims goes back to the system") {
  RequestMemory memory;
  BufferPool pool(memory);
  {
    BufferRef a = pool.take(100'000, Claim::data), b = pool.take(100'000, Claim::data);
  }
  size_t idle = pool.idle();
  pool.trim();  // both were in use since the last one
  CHECK(pool.idle() == idle);
  {
    BufferRef a = pool.take(100'000, Claim::data);
  }
  pool.trim();
  CHECK(pool.idle() == idle / 2);
  pool.trim();
  CHECK(pool.idle() == 0);
}

TEST_CASE("BufferPool: data frames get memory in order, and small ones pass them") {
  Loop loop;
  RequestMemory memory{.data = Budget(6'000), .small = Budget(4'000)};
  BufferPool pool(memory);
  BufferRef held = pool.take(3'000, Claim::data), more = pool.take(1'000, Claim::data);
  auto large = pool.acquire(3'000, Claim::data);
  CHECK_FALSE(pool.take(100, Claim::data));  // or a stream of small Produce requests would starve the large one
  auto second = pool.acquire(100, Claim::data);
  CHECK(pool.take(100, Claim::small));
  CHECK_FALSE(large.poll(loop.scope));
  CHECK_FALSE(second.poll(loop.scope));
  held.reset();
  CHECK(large.poll(loop.scope));
  CHECK(second.poll(loop.scope));
}

TEST_CASE("BufferPool: memory that was granted to a connection that has ended goes to the next one") {
  Loop loop;
  RequestMemory memory{.data = Budget(6'000), .small = Budget(4'000)};
  BufferPool pool(memory);
  BufferRef held = pool.take(3'000, Claim::data), more = pool.take(3'000, Claim::data);
  kj::Maybe<kj::Promise<BufferRef>> first = pool.acquire(3'000, Claim::data);
  auto second = pool.acquire(3'000, Claim::data);
  held.reset();
  CHECK_FALSE(second.poll(loop.scope));
  first = nullptr;
  CHECK(second.poll(loop.scope));
}

TEST_CASE("BufferPool: one large unsent response spends nothing, and many stop no frame") {
  RequestMemory memory{.messages = Budget(80'000)};
  BufferPool pool(memory), otherShard(memory);
  pool.count(500'000);
  CHECK_FALSE(otherShard.spent());
  for (int i = 0; i < 3; ++i) pool.count(500'000);
  CHECK(otherShard.spent());
  CHECK(pool.take(10, Claim::small));
  CHECK(pool.take(10, Claim::data));
  for (int i = 0; i < 4; ++i) pool.uncount(500'000);
  CHECK_FALSE(otherShard.spent());
}

TEST_CASE("BufferPool: decompressed responses get less as the node's memory fills") {
  RequestMemory memory{.messages = Budget(64 << 20)};
  BufferPool pool(memory);
  std::vector<Loan> loans;
  for (int i = 0; i < 20; ++i) loans.push_back(pool.lendToResponse(50 << 20));
  CHECK(loans.front().amount() == 24 << 20);
  CHECK(loans.back().amount() == 1 << 20);
  CHECK(memory.messages.used() < 64 << 20);
}

}  // namespace
}  // namespace mq::kafka
