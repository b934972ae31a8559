// The batches of Produce requests on their way. Each shard gets those of its partitions in one message. Two counters
// say when all batches of a request are written, and when all have their results.
//
// A batch is not copied: it goes to disk from the frame it came in. So the frame lives until every batch is written,
// also when the client is gone, and no longer: a partition that waits for its followers holds no request memory.
#pragma once
#include <atomic>
#include <list>

#include "kafka/request.h"
#include "metadata/image.h"
#include "replica/append.h"

namespace mq::coordinator {
class JointEntry;
}

namespace mq::kafka {

struct ProduceBatches;

// From its start to its result, it belongs to the shard of its partition.
struct ProduceBatch final : replica::Append {
  bool hasResult() { return std::atomic_ref(hasEnded).load(std::memory_order_acquire); }

  void admitted(DiskIndex to) override;
  void written(Shard& here) override;
  void ended(Shard& here) override;

  ProduceBatches* all = nullptr;
  ProduceBatch* next = nullptr;  // for the same shard
  BatchesInFlight::Ticket ticket;
  TopicIdPartition id;
  metadata::TopicRef topic;       // only for a transaction
  std::optional<DiskIndex> disk;  // none: it has not reached a log
  std::vector<record::RecordError> recordErrors;
  bool isWritten = false, hasEnded = false;
};

// The unfinished Produce requests of one shard's connections.
class Produces {
 public:
  struct Held {
    std::shared_ptr<ProduceBatches> batches;
    Frame frame;
    Permit permit;
  };

  explicit Produces(Server& server) : server_(server) {}

  void start(Held request);
  void expire(Instant now);  // answers those that are past their deadline

 private:
  friend struct ProduceBatch;

  void submit(uint32_t shard, ProduceBatch& first);  // on that shard
  void written(ProduceBatches& batches);
  void ended(ProduceBatches& batches);

  Server& server_;
  std::list<Held> held_;
  std::vector<ProduceBatch*> firstOfShard_;
};

// Those of one request. Any shard may destroy it.
struct ProduceBatches : std::enable_shared_from_this<ProduceBatches> {
  std::vector<ProduceBatch> each;
  std::string transactionalId;
  std::shared_ptr<coordinator::JointEntry> joint;  // only for several batches of a transaction
  Instant deadline = Instant::max();
  Signal answerDue;  // all have ended, or the deadline has passed

  Produces* owner = nullptr;
  uint32_t home = 0;  // its shard
  std::list<Produces::Held>::iterator held;
  DiskQueues* diskQueues = nullptr;  // null for a small frame
  std::atomic<size_t> unwritten = 0;
  std::atomic<size_t> unfinished = 0;  // the batches, and the frame
};

}  // namespace mq::kafka
