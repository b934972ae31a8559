// FetchSession: what a connection remembers between its fetches. It ends with the connection, so a consumer that is
// gone costs nothing. A client that comes back gets FETCH_SESSION_ID_NOT_FOUND, and starts anew.
//
// With an id it is an incremental session (KIP-227): requests name only what has changed, and responses what is new.
//
//   request epoch  -1   a full list, and no session
//                   0   a full list that wants to become a session
//                   n   the n-th request of the session: changes to its list
#pragma once
#include "kafka/fetch_list.h"
#include "runtime/budget.h"
#include "runtime/later.h"

namespace mq::kafka {

struct FetchSession {
  static constexpr uint64_t kBytesPerPartition = 800;

  explicit FetchSession(Shard& shard) : list(shard), maxWait(shard, [this] { pollEnds.notify(); }) {}

  Error resume(int32_t sessionId, int32_t epoch, bool usesTopicIds) {
    if (id == 0 || id != sessionId) return Error::fetchSessionIdNotFound;
    if (epoch != nextEpoch) return Error::invalidFetchSessionEpoch;
    if (usesTopicIds != byTopicId) return Error::fetchSessionTopicIdError;
    nextEpoch = nextEpoch == INT32_MAX ? 1 : nextEpoch + 1;
    return Error::none;
  }

  // False: the node cannot keep the list. No list takes more than half of what is left, so smaller ones still fit.
  bool borrowMemory(Account& account) {
    const uint64_t bytes = list.size() * kBytesPerPartition;
    if (bytes > memory.amount() && 2 * bytes > account.budget().room() + memory.amount()) return false;
    if (bytes != memory.amount()) memory = account.overdraw(bytes);
    return true;
  }

  FetchList list;
  Signal pollEnds;  // a long poll is answered with what there is
  Alarm maxWait;
  int32_t id = 0;  // 0: not incremental
  int32_t nextEpoch = 1;
  bool byTopicId = false;
  Loan slot, memory;
};

}  // namespace mq::kafka
