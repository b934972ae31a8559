// Budget: a limit of the whole node, such as bytes of memory or a number of jobs. One shard may use all of it.
//
// Each shard draws on it through its own Account, and holds what it has drawn as Loans. Those that wait are served in
// the order of their arrival, whatever their shard.
#pragma once
#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <utility>

#include <kj/async.h>

namespace mq {

class Account;
class Shard;

// Any thread may call it.
class Budget {
 public:
  explicit Budget(uint64_t limit) : limit_(limit) {}
  KJ_DISALLOW_COPY(Budget);

  uint64_t limit() const { return limit_; }
  void setLimit(uint64_t limit) { limit_ = limit; }  // those that wait notice it at the next repayment
  uint64_t used() const { return used_; }
  uint64_t room() const {
    const uint64_t all = limit_, taken = used_;
    return all > taken ? all - taken : 0;
  }

 private:
  friend class Account;
  struct Waiter;

  bool tryTake(uint64_t amount);

  std::atomic<uint64_t> limit_;
  std::atomic<uint64_t> used_ = 0;
  std::atomic<bool> hasWaiters_ = false;
  std::mutex mutex_;
  std::deque<std::shared_ptr<Waiter>> waiters_;
};

// A part of a budget, until it is destroyed. That must happen on the shard of its account, and before the account ends.
class Loan {
 public:
  Loan() = default;
  Loan(Loan&& other) noexcept
      : account_(std::exchange(other.account_, nullptr)), amount_(std::exchange(other.amount_, 0)) {}
  Loan& operator=(Loan other) noexcept {
    std::swap(account_, other.account_);
    std::swap(amount_, other.amount_);
    return *this;
  }
  ~Loan() { resize(0); }

  explicit operator bool() const { return account_ != nullptr; }
  uint64_t amount() const { return amount_; }
  void resize(uint64_t amount);  // never refused

 private:
  friend class Account;
  Loan(Account& account, uint64_t amount) : account_(&account), amount_(amount) {}

  Account* account_ = nullptr;
  uint64_t amount_ = 0;
};

class Account {
 public:
  // With portions, a shard borrows more than it needs and repays late, so that most loans touch nothing shared. All
  // shards together keep at most an eighth of the budget that way.
  enum class Portions : uint8_t { no, yes };

  // `shard` may be null if nobody waits for the budget, or if all its accounts are on one thread.
  Account(Budget& budget, Shard* shard, Portions portions = Portions::no);
  ~Account();
  KJ_DISALLOW_COPY(Account);

  const Budget& budget() const { return budget_; }

  Loan tryBorrow(uint64_t amount);  // empty if there is no room, or others wait for it
  // Waits for its turn. An amount that could never fit gets most of the budget. The promise may be dropped.
  kj::Promise<Loan> borrow(uint64_t amount);
  Loan overdraw(uint64_t amount);  // for what exists already, or must exist

 private:
  friend class Loan;
  class Wait;

  void take(uint64_t amount);
  void give(uint64_t amount);
  void repay(uint64_t amount);
  void serveWaiters();

  Budget& budget_;
  Shard* const shard_;
  const uint64_t portion_;
  uint64_t spare_ = 0;  // taken from the budget, and in no loan
};

}  // namespace mq
