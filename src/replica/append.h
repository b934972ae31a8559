// Append: one batch on its way through a leader, from its request to its acknowledgement. The caller derives from it,
// and may keep many in one allocation. The transaction gate, the log and the partition share it while they queue it, so
// a caller that has gone leaves nothing dangling. It may be destroyed on any shard that shares it.
#pragma once
#include <memory>
#include <optional>

#include "runtime/shard.h"
#include "storage/log.h"

namespace mq::replica {

class Append;
class Partition;
using AppendRef = std::shared_ptr<Append>;

enum class Acks : int16_t { none = 0, leader = 1, all = -1 };

struct AppendOptions {                               // as in storage::AppendRequest
  storage::Origin origin = storage::Origin::client;  // or one of our own coordinators
  std::vector<record::RecordError>* recordErrors = nullptr;
  uint64_t guard = 0;
  bool hasPredecessor = false;
  // Bounds the wait of acks=all for followers (REQUEST_TIMED_OUT), not the leader's own write and sync.
  std::optional<Duration> timeout = std::nullopt;
  bool startsAtSequenceZero = false;  // Produce v12 and later: a producer's first batch must have sequence 0
  // When a client's request was read. Only appends that have it count in the times of a produce.
  std::optional<Instant> received = std::nullopt;
  // Of a client's batch. A coordinator's batches always use the space below the floor, because no group can finish
  // its records without them.
  DiskShortage tolerates = DiskShortage::none;
  uint32_t client = 0;
};

struct Produced {
  Offset baseOffset;
  WallMs logAppendTime = kNoTimestamp;  // set for LogAppendTime topics
  Offset logStart;
};

struct AppendTiming {
  Instant written;
  std::optional<Instant> durable = std::nullopt;  // on this node
  NodeId lastFollower = kNoNode;                  // whose report ended the wait
};

class Append : public storage::AppendEntry {
 public:
  // Ends an append that no partition has.
  static void refuse(Shard& here, AppendRef append, Failure why);

  MutableBytes batch;  // valid and untouched until written() or ended(); the log writes offsets into it
  Acks acks = Acks::all;
  AppendOptions options;
  ProducerId guarded = kNoProducer;  // the partition drops this producer's options.guard at the end
  Result<Produced> result;

 private:
  friend class LeaderAppends;

  // All run on the partition's shard. The first two must not call the partition.
  virtual void admitted(DiskIndex /*disk*/) {}  // the batch goes to the log
  virtual void written(Shard& /*here*/) {}      // and a wait for other brokers begins
  // `result` is final. Called once, in a task of its own, unless the node ends first.
  virtual void ended(Shard& here) = 0;
  virtual bool isAwaited() { return true; }  // false: the partition may drop it without ended()

  void appended(std::shared_ptr<AppendEntry> self, Result<storage::Appended> outcome) final;
  void end(Shard& here);

  Shard* shard_ = nullptr;
  std::weak_ptr<Partition> partition_;
  uint64_t reign_ = 0;
  Offset end_;
  AppendTiming timing_;
};

// For a caller that wants a promise. It stays on one shard.
class PromisedAppend final : public Append {
 public:
  ~PromisedAppend() noexcept override {}  // NOLINT(modernize-use-equals-default): KJ's destructors may throw

  kj::Promise<Result<Produced>> promise() { return kj::mv(outcome_.promise); }

  Buffer owned;  // may hold the batch

 private:
  void ended(Shard&) override { outcome_.fulfiller->fulfill(std::move(result)); }
  bool isAwaited() override { return outcome_.fulfiller->isWaiting(); }

  kj::PromiseFulfillerPair<Result<Produced>> outcome_ = kj::newPromiseAndFulfiller<Result<Produced>>();
};

}  // namespace mq::replica
