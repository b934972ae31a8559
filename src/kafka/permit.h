// Permit: what one request has been given by its waits (waits.h). Destroying it gives everything back.
#pragma once
#include <memory>

#include "kafka/waits.h"
#include "runtime/budget.h"
#include "runtime/coro.h"

namespace mq::kafka {

// The Produce frames of one connection that still hold request memory. They may outlive the connection.
struct UnwrittenFrames {
  size_t count = 0;
  Signal allWritten;
};

class Permit {
 public:
  using QueueFront = kj::Own<kj::PromiseFulfiller<size_t>>;  // at the front of one of Admission's queues

  RequestHead head;
  Loan backlog;
  QueueFront place;

  // Lets the next request of the queue begin, now that this one is known to take so much memory.
  void leaveQueue(size_t bytes) {
    if (place) std::exchange(place, QueueFront())->fulfill(size_t{bytes});
  }
  void countAmong(const std::shared_ptr<UnwrittenFrames>& frames) {
    ++frames->count;
    unwritten_ = {frames.get(), Uncount{frames}};
  }

 private:
  struct Uncount {
    void operator()(UnwrittenFrames* frames) const {
      if (--frames->count == 0) frames->allWritten.notify();
    }
    std::shared_ptr<UnwrittenFrames> kept;
  };
  std::unique_ptr<UnwrittenFrames, Uncount> unwritten_;
};

}  // namespace mq::kafka
