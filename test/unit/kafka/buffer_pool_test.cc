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
  BufferPool pool({.bytesMax = 10'000, .reserveBytes = 4'000, .idleBytesMax = 0});
  BufferRef first = pool.take(3'000, Claim::data), second = pool.take(3'000, Claim::data);
  REQUIRE((first && second));
  CHECK_FALSE(pool.take(1, Claim::data));
  BufferRef small = pool.take(3'000, Claim::small);
  CHECK(small);
  CHECK_FALSE(pool.take(1'001, Claim::small));
}

TEST_CASE("BufferPool: a frame that is too large for the shard borrows, and repays with its last reference") {
  Loop loop;
  size_t lent = 0;
  struct Loan final : MemoryLoan {
    explicit Loan(size_t& total) : lent(total) {}
    ~Loan() override { lent = 0; }
    size_t& lent;
  };
  BufferPool pool({.bytesMax = 100'000, .reserveBytes = 50'000});
  pool.borrowWith([&](size_t bytes) -> kj::Promise<kj::Own<MemoryLoan>> {
    lent = bytes;
    return kj::Own<MemoryLoan>(kj::heap<Loan>(lent));
  });
  CHECK_FALSE(pool.take(1 << 20, Claim::data));
  BufferRef large = pool.acquire(1 << 20, Claim::data).wait(loop.scope);
  CHECK(lent == 1 << 20);
  CHECK(pool.take(20'000, Claim::data));
  large.reset();
  CHECK(lent == 0);
}

TEST_CASE("BufferPool: read-ahead memory has its own limit and keeps no frame waiting") {
  BufferPool pool({.bytesMax = 10'000, .reserveBytes = 4'000, .readAheadBytesMax = 100'000});
  BufferRef ahead = pool.takeReadAhead(64 << 10);
  REQUIRE(ahead);
  CHECK_FALSE(pool.takeReadAhead(64 << 10));
  CHECK(pool.take(3'000, Claim::small));
}

TEST_CASE("BufferPool: the last reference gives the memory back, and it is used again") {
  BufferPool pool({});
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
  BufferPool pool({});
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
  BufferPool pool({.bytesMax = 10'000, .reserveBytes = 4'000});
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
  CHECK(pool.waiting() == 0);
}

TEST_CASE("BufferPool: memory that was granted to a connection that has ended goes to the next one") {
  Loop loop;
  BufferPool pool({.bytesMax = 10'000, .reserveBytes = 4'000});
  BufferRef held = pool.take(3'000, Claim::data), more = pool.take(3'000, Claim::data);
  kj::Maybe<kj::Promise<BufferRef>> first = pool.acquire(3'000, Claim::data);
  auto second = pool.acquire(3'000, Claim::data);
  held.reset();
  CHECK_FALSE(second.poll(loop.scope));
  first = nullptr;
  CHECK(second.poll(loop.scope));
}

TEST_CASE("BufferPool: one large unsent response blocks no request, and many let one in at a time") {
  BufferPool pool({.bytesMax = 80'000, .reserveBytes = 10'000});
  pool.count(500'000);
  CHECK(pool.take(10, Claim::small));
  for (int i = 0; i < 7; ++i) pool.count(500'000);
  CHECK(pool.spent());
  BufferRef alone = pool.take(10, Claim::small);
  CHECK(alone);
  CHECK_FALSE(pool.take(10, Claim::small));
  for (int i = 0; i < 8; ++i) pool.uncount(500'000);
  CHECK(pool.take(10, Claim::small));
}

}  // namespace
}  // namespace mq::kafka
