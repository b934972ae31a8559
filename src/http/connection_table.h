// ConnectionTable: a bound on connections that never refuses a new one.
//
// At the limit, a new connection displaces an unprotected one. The address with the most unprotected connections loses
// the one whose last request is oldest. So silent connections keep neither a probe nor a user out.
#pragma once
#include <list>
#include <string>

#include <kj/async.h>

namespace mq::http {

class ConnectionTable {
 public:
  explicit ConnectionTable(size_t limit) : limit_(limit) {}

  class Entry {
   public:
    Entry(ConnectionTable& table, std::string address);
    ~Entry() noexcept(false) { leave(); }
    KJ_DISALLOW_COPY(Entry);

    kj::Promise<void> whenDisplaced() { return kj::mv(displaced_.promise); }  // the caller then closes the connection
    void displace();
    // Makes it the newest entry. A protected entry is displaced only if all are protected.
    void renew(bool isProtected = false);

   private:
    friend ConnectionTable;
    void leave() { table_.entries_.remove(this); }

    ConnectionTable& table_;
    const std::string address_;
    bool isProtected_ = false;
    kj::PromiseFulfillerPair<void> displaced_ = kj::newPromiseAndFulfiller<void>();
  };

 private:
  void makeRoom();

  const size_t limit_;
  std::list<Entry*> entries_;  // oldest first
};

}  // namespace mq::http
