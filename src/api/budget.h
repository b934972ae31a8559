// Budget: a bound on something that all clients of the API share, such as requests, streams or bytes.
//
// A user gets more only while it holds less than what is free. So one user can take half of a budget, and the next one
// half of the rest. An address gets three quarters, and up to seven eighths for its users that hold nothing.
// Clients without a login count as one user for each address.
#pragma once
#include <list>
#include <map>
#include <string>

#include <kj/async.h>

#include "base/error.h"
#include "security/principal.h"

namespace mq::api {

class Budget {
 public:
  // `unit` follows a number in messages: "open streams".
  Budget(size_t limit, std::string_view unit) : limit_(limit), unit_(unit) {}
  KJ_DISALLOW_COPY(Budget);

  enum class Urgency : uint8_t { response, stream };

  // What one request holds. It is given back when the share is destroyed.
  class Share {
   public:
    Share(Budget& budget, const security::Principal& client);
    ~Share();
    KJ_DISALLOW_COPY(Share);

    size_t amount() const { return amount_; }
    bool hasRoom() const;              // whether its client may take more
    Result<void> take(size_t amount);  // adds to it; THROTTLING_QUOTA_EXCEEDED if there is no room
    // Gives back what it holds, waits for room, and takes the amount. The user with the fewest waiting requests goes
    // first. One promise at a time.
    kj::Promise<void> reserve(size_t amount, Urgency urgency = Urgency::response);
    void resize(size_t amount);  // to what is really in use, also beyond the limit
    // Whether a request waits whose user holds no more than the user of this share.
    bool isWanted() const;

   private:
    friend Budget;
    void count(size_t amount);

    Budget& budget_;
    const std::string user_, address_;
    size_t amount_ = 0;
  };

 private:
  struct Waiter {
    Share* share;
    size_t amount;
    Urgency urgency;
    kj::Own<kj::PromiseFulfiller<void>> granted;
  };
  void grant();

  const size_t limit_;
  const std::string_view unit_;
  size_t used_ = 0;
  std::map<std::string, size_t> byUser_, byAddress_;  // without zeros
  std::list<Waiter> waiting_;
};

}  // namespace mq::api
