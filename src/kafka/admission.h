// Admission: when a shard begins the requests of its clients. Heartbeats, Raft and replication share its event loop, so
// its turns must stay short. Requests that have to wait are served by application in turn (Session::application).
#pragma once
#include <deque>
#include <map>

#include "kafka/buffer_pool.h"
#include "kafka/permit.h"
#include "runtime/shard.h"
#include "runtime/tasks.h"

namespace mq::kafka {

// Resolves after the loop has written what this turn has produced, and has looked at its other sockets.
kj::Promise<void> yieldToOthers(Shard& shard);

class Admission {
 public:
  // `logins` belongs to the node.
  Admission(Shard& shard, const BufferPool& pool, Budget& logins);

  // A request begins at once if the turn has time, and otherwise after nextTurn().
  bool hasTime() const;
  kj::Promise<void> nextTurn(uint32_t application);

  // A listing is a request whose response may be far larger than itself. The shard builds one of each API at a time,
  // and only while the node has memory for responses. The caller fulfills the result with the size of its response.
  using QueueFront = Permit::QueueFront;
  kj::Promise<QueueFront> nextListing(int16_t api, uint32_t application);

  // A decoded request takes several times the memory of its frame. So the shard reads large requests one at a time,
  // and leaves half of that memory to waiting listings. The caller fulfills the result with the decoded size.
  kj::Promise<QueueFront> nextLargeRequest(uint32_t application);

  // Resolves when Pool::login has done the work of the logins that have begun.
  Co<void> nextLogin();

 private:
  class Queue {
   public:
    kj::Promise<QueueFront> add(uint32_t application);
    void grantNext(QueueFront place);
    bool isEmpty() const { return order_.empty(); }
    bool isServed = false;

   private:
    std::map<uint32_t, std::deque<kj::Own<kj::PromiseFulfiller<QueueFront>>>> waiting_;
    std::deque<uint32_t> order_;
  };

  Co<void> serveRequests();
  kj::Promise<QueueFront> nextPlace(Queue& queue, uint32_t application);
  Co<void> servePlaces(Queue& queue);

  Shard& shard_;
  const BufferPool& pool_;
  Account logins_;
  Queue requests_, largeRequests_;
  std::map<int16_t, Queue> listings_;
  Tasks tasks_;
};

}  // namespace mq::kafka
