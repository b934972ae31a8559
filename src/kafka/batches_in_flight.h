// BatchesInFlight: the batches of idempotent producers that one connection has brought and that were not acknowledged.
//
// A log takes any sequence from a producer of which it knows nothing, for it may have forgotten that one. But if a
// producer's first batch is refused for a passing reason (the topic is not known here yet, too few replicas are in
// sync) and the second is taken, the first is out of order for good. The log never saw it; only the connection knows.
// Likewise a gap behind a refused batch is no reason to tell a client that its sequence is broken.
//
// Batches are known by a hash. A wrong match costs the client one retry. Pure; belongs to the connection's shard.
#pragma once
#include <cstdint>
#include <string_view>
#include <unordered_set>

#include "base/bytes.h"

namespace mq::kafka {

class BatchesInFlight {
 public:
  static constexpr size_t kKeptMax = 4096;  // one per producer and partition; refused ones may never be heard of again

  struct Ticket {
    bool hasPredecessor = false;  // it goes on where a batch ended that is not acknowledged; said once for that one
    uint64_t end = 0;
  };

  // `topic`: as the request names it. `batch`: unchecked bytes.
  Ticket add(std::string_view topic, int32_t partition, Bytes batch);
  void acknowledged(const Ticket& ticket) { ends_.erase(ticket.end); }
  size_t size() const { return ends_.size(); }

 private:
  std::unordered_set<uint64_t> ends_;
};

}  // namespace mq::kafka
