#include "kafka/large_request_budget.h"

namespace mq::kafka {

class LargeRequestBudget::Loan final : public MemoryLoan {
 public:
  Loan(Shard& here, LargeRequestBudget& budget, size_t bytes) : here_(here), budget_(budget), bytes_(bytes) {}
  ~Loan() override {
    here_.post(0, [&budget = budget_, bytes = bytes_] {
      budget.lent_ -= bytes;
      budget.serveWaiters();
    });
  }
  KJ_DISALLOW_COPY(Loan);

 private:
  Shard& here_;
  LargeRequestBudget& budget_;
  size_t bytes_;
};

kj::Promise<kj::Own<MemoryLoan>> LargeRequestBudget::borrow(Shard& here, size_t bytes) {
  // A call to shard 0 cannot be cancelled. The shard owns it, so a loan that the caller no longer wants is repaid.
  auto paf = kj::newPromiseAndFulfiller<kj::Own<MemoryLoan>>();
  here.spawn(here.call(0, [this, bytes] { return take(bytes); })
                 .then([this, &here, bytes, caller = kj::mv(paf.fulfiller)]() mutable {
                   kj::Own<MemoryLoan> loan = kj::heap<Loan>(here, *this, bytes);
                   caller->fulfill(kj::mv(loan));
                 }));
  return kj::mv(paf.promise);
}

kj::Promise<void> LargeRequestBudget::take(size_t bytes) {
  auto paf = kj::newPromiseAndFulfiller<void>();
  waiters_.push_back({bytes, kj::mv(paf.fulfiller)});
  serveWaiters();
  return kj::mv(paf.promise);
}

void LargeRequestBudget::serveWaiters() {
  while (!waiters_.empty() && (lent_ == 0 || lent_ + waiters_.front().bytes <= bytesMax_)) {
    lent_ += waiters_.front().bytes;
    waiters_.front().granted->fulfill();
    waiters_.pop_front();
  }
}

}  // namespace mq::kafka
