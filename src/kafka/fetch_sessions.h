// Incremental fetch sessions (KIP-227): the broker remembers what a consumer reads, requests name only what changed in
// that, and answers only what is new.
//
//   request epoch  -1   no session; ends the one named
//                   0   a full list that wants to become a session; ends the one named
//                   n   the n-th request of the session: changes to its list
//
// The node has a limited number of slots. A new session may take the place of one that nobody used for kEvictAfter;
// otherwise the client goes on without one. Sessions belong to a shard: a client that comes back on another shard gets
// FETCH_SESSION_ID_NOT_FOUND, and starts anew.
#pragma once
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <utility>

#include "base/error.h"
#include "base/random.h"
#include "base/types.h"
#include "runtime/budget.h"
#include "security/principal.h"

namespace mq::kafka {

class FetchList;

class FetchSession {
 public:
  FetchSession(int32_t id, bool byTopicId) : id_(id), byTopicId_(byTopicId) {}
  FetchSession(const FetchSession&) = delete;

  bool inUse = false;             // a request of it is being served
  security::Principal principal;  // who created it
  std::shared_ptr<FetchList> list;

  int32_t id() const { return id_; }
  int32_t nextEpoch() const { return nextEpoch_; }
  bool byTopicId() const { return byTopicId_; }
  void advance() { nextEpoch_ = nextEpoch_ == INT32_MAX ? 1 : nextEpoch_ + 1; }

 private:
  int32_t id_;
  bool byTopicId_;
  int32_t nextEpoch_ = 1;
};

// The session for the time that one request takes. Ending the session meanwhile is safe; a second request is refused.
class FetchSessionUse {
 public:
  FetchSessionUse() = default;
  explicit FetchSessionUse(std::shared_ptr<FetchSession> session) : session_(std::move(session)) {
    session_->inUse = true;
  }
  FetchSessionUse(FetchSessionUse&&) = default;
  FetchSessionUse& operator=(FetchSessionUse&& other) noexcept {
    std::swap(session_, other.session_);
    return *this;
  }
  ~FetchSessionUse() {
    if (session_) session_->inUse = false;
  }
  explicit operator bool() const { return session_ != nullptr; }
  FetchSession* operator->() const { return session_.get(); }
  FetchSession& operator*() const { return *session_; }

 private:
  std::shared_ptr<FetchSession> session_;
};

class FetchSessions {
 public:
  static constexpr Duration kEvictAfter = 2min;

  // Ids are unique in the node, and never 0.
  FetchSessions(Prng& random, uint32_t shard, uint32_t shards, Budget& slots)
      : random_(random), shard_(shard), shards_(shards), slots_(slots, nullptr) {}

  // Empty: no slot is free.
  FetchSessionUse create(bool byTopicId, Instant now);
  // The session for its n-th request, whose epoch is checked and advanced. Errors: fetchSessionIdNotFound,
  // invalidFetchSessionEpoch (also while another request of it is served), fetchSessionTopicIdError.
  Result<FetchSessionUse> resume(int32_t id, int32_t epoch, bool byTopicId, Instant now);
  void close(int32_t id);
  void trim(Instant now);  // if no slot is free, closes the sessions that others may replace
  bool isOfAnother(int32_t id, const security::Principal& principal) const;
  size_t size() const { return sessions_.size(); }

 private:
  struct Slot {
    std::shared_ptr<FetchSession> session;
    std::list<int32_t>::iterator use;
    Instant lastUsed;
    Loan slot;
  };

  Prng& random_;
  uint32_t shard_;
  uint32_t shards_;
  Account slots_;  // nobody waits for one
  std::map<int32_t, Slot> sessions_;
  std::list<int32_t> uses_;  // least recently used first
};

}  // namespace mq::kafka
