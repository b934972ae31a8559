#include "runtime/budget.h"

#include <algorithm>
#include <vector>

#include "runtime/shard.h"

namespace mq {

struct Budget::Waiter {
  uint64_t amount;
  uint32_t shard;
  bool isGranted = false;  // under the budget's mutex
  // Only the waiter's own shard uses these. Null: the wait is over.
  Account* account;
  kj::PromiseFulfiller<Loan>* fulfiller;
};

bool Budget::tryTake(uint64_t amount) {
  for (uint64_t used = used_; used + amount <= limit_;)
    if (used_.compare_exchange_weak(used, used + amount)) return true;
  return false;
}

void Loan::resize(uint64_t amount) {
  const uint64_t before = std::exchange(amount_, amount);
  if (amount > before) account_->take(amount - before);
  if (amount < before) account_->give(before - amount);
}

// The adapter of a promise of borrow().
class Account::Wait {
 public:
  Wait(kj::PromiseFulfiller<Loan>& fulfiller, Account& account, uint64_t amount)
      : waiter_(std::make_shared<Budget::Waiter>(
            Budget::Waiter{amount, account.shard_ ? account.shard_->index() : 0, false, &account, &fulfiller})) {
    {
      const std::lock_guard lock(account.budget_.mutex_);
      account.budget_.waiters_.push_back(waiter_);
      account.budget_.hasWaiters_ = true;
    }
    account.repay(std::exchange(account.spare_, 0));
  }
  ~Wait() {
    Account* account = std::exchange(waiter_->account, nullptr);
    if (account == nullptr) return;
    uint64_t granted = 0;
    {
      const std::lock_guard lock(account->budget_.mutex_);
      if (waiter_->isGranted) granted = waiter_->amount;
      std::erase(account->budget_.waiters_, waiter_);
    }
    account->repay(granted);
  }
  KJ_DISALLOW_COPY(Wait);

 private:
  const std::shared_ptr<Budget::Waiter> waiter_;
};

Account::Account(Budget& budget, Shard* shard, Portions portions)
    : budget_(budget),
      shard_(shard),
      portion_(portions == Portions::yes && shard != nullptr ? budget.limit() / 16 / shard->count() : 0) {}

Account::~Account() { repay(spare_); }

Loan Account::tryBorrow(uint64_t amount) {
  if (amount > spare_) {
    if (budget_.hasWaiters_) return {};
    uint64_t more = amount - spare_ + portion_;
    if (!budget_.tryTake(more)) {
      more -= portion_;
      if (!budget_.tryTake(more)) return {};
    }
    spare_ += more;
  }
  spare_ -= amount;
  return {*this, amount};
}

kj::Promise<Loan> Account::borrow(uint64_t amount) {
  amount = std::min(amount, budget_.limit() - budget_.limit() / 8);
  if (Loan loan = tryBorrow(amount)) return kj::mv(loan);
  return kj::newAdaptedPromise<Loan, Wait>(*this, amount);
}

Loan Account::overdraw(uint64_t amount) {
  take(amount);
  return {*this, amount};
}

void Account::take(uint64_t amount) {
  if (amount > spare_) {
    budget_.used_ += amount - spare_ + portion_;
    spare_ = amount + portion_;
  }
  spare_ -= amount;
}

void Account::give(uint64_t amount) {
  spare_ += amount;
  if (budget_.hasWaiters_) return repay(std::exchange(spare_, 0));
  if (spare_ > 2 * portion_) repay(std::exchange(spare_, portion_) - portion_);
}

// A waiter sets its flag and then looks at the balance; this does the reverse. Both are sequentially consistent, so one
// of them sees the other.
void Account::repay(uint64_t amount) {
  budget_.used_ -= amount;
  if (budget_.hasWaiters_) serveWaiters();
}

void Account::serveWaiters() {
  std::vector<std::shared_ptr<Budget::Waiter>> granted;
  {
    const std::lock_guard lock(budget_.mutex_);
    for (auto& waiters = budget_.waiters_; !waiters.empty() && budget_.tryTake(waiters.front()->amount);) {
      waiters.front()->isGranted = true;
      granted.push_back(std::move(waiters.front()));
      waiters.pop_front();
    }
    budget_.hasWaiters_ = !budget_.waiters_.empty();
  }
  for (const std::shared_ptr<Budget::Waiter>& waiter : granted) {
    auto deliver = [waiter] {
      if (Account* account = std::exchange(waiter->account, nullptr))
        waiter->fulfiller->fulfill(Loan(*account, waiter->amount));
    };
    if (shard_ == nullptr || shard_->index() == waiter->shard)
      deliver();
    else
      shard_->post(waiter->shard, std::move(deliver));
  }
}

}  // namespace mq
