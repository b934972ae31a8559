#include "runtime/budget.h"

#include <doctest/doctest.h>

#include "runtime/uv/node.h"
#include "test_log.h"

namespace mq {
namespace {

TEST_CASE("Budget: waiters are served in order, and one that gives up makes way") {
  kj::EventLoop loop;
  kj::WaitScope scope(loop);
  Budget budget(80);
  Account first(budget, nullptr), second(budget, nullptr);
  Loan held = first.tryBorrow(60);
  kj::Promise<Loan> large = second.borrow(1000), small = first.borrow(10);
  CHECK_FALSE(first.tryBorrow(1));
  CHECK_FALSE(small.poll(scope));
  large = nullptr;
  CHECK(small.wait(scope).amount() == 10);

  large = second.borrow(1000);
  held.resize(10);
  CHECK(large.wait(scope).amount() == 70);
  held = {};
  CHECK(budget.used() == 0);
}

// Borrows again and again, and gives up some of the waits.
Co<void> borrowOften(Shard& shard, Budget& budget, std::atomic<uint64_t>& lent, std::atomic<uint64_t>& most) {
  Account account(budget, &shard, Account::Portions::yes);
  for (int i = 0; i < 2000; ++i) {
    kj::Promise<Loan> wanted = account.borrow(1 + shard.random().below(i % 2 == 0 ? 100 : budget.limit()));
    if (i % 7 == 0) continue;
    const Loan loan = co_await wanted;
    most = std::max(most.load(), lent += loan.amount());
    co_await shard.call(shard.index(), [] {});
    lent -= loan.amount();
  }
}

TEST_CASE("Budget: shards never exceed it together, and every wait ends") {
  constexpr uint32_t kShards = 8;
  Budget budget(1 << 16);
  std::atomic<uint64_t> lent = 0, most = 0;
  TestLog log;
  UvNode node({.shards = kShards, .seed = 1}, log);
  node.run([&](Shard& first) {
    auto all = kj::heapArrayBuilder<kj::Promise<void>>(kShards);
    for (uint32_t i = 0; i < kShards; ++i)
      all.add(first.call(i, [&](Shard& there) { return borrowOften(there, budget, lent, most); }));
    return kj::joinPromises(all.finish());
  });
  CHECK(most <= budget.limit());
  CHECK(most > budget.limit() / 2);
  CHECK(budget.used() == 0);
}

}  // namespace
}  // namespace mq
