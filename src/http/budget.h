// Budget: a bound on something that all requests share, such as bytes or streams.
#pragma once
#include <cstddef>

#include <kj/common.h>

namespace mq::http {

class Budget {
 public:
  explicit Budget(size_t limit) : limit_(limit) {}
  bool isUsedUp() const { return used_ >= limit_; }

  // What one request holds. It is given back when the share is destroyed.
  class Share {
   public:
    explicit Share(Budget& budget, size_t amount = 0) : budget_(budget) { add(amount); }
    ~Share() { budget_.used_ -= amount_; }
    KJ_DISALLOW_COPY(Share);

    void add(size_t amount) {
      amount_ += amount;
      budget_.used_ += amount;
    }
    bool isOverLimit() const { return budget_.used_ > budget_.limit_; }

   private:
    Budget& budget_;
    size_t amount_ = 0;
  };

 private:
  const size_t limit_;
  size_t used_ = 0;
};

}  // namespace mq::http
